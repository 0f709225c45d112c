"""Checks the subcommands and flags of commands that a page mentions but does not run.

Values are not checked, because prose has placeholders such as ``FILE`` in their place.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

from tests.docs.blocks import SHELLS
from tests.docs.pages import Page
from tests.docs.parsers import programs

_COMMAND = re.compile(r"(?:\w+=\S* +)*(?:uv run |\S*/bin/)?(raft(?:viz)? .*)")
_FLAG = re.compile(r"--?[a-z][\w-]*")
_PLACEHOLDER = re.compile(r"[A-Z_]+|…|\.\.\.")
_END = re.compile(r"#.*|[|&;]+|\d?[<>].*|--")


def wrong_commands(page: Page) -> Iterator[str]:
    """Yield a message for each command with a subcommand or flag that does not exist."""
    in_blocks = [
        (block.where, line)
        for block in page.blocks
        if block.language in SHELLS and not block.has("status")
        for line in block.commands
    ]
    for where, text in (*page.inline_code(), *in_blocks):
        if (command := _COMMAND.fullmatch(text)) and (problem := _problem(command[1])):
            yield f"{where}: `{text}`: {problem}"


def _problem(text: str) -> str | None:
    try:
        arguments = iter(shlex.split(text, comments=True))
    except ValueError as error:
        return str(error)
    command = programs()[next(arguments)]
    for written in arguments:
        word = written.strip("[]")
        flag, equals, _ = word.partition("=")
        if _END.fullmatch(word) or flag in ("-h", "--help"):
            break
        if _FLAG.fullmatch(flag):
            option = next(
                (parameter for parameter in command.parameters if flag in parameter.flags), None
            )
            if option is None:
                return f"{command.name} has no option {flag}"
            if option.metavar and not equals:
                next(arguments, None)
        elif word in command.subcommands:
            command = command.subcommands[word]
        elif command.subcommands:
            return None if _PLACEHOLDER.fullmatch(word) else f"{command.name} has no command {word}"
    return None
