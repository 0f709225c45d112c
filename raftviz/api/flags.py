"""What a laboratory can start with, as options on the command line."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, TypeVar

import click

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.api.options import MAX_SERVERS_IN_PROCESS, SLOW_MOTION, LabOptions
from raftviz.api.trust import Trusted
from raftviz.commands.rules import rule_names
from raftviz.commands.syntax.reader import (
    DURATION,
    RATE,
    TIMEOUTS,
    read_count,
    read_duration,
    read_rate,
    read_timeouts,
)
from raftviz.model.events import Program
from raftviz.model.simulation import MAX_SIMULATION_VERSION, UNSTATED_VERSION

MAX_SERVER_NUMBER = 9999

_Command = TypeVar("_Command", bound=Callable[..., Any])


_Callback = Callable[[click.Context, click.Parameter, str | None], Any]


def parsed_with(expected: str, read: Callable[[str], object]) -> _Callback:
    """Return a callback that reads an option in the words of the command language."""

    def convert(context: click.Context, parameter: click.Parameter, value: str | None) -> object:
        found = None if value is None else read(value)
        if value is not None and found is None:
            reason = f"expected {expected}, found {printable(value, 40)!r}"
            raise click.BadParameter(reason, context, parameter)
        return found

    return convert


def _read_programs(
    context: click.Context, parameter: click.Parameter, given: tuple[str, ...]
) -> Trusted[tuple[Program, ...]] | None:
    """Read which programs run as which servers. The last one for a server counts."""
    programs: dict[str, Program] = {}
    for text in given:
        who, _, command = text.partition("=")
        server = 0 if who == "all" else read_count(who, MAX_SERVER_NUMBER)
        try:
            command.encode()
            words = shlex.split(command)
        except ValueError as error:
            reason = f"{printable(text, 40)!r}: {error}"
            raise click.BadParameter(reason, context, parameter) from None
        if server is None or not words:
            reason = f"expected 3=COMMAND or all=COMMAND, found {printable(text, 40)!r}"
            raise click.BadParameter(reason, context, parameter)
        programs[who] = Program(ServerId(server), command)
    return Trusted(tuple(programs.values())) if programs else None


def _read_rules(
    context: click.Context, parameter: click.Parameter, given: tuple[str, ...]
) -> tuple[str, ...] | None:
    """Read which rules are broken."""
    for rule in given:
        if rule not in rule_names():
            reason = (
                f"expected a rule that `raftviz commands rules` lists, found {printable(rule)!r}"
            )
            raise click.BadParameter(reason, context, parameter)
    return given or None


def trusted(
    context: click.Context, parameter: click.Parameter, given: Path | None
) -> Trusted[Path] | None:
    """Mark a path as named on the command line: the callback of options that write to one."""
    return None if given is None else Trusted(given)


program_option = click.option(
    "--program",
    "programs",
    multiple=True,
    callback=_read_programs,
    metavar="SERVER=COMMAND",
    help="Run a program of your own as this server (or all=COMMAND); schemas/README.md tells "
    "what it must do.",
)

_EFFECTS = {
    "--real-time": click.option(
        "--real-time",
        is_flag=True,
        default=None,
        help="The laboratory cannot hold these programs: let time pass as it does for them. Such a "
        "run cannot be repeated.",
    ),
    "--program": program_option,
    "--record": click.option(
        "--record",
        type=click.Path(dir_okay=False, writable=True, path_type=Path),
        callback=trusted,
        metavar="FILE",
        help="Write all that happens into a file, for `raftviz replay`.",
    ),
}
"""The options that start a program or write a file. Only the command line has them."""

_SETTINGS = (
    click.option(
        "--in-process",
        is_flag=True,
        default=None,
        help="Run all servers in one process, in simulated time: one --seed gives the same "
        "events, on every machine.",
    ),
    click.option(
        "--break",
        "broken",
        multiple=True,
        callback=_read_rules,
        metavar="RULE",
        help="Let all servers break a rule of Raft from the start on (`raftviz commands rules`).",
    ),
    click.option(
        "--one-entry",
        is_flag=True,
        default=None,
        help="Send one entry in a message at most, as in the paper's figures.",
    ),
    click.option(
        "--snapshot-entries",
        type=click.IntRange(0, 2**31 - 1),
        metavar="NUMBER",
        help="Take a snapshot after this many entries (10000; 0: never).",
    ),
    click.option(
        "--check-quorum",
        is_flag=True,
        default=None,
        help="Let leaders without a majority step down, and followers keep a leader they hear.",
    ),
    click.option(
        "--pre-vote",
        is_flag=True,
        default=None,
        help="Let servers ask whether they can win before they start an election.",
    ),
    click.option(
        "--heartbeat",
        callback=parsed_with(DURATION, read_duration),
        metavar="DURATION",
        help="How often a leader sends heartbeats (50ms).",
    ),
    click.option(
        "--election-timeout",
        callback=parsed_with(TIMEOUTS, read_timeouts),
        metavar="FROM..TO",
        help="How long a server waits for a leader (150ms..300ms).",
    ),
    click.option(
        "--simulation",
        type=click.IntRange(1, MAX_SIMULATION_VERSION),
        metavar="VERSION",
        help="The simulation version for which the seed was chosen; warn if raftviz has another.",
    ),
    click.option(
        "--seed",
        type=click.IntRange(0, 2**31 - 1),
        metavar="NUMBER",
        help="The seed of all chance: the same one gives the same events (a new one).",
    ),
    click.option(
        "--delay",
        callback=parsed_with(DURATION, read_duration),
        metavar="DURATION",
        help="How long every message takes (10ms).",
    ),
    click.option(
        "--rate",
        callback=parsed_with(RATE, read_rate),
        metavar="RATE",
        help="How fast time runs: 1 is real time, 0 is frozen (1; on a screen 1/10).",
    ),
    click.option(
        "--servers",
        type=click.IntRange(1, MAX_SERVERS_IN_PROCESS),
        metavar="NUMBER",
        help="How many servers (5).",
    ),
)
"""The options that scripts and links can set too, in the reverse of their order in the help."""


def lab_options(command: _Command) -> _Command:
    """Add all options of a lab to a command."""
    for option in (*_EFFECTS.values(), *_SETTINGS):
        command = option(command)
    return command


class SettingsError(Exception):
    """The options in a script or a link cannot be used; the message says why."""


class EffectError(SettingsError):
    """A script or a link has an option that only the command line can have."""

    def __init__(self, flag: str) -> None:
        effect = "chooses a path to write" if flag == "--record" else "starts other programs"
        super().__init__(f"{flag} is only allowed on the command line: no file {effect}")
        self.flag = flag


def _settings_parser() -> click.Command:
    parser = click.Command("run", add_help_option=False)
    for option in _SETTINGS:
        option(parser)
    return parser


def is_lab_option(flag: str) -> bool:
    """Return whether ``flag``, such as ``--seed``, is an option of a lab."""
    return flag in _EFFECTS or any(flag in option.opts for option in _settings_parser().params)


def read_settings(words: Sequence[str]) -> dict[str, Any]:
    """Parse the options of a script or a link. Raises SettingsError.

    This parser lacks the options that have effects, so its result holds no ``Trusted`` value.
    """
    try:
        with _settings_parser().make_context("run", list(words)) as context:
            settings = _set_in(context.params)
    except click.UsageError as error:
        if isinstance(error, click.NoSuchOption) and error.option_name in _EFFECTS:
            raise EffectError(error.option_name) from None
        reason = error.format_message()
        if not isinstance(error, click.BadParameter):
            reason = f"{reason.rstrip('.')}; only the settings of a lab are allowed here"
        raise SettingsError(reason) from None
    if "seed" in settings:
        settings.setdefault("simulation", UNSTATED_VERSION)
    return settings


def _set_in(options: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in options.items() if value is not None}


def on_command_line(context: click.Context, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the lab options that were typed. A subcommand's override those before its name."""
    return _set_in(context.parent.params if context.parent else {}) | _set_in(given)


def resolve_options(settings: Mapping[str, Any], *, on_screen: bool = False) -> LabOptions:
    """Return the options of a lab with these settings. Raises UsageError if they conflict."""
    defaults = {"rate": SLOW_MOTION} if on_screen and not settings.get("real_time") else {}
    try:
        return LabOptions(**{**defaults, **settings})
    except ValueError as error:
        raise click.UsageError(str(error)) from None


page_option = click.option(
    "--page",
    metavar="DIR",
    type=click.Path(exists=True, file_okay=False),
    help="Let those who watch look around alone, too: DIR is what `raftviz page DIR` has written.",
)
