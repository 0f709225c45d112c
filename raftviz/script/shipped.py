"""The built-in scenarios as walkthroughs for a lab that is already running."""

from __future__ import annotations

from dataclasses import fields, replace

from raftviz import scenarios
from raftviz.api.flags import read_settings, resolve_options
from raftviz.api.options import LabOptions
from raftviz.commands.begin import Begin
from raftviz.commands.syntax.reader import format_rate
from raftviz.script.parser import Line, read_script
from raftviz.script.parser import options as option_words
from raftviz.script.walkthrough import Walkthrough, parse_walkthrough


def scenario_walkthrough(name: str, scene: int = 1) -> Walkthrough:
    """Return a walkthrough that starts its own cluster, and opens at a scene, counted from 1."""
    raw = scenarios.path(name).read_bytes()
    options = resolve_options(read_settings(option_words(raw)))
    lines = [_self_contained(line, options) for line in read_script(raw, options.servers)]
    written = parse_walkthrough(raw.decode(), lines)
    first, *others = written.scenes
    begin = _self_contained(Line(number=0, text="begin", command=Begin()), options)
    first = replace(first, lines=(begin, *first.lines))
    walkthrough = replace(written, scenes=(first, *others), scenario=name)
    return replace(walkthrough, opens_at=walkthrough.ends[scene - 1])


def _self_contained(line: Line, options: LabOptions) -> Line:
    """Make a ``begin`` state the script's options, since it would inherit those of the lab.

    The rate is sent along with it, so that no time passes between the two.
    """
    if not isinstance(line.command, Begin):
        return line
    inherited = {field.name: getattr(options, field.name) for field in fields(Begin)}
    begin = Begin(**inherited | line.command.settings)
    return replace(line, text=f"{begin}\nrate {format_rate(options.rate)}")
