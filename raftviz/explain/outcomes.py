"""Follows the user's writes through the logs, and states how the latest requests ended."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from raft.core.events import EntriesAppended, Role, RoleChanged
from raft.core.messages import Entry, ServerId, Term
from raftviz.explain.effects import command_of
from raftviz.explain.requests import outcome_of
from raftviz.explain.statement import Statement
from raftviz.model import events as ev
from raftviz.model.key_value import writes_in
from raftviz.model.operation_view import OperationView
from raftviz.model.presentation import Weight
from raftviz.model.reach import is_connected_to_quorum
from raftviz.model.server_view import ServerView
from raftviz.model.storage.overwrites import NEXT_ACTION
from raftviz.model.text.values import operation_text
from raftviz.model.view import ClusterView

WRITES_KEPT = 20


class _Placement(NamedTuple):
    """Where a leader appended a client's write."""

    leader: ServerId
    log_index: int
    term: Term
    in_minority: bool
    """Whether the leader was seen to hold the entry without reaching a majority."""
    is_resent: bool
    """Whether the client sent the write again, after an earlier leader had appended it."""

    def is_overwritten(self, view: ClusterView) -> bool:
        """Return whether the leader has deleted the entry, and no server can commit it any more."""
        leader = view.servers.get(self.leader)
        if leader is None:
            return False
        # A server that has committed a later term at or before this index rules the entry out.
        committed = leader.log.known_entry(min(self.log_index, leader.commit_index))
        return committed is not None and committed.term > self.term


class RequestOutcomes:
    """What became of the user's requests. Call ``apply`` before the view applies each event."""

    def __init__(self) -> None:
        self._placements: dict[int, _Placement] = {}
        """The entries of the latest writes, by the id of their operation, oldest first."""
        self._last_returned: int | None = None
        """The id of the last operation that ended, unless the user has acted since."""

    def apply(self, event: ev.Event, view: ClusterView) -> None:
        """Record an event. The requests of a load are too many to follow."""
        what = event.what
        if view.load:
            self._placements.clear()
            self._last_returned = None
        elif isinstance(what, NEXT_ACTION):
            self.forget(view)
        elif isinstance(what, RoleChanged) and what.role in (Role.LEADER, Role.FOLLOWER):
            self._last_returned = None  # a refusal may name the leader
        elif isinstance(what, ev.OperationReturned):
            self._last_returned = what.operation_id
        elif isinstance(what, EntriesAppended):
            server = view.servers.get(event.source)
            if server is not None and server.role is Role.LEADER:
                self._appended(what, server, view)

    def forget(self, view: ClusterView) -> None:
        """Say no more of the requests that have ended."""
        self._last_returned = None
        for write in self._overwritten(view):
            del self._placements[write.id]

    def adopt(self, view: ClusterView) -> None:
        """Find the latest writes in the leaders' logs, after an undo or a late attach."""
        if view.load:
            return
        for leader in view.servers.values():
            if leader.role is not Role.LEADER:
                continue
            first = max(leader.log.first_index, leader.log.last_index - WRITES_KEPT)
            for index, entry in enumerate(
                leader.log.entries[first - leader.log.first_index :], start=first
            ):
                if entry.term == leader.term:
                    self._place(view.operations[-WRITES_KEPT:], entry, index, leader, view)

    def _appended(self, what: EntriesAppended, leader: ServerView, view: ClusterView) -> None:
        pending = [write for write in view.operations[-WRITES_KEPT:] if write.outcome is None]
        for index, entry in enumerate(what.entries, start=what.first_index):
            self._place(pending, entry, index, leader, view)
        for oldest in list(self._placements)[:-WRITES_KEPT]:
            del self._placements[oldest]

    def _place(
        self,
        writes: list[OperationView],
        entry: Entry,
        index: int,
        leader: ServerView,
        view: ClusterView,
    ) -> None:
        """Record a leader's entry for those of the writes that it holds."""
        for write in writes:
            known = self._placements.get(write.id)
            is_placed = known is not None and known.term >= entry.term
            if write.kind.is_read or is_placed or not _may_have_reached(write, leader.id, view):
                continue
            if command_of(write) in writes_in(entry):
                self._placements[write.id] = _Placement(
                    leader=leader.id,
                    log_index=index,
                    term=entry.term,
                    in_minority=not is_connected_to_quorum(leader, view),
                    is_resent=known is not None and _is_resent_to(write, leader.id),
                )

    def ends_with_resent_write(self, append: EntriesAppended) -> bool:
        """Return whether an append's last entry holds only writes that a client has sent again."""
        if not append.entries:
            return False
        position = append.first_index + len(append.entries) - 1, append.entries[-1].term
        held = [
            each for each in self._placements.values() if (each.log_index, each.term) == position
        ]
        return bool(held) and all(placement.is_resent for placement in held)

    def statement(self, view: ClusterView) -> Statement | None:
        """State what has gone wrong with a request since the user last acted; None if nothing."""
        if loss := self.loss(view):
            return loss
        last = None if self._last_returned is None else view.operation(self._last_returned)
        outcome = None if last is None else outcome_of(last, view)
        if outcome is None or not outcome.is_bad:
            return None
        return replace(outcome, weight=Weight.EVENT)

    def loss(self, view: ClusterView) -> Statement | None:
        """State which writes have been overwritten since the user last acted; None if none."""
        overwritten = self._overwritten(view)
        return self._of_overwritten(overwritten, view) if overwritten else None

    def _writes(self, view: ClusterView, *outcomes: ev.Outcome) -> list[OperationView]:
        """Return the writes that have an entry and one of these outcomes, oldest first."""
        return [
            operation
            for operation in view.operations[-WRITES_KEPT:]
            if operation.outcome in outcomes and operation.id in self._placements
        ]

    def _overwritten(self, view: ClusterView) -> list[OperationView]:
        unconfirmed = self._writes(view, ev.Outcome.FAILED, ev.Outcome.UNKNOWN)
        if not unconfirmed or view.broken or view.verdicts or view.has_guessed_logs:
            return []  # only Raft's rules make the loss of an entry final
        return [write for write in unconfirmed if self._placements[write.id].is_overwritten(view)]

    def _survivor(self, lost: OperationView, view: ClusterView) -> OperationView | None:
        """Return the last write that a later leader committed, if possible to the same key."""
        term = self._placements[lost.id].term
        committed = self._writes(view, ev.Outcome.OK)
        later = [write for write in committed if self._placements[write.id].term > term]
        rivals = [write for write in later if write.key == lost.key] or later
        return max(rivals, key=lambda write: self._placements[write.id].log_index, default=None)

    def _of_overwritten(self, writes: list[OperationView], view: ClusterView) -> Statement:
        """State what survived, why the last of ``writes`` did not, and what its client knows."""
        *others, lost = writes
        placement = self._placements[lost.id]
        name = _name_of(lost)
        leader = f"S{placement.leader}"
        headline = f"{name} was overwritten"
        if others:
            headline = f"{name} and {len(others)} more were overwritten"
        survivor = self._survivor(lost, view)
        if survivor is not None and _name_of(survivor) == name:
            headline = f"{leader}'s {headline}"
        elif survivor is not None:
            headline = f"{_name_of(survivor)} survives, {headline}"
        if placement.in_minority:
            brief = f"{leader} was in a minority"
            cause = f"the old leader {brief}, and could not commit {name}"
        else:
            brief = f"{leader} could not commit {name}"
            cause = f"{leader} lost its leadership before it could commit {name}"
        if lost.outcome is ev.Outcome.FAILED:
            knowledge = "The client was told that it failed"
        else:
            knowledge = "The client got no answer, and cannot tell"
        statement = Statement(headline, f"{cause}. {knowledge}", Weight.NEWS, is_bad=True)
        return statement.or_briefly(brief)


def _may_have_reached(write: OperationView, leader: ServerId, view: ClusterView) -> bool:
    """Return whether the client sent a write to a leader.

    An older recording has no attempts, and a program's follower may relay a write.
    """
    if not write.attempts or view.settings.programs:
        return write.server in (0, leader)
    sent = (attempt for attempt in write.attempts if attempt.sent is not None)
    return any(attempt.server == leader and not attempt.opens_session for attempt in sent)


def _is_resent_to(write: OperationView, leader: ServerId) -> bool:
    return any(attempt.server == leader for attempt in write.attempts[1:])


def _name_of(write: OperationView) -> str:
    """Return a write as the logs show it, such as ``x=1``."""
    text = operation_text(write)
    return text.removeprefix("propose ") if write.kind.is_text else text.removeprefix("put ")
