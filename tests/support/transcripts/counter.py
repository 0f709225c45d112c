"""The state machine of transcripts: a counter wrapped in client sessions (thesis §6.3).

A transcript runs only cores. A server's responses follow from its committed entries, so they are
computed from the log on demand.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from raft.core.core import Core
from raft.core.messages import EntryKind
from raft.machine.base import StateMachine
from raft.machine.sessions import (
    AnswerForgotten,
    Perform,
    Performed,
    SessionOpened,
    Sessions,
    UnknownSession,
    decode_answer,
    decode_request,
    is_session_request,
)
from raft.printable import printable

MOST_SESSIONS = 2


class Tally(StateMachine):
    """A state machine that counts how often each command was applied."""

    def __init__(self) -> None:
        self._times = Counter[bytes]()

    def apply(self, index: int, command: bytes) -> bytes:
        """Increment a command's count and return the new count."""
        self._times[command] += 1
        return b"%d" % self._times[command]

    def query(self, query: bytes) -> bytes:
        """Return a command's count."""
        return b"%d" % self._times[query]

    def snapshot(self) -> bytes:
        """Return all counts."""
        return repr(sorted(self._times.items())).encode()

    def restore(self, snapshot: bytes) -> None:
        """Raise ValueError: transcripts compute the state from the log."""
        raise ValueError("a tally is computed from the log")


def answers(core: Core) -> Iterator[str]:
    """Yield one line per committed command, with the response of the server's state machine."""
    machine = Sessions(Tally(), MOST_SESSIONS)
    for index, entry in enumerate(core.log.entries(1, core.commit_index), 1):
        if entry.kind is EntryKind.COMMAND:
            answer = machine.apply(index, entry.data)
            if is_session_request(entry.data):
                yield f"{index}: {_format_request(entry.data)}: {_format_response(answer)}"
            else:
                yield f"{index}: {printable(entry.data)}: {_times(answer)}"


def _format_request(command: bytes) -> str:
    match decode_request(command):
        case Perform(session, number, _, inner):
            return f"command {number} of session {session}, {printable(inner)}"
        case _:
            return "a new session"


def _times(times: bytes) -> str:
    return "carried out once" if times == b"1" else f"carried out {printable(times)} times"


def _format_response(answer: bytes) -> str:
    match decode_answer(answer):
        case SessionOpened(session):
            return f"it is session {session}"
        case Performed(times):
            return _times(times)
        case UnknownSession():
            return "there is no such session"
        case AnswerForgotten():
            return "its answer is forgotten"
        case other:
            return str(other)
