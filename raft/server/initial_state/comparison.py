"""One server's part in the comparison of the founders' states: it reports, and checks the result.

A founder reports at its first start, so that a difference is known before any request. It reports
again for the first command, because the application may have loaded data meanwhile. A founder that
was silent then gets the leader's snapshot, or else reaches the result and stops if it differs.

A *report* is the term and index of the ASK that it answers, followed by the snapshot's SHA-256.
"""

from __future__ import annotations

import enum
import hashlib
import logging
import struct
import zlib
from collections.abc import Callable

from raft.core.core import Core
from raft.core.messages import Entry, EntryKind, ServerId
from raft.machine.base import StateMachineError
from raft.machine.sessions import is_initial_snapshot
from raft.server.snapshot_taker import SnapshotTaker, Taken
from raft.storage.formats.founding import is_confirmed

START_SECONDS = 5.0
"""The longest wait of a founder's start for its snapshot, which may itself wait for that start."""
NOT_COMPARED = b""
"""The report of a server that is exempt, or of a release that sends none."""
FAILED = b"failed"
"""Stands for the digest of a snapshot that has failed."""

_QUESTION = struct.Struct("<QQ")
_UNANSWERED = _QUESTION.pack(0, 0)
_SIZE_AND_CRC = struct.Struct("<QI")
_DIFFERS = (
    "to start from the initial state on which the other founders have agreed. This server has "
    "stopped before the first command, with its data intact. To take their state instead, back up "
    "that data, and restart the server on an empty data directory with Config(members=())"
)

_log = logging.getLogger(__name__)


class Step(enum.Enum):
    """The start of a no-op that records the comparison. The rest of its data is the *detail*."""

    ASK = b"ask\n"
    """Every server reports its state. The detail repeats that of an open dispute."""
    DIFFER = b"differ\n"
    """Opens or renews a *dispute*. The detail is the text with which requests are refused."""
    EQUAL = b"equal\n"
    """Ends a dispute while no command waits, so the application may still load data."""
    AGREED = b"agreed\n"
    """The detail is the leader's report, and every server stores that state."""
    CHECKSUM = b"initial\n"
    """AGREED in a log of release 0.21 or 0.22. The detail is the state's size and CRC-32."""
    COMMAND = b""
    """Stands for any command. No comparison follows it."""


FINAL_STEPS = (Step.AGREED, Step.CHECKSUM, Step.COMMAND)
"""The steps that fix the initial state. A server must store that state before it applies them."""


def step_of(entry: Entry | None) -> Step | None:
    """Return the step that an entry is, if any."""
    if entry is None or entry.kind is EntryKind.CONFIGURATION:
        return None
    if entry.kind is not EntryKind.NOOP:
        return Step.COMMAND
    return next((step for step in Step if step.value and entry.data.startswith(step.value)), None)


class Comparison:
    """What one server knows of the comparison. ``send`` gives its report to all peers."""

    def __init__(
        self, core: Core, taker: SnapshotTaker, send: Callable[[bytes], None], *, is_exempt: bool
    ) -> None:
        self.core = core
        self._me = core.config.server
        self.taker = taker
        self._send = send
        self._is_exempt = is_exempt
        self.is_over = is_exempt
        """Whether this server is exempt, or knows of a committed command."""
        self.reports: dict[ServerId, bytes] = {}
        self.has_news = False
        """Whether a server has started since the leader's last step, perhaps with other data."""
        self._reported: Taken | None = None
        """The snapshot of this server's report. Another one might have other bytes."""
        self._report(NOT_COMPARED if is_exempt else _UNANSWERED)

    def last_step(self) -> tuple[int, Step | None]:
        """Return the latest step in the log, with its index."""
        log, snapshot = self.core.log, self.core.snapshot
        for index in range(log.last_index, log.first_index - 1, -1):
            if (step := step_of(log.entry(index))) is not None:
                return index, step
        has_commands = snapshot is not None and not is_initial_snapshot(snapshot.data)
        return 0, Step.COMMAND if has_commands else None

    def dispute(self) -> str:
        """Return why commands and queries are refused; an empty string if they are not."""
        if self.is_over:
            return ""
        index, step = self.last_step()
        if step not in (Step.ASK, Step.DIFFER):
            return ""
        return self.core.log.entry(index).data.removeprefix(step.value).decode(errors="replace")

    def record(self, server: ServerId, report: bytes) -> None:
        """Keep a server's latest report."""
        self.reports[server] = report
        self.has_news |= report in (_UNANSWERED, NOT_COMPARED)

    def answer_of(self, server: ServerId, asked_at: int) -> bytes:
        """Return a server's digest for the ASK at an index, or for the founding at 0; or b""."""
        report, question = self.reports.get(server, b""), self._question(asked_at)
        return report.removeprefix(question) if report.startswith(question) else b""

    def _question(self, index: int) -> bytes:
        return _QUESTION.pack(self.core.log.entry(index).term if index else 0, index)

    async def report_at_founding(self) -> None:
        """Report a founder's state, before the application can load data into the machine."""
        core = self.core
        is_founding = len(core.config.members) > 1 and not is_confirmed(core.configuration)
        is_untouched = core.snapshot is None and self.last_step()[1] is None
        if is_founding and is_untouched and not self._is_exempt:
            self._answer(0)
            await self.taker.wait(START_SECONDS)
            self.taker.finish()

    def work(self) -> None:
        """Answer the leader's open ASK, if this server has not yet."""
        if self.is_over:
            return
        self.taker.finish()
        index, step = self.last_step()
        self.is_over = step is Step.COMMAND and index <= self.core.commit_index
        if step is Step.ASK and not self.taker.busy and not self.answer_of(self._me, index):
            self._answer(index)

    def _answer(self, asked_at: int) -> None:
        question = self._question(asked_at)

        def report(taken: Taken) -> None:
            self._reported = taken if asked_at else None
            self._report(question + taken.digest)

        def report_failure(error: StateMachineError) -> None:
            if asked_at:  # at the founding, the application may still create its file
                _log.error("%s", error, exc_info=error.__cause__)
            self._report(question + FAILED)

        if (stored := self.core.snapshot) is None:
            self.taker.begin(report, report_failure)
        else:  # that is the state which a restart restores
            self._report(question + hashlib.sha256(stored.data).digest())

    def _report(self, report: bytes) -> None:
        self.record(self._me, report)
        self._send(report)

    def take_agreed(self, entry: Entry | None) -> Taken | None:
        """Return the snapshot that this server has reported, if an entry agrees on that report."""
        reported, self._reported = self._reported, None
        return reported if entry is not None and self._agrees_on_report(entry) else None

    def _agrees_on_report(self, entry: Entry) -> bool:
        return entry.data == Step.AGREED.value + self.reports[self._me]

    def check(self, entry: Entry, snapshot: bytes) -> None:
        """Raise StateMachineError if an entry fixes another initial state than this snapshot."""
        step = step_of(entry)
        if self._is_exempt or self._agrees_on_report(entry):
            return
        if step is Step.AGREED:
            expected = hashlib.sha256(snapshot).digest()
        elif step is Step.CHECKSUM:
            expected = _SIZE_AND_CRC.pack(len(snapshot), zlib.crc32(snapshot))
        else:
            return
        if not entry.data.endswith(expected) and is_initial_snapshot(snapshot):
            raise StateMachineError(_DIFFERS)
