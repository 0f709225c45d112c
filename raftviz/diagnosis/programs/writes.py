"""Finds a client's write that explains a wrong answer: one committed twice, or never."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from raft.core.messages import Entry
from raft.machine import kv
from raft.printable import printable
from raftviz.diagnosis.programs.losses import StoredEntry
from raftviz.model.checkers.history import PRESENT, ClientOperation
from raftviz.model.events import Event, OperationInvoked, OperationKind, OperationReturned, Outcome
from raftviz.model.key_value import command_text, commands_of
from raftviz.model.server_view import ServerView
from raftviz.model.text.values import clock_text

MAX_KEPT = 10_000
"""The most writes, and committed entries, that are kept. Later entries are not examined."""
MAX_QUOTED = 80
APPLY_ONCE = (
    "a write must take effect only once, so forward it once, or recognise its second copy; "
    "and never refuse a write that may still commit, because its client sends it again"
)
ANSWER_OWN_ENTRY = (
    "a server may report a success only once the request's own entry is committed, "
    "not another one at the same index"
)


class _Write(NamedTuple):
    """What a put or a cas stores."""

    key: bytes
    value: bytes


class Success(NamedTuple):
    """A write that was answered as successful."""

    write: _Write
    called: float
    response: Event


class LostWrite(NamedTuple):
    """The description of a successful write that was never committed, its answer and its entry."""

    text: str
    response: Event
    stored: StoredEntry


class _CommittedEntry(NamedTuple):
    log_index: int
    entry: Entry
    commit: Event


class RepeatedWrite(NamedTuple):
    """The description of a write that is in the log twice, and the commit of its last copy."""

    text: str
    commit: Event


class WriteLedger:
    """The writes that clients have invoked, and the entries that servers have committed."""

    def __init__(self) -> None:
        self._invoked: Counter[_Write] = Counter()
        self._committed: list[_CommittedEntry] = []
        self._pending: dict[int, tuple[_Write, float]] = {}
        """The writes without a response, each with the time of its invocation."""
        self._successes: deque[Success] = deque(maxlen=MAX_KEPT)

    @property
    def _is_full(self) -> bool:
        return max(len(self._invoked), len(self._committed)) >= MAX_KEPT

    def record_invocation(self, operation: OperationInvoked, time: float) -> None:
        if operation.kind not in (OperationKind.PUT, OperationKind.CAS):
            return
        write = _Write(operation.key, operation.value)
        self._pending[operation.operation_id] = write, time
        if not self._is_full:
            self._invoked[write] += 1

    def record_response(self, event: Event, response: OperationReturned) -> None:
        pending = self._pending.pop(response.operation_id, None)
        if pending and response.outcome is Outcome.OK:
            self._successes.append(Success(*pending, event))

    def record_commit(self, event: Event, commit_index: int, server: ServerView) -> None:
        """Keep the entries that ``server`` is the first to commit."""
        if self._is_full:
            return
        known = self._committed[-1].log_index if self._committed else 0
        first = max(known + 1, server.log.first_index)
        for index in range(first, min(commit_index, server.log.last_index) + 1):
            entry = server.log.entries[index - server.log.first_index]
            self._committed.append(_CommittedEntry(index, entry, event))

    def missed_by(self, answer: ClientOperation) -> list[Success]:
        """Return the last successful writes before an operation, if its answer does not fit them.

        A write is not among the last if another began after its response, and succeeded too.
        """
        earlier = [
            success
            for success in self._successes
            if success.write.key == answer.request.key
            if success.response.virtual_time <= answer.called
        ]
        last_call = max((success.called for success in earlier), default=0.0)
        last = (success for success in earlier if success.response.virtual_time >= last_call)
        return [success for success in last if not _may_have_seen(answer, success.write)]

    def loss_behind(self, answer: ClientOperation, logs: Iterable[StoredEntry]) -> LostWrite | None:
        """Return a write that an answer has missed, if another entry was committed in its place."""
        committed = {known.log_index: known.entry for known in self._committed}
        has_gap = len(committed) < max(committed, default=0)
        if has_gap or self._is_full:
            return None  # the write may have been committed at an index that is not known
        kept = {write for entry in committed.values() for write in _writes_in(entry)}
        lost = {miss.write: miss for miss in self.missed_by(answer) if miss.write not in kept}
        for stored in logs:
            for write in _writes_in(stored.entry):
                if write in lost and stored.log_index in committed:
                    return _describe_loss(lost[write], stored, committed[stored.log_index])
        return None

    def repeat_behind(self, answer: ClientOperation) -> RepeatedWrite | None:
        """Return a write with two copies whose value an impossible answer may have seen.

        Two copies alone are no mistake, because a program with sessions skips the second.
        """
        changes = list(self._changes_of(answer.request.key))
        originals = dict(reversed(changes))
        for write, committed in reversed(changes):
            is_copy = committed is not originals[write] and self._invoked[write] == 1
            if is_copy and _may_have_seen(answer, write):
                return _describe(originals[write], committed)
            if committed.commit.virtual_time < answer.called:
                break  # it had overwritten all earlier values when the operation began
        return None

    def _changes_of(self, key: bytes) -> Iterator[tuple[_Write, _CommittedEntry]]:
        """Yield the committed writes that change a key's value if every entry is executed."""
        value = None
        for committed in self._committed:
            for command in commands_of(committed.entry):
                if not isinstance(command, kv.Put | kv.Cas) or command.key != key:
                    continue
                succeeds = isinstance(command, kv.Put) or command.expected.value == value
                if succeeds and command.value != value:
                    value = command.value
                    yield _Write(key, value), committed


def _writes_in(entry: Entry) -> list[_Write]:
    commands = commands_of(entry)
    writes = (command for command in commands if isinstance(command, kv.Put | kv.Cas))
    return [_Write(write.key, write.value) for write in writes]


def _describe_loss(success: Success, stored: StoredEntry, replacement: Entry) -> LostWrite:
    write = printable(command_text(stored.entry), MAX_QUOTED)
    text = (
        f"the write {write} was answered as a success at "
        f"{clock_text(success.response.virtual_time)}, but never committed: S{stored.server} had "
        f"it as entry {stored.log_index} of term {stored.entry.term}, and one of term "
        f"{replacement.term} was committed there"
    )
    return LostWrite(text, success.response, stored)


def _may_have_seen(answer: ClientOperation, write: _Write) -> bool:
    """Return whether an answer fits a write's value. A failed cas may only exclude a value."""
    is_equal = answer.seen == PRESENT + write.value
    return not is_equal if answer.differs else is_equal


def _describe(first: _CommittedEntry, last: _CommittedEntry) -> RepeatedWrite:
    write = printable(command_text(first.entry), MAX_QUOTED)
    text = (
        f"the write {write} was committed as entry {first.log_index}, "
        f"and again as entry {last.log_index}, which would explain that: {APPLY_ONCE}"
    )
    return RepeatedWrite(text, last.commit)
