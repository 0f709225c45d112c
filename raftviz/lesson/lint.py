"""Finds what a step's text probably does not mean: a lost step, or a command that does not work.

Such a lesson loads and plays, so ``raftviz lesson check`` only warns.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.commands import language
from raftviz.commands.begin import BeginCommand
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.targets import servers_named
from raftviz.commands.viewer import OpenLogs, Save, Share, ShareCommands
from raftviz.lesson.instructions import PLACEHOLDER, SERVER_KEY
from raftviz.lesson.lesson import Step
from raftviz.lesson.parsing.commands import initial_servers
from raftviz.lesson.parsing.sections import (
    FENCE,
    FENCE_LINE,
    StepSection,
    split_front,
    split_sections,
    text_start,
)
from raftviz.lesson.table import Source
from raftviz.lesson.traits import keys_of_store
from raftviz.model.link_rules import CLIENT
from raftviz.model.text.servers import listed
from raftviz.model.text.typography import normalize

_ANY_FENCE = re.compile(r"\s*+(?:```|~~~)")
_KEY = re.compile(r"\s*+(?P<key>[\w-]++)\s*+=")
_STEP_SETTING = re.compile(
    r"""\s*+(?:\[question]|(?:goal|task)\s*+=\s*+["']|(?:scene|solution|play|hints)\s*+=\s*+\[)"""
)
"""A line of TOML that hardly occurs outside a step's block."""
_COMMON_KEYS = {"id", "leader", "settings", "subject", "layout", "notes", "reveal", "rule"}
"""The keys of a step without a task. An example of another program's configuration may have one."""
_MALFORMED_HEADING = re.compile(r"\s*+##[^#\s]|\s++##\s")

_CODE = re.compile(r"(?P<cue>\b(?:type|run|enter)\s+)?`(?P<code>[^`]+)`", re.IGNORECASE)
_UNQUOTED_COMMAND = re.compile(r"(?<!\S):(?P<name>[a-z]{2,})")
_WITH_ARGUMENTS = re.compile(r":[a-z]+ [^:]+")
"""A command in running text, where ``:ok`` or ``:type :invoke`` may be one of Jepsen's keywords."""
_PROGRAMS = ("raft", "raftviz")


class _NumberedLine(NamedTuple):
    number: int
    text: str


# --- Steps that have become text -------------------------------------------------------------


def lost_steps(text: str, file: str) -> dict[int, list[str]]:
    """Return the warnings about each step's text, by the line of its heading. Raises LessonError.

    They name what was probably meant as another step, or as the step's own block.
    """
    source = Source(file, tuple(text.split("\n")))
    _, front_end = split_front(source)
    return {
        section.line: list(_structure_warnings(source, section))
        for section in split_sections(source, front_end)
    }


def _structure_warnings(source: Source, section: StepSection) -> Iterator[str]:
    numbered = enumerate(section.lines, section.line + 1)
    lines = [_NumberedLine(number, text) for number, text in numbered]
    prose = lines[text_start(source, section) :]
    yield from _heading_warnings(prose)
    for passage in _between_fences(prose):
        if _is_step_block(passage):
            first = next(line for line in passage if line.text.strip())
            yield (
                f"the TOML from line {first.number} on is shown as text, and has no effect; "
                f"expected one {FENCE}toml block, directly below a heading `## Title`"
            )


def _heading_warnings(prose: list[_NumberedLine]) -> Iterator[str]:
    """Yield a warning for each malformed heading, and for a block that hides all later ones."""
    open_fence = None
    for line in prose:
        if FENCE_LINE.match(line.text):
            open_fence = None if open_fence else line
        elif not open_fence and _MALFORMED_HEADING.match(line.text):
            yield (
                f"line {line.number} starts no step; expected `## Title`, "
                "with a space after the ## and none before it"
            )
    if open_fence:
        first = next(line for line in prose if FENCE_LINE.match(line.text))
        yield (
            f"a code block on or after line {first.number} has no end, so no later heading "
            f"starts a step; expected a line {FENCE}"
        )


def _between_fences(lines: list[_NumberedLine]) -> list[list[_NumberedLine]]:
    """Split lines at each fence. Which passages are code is unknown, as a fence may be missing."""
    passages: list[list[_NumberedLine]] = [[]]
    for line in lines:
        if _ANY_FENCE.match(line.text):
            passages.append([])
        else:
            passages[-1].append(line)
    return passages


def _is_step_block(passage: list[_NumberedLine]) -> bool:
    texts = [normalize(line.text) for line in passage]
    if any(map(_STEP_SETTING.match, texts)):
        return True
    keys = {found["key"] for found in map(_KEY.match, texts) if found}
    return "id" in keys and keys <= _COMMON_KEYS


# --- Commands that a student cannot give -----------------------------------------------------


def unusable_commands(step: Step) -> Iterator[str]:
    """Yield a warning for each command in a step's texts that the explorer would refuse.

    The web page has a button for each command and key in an instruction, which must work too.
    """
    named = dict.fromkeys(_named_commands(step))
    servers = _possible_servers(step, [text for _, text in named])
    for part, text in named:
        if problem := _problem_with(text, servers):
            yield f"{part} names `:{text}`: {problem}"
    for part, instruction in _instructions(step):
        for code in dict.fromkeys(span["code"] for span in _CODE.finditer(instruction)):
            if code not in keys_of_store(step) and (problem := _problem_of_button(code, servers)):
                yield f"{part} names `{code}`, whose button on the web page fails: {problem}"


def _problem_of_button(code: str, servers: set[ServerId] | None) -> str | None:
    """Return why the button for a text in backticks fails, although a keyboard may not."""
    if SERVER_KEY.fullmatch(code) and servers is not None and int(code) not in servers:
        return f"there is no S{code} to select; write a value with its key, as in `x={code}`"
    command = language.try_parse(code[1:]) if code.startswith(":") else None
    if isinstance(command, Save | Share | ShareCommands):
        return "it works only in a terminal; name it in the step's text, which has no buttons"
    return None


def _instructions(step: Step) -> list[tuple[str, str]]:
    """Return the texts that tell the student what to do, each after the name of its part."""
    return [
        ("the task", step.task or ""),
        *(("a hint", hint.text) for hint in step.hints),
        *(("a text of `lost`", advice.text) for advice in step.lost),
    ]


def _named_commands(step: Step) -> Iterator[tuple[str, str]]:
    """Yield each command that a step names, without its colon, after the part that names it."""
    for part, text in _instructions(step):
        for command in _commands_in_instruction(text, step):
            yield part, command
    for part, text in (("the text", step.narrative), ("the explanation", step.explanation)):
        for span in _CODE.finditer(text):
            if _WITH_ARGUMENTS.fullmatch(span["code"]):
                yield part, " ".join(span["code"].removeprefix(":").split())


def _commands_in_instruction(text: str, step: Step) -> Iterator[str]:
    for span in _CODE.finditer(text):
        code = " ".join(span["code"].split())
        is_command = code.startswith(":") or (span["cue"] and _looks_like_command(code, step))
        if is_command and code != ":":
            yield code.removeprefix(":")
    for unquoted in _UNQUOTED_COMMAND.finditer(_CODE.sub("", text)):
        yield unquoted["name"]


def _looks_like_command(typed: str, step: Step) -> bool:
    """Return whether a text without a colon is a command, and not a key with its value."""
    name, _, arguments = typed.partition(" ")
    keys = {word for line in (*step.scene, *step.solution) for word in line.split()[1:]}
    is_word = len(name) > 1 and name.isalpha()
    return is_word and bool(arguments) and name not in (*keys, *_PROGRAMS)


def _possible_servers(step: Step, named: list[str]) -> set[ServerId] | None:
    """Return the servers that a step has or adds; None if a command starts another cluster."""
    servers = initial_servers(language.parse_settings(step.settings).servers or 1)
    for command in map(language.try_parse, (*step.scene, *step.solution, *named)):
        if isinstance(command, BeginCommand | OpenLogs):
            return None
        if isinstance(command, CommandError):
            continue
        if (server := command.traits.adds.server) is not None:
            servers.add(server)
    return servers


def _problem_with(text: str, servers: set[ServerId] | None) -> str | None:
    """Return why a command does not work. Its name alone, or one with placeholders, is fine."""
    command = language.try_parse(text)
    if isinstance(command, CommandError):
        name, _, arguments = text.partition(" ")
        is_general = not arguments or PLACEHOLDER.search(arguments)
        if is_general and language.is_topic(name.lower()):
            return None
        return f"{command.reason}; perhaps `:{command.nearest}`"
    if isinstance(command, ScriptCommand):
        return "only a scene or a solution can use it; a task can use `:run until settled`"
    if servers is not None and (unknown := {*servers_named(command)} - {CLIENT, *servers}):
        return f"there is no server {min(unknown)}; this step has {listed(sorted(servers))}"
    return None
