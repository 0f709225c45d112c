"""Loads a script from a file, standard input or the shipped scenarios, with its lab options."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from raftviz import scenarios
from raftviz.api.flags import SettingsError, read_settings, resolve_options
from raftviz.api.options import LabOptions
from raftviz.commands.begin import stores_seed
from raftviz.environment.text_file import text_of
from raftviz.model.simulation import UNSTATED_VERSION
from raftviz.script.parser import MAX_BYTES, Line, Problem, ScriptError, read_script
from raftviz.script.parser import options as option_words
from raftviz.script.walkthrough import Walkthrough, parse_walkthrough

FOR_PROGRAM = "This script is for your Raft:"
"""The start of the comment that marks a script, which cannot name a program itself."""
NEEDS_PROGRAM = f"{FOR_PROGRAM} without --program or --go-lab, it tests the built-in servers."
"""The whole comment. It is also the warning."""


@dataclass(frozen=True, slots=True)
class Script:
    """A script that has been parsed and validated.

    ``text`` is its source with the comments, which ``raftviz play`` shows as captions.
    """

    options: LabOptions
    lines: list[Line]
    text: str

    def walkthrough(self) -> Walkthrough:
        """Return the scenes. A ``logs`` command alone has those of ``raftviz logs --open``."""
        written = parse_walkthrough(self.text, self.lines)
        first = self.lines[0]
        if first.logs and first.number == self.lines[-1].number:
            from raftviz.script.logs import expanded_walkthrough

            return expanded_walkthrough(written)
        options = self.options
        is_repeatable = options.directory is None and not options.real_time
        # The caption of a named scene may describe a cluster that goes on working.
        holds_time = is_repeatable and options.rate > 0 and not written.is_staged
        return replace(written, holds_time=holds_time)


def load_script(name: str, overrides: Mapping[str, Any], *, on_screen: bool = False) -> Script:
    """Load a file, ``-`` for standard input, or a scenario. Raises OSError and ScriptError.

    ``overrides`` take precedence over the options in the script's first line.
    """
    raw = _read(name)
    try:
        settings = read_settings(option_words(raw))
    except SettingsError as error:
        raise ScriptError([Problem(1, 1, str(error))]) from None
    settings.update(overrides)
    options = resolve_options(settings, on_screen=on_screen)
    lines = read_script(raw, options.servers)
    if "simulation" not in settings and stores_seed(line.command for line in lines):
        options = replace(options, simulation=UNSTATED_VERSION)
    if options.delay_spread:  # a ``begin`` with a seed or a delay would reset it
        lines = [line.with_spread(options.delay_spread) for line in lines]
    return Script(options, lines, text_of(raw))


def _read(name: str) -> bytes:
    """Read at most one byte more than a script can have."""
    if name == "-":
        return sys.stdin.buffer.read(MAX_BYTES + 1) if sys.stdin else b""  # it may be closed
    is_scenario = name in scenarios.all_names() and not os.path.exists(name)
    with (scenarios.path(name) if is_scenario else Path(name)).open("rb") as stream:
        return stream.read(MAX_BYTES + 1)
