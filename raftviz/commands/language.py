"""The command language shared by keys, the mouse, the ``:`` prompt, lessons and scripts.

Each family of commands has its own module. This module joins them in ``TABLE``, from which it
derives parsing, completion and help.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache, cached_property, partial
from typing import cast

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.commands import (
    begin,
    chaos,
    clients,
    hosts,
    load,
    members,
    messages,
    network,
    rules,
    screen,
    scripts,
    servers,
    status,
    teach,
    time,
    viewer,
)
from raftviz.commands.syntax.reader import MAX_LENGTH, ROLES, CommandError, Reader, ReadingError
from raftviz.commands.syntax.spec import CommandSpec, Scope, Takes
from raftviz.commands.syntax.tables import error_cell, table_in, takes_table
from raftviz.model.link_rules import MESSAGE_KINDS
from raftviz.model.text.typography import normalize

LabCommand = (
    servers.ServerCommand
    | status.ShowStatus
    | hosts.HostCommand
    | rules.RuleCommand
    | members.MemberCommand
    | network.NetworkCommand
    | messages.MessageCommand
    | clients.ClientCommand
    | load.LoadCommand
    | chaos.ChaosCommand
    | time.TimeCommand
    | begin.BeginCommand
    | teach.Teach
)
Command = LabCommand | viewer.ViewerCommand | scripts.ScriptCommand

TABLE: tuple[CommandSpec[Command], ...] = (
    *servers.SPECS,
    *status.SPECS,
    *hosts.SPECS,
    *rules.SPECS,
    *members.SPECS,
    *network.SPECS,
    *messages.SPECS,
    *clients.SPECS,
    *load.SPECS,
    *chaos.SPECS,
    *time.SPECS,
    *begin.SPECS,
    *teach.SPECS,
    *(replace(spec, scope=Scope.VIEWER) for spec in (*viewer.SPECS, *screen.SPECS)),
    *(replace(spec, scope=Scope.SCRIPT) for spec in scripts.SPECS),
)
"""The syntax, help text and parser of every command, with related commands next to each other."""

SYNTAX_WIDTH = 34
"""The width, in characters, of the help's syntax column. A longer syntax gets its own line."""
DEFAULT_SERVERS = tuple(map(ServerId, range(1, 6)))

# --- Parsing ---------------------------------------------------------------------------------

_BY_NAME = {name: spec for spec in TABLE for name in (spec.name, *spec.aliases)}
_NAME = re.compile(r"\s*(time\s+out\b|[^\s#]\S*|)", re.IGNORECASE)  # one alias is two words


def parse(text: str) -> Command:
    """Parse one command, ignoring a trailing ``# comment``. Raises CommandError."""
    try:
        return _read(text)
    except ReadingError as error:
        nearest = partial(_nearest, text, error)
        raise CommandError(text, error.column, error.expected, nearest) from None


def try_parse(text: str) -> Command | CommandError:
    """Like ``parse``, but return the error."""
    try:
        return parse(text)
    except CommandError as error:
        return error


class CommandText:
    """A command as it was written. Pass this on rather than the text, so that it is parsed once.

    ``text`` is what is sent, shown and recorded.
    """

    def __init__(self, text: str) -> None:
        self.text = text

    @cached_property
    def parsed(self) -> Command | CommandError:
        """The command, or the reason why the text is not one."""
        return try_parse(self.text)


class GestureText(CommandText):
    """A command that the user has not typed: a key, a click or a proposal stands for it."""

    def __init__(self, text: str, after: int) -> None:
        super().__init__(text)
        self.after = after
        """The sequence number of the last event before the gesture."""


def split_lines(text: str) -> list[CommandText]:
    """Return all lines of a command or a script, including blank ones. A script has several."""
    return [CommandText(line) for line in text.split("\n")]


def join_lines(lines: Iterable[CommandText]) -> str:
    """Return the text from which ``split_lines`` made these lines."""
    return "\n".join(line.text for line in lines)


def numbered_commands(text: str) -> Iterator[tuple[int, str]]:
    """Yield each line with its number, from 1. A ``logs`` command includes its table's lines."""
    lines = text.split("\n")
    start = 0
    while start < len(lines):
        end = _table_end(lines, start) if takes_table(lines[start]) else start + 1
        yield start + 1, "\n".join(lines[start:end])
        start = end


def _table_end(lines: Sequence[str], start: int) -> int:
    """Return the position after a table's last row: the last content before the next command."""
    end = start + 1
    for position in range(end, len(lines)):
        spec, _ = _spec_and_reader(lines[position].lstrip().removeprefix(":"))
        if spec is not None:
            break
        if not is_blank(lines[position]) or error_cell(lines[position]):
            end = position + 1
    return end


def parse_settings(text: str) -> begin.Begin:
    """Parse the arguments of ``begin``, such as ``servers 3 pre-vote``. Raises CommandError."""
    return cast("begin.Begin", parse(f"begin {text}"))


def is_script_command(text: str) -> bool:
    """Return whether the line is a ``wait`` or an ``expect``, which never change the cluster."""
    return isinstance(try_parse(text), scripts.ScriptCommand)


def waits_for_time(text: str) -> bool:
    """Return whether the line is a ``wait`` for a duration or a time. No other line is parsed."""
    spec, _ = _spec_and_reader(text)
    return spec is _BY_NAME["wait"] and isinstance(try_parse(text), scripts.Wait | scripts.Until)


def may_be_pending(text: str) -> bool:
    """Return the trait ``may_be_pending`` of a text's verb, without parsing its arguments."""
    spec, _ = _spec_and_reader(text)
    return spec is not None and _example_of(spec.name).traits.may_be_pending


@cache
def _example_of(name: str) -> Command:
    spec = _BY_NAME[name]
    return spec.read(Reader(spec.example, len(name)))


def is_blank(text: str) -> bool:
    """Return whether the line is empty or only a comment."""
    return normalize(text).lstrip()[:1] in ("", "#")


def _spec_and_reader(text: str) -> tuple[CommandSpec[Command] | None, Reader]:
    match = _NAME.match(normalize(text))
    assert match is not None  # the pattern also matches the empty string
    spec = _BY_NAME.get(" ".join(match[1].lower().split()))
    return spec, Reader(text, match.end() if spec else match.start(1))


def _read(text: str) -> Command:
    if (table := table_in(text)) is not None:  # the reader of logs has its own length limit
        return viewer.OpenLogs(table)
    if len(text) > MAX_LENGTH:
        raise ReadingError(MAX_LENGTH + 1, f"at most {MAX_LENGTH} characters")
    spec, reader = _spec_and_reader(text)
    if spec is None:
        reader.fail("a command", tuple(_BY_NAME))
    command = spec.read(reader)
    reader.end()
    return command


def _nearest(text: str, error: ReadingError) -> str:
    from raftviz.commands.advice.nearest import nearest  # only an error that is shown needs it

    return nearest(text, error, _BY_NAME, _read)


def without_screen(error: CommandError) -> CommandError:
    """Return the error with advice that works in a script and in ``raftviz do``.

    That is a command for the lab, or else the shell command that prints the help.
    """
    return CommandError(error.text, error.column, error.expected, partial(_nearest_in_lab, error))


def _nearest_in_lab(error: CommandError) -> str:
    from raftviz.commands.advice.nearest import in_script_words

    advice = in_script_words(error.text)
    if isinstance(still_wrong := try_parse(advice), CommandError):
        advice = still_wrong.nearest
    match parse(advice):
        case viewer.Help(topic):
            return f"raftviz commands {topic}".strip()
        case viewer.Select():
            return str(status.ShowStatus())
        case command if isinstance(command, viewer.ViewerCommand):
            return "raftviz commands"
    return advice


def verb(command: Command) -> str:
    """Return the name of a command, such as ``kill``."""
    return _verbs()[type(command)]


@cache
def _verbs() -> dict[type, str]:
    """Return the name of each class of commands. Every class has an example in ``TABLE``."""
    return {type(_read(text)): spec.name for spec in TABLE for text in spec.examples}


# --- Completion and help -----------------------------------------------------------------------

_SUGGESTED: dict[Takes, tuple[str, ...]] = {
    Takes.SERVERS: ROLES,
    Takes.LINKS: (*ROLES, "client", *MESSAGE_KINDS),
    Takes.MESSAGES: MESSAGE_KINDS,
    Takes.TOPIC: (*(spec.name for spec in TABLE), "conditions", "rules"),
}
_NAMES_SERVERS = (Takes.SERVERS, Takes.LINKS, Takes.MESSAGES, Takes.STEP)
_UNTIL = re.compile(r"\S+\s+until\s", re.IGNORECASE)
_BROKEN = re.compile(r"\sbroken\s+\S*$")
_AFTER_VIA = re.compile(r"\S\s+\S+\s+via\s+\S*$", re.IGNORECASE)
_LAST_WORD = re.compile(r"[^\s,|>→►↔]*$")


def _has_key_and_values(verb: str, text: str) -> bool:
    """Return whether a client command's key and values are typed, and followed by a space."""
    finished_words = text.split() if text[-1].isspace() else text.split()[:-1]
    values = {"put": 1, "cas": 2}.get(verb, 0)
    return len(finished_words) >= 2 + values  # the verb and the key come first


def complete(
    text: str,
    servers: Sequence[ServerId] = DEFAULT_SERVERS,
    messages: Sequence[int] = (),
    lessons: Callable[[], Iterable[str]] = tuple,
) -> list[str]:
    """Return the completions of ``text``, the likeliest first.

    ``servers`` and ``messages`` are the ids to suggest, and ``lessons`` returns the lesson names.
    """
    spec, _ = _spec_and_reader(text)
    if not text[-1:].isspace() and len(text.split()) <= 1:
        names = (spec.name for spec in TABLE)
        return _continued(text, text.lstrip(), names)
    if spec is None:
        return []
    until = spec.takes in (Takes.STEP, Takes.RUN) and _UNTIL.match(text.lstrip())
    if spec.takes is Takes.CONDITION or until:
        from raftviz.model.conditions.condition import complete_condition

        return [text + rest for rest in complete_condition(text, servers)]
    words: list[str] = [*_SUGGESTED.get(spec.takes, ()), *spec.words]
    if spec.takes in _NAMES_SERVERS:
        words = [*map(str, servers), *words]
    if spec.takes is Takes.MESSAGES:
        words = [*(f"#{message}" for message in messages), *words]
    elif spec.takes is Takes.LESSON:
        words += lessons()
    elif spec.takes is Takes.SETTINGS and _BROKEN.search(text):
        words = list(rules.rule_names())
    elif spec.takes is Takes.RULE:
        words = [*rules.rule_names(), "in", *map(str, servers)]
    elif spec.takes is Takes.KEY:
        if not _has_key_and_values(spec.name, text):
            return []  # the key and the value are the user's to choose
        if _AFTER_VIA.search(text):
            words = [*map(str, servers), "leader"]
        else:
            words = ["@leader", *words, *(f"@{server}" for server in servers)]
    match = _LAST_WORD.search(text)
    assert match is not None
    return _continued(text, match[0], words)


def complete_word(words: Sequence[str], begun: str) -> list[str]:
    """Return the shell completions of the partial word ``begun``, which follows ``words``."""
    before = "".join(f"{word} " for word in words)
    return [longer[len(before) :] for longer in complete(before + begun)]


def _continued(text: str, begun: str, words: Iterable[str]) -> list[str]:
    return [
        text + word[len(begun) :]
        for word in words
        if word.lower().startswith(begun.lower()) and len(word) > len(begun)
    ]


def help_text(topic: str = "") -> str:
    """Return the list of commands, or help on a topic: a command, ``conditions``, ``rules``."""
    if not topic:
        return "\n\n".join(_help_on_scope(scope) for scope in Scope)
    if topic == "conditions":
        from raftviz.model.conditions.condition import condition_help

        return condition_help()
    if topic == "rules":
        return rules.rules_help()
    spec = _BY_NAME.get(topic)
    if spec is None:
        near = difflib.get_close_matches(topic, [*_BY_NAME, "conditions", "rules"], 1)
        hint = f"did you mean {near[0]}?" if near else "help lists all commands"
        return f'there is no "{printable(topic, 30)}": {hint}'
    lines = [spec.syntax, f"    {spec.summary}", f"    for example: {', '.join(spec.examples)}"]
    if spec.aliases:
        lines.append(f"    also: {', '.join(spec.aliases)}")
    if "[KIND]" in spec.syntax:
        lines.append(f"    KIND is one of {', '.join(MESSAGE_KINDS)}")
        lines.append("    or, in quotes, a type that only your own program sends")
    if spec in chaos.SPECS:
        lines.append(f"    kinds: {', '.join(chaos.CHAOS_KINDS)}")
    if spec.takes is Takes.CONDITION:
        lines.append("    variables and fields: help conditions")
    return "\n".join(lines)


def is_topic(topic: str) -> bool:
    """Return whether ``help_text`` knows this topic."""
    return not topic or topic in ("conditions", "rules") or topic in _BY_NAME


def _help_on_scope(scope: Scope) -> str:
    specs = [spec for spec in TABLE if spec.scope is scope]
    width = min(max(len(spec.syntax) for spec in specs), SYNTAX_WIDTH)
    rows = [f"{scope.value}:"]
    for spec in specs:
        short = len(spec.syntax) <= width
        rows += [] if short else [f"  {spec.syntax}"]
        rows.append(f"  {spec.syntax if short else '':<{width}}  {spec.summary}")
    return "\n".join(rows)


def markdown() -> str:
    """Return the reference of all commands as Markdown."""
    parts = []
    for scope in Scope:
        rows = [
            f"| {_cell(spec.syntax)} | {spec.summary} | {_cell(*spec.examples)} |"
            for spec in TABLE
            if spec.scope is scope
        ]
        head = ("| command | what it does | for example |", "|---|---|---|")
        parts.append("\n".join((f"## {scope.value.capitalize()}", "", *head, *rows)))
    return "\n\n".join(parts)


def _cell(*texts: str) -> str:
    return " · ".join(f"`{text}`".replace("|", "\\|") for text in texts)
