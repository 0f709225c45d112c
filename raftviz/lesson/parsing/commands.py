"""Reads and validates the commands and conditions in a lesson."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from types import MappingProxyType

from raft.core.messages import ServerId
from raftviz.commands import language
from raftviz.commands.begin import BeginCommand
from raftviz.commands.scripts import Expect, ScriptCommand, Until, Wait
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.targets import servers_named
from raftviz.commands.time import Rate, RunUntil, Thaw
from raftviz.commands.viewer import OpenLogs
from raftviz.exam.logs import LogsError
from raftviz.lesson.table import Table
from raftviz.model.conditions.condition import Condition
from raftviz.model.conditions.error import ConditionError
from raftviz.model.link_rules import CLIENT
from raftviz.model.pace import AUTO, StatedRate
from raftviz.model.text.servers import listed
from raftviz.script.example import NO_EXAMPLE
from raftviz.script.setup import LogsSetup, logs_setup

MAX_COMMANDS = 100
SCENE_REFERENCE = re.compile(r"\s*scene\s+(.*)", re.IGNORECASE | re.DOTALL)
"""The pattern of ``scene NAME``, which stands for a named list of setup commands.

Several steps of a lesson can share such a list.
"""

_SINCE_START = ("goal", "hints", "lost", "holds", "premise")
"""The keys whose conditions can use ``start``, the state of the cluster when the step began."""
# Scenes can wait, as scripts do, but cannot use the commands of a viewer.
_ALLOWED = language.LabCommand | ScriptCommand


Scenes = Mapping[str, tuple[str, ...]]
"""The lists of setup commands that several steps of a lesson share, by name."""


def read_scenes(table: Table | None, servers: int) -> Scenes:
    """Read the shared scenes. Each one can include those that are defined before it."""
    scenes: dict[str, tuple[str, ...]] = {}
    if table is not None:
        for name in table.names():
            scenes[name] = read_commands(table, name, initial_servers(servers), scenes)
    return scenes


def read_rate(front: Table, version: int) -> StatedRate:
    command = _command(front, "rate", f"rate {front.scalar('rate', '1')}", near="rate")
    if not isinstance(command, Rate) or command.rate == 0:
        raise front.error(
            "rate", "time must run", 'write a number, or a text such as "1/10" or "auto"'
        )
    if command.rate == AUTO and version < 3:
        raise front.error("rate", "auto needs lesson format 3", "write format = 3")
    return command.rate


def read_rule(table: Table) -> str:
    rule = table.text("rule") or ""
    if rule:
        _command(table, "rule", f"break {rule}", near=rule)
    return rule


def read_settings(table: Table, before: str) -> str:
    """Validate the table's ``settings`` and append them to the inherited ones in ``before``."""
    settings = table.text("settings") or ""
    _command(table, "settings", f"begin {settings}", near="settings")
    return f"{before} {settings}".strip()


def initial_servers(servers: int) -> set[ServerId]:
    return set(map(ServerId, range(1, servers + 1)))


def read_commands(
    table: Table,
    key: str,
    known: set[ServerId],
    scenes: Scenes = MappingProxyType({}),
    given: LogsSetup | None = None,
) -> tuple[str, ...]:
    """Read and validate a list of commands. Servers that they add are inserted into ``known``.

    If logs are ``given``, the commands that lead to them replace the first one.
    """
    texts = tuple(_with_shared(table, key, scenes))
    if given:
        texts = texts[1:]
    table.limit(key, texts, MAX_COMMANDS, "commands")
    for text in texts:
        command = _command(table, key, text, near=text)
        _refuse_misplaced(table, key, text, command)
        if given and (confusion := given.example.confusion(text, servers_named(command))):
            raise table.error(key, f"`{text}` is ambiguous", confusion, near=text)
        if unknown := {*servers_named(command)} - {CLIENT, *known}:
            right = f"this step has {listed(sorted(known))}"
            raise table.error(key, f"`{text}` names server {min(unknown)}", right, near=text)
        if (server := command.traits.adds.server) is not None:
            known.add(server)
        if isinstance(command, Expect):
            check_condition(table, key, command.condition, max(known), near=text)
    return (*given.commands, *texts) if given else texts


def _refuse_misplaced(table: Table, key: str, text: str, command: language.Command) -> None:
    """Raise LessonError if the list under ``key`` may not contain this kind of command."""
    if isinstance(command, OpenLogs):
        right = "write it as the first command of a step's own scene"
        raise table.error(key, f"`{text}` starts a new cluster", right, near=text)
    if not isinstance(command, _ALLOWED):
        raise table.error(key, f"`{text}` is for a viewer", "command the cluster", near=text)
    if key == "play" and isinstance(command, Rate | Thaw | RunUntil | Wait | Until):
        right = "a tour moves frozen time, with `step until` or `advance`"
        raise table.error(key, f"`{text}` needs running time", right, near=text)
    if isinstance(command, BeginCommand) and key != "solution":
        raise table.error(key, f"`{text}`", "use the key settings instead", near=text)


def given_logs(table: Table, scenes: Scenes, version: int) -> LogsSetup | None:
    """Return the logs of a step whose scene starts with the command ``logs``."""
    text = next(_with_shared(table, "scene", scenes), None)
    command = text and _command(table, "scene", text, near=text)
    if not isinstance(command, OpenLogs):
        return None
    if version < 3:
        raise table.error("scene", "`logs` needs lesson format 3", "write format = 3", near="logs")
    if table.has("leader"):
        raise table.error("leader", "has no effect with `logs`", "elect one in the scene instead")
    try:
        return logs_setup(command.logs) if version >= 5 else _earlier_setup(command.logs)
    except LogsError as error:
        raise table.error(
            "scene", str(error), "try them with `raftviz logs`", near="logs"
        ) from None


def _earlier_setup(logs: str) -> LogsSetup:
    """Read logs as formats 3 and 4 do: as one line, of which the terms count. Raises LogsError.

    A text that has no such reading, such as one with clauses, means what it does in format 5.
    """
    from raftviz.exam.analysis import analyse_possible  # few lessons need the search for a run
    from raftviz.exam.reading.lines import refuse_error_cells
    from raftviz.exam.script import scene_commands, settings_of

    refuse_error_cells(logs.splitlines())
    try:
        analysis = analyse_possible(" ".join(logs.partition("#")[0].split()))
    except LogsError:
        return logs_setup(logs)
    commands = tuple(scene_commands(analysis))
    return LogsSetup(len(analysis.logs), settings_of(analysis.logs), commands, NO_EXAMPLE)


def _with_shared(table: Table, key: str, scenes: Scenes) -> Iterator[str]:
    """Yield the commands under ``key``, with references to shared scenes expanded."""
    for text in table.texts(key):
        shared = SCENE_REFERENCE.match(text)
        if shared is None:
            yield text
        elif (name := shared[1].rstrip()) in scenes:
            yield from scenes[name]
        else:
            right = f"known: {', '.join(scenes)}" if scenes else "write it under [scenes]"
            raise table.error(key, f"`{text}`: there is no such scene", right, near=text)


def _command(table: Table, key: str, text: str, *, near: str) -> language.Command:
    try:
        return language.parse(text)
    except CommandError as error:
        right = f"perhaps `{language.without_screen(error).nearest}`"
        place = error.column - 1 if near == text else 0
        wrong = f"`{text}`: {error.reason}"
        raise table.error(key, wrong, right, near=near, place=place) from error


def check_condition(table: Table, key: str, text: str, servers: int, *, near: str) -> None:
    """Raise LessonError unless a condition compiles and can be evaluated on a new cluster."""
    try:
        Condition(text).check(servers, has_start=key in _SINCE_START)
    except ConditionError as error:
        right = "`raftviz manual commands#conditions` lists what a condition can use"
        shown = " ".join(text.split())
        raise table.error(key, f"`{shown}`: {error}", right, near=near) from error
