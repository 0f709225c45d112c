"""Exports a moment of a recording as a one-step lesson with placeholder text."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator

from raftviz.api.lab import RecordingError
from raftviz.api.options import LabOptions, options_of
from raftviz.commands.begin import Begin
from raftviz.commands.syntax.reader import format_rate
from raftviz.environment.toml_text import toml_lines, toml_value
from raftviz.export.scenario import scenario
from raftviz.lesson.lesson import LessonError
from raftviz.lesson.library import read
from raftviz.lesson.parsing.commands import MAX_COMMANDS
from raftviz.lesson.parsing.front_matter import MAX_SERVERS
from raftviz.model.events import Event, LabStarted
from raftviz.model.pace import AUTO
from raftviz.model.text.values import clock_text

FORMAT = 4
"""The oldest lesson format that has all that is written here, so that more releases open it."""


def lesson(events: Iterable[Event]) -> Iterator[str]:
    """Yield the lines of a lesson whose scene replays these events of a cluster.

    Raises RecordingError if the run exceeds the limits of a lesson.
    """
    lines = list(_lines(list(events)))
    try:
        read("export", "".join(f"{line}\n" for line in lines).encode(), "the export")
    except LessonError as error:
        raise RecordingError(f"this run does not fit into a lesson: {error}") from None
    yield from lines


def _lines(events: list[Event]) -> Iterator[str]:
    began = next(event.what for event in events if isinstance(event.what, LabStarted))
    options = options_of(began)
    commands = [line for line in scenario(events) if line and not line.startswith("#")]
    if options.rate == 0:  # a lesson starts with time running
        commands.insert(0, "freeze")
    if began.programs:
        raise RecordingError("it ran with --program, and no lesson starts other programs")
    if began.machine:
        raise RecordingError("it ran with --machine, and a lesson needs the key-value store")
    if len(options.broken) > 1:
        raise RecordingError("a lesson can start with one broken rule at most")
    if options.servers > MAX_SERVERS:
        raise RecordingError(f"a lesson has at most {MAX_SERVERS} servers, not {options.servers}")
    if len(commands) >= MAX_COMMANDS:
        raise RecordingError(f"a lesson's scene has at most {MAX_COMMANDS} commands")
    time = clock_text(events[-1].virtual_time)
    yield from ("+++", *toml_lines(_front_matter(options, time)), "+++", "")
    yield from (f"## At {time}", "", "```toml")
    yield from toml_lines({"id": "saved-moment", "leader": 0})
    yield "scene = ["
    yield from (f"    {toml_value(command)}," for command in [*commands, "freeze"])
    yield from ("]", "```", "")
    yield "Describe here what the reader should see. `raftviz lesson check FILE` tests the scene."


def _front_matter(options: LabOptions, time: str) -> dict[str, object]:
    values: dict[str, object] = {
        "format": FORMAT,
        "title": f"What happened at {time}",
        "servers": options.servers,
        "seed": options.seed,
        "simulation": options.simulation,
    }
    if options.auto_rate or 0 < options.rate < math.inf:
        values["rate"] = format_rate(options.stated_rate or AUTO)
    if settings := _settings(options):
        values["settings"] = settings
    return values


def _settings(options: LabOptions) -> str:
    """Return the settings that differ from the defaults, in the syntax of ``begin``."""
    defaults = LabOptions()
    names = set(Begin.__dataclass_fields__) - {"servers", "seed", "simulation"}
    values = {name: getattr(options, name) for name in names}
    changed = {name: value for name, value in values.items() if value != getattr(defaults, name)}
    return str(Begin(**changed)).removeprefix("begin").lstrip()
