"""Data-driven tests: text files of commands and their expected output.

A transcript mixes paragraphs of prose with commands (see ``script.py``). Each command is followed
by its expected output, up to the next blank line or command::

    A candidate needs the votes of a majority.

    > servers 3
    > timeout 1
    S1 starts an election in term 1: it heard from no leader
    S1 → S2  RequestVote  term 1, its log ends at 0/0
    S1 → S3  RequestVote  term 1, its log ends at 0/0

``python -m tests.support.transcripts.transcript FILE …`` runs the files and reports the first
difference in each. ``--rewrite`` replaces the expected output with the actual output. Review the
diff, and keep it only if you understand why every line changed.
"""

from __future__ import annotations

import argparse
import difflib
import io
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import zip_longest
from pathlib import Path

from raft.core.log import InvariantViolation
from raft.core.rules import Rules
from raft.testing.safety import Safety, SafetyViolation, Strict
from tests.support.transcripts.script import Script, ScriptError

PROMPT = "> "

MAX_FILE_BYTES = 1024 * 1024
"""The maximum size of a transcript file, in bytes."""


class TranscriptError(Exception):
    """Raised if a transcript cannot be read or has an invalid command. The message says where."""


class TranscriptMismatch(AssertionError):
    """Raised if a command's output differs from the output that the transcript expects."""


@dataclass(frozen=True, slots=True)
class Block:
    """A command and its expected output. ``line`` is the command's line number, from 1."""

    line: int
    command: str
    expected: tuple[str, ...]


def parse(text: str) -> list[Block]:
    """Return the commands of a transcript with the lines that follow each of them."""
    lines = text.splitlines()
    blocks = []
    for number, line in enumerate(lines, 1):
        if line.startswith(PROMPT):
            end = number
            while end < len(lines) and lines[end].strip() and not lines[end].startswith(PROMPT):
                end += 1
            expected = tuple(line.rstrip() for line in lines[number:end])
            blocks.append(Block(number, line.removeprefix(PROMPT), expected))
    return blocks


def check(path: Path, rules: Rules | None = None, judge: type[Safety] = Strict) -> None:
    """Run a transcript and compare its output with the expected output.

    Raises TranscriptMismatch at the first difference, and TranscriptError if the file is
    unreadable, too large or invalid. If the servers violate an invariant, raises SafetyViolation or
    InvariantViolation with a note that names the line.
    """
    for block, happened in play(path, rules, judge):
        if happened != list(block.expected):
            raise TranscriptMismatch(_difference(path, block, happened))


def play(
    path: Path, rules: Rules | None = None, judge: type[Safety] = Strict
) -> Iterator[tuple[Block, list[str]]]:
    """Execute the commands one by one, and yield each with its actual output.

    Raises what :func:`check` raises, but does not compare.
    """
    script = Script(rules, judge)
    for block in parse(_read(path)):
        yield block, _execute(path, script, block)


def rewrite(path: Path) -> bool:
    """Replace the expected output with the actual output. Return whether the file changed.

    Raises what :func:`play` raises, and then leaves the file unchanged.
    """
    old = _read(path)
    lines = old.splitlines()
    for block, happened in reversed(list(play(path))):
        lines[block.line : block.line + len(block.expected)] = happened
    new = "\n".join(lines) + "\n"
    if new != old:
        path.write_text(new, encoding="utf-8", newline="\n")
    return new != old


def _read(path: Path) -> str:
    try:
        with path.open("rb") as file:
            data = file.read(MAX_FILE_BYTES + 1)
        if len(data) > MAX_FILE_BYTES:
            raise TranscriptError(
                f"{path} is too large for a transcript; the limit is {MAX_FILE_BYTES >> 20} MiB"
            )
        text = io.TextIOWrapper(io.BytesIO(data), encoding="utf-8").read()  # universal newlines
    except (OSError, UnicodeDecodeError) as error:
        raise TranscriptError(f"{path} cannot be read: {error}") from error
    if not parse(text):
        raise TranscriptError(f"{path} has no command: a command is a line that begins with `> `")
    return text


def _execute(path: Path, script: Script, block: Block) -> list[str]:
    try:
        return script.do(block.command)
    except ScriptError as error:
        raise TranscriptError(f"{path}:{block.line}: {error}") from error
    except (SafetyViolation, InvariantViolation) as violation:
        violation.add_note(f"{path}:{block.line}: during `{block.command}`")
        raise


def _difference(path: Path, block: Block, happened: list[str]) -> str:
    pairs = enumerate(zip_longest(block.expected, happened), block.line + 1)
    line = next(number for number, (expected, got) in pairs if expected != got)
    diff = difflib.ndiff(block.expected, happened)
    return (
        f"{path}:{line}: `{block.command}` went another way "
        "(- is written there, + happened)\n"
        + "\n".join(entry.rstrip() for entry in diff if not entry.startswith("?"))
    )


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line. Return 0 if all files match, 1 if one differs, 2 if one is invalid."""
    parser = argparse.ArgumentParser(
        prog="python -m tests.support.transcripts.transcript",
        description="Run transcripts of Raft servers and compare them with their expected output.",
    )
    parser.add_argument("files", nargs="+", type=Path, metavar="FILE")
    parser.add_argument(
        "--rewrite",
        action="store_true",
        help="replace the expected output with the actual output; review the diff afterwards",
    )
    options = parser.parse_args(arguments)
    status = 0
    for path in options.files:
        try:
            if options.rewrite:
                print(f"{path}: {'rewritten' if rewrite(path) else 'as it was'}")
            else:
                check(path)
                print(f"{path}: as written")
        except TranscriptError as error:
            print(error, file=sys.stderr)
            return 2
        except (TranscriptMismatch, SafetyViolation, InvariantViolation) as error:
            print(error, *getattr(error, "__notes__", ()), sep="\n", file=sys.stderr)
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
