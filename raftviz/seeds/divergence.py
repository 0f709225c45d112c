"""An episode that makes long logs diverge, and times the next agreement on an unreliable network.

A leader in a minority and its successor each get many writes. That minority then joins one follower
of the successor. Only that follower can win, and it commits nothing until it has repaired the logs.

A few seeds of a Go lab play only this episode. Its result is a warning of the search, so a saved
script repeats the run but not the measurement.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import count
from random import Random

from raft.core.events import Role
from raft.core.messages import ServerId
from raftviz.diagnosis.deliveries import MessageStep, arrivals_after
from raftviz.diagnosis.liveness_bugs.slowness import AGREEMENT_SECONDS, restarted_timer, slow_backup
from raftviz.model.events import Outcome
from raftviz.model.view import ClusterView
from raftviz.seeds.episodes import LOSSY_REPLICATION
from raftviz.seeds.terms import Await, Steps, partition

DIVERGENT_ENTRIES = 120
"""At one entry for each of the course's ten heartbeats a second, their repair takes too long."""
FIRST_KEY = 100
"""Each write has its own key from here on, so that the history is easy to check."""
RETRY_SECONDS = 2.0
"""The time after which the course's tests submit a command again."""
PATIENCE_SECONDS = 2 * AGREEMENT_SECONDS
"""The longest wait for a leader, or for the agreement that is timed."""
CATCH_UP_SECONDS = 60.0
"""The longest wait for an agreement on a reliable network."""
RIVAL_TIMEOUT_SHARE = 0.7
"""The interval between an outdated server's elections, as a fraction of the shortest timeout."""


class DivergentLogs:
    """Draws the episode for an odd number of servers. ``delay`` and ``now`` are in seconds."""

    def __init__(
        self, rng: Random, view: ClusterView, delay: float, now: Callable[[], float]
    ) -> None:
        self.warning: str | None = None
        """Why the agreement was too slow, or advice on a timer that can delay one."""
        self._rng = rng
        self._view = view
        self._delay = delay
        self._now = now
        self._keys = count(FIRST_KEY)
        self._has_agreed = False
        """Whether the latest ``_agree`` succeeded."""

    def steps(self) -> Steps:
        """Yield the episode. It ends with a wait for repairs, so that slowness fails no check."""
        servers = self._rng.sample(list(self._view.servers), len(self._view.servers))
        yield from self._agree(servers, PATIENCE_SECONDS)
        deposed = self._leader_of(servers)
        if deposed is None or not self._has_agreed:
            return
        servers.sort(key=lambda server: server != deposed)
        half = len(servers) // 2
        minority, majority = servers[:half], servers[half:]
        yield partition(minority, self._view)
        yield from self._fill_log(minority)
        yield from self._fill_log(majority)
        yield from self._agree(majority, CATCH_UP_SECONDS)
        if self._has_agreed:
            heir = next(server for server in majority if server != self._leader_of(majority))
            yield from self._time_recovery(minority, heir)
        yield "heal"
        yield self._await(self._are_level, CATCH_UP_SECONDS)

    def _fill_log(self, group: list[ServerId]) -> Steps:
        """Give the leader of a group many writes, without waiting for the answers."""
        yield self._await(lambda: self._leader_of(group), PATIENCE_SECONDS)
        if leader := self._leader_of(group):
            for _ in range(DIVERGENT_ENTRIES):
                yield self._write(leader)

    def _time_recovery(self, outdated: list[ServerId], heir: ServerId) -> Steps:
        """Connect the outdated servers to ``heir``, and set ``warning`` if the program is slow."""
        group = [*outdated, heir]
        yield partition(group, self._view)
        yield from LOSSY_REPLICATION
        first_event = self._view.sequence
        yield from self._campaign_against(heir, rival=outdated[0])
        was_passive = not self._campaigns(heir)
        start = self._now()  # the forced timeouts have ended, so the time is now the program's
        yield from self._agree(group, PATIENCE_SECONDS)
        arrivals = arrivals_after(first_event, self._view.journal)
        slowness = self._describe_slowness(self._now() - start, arrivals)
        timer = restarted_timer(arrivals, heir) if was_passive else None
        self.warning = "; ".join(filter(None, (slowness, timer))) or None

    def _describe_slowness(self, seconds: float, arrivals: list[MessageStep]) -> str | None:
        """Say where the time went, if the latest agreement took longer than the course allows."""
        if seconds <= AGREEMENT_SECONDS:
            return None
        took = "took" if self._has_agreed else "took more than"
        summary = (
            f"after logs diverged by {DIVERGENT_ENTRIES} entries, agreement on an unreliable "
            f"network {took} {seconds:.1f} s, and the course's tests report "
            f'"failed to reach agreement" after {AGREEMENT_SECONDS:g} s'
        )
        backup = slow_backup(arrivals)
        return f"{summary}; {backup}" if backup else summary

    def _campaign_against(self, heir: ServerId, rival: ServerId) -> Steps:
        """Make an outdated server time out again and again, which must not delay ``heir``."""
        interval = RIVAL_TIMEOUT_SHARE * self._view.settings.election_timeout_min
        deadline = self._now() + AGREEMENT_SECONDS
        # A leader cannot time out. The reply to its next heartbeat deposes it.
        yield self._await(lambda: not self._campaigns(rival), interval)
        while self._now() < deadline and not self._campaigns(heir):
            yield f"timeout {rival}"
            yield self._await(lambda: self._campaigns(heir), interval)

    def _agree(self, group: list[ServerId], seconds: float) -> Steps:
        """Submit writes to the leader of a group, until one succeeds or the time is up."""
        start = self._now()

        def has_succeeded() -> bool:
            operations = self._view.operations
            own = (operation for operation in operations if operation.invoked >= start)
            return any(operation.outcome is Outcome.OK for operation in own)

        yield "1"  # so that rounding cannot date the first write before the start
        while self._now() < start + seconds and not has_succeeded():
            yield self._await(lambda: self._leader_of(group), RETRY_SECONDS)
            if leader := self._leader_of(group):
                yield self._write(leader)
                yield self._await(has_succeeded, RETRY_SECONDS)
        self._has_agreed = has_succeeded()

    def _write(self, leader: ServerId) -> str:
        return f"put {next(self._keys)} 1 @{leader}"

    def _await(self, condition: Callable[[], object], seconds: float) -> Await:
        return Await(condition, seconds / self._delay)

    def _leader_of(self, group: list[ServerId]) -> ServerId | None:
        """Return the server that leads the highest term of a group, if any does."""
        servers = [self._view.servers[server] for server in group]
        term = max(server.term for server in servers)
        current = (server for server in servers if server.term == term)
        return next((server.id for server in current if server.role is Role.LEADER), None)

    def _campaigns(self, server: ServerId) -> bool:
        return self._view.servers[server].role is not Role.FOLLOWER

    def _are_level(self) -> bool:
        """Return whether all servers have the same term, and have applied the same entries."""
        servers = self._view.servers.values()
        return len({(server.term, server.machine.last_applied) for server in servers}) == 1
