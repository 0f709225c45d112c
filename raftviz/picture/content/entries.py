"""The full text of a log entry."""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache

from raft.core.membership import Configuration, ConfigurationError
from raft.core.messages import Entry, EntryKind
from raft.machine.batch import decode_batch, describe_batch
from raft.wire.codec import DecodeError
from raftviz.model.harness import TEXT_PREFIX
from raftviz.model.key_value import (
    command_in,
    command_text,
    describe_command,
    is_placeholder,
    session_command_in,
    session_commands_of,
)
from raftviz.model.maelstrom import OP_PREFIX
from raftviz.model.tally import C_OLD_NEW
from raftviz.model.text.snapshots import serial_text

SKIPPED = "skipped"
"""The mark of an entry that the state machine did not execute."""


def runs_of(numbers: Iterable[int]) -> list[list[int]]:
    """Divide sorted numbers into runs of consecutive ones."""
    runs: list[list[int]] = []
    previous = None
    for number in numbers:
        if previous != number - 1:
            runs.append([])
        runs[-1].append(number)
        previous = number
    return runs


def ranges(numbers: Iterable[int], shortest: int) -> str:
    """Return sorted numbers as ``1 3–7``; a run of at least ``shortest`` becomes a range."""
    parts = []
    for run in runs_of(numbers):
        if len(run) >= shortest:
            parts.append(f"{run[0]}–{run[-1]}")
        else:
            parts += map(str, run)
    return " ".join(parts)


@lru_cache(maxsize=2048)
def entry_text(entry: Entry) -> str:
    """Return an entry's value. ``EntryLabels`` has more to say of a configuration."""
    if is_placeholder(entry):
        return ""
    if entry.kind is EntryKind.NOOP:
        return "no-op"
    if entry.kind is EntryKind.CONFIGURATION:
        configuration = configuration_in(entry)
        if configuration is None:
            return _malformed(entry.data)
        return C_OLD_NEW if configuration.outgoing else "config"
    if entry.kind is EntryKind.COMMAND and not entry.data.startswith(OP_PREFIX):
        return _single_command(entry.data)
    if entry.kind is EntryKind.BATCH and session_commands_of(entry):
        return describe_batch(entry.data, _single_command)
    return _with_visible_end(command_text(entry))  # a batch, or an operation of a Maelstrom program


@lru_cache(maxsize=256)
def configuration_in(entry: Entry) -> Configuration | None:
    """Return the configuration that an entry holds, if it holds a well-formed one."""
    if entry.kind is not EntryKind.CONFIGURATION:
        return None
    try:
        return Configuration.decode(entry.data)
    except ConfigurationError:
        return None


def _single_command(data: bytes) -> str:
    """Return the text of an encoded command, such as ``x=1``, or ``#2 x=1`` in a session."""
    if data and not data.startswith(TEXT_PREFIX) and command_in(data) is None:
        return _malformed(data)
    text = _with_visible_end(describe_command(data))
    in_session = session_command_in(data)
    return text if in_session is None else f"{serial_text(in_session.sequence)} {text}"


@lru_cache(maxsize=64)
def whole_batch_text(data: bytes) -> str:
    """Return the text of every command in an encoded batch."""
    try:
        return ", ".join(map(_single_command, decode_batch(data)))
    except DecodeError:
        return _malformed(data)


def _malformed(data: bytes) -> str:
    """Return the text for data that cannot be decoded."""
    return f"? {data.hex()}"


def _with_visible_end(text: str) -> str:
    """Quote a text that ends in white space, which would look like a cell's padding."""
    return f'"{text}"' if text[-1:].isspace() else text
