"""Sends events to the observers of a server, without waiting for slow ones."""

from __future__ import annotations

import weakref
from collections.abc import Callable, Iterable, Sequence

from raft.clock import host_time, process_id
from raft.core.core import Core
from raft.core.events import ConfigurationChanged, CoreEvent
from raft.core.messages import Index, Term
from raft.events import Events
from raft.transport import Connection
from raft.wire.encoding import MAX_OBSERVATION, encode
from raft.wire.frames import (
    NOT_TRACKED,
    DiskSynced,
    FollowerProgress,
    LeaseChanged,
    Observation,
    ObservationsLost,
    ObservedEvent,
    ServerState,
)

ENTRY_BYTES = 32
"""The most bytes that a log entry takes in a frame in addition to its data."""

STATE_BYTES = MAX_OBSERVATION // 2
"""The maximum bytes of log entries in the ServerState that a lab is sent.

Of a longer log, only the newest entries are included.
"""

BRIEF_STATE_BYTES = 32 * 1024
"""The same limit outside a lab, where encoding a long log would delay the server's heartbeats."""


def server_state(
    core: Core, address: str, disk_busy_until: float = 0.0, *, in_lab: bool = True
) -> ServerState:
    """Return a server's state for an observer, including the tail of its log."""
    configuration = core.configuration
    first = _first_shown(core, STATE_BYTES if in_lab else BRIEF_STATE_BYTES)
    return ServerState(
        server=core.config.server,
        pid=process_id(),
        address=address,
        role=core.role,
        term=core.term,
        voted_for=core.voted_for,
        leader=core.leader,
        first_index=first,
        entries=core.log.entries(first, core.log.last_index),
        commit_index=core.commit_index,
        last_applied=core.last_applied,
        votes=tuple(sorted(core.votes)),
        progress=follower_progress(core),
        timer_kind=core.timer_kind,
        timer_deadline=core.deadline,
        timer_interval=core.timer_interval,
        snapshot_term=core.log.term_at(first - 1) or Term(0),
        configuration=ConfigurationChanged(
            core.configuration_index,
            configuration.voters,
            configuration.outgoing,
            configuration.learners,
        ),
        forgotten=core.has_forgotten,
        disk_busy_until=disk_busy_until,
    )


def follower_progress(core: Core) -> tuple[FollowerProgress, ...]:
    """Return what a leader knows of each follower's log; nothing for another role."""
    return tuple(
        FollowerProgress(peer, known.next_index, known.match_index, known.rejoin_id > 0)
        for peer, known in core.progress.items()
    )


def _first_shown(core: Core, room: int) -> Index:
    index, left = core.log.last_index + 1, room
    while index > core.log.first_index:
        left -= ENTRY_BYTES + len(core.log.entry(Index(index - 1)).data)
        if left < 0:
            break
        index -= 1
    return Index(index)


class Observers:
    """The connections on which one server reports its events to observers.

    Events for an observer that reads too slowly are dropped. When it catches up, it receives the
    number of dropped events and the current state.
    """

    def __init__(self, state: Callable[[], ServerState]) -> None:
        self._state = state
        self._lost: dict[Connection, int] = {}
        self._synced = NOT_TRACKED
        self._lease_end = 0.0

    def __len__(self) -> int:
        return len(self._lost)

    def add(self, connection: Connection, virtual_time: float) -> None:
        """Send a new observer the current state, and subscribe it to all later events."""
        self._lost[connection] = 0
        self._send_state(connection, virtual_time)

    def remove(self, connection: Connection) -> None:
        """Unsubscribe an observer that has disconnected."""
        self._lost.pop(connection, None)

    def answer(self, connection: Connection, event: ObservedEvent, virtual_time: float) -> bool:
        """Send an event to one observer. Return False if it was dropped."""
        observation = Observation(virtual_time, host_time(), event)
        return self._send(connection, encode(observation))

    def publish(
        self, events: Iterable[ObservedEvent], virtual_time: float, *, at_once: bool = False
    ) -> None:
        """Send events to all observers: ``at_once``, or else in the next loop iteration."""
        if not events or not self._lost:
            return
        now = host_time()
        frames = [encode(Observation(virtual_time, now, event)) for event in events]
        for connection, lost in list(self._lost.items()):
            if lost:
                # The state that catches the observer up includes these events.
                caught_up = self._catch_up(connection, lost, virtual_time)
                self._lost[connection] = 0 if caught_up else lost + len(frames)
                continue
            for position, frame in enumerate(frames):
                if not self._send(connection, frame, at_once=at_once):
                    self._lost[connection] = len(frames) - position
                    break

    def publish_synced(self, synced: DiskSynced, virtual_time: float) -> None:
        """Send all observers what is synced, if that has changed."""
        if synced is not self._synced and synced != self._synced:
            self._synced = synced
            # If the next write is torn, the process ends before a deferred frame is written.
            self.publish((synced,), virtual_time, at_once=True)

    def publish_lease(self, end: float, virtual_time: float) -> None:
        """Send all observers the time at which the lease ends, if that has changed."""
        end = max(end, 0.0)
        if end != self._lease_end:
            self._lease_end = end
            self.publish((LeaseChanged(end),), virtual_time)

    def _catch_up(self, connection: Connection, lost: int, virtual_time: float) -> bool:
        """Report ``lost`` dropped events, then the full state. Return whether both were sent."""
        reported = self.answer(connection, ObservationsLost(lost), virtual_time)
        return reported and self._send_state(connection, virtual_time)

    def _send_state(self, connection: Connection, virtual_time: float) -> bool:
        """Send the full state, what is synced, and the lease. Return False if any was dropped."""
        parts: list[ObservedEvent] = [self._state()]
        if self._synced.is_tracked:
            parts.append(self._synced)
        if self._lease_end:
            parts.append(LeaseChanged(self._lease_end))
        return all(self.answer(connection, part, virtual_time) for part in parts)

    def _send(self, connection: Connection, frame: bytes, *, at_once: bool = False) -> bool:
        try:
            return connection.send(frame, at_once=at_once)
        except ValueError as error:
            # The state does not fit in one frame, so this observer can never catch up.
            connection.close(f"cannot send the observation: {error}")
            return False


class Watchers:
    """The readers of a server's events that run in the same process as the server.

    They are held by weak reference, so dropping a reader unsubscribes it.
    """

    def __init__(self) -> None:
        self._all: weakref.WeakKeyDictionary[Events, None] = weakref.WeakKeyDictionary()
        """The readers, in the order in which they subscribed and so are woken."""
        self._closed = False

    def add(self) -> Events:
        """Return an iterator over all later events."""
        events = Events()
        if self._closed:
            events.end()
        self._all[events] = None
        return events

    def publish(self, events: Sequence[CoreEvent]) -> None:
        """Push events to all subscribers."""
        if events and self._all:
            for each in self._all:
                each.push(events)

    def close(self) -> None:
        """End the iterators of all subscribers, including future ones."""
        self._closed = True
        for each in self._all:
            each.end()
