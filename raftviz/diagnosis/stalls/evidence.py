"""States the observations behind a stall, one sentence each."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from raft.core.events import Role
from raft.printable import printable
from raftviz.diagnosis.stalls.obstacles import Obstacle, is_prolonged
from raftviz.diagnosis.stalls.prospects import ClusterProspects
from raftviz.diagnosis.stalls.record import LivenessRecord
from raftviz.diagnosis.stalls.stall import StallFactor, StallKind
from raftviz.diagnosis.stalls.symptoms import Symptom
from raftviz.diagnosis.stalls.wording import obstacle_text
from raftviz.model.link_rules import DELAY
from raftviz.model.quorum import count_for, quorum_noun
from raftviz.model.removal import removed_servers
from raftviz.model.text.durations import duration_text
from raftviz.model.text.messages import LONG
from raftviz.model.text.nouns import plural
from raftviz.model.text.servers import IN_FAULT, listed, names_of
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView

QUOTED = 3
"""How many leaders or exits the evidence lists."""


def observations(symptom: Symptom, record: LivenessRecord, view: ClusterView) -> Iterator[str]:
    """Yield what supports the headline."""
    since = clock_text(symptom.since).strip()
    match symptom.kind:
        case StallKind.NO_LEADER:
            removed = removed_servers(view)
            quorum = quorum_noun(each for each in view.servers.values() if each.id not in removed)
            yield f"No running leader has had a {quorum} since {since}."
            yield from _elections(symptom, record, view)
        case StallKind.CHANGING_LEADERS:
            for reign in list(record.deposed)[-QUOTED:]:
                duration = duration_text(reign.end - reign.start)
                yield f"S{reign.server} led term {reign.term} for {duration}."
        case StallKind.NO_COMMIT:
            yield from _replication(view, since)
        case StallKind.NO_ANSWER:
            count = len(record.pending)
            yield f"S{view.leader} leads, but no operation has succeeded since {since}."
            if count:
                yield f"Clients are waiting for {count} {plural(count, 'answer')}."


def _elections(symptom: Symptom, record: LivenessRecord, view: ClusterView) -> Iterator[str]:
    candidates = {began.server for began in record.candidacies if began.time >= symptom.since}
    if candidates:
        yield f"Since then, {names_of(candidates, IN_FAULT)} campaigned without success."
    counting = [s for s in view.servers.values() if s.election.votes and s.id in candidates]
    by_votes = defaultdict(list)
    for server in counting:
        share = count_for(server.election.granted, server, view)
        kind = "pre-votes" if server.role is Role.PRE_CANDIDATE else "votes"
        by_votes[f"{share} {kind}"].append(server.id)
    for votes, servers in by_votes.items():
        have = "has" if len(servers) == 1 else "each have"
        yield f"{names_of(servers, IN_FAULT)} {have} {votes}."


def _replication(view: ClusterView, since: str) -> Iterator[str]:
    assert view.leader is not None
    leader = view.servers[view.leader]
    index = leader.commit_index + 1
    yield f"S{leader.id} has waited since {since} to commit entry {index}."
    missing = [peer for peer, known in leader.progress.items() if known.match_index < index]
    if missing:
        yield f"It has no acknowledgement of that entry from {names_of(missing, IN_FAULT)}."


def fault_evidence(blamed: ClusterProspects, further: list[Obstacle]) -> Iterator[str]:
    """Yield what each obstacle to blame has done, then the ``further`` causes, then the rest."""
    view = blamed.view
    for obstacle in blamed.obstacles:
        yield f"Cause: {obstacle_text(obstacle, view)}."
        yield from _effects(obstacle, view)
    for obstacle in further:
        yield f"Further cause: {obstacle_text(obstacle, view)}."
    for obstacle in blamed.omitted:
        if obstacle not in further:
            yield f"Not needed to explain the stall: {obstacle_text(obstacle, view)}."


def _effects(obstacle: Obstacle, view: ClusterView) -> Iterator[str]:
    servers = (view.servers[server] for server in obstacle.servers)
    for server in [server for server in servers if server.process.exited_unexpectedly][:QUOTED]:
        yield f"S{server.id} exited: {printable(server.process.exit or '', LONG).rstrip('.')}."
    if obstacle.factor is StallFactor.REMOVED:
        yield f"A leader sends no heartbeats to {listed(obstacle.servers)}."
        yield "A removed server cannot win, but the higher term of its election deposes the leader."
    if obstacle.factor is StallFactor.SLOW_DISK:
        slow = view.servers[obstacle.servers[0]]
        assert slow.host.disk_faults is not None
        syncs = max(round(obstacle.amount * slow.host.clock / slow.host.disk_faults.delay), 1)
        parts = f"{syncs} {plural(syncs, 'sync')} of {duration_text(slow.host.disk_faults.delay)}"
        yield f"The latest save took {duration_text(obstacle.amount)}: {parts}."
    stopped = sum(transit.is_stopped for transit in obstacle.transits)
    if obstacle.pass_rate < 1:
        if stopped:
            yield f"Those links recently lost or held {stopped} {plural(stopped, 'message')}."
    elif obstacle.transits and not _is_fixed_delay(obstacle, view):
        yield f"The latest messages on those links take up to {duration_text(obstacle.amount)}."


def _is_fixed_delay(obstacle: Obstacle, view: ClusterView) -> bool:
    """Return whether every message takes the stated time, so that a measurement adds nothing."""
    return obstacle.fault is DELAY and not obstacle.rule.jitter and not is_prolonged(obstacle, view)
