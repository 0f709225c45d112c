"""Wraps an application's state machine, and turns its errors into StateMachineError.

A machine that raises on a committed command does so on every server, and again after every restart.
The error names the entry, and tells the operator that no server can skip it.
"""

from __future__ import annotations

import contextlib
from asyncio import CancelledError
from collections.abc import Iterator

from raft.machine.base import (
    MAX_COMMAND_BYTES,
    StateMachine,
    StateMachineError,
    answer_measure,
    too_long,
)
from raft.machine.steps import in_steps, require_room, restore_steps, snapshot_of

_FAILURE = (Exception, CancelledError)
"""The exceptions of an application's state machine that are converted to StateMachineError.

CancelledError is listed because it is not an Exception. asyncio would treat it as a normal
cancellation, and the command would appear to have been applied.
"""

_MAX_REFUSAL = 1000
"""The maximum length, in characters, of the state machine's reason for refusing a command.

A longer reason is shortened before it is sent to the client.
"""


class CheckedMachine:
    """A wrapper for an application's ``StateMachine`` that raises only StateMachineError."""

    def __init__(self, machine: StateMachine) -> None:
        self._machine = machine
        self.answer_size = answer_measure(machine)

    def check(self, command: bytes) -> str | None:
        """Refuse commands that are too long, and those that the machine refuses."""
        if len(command) > MAX_COMMAND_BYTES:
            return too_long(command)
        # ``check``, ``apply`` and ``query`` run for every request, so they avoid ``_failures``.
        try:
            refusal = self._machine.check(command)
            if refusal is not None and not isinstance(refusal, str):
                raise _wrong_type("check", "a str or None", refusal)
        except _FAILURE as error:
            what = f"when it checked a command of {len(command)} bytes"
            raise StateMachineError(f"{what}: {_describe(error)}") from error
        # Escape lone surrogates, which could not be sent as UTF-8.
        return refusal and refusal[:_MAX_REFUSAL].encode(errors="backslashreplace").decode()

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a command."""
        try:
            answer = self._machine.apply(index, command)
            if not isinstance(answer, bytes):
                raise _wrong_type("apply", "bytes", answer)
        except _FAILURE as error:
            raise StateMachineError(_describe(error), index, len(command)) from error
        return answer

    def query(self, query: bytes) -> bytes:
        """Answer a query."""
        try:
            answer = self._machine.query(query)
            if not isinstance(answer, bytes):
                raise _wrong_type("query", "bytes", answer)
        except _FAILURE as error:
            what = f"on a query of {len(query)} bytes"
            raise StateMachineError(f"{what}: {_describe(error)}") from error
        return answer

    def snapshot(self) -> bytes:
        """Return the machine's state."""
        with _failures("when its snapshot was taken"):
            state = snapshot_of(self._machine)
            require_room(len(state))
            return state

    @in_steps
    def restore(self, snapshot: bytes) -> Iterator[None]:
        """Restore the machine from a snapshot."""
        with _failures(f"when it restored a snapshot of {len(snapshot)} bytes"):
            yield from restore_steps(self._machine, snapshot)


@contextlib.contextmanager
def _failures(what: str) -> Iterator[None]:
    try:
        yield
    except _FAILURE as error:
        raise StateMachineError(f"{what}: {_describe(error)}") from error


def _describe(error: BaseException) -> str:
    name = type(error).__name__
    try:
        return " ".join([f"{name}: {error}", *getattr(error, "__notes__", ())])
    except Exception:  # the application's ``__str__`` is faulty too
        return name


def _wrong_type(method: str, wanted: str, value: object) -> TypeError:
    return TypeError(f"{method} must return {wanted}, not {type(value).__name__}")
