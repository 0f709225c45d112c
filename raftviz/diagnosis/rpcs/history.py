"""The RPCs of a cluster of programs, beside its won elections and its restarts."""

from __future__ import annotations

from collections.abc import Container, Sequence
from functools import cached_property

from raft.core.events import Role, RoleChanged
from raft.core.messages import ServerId
from raftviz.diagnosis.deliveries import MessageStep, matched_steps
from raftviz.model import events as ev
from raftviz.model.faults import DiskDamaged
from raftviz.model.journal import TermWon
from raftviz.model.view import ClusterView


class RpcHistory:
    """What the journal shows at the time of a verdict. No message is parsed until it is needed."""

    def __init__(self, event: ev.Event, view: ClusterView, mishaps: Sequence[ev.Event]) -> None:
        """``view`` precedes ``event``. ``mishaps`` are starts of processes, and damaged disks."""
        self._view = view
        self._mishaps = mishaps
        self._wins = list(view.journal.wins)
        if isinstance(event.what, RoleChanged) and event.what.role is Role.LEADER:
            self._wins.append(TermWon(event.what.term, event))

    @cached_property
    def steps(self) -> list[MessageStep]:
        """The kept steps, oldest first, in which the replies name their requests.

        In real time there are none, because the events of two servers may arrive out of order.
        """
        return [] if self._view.settings.real_time else matched_steps(self._view.journal)

    def covers(self, term: int) -> bool:
        """Return whether the steps reach back to before a term, so that an absence is evidence."""
        journal = self._view.journal
        if not self.steps:
            return False
        return journal.has_all_messages or 0 < journal.messages[0].message.term < term

    def arrival_texts(self, sequences: Container[int]) -> dict[int, str]:
        """Return the description of each arrival with one of these numbers, marked if stale."""
        return {
            step.event.sequence: step.arrival_text + step.stale_mark
            for step in self.steps
            if step.event.sequence in sequences and step.is_arrival
        }

    def arrivals_before(self, act: ev.Event) -> list[MessageStep]:
        """Return the arrivals at a server that precede its report at the same instant."""
        return [step for step in self.steps if step.leads_to(act)]

    def win(self, server: ServerId, term: int) -> ev.Event | None:
        """Return the event in which a server became the leader of a term, if it did."""
        return next(
            (event for won, event in self._wins if (event.source, won) == (server, term)), None
        )

    def last_win_before(self, act: ev.Event) -> ev.Event | None:
        """Return the event in which the server that acts had last become a leader."""
        own = (event for _, event in reversed(self._wins) if event.source == act.source)
        return next((event for event in own if event.sequence < act.sequence), None)

    def restart_between(
        self, server: ServerId, first: MessageStep, last: MessageStep
    ) -> ev.Event | None:
        """Return the start of a new process of a server between two steps, if there was one."""
        return self._first_between(ev.ServerSpawned, server, first, last)

    def is_damaged_between(self, server: ServerId, first: MessageStep, last: MessageStep) -> bool:
        """Return whether the lab damaged a server's disk between two steps."""
        return self._first_between(DiskDamaged, server, first, last) is not None

    def _first_between(
        self,
        kind: type[ev.ServerSpawned | DiskDamaged],
        server: ServerId,
        first: MessageStep,
        last: MessageStep,
    ) -> ev.Event | None:
        for event in self._mishaps:
            is_between = first.event.sequence <= event.sequence < last.event.sequence
            if is_between and isinstance(event.what, kind) and event.what.server == server:
                return event
        return None
