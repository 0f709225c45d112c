"""Finds the act of a Maelstrom program that has led to a violation of Figure 3.

A program's reports may be late, so ``reports`` cannot accuse every wrong act when it happens. Once
a safety property is violated, some server is at fault, and the same reports show which.
"""

from __future__ import annotations

from typing import NamedTuple

from raft.core import events as core
from raft.core.messages import ServerId
from raft.wire.frames import ServerState
from raftviz.diagnosis.programs.deletions import ONLY_CONFLICTS, leader_of
from raftviz.diagnosis.programs.losses import LossLog
from raftviz.diagnosis.programs.reports import ADVICE, KEPT_COMMITS, ReportChecker
from raftviz.model.checkers.evidence import EvidenceLog
from raftviz.model.checkers.properties import ProtocolProperty, SafetyProperty
from raftviz.model.checkers.protocol import Act, ProtocolViolation, outdated_vote_text
from raftviz.model.checkers.safety import Violation
from raftviz.model.events import Event
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

CHECK_PREVIOUS = "a follower must reject a request unless it has prevLogTerm at prevLogIndex"
COMMIT_CONFIRMED = (
    "a follower must check prevLogTerm in every request, also in a heartbeat, "
    "and may commit only up to the last entry of that request"
)


class _Conflict(NamedTuple):
    """The terms of two servers' entries at one index."""

    own_term: int
    other_term: int


class UnconfirmedCommits:
    """The latest commits by followers of entries in place of which their leaders had others.

    The follower may have reported its log late, so such a commit is named only once two servers
    have applied different entries. The follower may be the first of the two.
    """

    def __init__(self) -> None:
        self._acts: dict[tuple[ServerId, int], Act] = {}
        """By the follower and the index."""

    def record(self, event: Event, commit_index: int, view: ClusterView) -> None:
        """Compare the entries that ``event`` commits with those of its source's leader."""
        follower = view.servers[event.source]
        leader = leader_of(follower.term, view)
        if leader is None or leader is follower:
            return
        first = max(follower.commit_index + 1, follower.log.first_index)
        for index in range(first, min(commit_index, follower.log.last_index) + 1):
            if conflict := _conflict_at(index, follower, leader):
                text = (
                    f"S{follower.id} commits its entry {index} of term {conflict.own_term}, "
                    f"but its leader S{leader.id} has one of term {conflict.other_term} there"
                )
                self._keep(event, index, text)

    def _keep(self, event: Event, index: int, text: str) -> None:
        broken = ProtocolViolation(
            SafetyProperty.STATE_MACHINE_SAFETY,
            text,
            advice=COMMIT_CONFIRMED,
            overrides_advice=True,
        )
        self._acts[event.source, index] = Act(event, broken)
        if len(self._acts) > KEPT_COMMITS:
            del self._acts[next(iter(self._acts))]

    def behind(self, violation: Violation) -> Act | None:
        """Return the commit by which one of a violation's servers came to apply the wrong entry."""
        acts = (self._acts.get((server, violation.index)) for server in violation.servers)
        return next(filter(None, acts), None)


def find_act(
    violation: Violation,
    event: Event,
    view: ClusterView,
    evidence: EvidenceLog,
    loss_log: LossLog,
    reports: ReportChecker,
    commits: UnconfirmedCommits,
) -> Act | None:
    """Return the act behind the violation that ``event`` reveals; None if the reports show none."""
    if view.settings.real_time:
        return None  # the events of two servers may arrive out of order
    if not view.servers.keys() >= {event.source, *violation.servers}:
        return None  # a damaged file may have reports of servers that its cluster lacks
    match violation.property:
        case SafetyProperty.LOG_MATCHING:
            return _unchecked_append(violation, event, view)
        case SafetyProperty.STATE_MACHINE_SAFETY:
            return commits.behind(violation)
        case SafetyProperty.LEADER_COMPLETENESS:
            if vote := _outdated_vote(event, view, evidence):
                return vote
            if commit := reports.doubtful_commit(violation.index, violation.term):
                return Act(*commit)
            return _loss_after_commit(violation, event, loss_log, reports)
    return None


def _unchecked_append(violation: Violation, event: Event, view: ClusterView) -> Act | None:
    """Find an append to a log that differs from the other server's just before the new entries."""
    what = event.what
    index = violation.index
    if not isinstance(what, core.EntriesAppended) or what.first_index != index:
        return None
    other = view.servers[violation.servers[0]]
    conflict = _conflict_at(index - 1, view.servers[event.source], other)
    if not conflict or other.log.entry(index) != what.entries[0]:
        return None
    text = (
        f"S{event.source} appends entry {index} after an entry of term {conflict.own_term}, "
        f"but S{other.id} has it after one of term {conflict.other_term}"
    )
    return Act(event, ProtocolViolation(violation.property, text, advice=CHECK_PREVIOUS))


def _conflict_at(index: int, server: ServerView, other: ServerView) -> _Conflict | None:
    """Return the terms of two servers' entries at an index, if both have one and they differ."""
    own = server.log.entry(index)
    theirs = other.log.entry(index)
    if not own or not theirs or own.term == theirs.term:
        return None
    return _Conflict(own.term, theirs.term)


def _outdated_vote(event: Event, view: ClusterView, evidence: EvidenceLog) -> Act | None:
    """Find a vote that has just elected a leader whose log is older than the voter's."""
    if not isinstance(event.what, core.RoleChanged):
        return None
    leader = view.servers[event.source]
    for vote in evidence.faulty_votes(leader.id, view):
        voter = view.servers[vote.source]
        if voter.term == leader.term:  # otherwise a later leader may have extended its log
            text = outdated_vote_text(voter, leader.id, leader.log.last_term, leader.log.last_index)
            return Act(vote, ProtocolViolation(ProtocolProperty.RESTRICTION, text))
    return None


def _loss_after_commit(
    violation: Violation, event: Event, loss_log: LossLog, reports: ReportChecker
) -> Act | None:
    """Find the last restart or deletion before ``event`` that removed a copy behind the commit.

    A server that had not acknowledged the entry by the time of the commit may lose it legally.
    """
    earlier = (removal for removal in loss_log.behind(violation) if removal is not event)
    losses = [removal for removal in earlier if reports.undermines_commit(removal, violation.index)]
    if not losses:
        return None
    loss = losses[-1]
    entry = f"the committed entry {violation.index}"
    if isinstance(loss.what, ServerState):
        text = f"S{loss.source} restarts without {entry}"
        return Act(loss, ProtocolViolation(ProtocolProperty.DURABILITY, text, advice=ADVICE))
    text = f"S{loss.source} deletes {entry}"
    return Act(loss, ProtocolViolation(ProtocolProperty.ACKNOWLEDGED, text, advice=ONLY_CONFLICTS))
