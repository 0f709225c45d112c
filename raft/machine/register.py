"""A register: a single value with read, write and compare-and-swap.

This is the smallest useful state machine: it can hold a lock, the name of a leader, or a version.
Tests of linearizability use it. ``schemas/register.capnp`` defines commands and answers.
"""

from __future__ import annotations

from dataclasses import dataclass

from raft.wire.codec import DecodeError, UnionCodec
from raft.wire.schema import load_schema

READ = b""
"""The query that reads the register."""


@dataclass(frozen=True, slots=True)
class Write:
    """Command: set the register to ``value``."""

    value: bytes


@dataclass(frozen=True, slots=True)
class Cas:
    """Command: compare and swap; write ``value`` if the register holds ``expected``.

    The answer is Done, or Holds with the actual value if the comparison fails.
    """

    expected: bytes
    value: bytes


@dataclass(frozen=True, slots=True)
class Done:
    """The command succeeded."""


@dataclass(frozen=True, slots=True)
class Holds:
    """An answer that reports the register's current value, to a read or a failed Cas."""

    value: bytes


@dataclass(frozen=True, slots=True)
class Malformed:
    """The command was malformed and changed nothing."""


Command = Write | Cas
Answer = Done | Holds | Malformed

_schema = load_schema("register")
_commands = UnionCodec[Command](_schema.RegisterCommand, Command)
_answers = UnionCodec[Answer](_schema.RegisterAnswer, Answer)


def encode_command(command: Command) -> bytes:
    """Return the bytes to propose."""
    return _commands.encode(command)


def decode_answer(data: bytes) -> Answer:
    """Return the register's answer to a command or query. Raises DecodeError."""
    return _answers.decode(data)


class Register:
    """A ``StateMachine`` that holds one value, initially empty."""

    def __init__(self) -> None:
        self._value = b""

    def check(self, command: bytes) -> str | None:
        """Refuse malformed commands."""
        try:
            _commands.decode(command)
        except DecodeError as error:
            return f"not a command for a register: {error}"
        return None

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a command and return the encoded answer."""
        try:
            decoded = _commands.decode(command)
        except DecodeError:
            return _answers.encode(Malformed())
        if isinstance(decoded, Cas) and decoded.expected != self._value:
            return _answers.encode(Holds(self._value))
        self._value = decoded.value
        return _answers.encode(Done())

    def answer_size(self, answer: bytes) -> int:
        """Return the nominal size of an answer, whatever its encoding. Raises DecodeError.

        ``schemas/register.capnp`` specifies these sizes. Session expiry depends on them, so they
        must never change.
        """
        match decode_answer(answer):
            case Holds(value):
                return 40 + (len(value) + 7) // 8 * 8
            case Done() | Malformed():
                return 32

    def query(self, query: bytes) -> bytes:
        """Read the register, whatever the query is."""
        return _answers.encode(Holds(self._value))

    def snapshot(self) -> bytes:
        """Return the value."""
        return self._value

    def restore(self, snapshot: bytes) -> None:
        """Set the value from a snapshot."""
        self._value = snapshot
