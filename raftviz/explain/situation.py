"""States what matters most about the cluster's present state, without looking at any event."""

from __future__ import annotations

from itertools import chain

from raft.core.events import Role
from raft.core.messages import Entry, ServerId
from raftviz.explain.ballots import candidates_of, election_term
from raftviz.explain.disks import (
    Reason,
    commit_awaiting_disks,
    has_waiting_requests,
    lost_data_reason,
    storing,
)
from raftviz.explain.prospects import (
    is_only_committer,
    is_readmission_in_flight,
    last_committable,
    may_readmit,
    may_win,
)
from raftviz.explain.requests import unanswered_request
from raftviz.explain.statement import (
    GUESSED,
    Statement,
    contact_verb,
    has_guesses,
)
from raftviz.model.events import Outcome
from raftviz.model.presentation import Weight
from raftviz.model.quorum import copies_of, count_for, is_quorum, requirement_of, voters_of
from raftviz.model.reach import (
    connected_to,
    forgotten_among,
    gets_requests,
    is_connected,
    is_connected_to_quorum,
    is_cut_off,
    loses_replies,
    reached_by,
    reaches_quorum,
    rules_for,
)
from raftviz.model.rpc import Rpc
from raftviz.model.server_view import ServerView
from raftviz.model.tally import Tally
from raftviz.model.text.servers import names_of
from raftviz.model.view import ClusterView

SERVING_SECONDS = 1.0
"""The simulated seconds for which a successful operation shows that the load is served."""
MISSED_HEARTBEATS = 2
"""The heartbeat intervals without a message after which a leader's heartbeats are overdue."""


def situation_of(view: ClusterView) -> Statement:
    """Return the most important statement that is true of the view."""
    servers = view.servers.values()
    known_rules = view.settings.supports.known_rules
    if not any(server.process.alive for server in servers):
        if not any(server.process.exit is not None for server in servers):
            return Statement("The servers are starting")
        stored = "their synced terms, votes and logs" if known_rules else "their data directories"
        return _stuck("Every server is down", f"only {stored} survive, on disk")
    leaders = [server for server in servers if server.role is Role.LEADER]
    leaders.sort(key=lambda leader: leader.term)
    if not known_rules:
        return _of_programs(leaders, view)
    if (unanswered := unanswered_request(view)) is not None:
        return unanswered
    if len(leaders) > 1:
        return _of_rivals(leaders, view)
    return _of_leader(leaders[0], view) if leaders else _without_leader(view)


def split_vote(view: ClusterView) -> Statement | None:
    """Return a statement if the newest term has candidates that keep each other from winning."""
    if not view.settings.supports.known_rules:  # a program may hide its vote, or vote twice
        return None
    term = view.term
    rivals = [
        server
        for server in candidates_of(view)
        if (server.role, server.term) == (Role.CANDIDATE, term)
    ]
    if len(rivals) < 2 or (view.leader and view.servers[view.leader].term == term):
        return None
    if not any(_would_win_unopposed(rival, view) for rival in rivals):
        return None
    votes = {server.id: server.voted_for for server in view.servers.values() if server.term == term}
    for rival in rivals:
        undecided = {voter for voter in reached_by(rival, view) if votes.get(voter) is None}
        granted = {voter for voter, choice in votes.items() if choice == rival.id}
        if rival.host.broken or is_quorum(
            {*undecided, *granted, *rival.election.granted}, rival, view
        ):
            return None
    reason = f"no candidate can get {requirement_of(rivals, view)} before a timeout"
    return Statement(f"Split vote in term {term}", reason, Weight.TURN, term)


def _would_win_unopposed(candidate: ServerView, view: ClusterView) -> bool:
    """Return whether a candidate reaches a majority whose logs allow a vote for it (§5.4.1)."""
    willing = {
        voter
        for voter in reached_by(candidate, view)
        if view.servers[voter].log.recency <= candidate.log.recency
    }
    return is_quorum(willing, candidate, view)


def _stuck(headline: str, reason: str) -> Statement:
    return Statement(headline, reason, Weight.TURN, is_bad=True)


def _servers_in(tally: Tally, view: ClusterView) -> str:
    """Return ``4 of 5 servers``. "Voters" reads as votes, so it is for where some do not vote."""
    noun = "servers" if view.servers.keys() == set(tally.voters) else "voters"
    return f"{tally} {noun}"


def _reaches_too_few(reached: set[ServerId], leader: ServerView, view: ClusterView) -> Reason:
    """Count the voters in contact with a leader. It does not hear back from itself."""
    verb = contact_verb([leader], view)
    tally = count_for(reached, leader, view)
    if set(tally.counted) <= {leader.id}:
        reason = brief = f"it {verb} no other voter"
    else:
        brief = f"it {verb} only {_servers_in(tally, view)}"
        if leader.id in tally.counted and loses_replies([leader], view):
            brief += " (counting itself)"
        reason = f"{brief}, not a {tally.shortfall}"
    return Reason(_with_paused_voters(reason, leader, view), brief)


def _with_paused_voters(reason: str, leader: ServerView, view: ClusterView) -> str:
    """Add the voters that a count omits, although they are up."""
    paused = {server.id for server in view.servers.values() if server.process.paused}
    omitted = paused.intersection(voters_of(leader, view))
    if not omitted:
        return reason
    verb = "is" if len(omitted) == 1 else "are"
    return f"{reason}; {names_of(omitted)} {verb} paused"


def _nobody_has_a_majority(view: ClusterView) -> str:
    servers = view.servers.values()
    running = [server for server in servers if server.process.is_running]
    is_joint = any(server.configuration.outgoing for server in running)
    needed = requirement_of(running, view) if is_joint else "a majority of the voters"
    return f"no server {contact_verb(servers, view)} {needed}"


def _cut_off_text(voters: list[ServerId], leader: ServerView, view: ClusterView) -> str:
    if any(gets_requests(voter, leader, view) for voter in voters):
        return f"{names_of(voters)} cannot answer"
    ways_back = (rules_for(Rpc.REQUEST_VOTE, voter, leader.id, view) for voter in voters)
    if not all(link.is_broken for link in ways_back):
        return f"{names_of(voters)} cannot hear it"
    verb = "is" if len(voters) == 1 else "are"
    others = connected_to(leader, view)
    has_detour = any(is_connected(view, voter, other) for voter in voters for other in others)
    return f"{names_of(voters)} {verb} cut off{' from it' if has_detour else ''}"


def _of_programs(leaders: list[ServerView], view: ClusterView) -> Statement:
    """State the roles of Maelstrom programs, without assuming that they follow Raft's rules."""
    if not leaders:
        headline = "No server appears to lead" if has_guesses(view) else "There is no leader"
        if not any(reaches_quorum(server, view) for server in view.servers.values()):
            return _stuck(headline, _nobody_has_a_majority(view))
        return Statement(headline, GUESSED if has_guesses(view) else "")
    newest = leaders[-1]
    is_guessed = any(leader.is_guessed for leader in leaders)
    if len(leaders) > 1:
        names = names_of(leader.id for leader in leaders)
        if is_guessed:
            return Statement(f"{names} appear to lead", GUESSED, Weight.TURN, newest.term)
        # Whether equal terms violate Election Safety is for the checker to say: a leader that
        # steps down reports its new term just before its new role.
        reason = f"S{newest.id} has the highest term" if leaders[-2].term < newest.term else ""
        return Statement(f"{names} act as leaders", reason, Weight.TURN, newest.term)
    headline = f"S{newest.id} {'appears to lead' if is_guessed else 'leads'} term {newest.term}"
    reached = reached_by(newest, view)
    tally = count_for(reached, newest, view)
    if newest.process.paused:
        return _stuck(headline, "it is paused")
    if not reaches_quorum(newest, view):
        return _stuck(headline, _reaches_too_few(reached, newest, view).text)
    return Statement(
        headline,
        GUESSED if is_guessed else f"it {contact_verb([newest], view)} {tally} voters",
        term=newest.term,
    )


def _of_rivals(leaders: list[ServerView], view: ClusterView) -> Statement:
    """State the situation of several leaders, which are sorted by term."""
    *older, newest = leaders
    if older[-1].term == newest.term:
        names = names_of(leader.id for leader in leaders if leader.term == newest.term)
        return _stuck(f"{names} lead term {newest.term}", "that violates Election Safety (§5.2)")
    verb = "has" if len(older) == 1 else "have"
    deposed = names_of(leader.id for leader in older)
    unaware = f"{deposed} {verb} not heard of term {newest.term}"
    if is_only_committer(newest, view):
        headline = f"{deposed} can commit nothing more"
        majority = f"S{newest.id} has {requirement_of([newest], view)}"
        statement = Statement(headline, f"{majority}. {unaware}", Weight.TURN, newest.term)
        return statement.or_briefly(majority)
    headline = f"{names_of(leader.id for leader in leaders)} act as leaders"
    return Statement(headline, unaware, Weight.TURN, newest.term)


def _of_leader(leader: ServerView, view: ClusterView) -> Statement:
    """State the situation of the only leader: what hinders it most, or else what it is doing."""
    me = f"S{leader.id}"
    term = leader.term
    reached = reached_by(leader, view)
    tally = count_for(reached, leader, view)
    if leader.process.paused:
        return _stuck(f"{me}, the leader, is paused", "it sends no heartbeats and commits nothing")
    if not is_quorum(reached, leader, view):
        return _of_leader_without_majority(leader, view)
    if newer := [server for server in reached if view.servers[server].term > term]:
        reason = f"it steps down when it hears from S{min(newer)}, whose term is higher"
        return Statement(f"{me}'s term is over", reason, term=term)
    if (old := uncommittable(leader, view)) is not None:
        return old
    if (waiting := commit_awaiting_disks(leader, view)) and not _serves_load(leader, view):
        return waiting
    if leader.configuration.outgoing:
        reason = "it needs majorities of the old and the new voters"
        return Statement(f"{me} is in joint consensus", reason, term=term)
    if missing := set(voters_of(leader, view)) - reached:
        reason = "a majority is enough to commit entries"
        if cut_off := [voter for voter in missing if is_cut_off(voter, leader, view)]:
            reason = f"{_cut_off_text(cut_off, leader, view)}; a majority suffices"
        reason = _with_paused_voters(reason, leader, view)
        headline = f"{me} leads, and {contact_verb([leader], view)} {_servers_in(tally, view)}"
        return Statement(headline, reason, term=term).or_briefly("a majority suffices")
    return _of_healthy_leader(leader, view)


def _of_leader_without_majority(leader: ServerView, view: ClusterView) -> Statement:
    """State what the leader cannot commit, and blame lost disks or else its reach."""
    last = last_committable(leader, view)
    connected = connected_to(leader, view)
    lost = lost_data_reason(connected, leader, view)
    may_regain_majority = lost is not None and may_readmit(leader, view)
    if leader.host.broken or may_regain_majority:  # a broken leader may commit without one
        headline = f"S{leader.id} leads term {leader.term}"
    elif last is None:
        headline = f"S{leader.id} cannot commit"
    else:
        headline = f"S{leader.id} cannot commit past index {last}"
    reason = lost or _reaches_too_few(connected, leader, view)
    return _stuck(headline, reason.text).or_briefly(reason.brief)


def _of_healthy_leader(leader: ServerView, view: ClusterView) -> Statement:
    """State what a leader that reaches all voters is doing."""
    me = f"S{leader.id}"
    term = leader.term
    has_followers = bool(leader.progress) or len(voters_of(leader, view)) > 1
    if not has_followers:
        return Statement(f"{me} leads alone", "it is a majority by itself", term=term)
    if _serves_load(leader, view):
        reason = "it commits each write once a majority stores it"
        return Statement(f"{me} serves the load", reason, term=term)
    if has_waiting_requests(leader):
        return Statement(
            f"{me} leads term {term}", "its AppendEntries wait for its disk", term=term
        )
    if _is_silent(leader, view):
        return Statement(f"{me} leads term {term}", "its heartbeats are overdue", term=term)
    return Statement(f"{me} sends heartbeats", _effect_of_heartbeats(leader, view), term=term)


def _serves_load(leader: ServerView, view: ClusterView) -> bool:
    """Return whether an operation has succeeded lately, and no later one has waited for long."""
    if not view.load or (view.measured is not None and not view.measured.ok):
        return False
    since = max(view.time - SERVING_SECONDS, leader.election.won_at)
    longest_wait = 0.0
    for operation in reversed(view.operations):
        if operation.returned is None:
            longest_wait = view.time - operation.invoked
        elif operation.outcome is Outcome.OK:
            latency = operation.returned - operation.invoked
            is_stuck = longest_wait > latency + view.settings.election_timeout_max
            return operation.returned >= since and not is_stuck
    return False


def _is_silent(leader: ServerView, view: ClusterView) -> bool:
    """Return whether the leader has sent nothing lately, as far as the known messages go back."""
    since = view.time - MISSED_HEARTBEATS * view.settings.heartbeat_interval / leader.host.clock
    recent = view.journal.recent
    if not recent or recent[0].ended_at > since:
        return False
    landed = (ended.flight for ended in reversed(recent))
    flights = chain(view.flights.values(), landed)
    return not any(flight.src == leader.id and flight.sent >= since for flight in flights)


def _effect_of_heartbeats(leader: ServerView, view: ClusterView) -> str:
    unreliable = []
    for voter in voters_of(leader, view):
        link = rules_for(Rpc.APPEND_ENTRIES, leader.id, voter, view)
        if link.held or link.lost_share:
            unreliable.append(voter)
    if unreliable:
        return f"those to {names_of(unreliable)} may not arrive"
    return "each one resets a follower's election timer"


def is_on_majority(leader: ServerView, index: int, view: ClusterView) -> bool:
    """Return whether the leader knows that a majority stores an entry, and is right about it."""
    copies = copies_of(leader, index, view)
    return copies.is_quorum and copies.among(storing(leader, index, view)).is_quorum


def surplus_of(follower: ServerView, view: ClusterView) -> Statement | None:
    """Return a statement if a follower has acknowledged the leader's whole log, and stores more."""
    if view.leader is None or not follower.process.alive:
        return None
    leader = view.servers[view.leader]
    known = leader.progress.get(follower.id)
    if known is None or follower.term != leader.term:
        return None
    last_index = follower.log.last_index
    if not known.match_index == leader.log.last_index < last_index:
        return None
    return Statement(
        f"S{follower.id} keeps its log up to index {last_index}",
        "the leader has no conflicting entry",
        term=leader.term,
        entries=frozenset({(follower.id, last_index)}),
    )


def uncommittable(leader: ServerView, view: ClusterView) -> Statement | None:
    """Return a statement if the newest entry on a majority is of an older term (Figure 8)."""
    matches = {progress.match_index for progress in leader.progress.values()}
    waiting = sorted((index for index in matches if index > leader.commit_index), reverse=True)
    for index in waiting:
        if is_on_majority(leader, index, view):
            return _of_old_entry(leader, index, view)
    return None


def _of_old_entry(leader: ServerView, index: int, view: ClusterView) -> Statement | None:
    """State that the copies of the entry at ``index`` prove nothing, if its term is old."""
    entry = leader.log.entry(index)
    if entry is None or entry.term == leader.term or leader.host.broken:
        return None
    if any(_has_committed(server, index, entry) for server in view.servers.values()):
        headline = f"S{leader.id} cannot tell yet that index {index} is committed"
    else:
        headline = f"S{leader.id} must not commit index {index} yet"
    stored = copies_of(leader, index, view).agree("stores", "store")
    return Statement(
        headline,
        f"{stored} it, but its term is old",
        Weight.NEWS,
        entry.term,
        entries=frozenset({(None, index)}),
    ).or_briefly("the entry's term is old")


def _has_committed(server: ServerView, index: int, entry: Entry) -> bool:
    """Return whether a server knows that an entry is committed, or did when it last exited."""
    known = max(server.commit_index, server.commit_index_at_exit)
    return index <= known and server.log.known_entry(index) == entry


def _syncs_own_vote(server: ServerView) -> bool:
    is_unsynced = server.role is Role.CANDIDATE and not server.is_vote_synced
    return is_unsynced and has_waiting_requests(server)


def _with_configuration(view: ClusterView) -> list[ServerView]:
    """Return all servers but the new ones, which wait for a leader to send them a configuration."""
    servers = list(view.servers.values())
    return [server for server in servers if server.configuration.voters] or servers


def _why_nobody_can_win(view: ClusterView) -> str:
    """Blame lost disks if some server is connected to a majority, and otherwise their reach."""
    for server in _with_configuration(view):
        if is_connected_to_quorum(server, view):
            forgotten = forgotten_among(connected_to(server, view), view)
            return f"{names_of(forgotten)} lost stored data, and cannot vote"
    return _nobody_has_a_majority(view)


def _without_leader(view: ClusterView) -> Statement:
    if not any(may_win(server, view) for server in _with_configuration(view)):
        # A server that breaks a rule may win without a majority.
        is_uncertain = bool(view.broken) or is_readmission_in_flight(view)
        headline = "There is no leader" if is_uncertain else "No leader can be elected"
        return _stuck(headline, _why_nobody_can_win(view))
    if (split := split_vote(view)) is not None:
        return split
    hopeful = [server for server in candidates_of(view) if may_win(server, view)]
    if not hopeful:
        return Statement("There is no leader", "the first server to time out starts an election")
    asking = [server for server in hopeful if not _syncs_own_vote(server)]
    if not asking:
        headline = f"S{hopeful[0].id} cannot ask for votes yet"
        return Statement(headline, "its own vote is not on its disk", term=hopeful[0].term)
    first = asking[0]
    term = election_term(first)
    rivals = [
        server.id for server in asking if (server.role, server.term) == (first.role, first.term)
    ]
    kind = "votes" if first.role is Role.CANDIDATE else "pre-votes"
    headline = f"{names_of(rivals)} {'asks' if len(rivals) == 1 else 'ask'} for {kind}"
    requirement = requirement_of((view.servers[rival] for rival in rivals), view)
    return Statement(headline, f"it takes {requirement} to lead term {term}", term=term)
