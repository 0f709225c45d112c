"""Checks what servers apply and what clients are told, without the use of history ids.

Every command is unique, so the first command that a server applies identifies its history.
"""

from __future__ import annotations

import enum

from raft import StateMachine


class Violation(enum.Enum):
    MERGED = "servers that replicate together differ"
    ERASED = "a server replaced what it had applied"
    FORKED = "a history has two commands in one position"
    REPEATED = "a command was applied in two places"
    FALSE_ANSWER = "a write got an answer that is not its own"
    STOPPED = "a healthy cluster stopped"
    TRACEBACK = "an exception escaped"
    REFUSED = "a correct cluster refused or warned of its own member"
    NO_SINGLE_ID = "a correct cluster did not end with one history id"
    LOST = "an acknowledged write was lost"
    LEAKED = "a write to a copy reached the original"
    CROSSED = "a copy or its client dialed the original"
    IDLE_GROWTH = "an idle log grew"
    FALSE_LOSS = "an intact server was told that it lost its disk"
    LEFT_BEHIND = "a member did not catch up and count"
    EXITED = "a member exited"
    UNKEPT = "a server acknowledged a write after its log was deleted"
    STALE_COUNTED = "a disk that lacks what its server acknowledged counted without a recovery"
    WRONG_ADDRESS = "the configuration lists a member where it does not run"
    UNNOTICED = "a server kept running without one of its files"
    CHANGED = "a server changed a machine that it should have refused"


def _agree(first: list[bytes], second: list[bytes]) -> bool:
    """Return whether one list of records is a prefix of the other."""
    return first[: len(second)] == second[: len(first)]


class Checker:
    """Collects the first violation of each kind. A record is a command with its index."""

    def __init__(self) -> None:
        self.violations: dict[Violation, str] = {}
        self.acknowledged = 0
        self.histories: dict[bytes, list[bytes]] = {}
        """The longest list of records of each history, by its first record."""
        self._places: dict[bytes, tuple[bytes, bytes]] = {}
        """The history and the record of each applied command."""

    def report(self, violation: Violation, detail: str) -> None:
        self.violations.setdefault(violation, detail)

    def check_applied(self, command: bytes, records: list[bytes]) -> None:
        place = records[0], records[-1]
        if self._places.setdefault(command, place) != place:
            self.report(Violation.REPEATED, f"{self._places[command]} and {place}")
        self.extend(self.histories.setdefault(records[0], []), records, Violation.FORKED)

    def extend(self, known: list[bytes], records: list[bytes], otherwise: Violation) -> None:
        """Add the new ones among ``records`` to ``known``, with which they must agree."""
        if _agree(known, records):
            known += records[len(known) :]
        else:
            self.report(otherwise, f"at or before {records[-1]!r}")

    def check_replicas(self, leader: list[bytes], follower: list[bytes], who: str) -> None:
        if not _agree(leader, follower):
            self.report(Violation.MERGED, who)

    def check_answer(self, command: bytes, answer: bytes) -> None:
        self.acknowledged += 1
        _, record = self._places.get(command, (None, None))
        if answer != record:
            self.report(Violation.FALSE_ANSWER, f"{command!r} got {answer!r}, not {record!r}")


class Journal(StateMachine):
    """Records each command, and answers with the record. ``ever_applied`` outlives restarts.

    With a ``file``, the records are kept in that list, which outlives restarts too.
    """

    def __init__(
        self, checker: Checker, ever_applied: list[bytes], file: list[bytes] | None = None
    ) -> None:
        self.records = [] if file is None else file
        self._checker = checker
        self._ever_applied = ever_applied

    def apply(self, index: int, command: bytes) -> bytes:
        self.records.append(b"%b@%d" % (command, index))
        self._checker.check_applied(command, self.records)
        self._checker.extend(self._ever_applied, self.records, Violation.ERASED)
        return self.records[-1]

    def query(self, query: bytes) -> bytes:
        return self.snapshot()

    def snapshot(self) -> bytes:
        return b" ".join(self.records)

    def restore(self, snapshot: bytes) -> None:
        self.records[:] = snapshot.split()
        self._checker.extend(self._ever_applied, self.records, Violation.ERASED)
