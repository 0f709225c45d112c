"""Lets a cluster be founded only by all its founders.

Empty directories look alike at a first start and after a missing mount. Only a founder that still
has the history tells them apart, so a majority is not enough. Until a server with an empty log has
seen every other founder without a history, it neither counts a vote for itself nor votes for
another empty log. It does so on both sides, because a peer of an earlier release does on neither.

It still asks for votes, by which its peers notice a forgotten ``--join``. It still votes for a log
with entries, and follows a leader. What it has seen holds until its process ends, so a founding
survives the crash of a minority.

A sole founder has nobody to ask, but the servers that it added before it lost its disk keep dialing
it. So it gives them time at each start, and acknowledges nothing while one of them calls.
"""

from __future__ import annotations

import logging
import math

from raft.clock import host_time
from raft.core.core import Core
from raft.core.events import Role
from raft.core.messages import (
    Granted,
    Message,
    RequestPreVote,
    RequestPreVoteReply,
    RequestVote,
    RequestVoteReply,
    ServerId,
)
from raft.security.histories import KnownHistories
from raft.security.problems import LASTS_SECONDS
from raft.storage.formats.founders import has_first_members
from raft.transport.peer_link import BACKOFF_MAX
from raft.wire.frames import Problem

USUAL_WAIT_SECONDS = 10.0
"""The real seconds within which the founders usually start. A longer wait causes a warning."""

_log = logging.getLogger(__name__)


class Founders:
    """What one server has seen of the other founders. A server in lockstep waits for none."""

    def __init__(self, core: Core, histories: KnownHistories, *, in_lockstep: bool) -> None:
        self._core = core
        self._histories = histories
        config = core.config
        self._others = set() if in_lockstep else set(config.members) - {config.server}
        self._claimed: dict[ServerId, int] = {}
        """The history id that each founder last claimed, committed or not; 0 for none."""
        self._waiting_since: float | None = None
        self._logged: set[tuple[int, Problem]] = set()
        self._earlier_cluster_called_at = -math.inf

    def wait_for_calls(self, now: float) -> None:
        """Postpone a sole founder's election by the longest pause between two calls of a peer."""
        if self._has_always_been_alone():
            self._core.wait_anew(now + BACKOFF_MAX)

    def earlier_cluster_called(self) -> None:
        """Record the call of a peer that has a history, and knew this server on another disk."""
        self._earlier_cluster_called_at = host_time()

    def objection(self) -> str:
        """Return why this server must not serve its clients; an empty string if it may."""
        is_called = host_time() < self._earlier_cluster_called_at + LASTS_SECONDS
        if not (is_called and self._core.role is Role.LEADER and self._has_always_been_alone()):
            return ""
        return (
            f"server {self._core.config.server} has founded a cluster on an empty disk, but "
            "servers of its earlier cluster still run. To return to them, restart it on an empty "
            f"directory with {self._histories.problems.words.join}. To start anew, stop them"
        )

    def _has_always_been_alone(self) -> bool:
        core = self._core
        return core.configuration.members == (core.config.server,) and has_first_members(core)

    def attached(self, peer: ServerId) -> None:
        """Count a peer that makes no claims as empty. Any other is about to send its claim."""
        if peer not in self._histories.peers:
            self._claimed[peer] = 0

    def claim_received(self, peer: ServerId) -> None:
        """Record whether a peer's log has a history id."""
        self._claimed[peer] = self._histories.peers[peer].history

    def admits(self, message: Message) -> bool:
        """Return whether the core may handle a message, which is so unless it founds too early."""
        return not (self._awaited() and _elects_empty_log(message))

    def problems(self) -> list[Problem]:
        """Return a problem for each founder without which this server has no leader."""
        core = self._core
        if core.leader is not None or core.recovering:
            return []
        return [Problem(founder, self._explain(founder)) for founder in self._awaited()]

    def log_wait(self) -> None:
        """Name the awaited founders after an election timeout, and again if the wait lasts."""
        if self._core.log.last_index or self._core.role is Role.FOLLOWER:
            return
        if self._waiting_since is None:
            self._waiting_since = host_time()
        is_long = host_time() - self._waiting_since > USUAL_WAIT_SECONDS
        level = logging.WARNING if is_long else logging.INFO
        for problem in self.problems():
            if (level, problem) not in self._logged:
                self._logged.add((level, problem))
                _log.log(level, "%s", problem.detail)

    def _awaited(self) -> list[ServerId]:
        if self._core.log.last_index:
            return []
        return sorted(founder for founder in self._others if self._claimed.get(founder) != 0)

    def _explain(self, founder: ServerId) -> str:
        join = self._histories.problems.words.join
        if founder in self._claimed:
            return (
                f"server {founder} has a history, so the cluster exists, and servers with empty "
                "logs do not found it again. Restart each of them on its own directory, or with "
                f"{join} if it has none"
            )
        return (
            f"server {founder} has not connected, and a new cluster is founded only by all its "
            f"founders: start server {founder}. If the cluster exists already, restart each server "
            f"with an empty log on its own directory, or with {join} if it has none"
        )


def _elects_empty_log(message: Message) -> bool:
    """Return whether a message to a server with an empty log helps to elect an empty log."""
    match message:
        case RequestVote() | RequestPreVote():
            return message.last_log_index == 0
        case RequestVoteReply() | RequestPreVoteReply():
            return isinstance(message.outcome, Granted)
        case _:
            return False
