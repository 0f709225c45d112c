"""Finds out why a cluster elects no leader, or keeps none."""

from __future__ import annotations

from collections import Counter, defaultdict
from itertools import pairwise
from typing import NamedTuple

from raft.core.events import Role
from raft.core.messages import ServerId
from raft.core.words import role_name
from raftviz.diagnosis.deliveries import MessageStep
from raftviz.diagnosis.liveness_bugs.activity import (
    Activity,
    LivenessBug,
    LivenessBugKind,
    Transition,
)
from raftviz.model.maelstrom import is_accepted
from raftviz.model.rpc import FROM_LEADERS, Rpc
from raftviz.model.server_view import ServerView
from raftviz.model.text.durations import duration_text
from raftviz.model.text.servers import listed
from raftviz.model.text.values import clock_text

NOTABLE_ROUNDS = 3
"""The number of failed elections in a row from which they are worth a mention."""
CONCLUSIVE_ROUNDS = 20
"""The number of elections that prove a loop, if a correct Raft would have avoided each of them."""
CONCLUSIVE_DEFEATS = 50
"""The same for elections that a lone candidate loses.

In a correct Raft, a server with an outdated log may well time out first many times in a row.
"""
RECENT_TIMEOUTS = 3
"""The number of election timeouts for which the loss of a leader explains a failure."""
SAME_TIMEOUT = 1e-4
"""The seconds by which two election timeouts may differ, and still count as equal."""
_VOTE_REPLIES = Rpc.REQUEST_VOTE_REPLY, Rpc.REQUEST_PRE_VOTE_REPLY
_REPLICATION = (
    Rpc.APPEND_ENTRIES,
    Rpc.APPEND_ENTRIES_REPLY,
    Rpc.INSTALL_SNAPSHOT,
    Rpc.INSTALL_SNAPSHOT_REPLY,
)
_TIMER_QUESTIONS = {
    Role.CANDIDATE: "does a candidate restart its election timer, and act when it expires? (§5.2)",
    Role.FOLLOWER: "does a follower's election timer run, also after it steps down? (§5.2)",
}
"""For a role, what to check if a server in it never times out."""


class _Interruption(NamedTuple):
    """An election that a server started while another was the leader."""

    campaign: Transition
    leader: ServerId
    led_since: float


def interrupted_leaders(activity: Activity, now: float) -> LivenessBug | None:
    """Describe the elections that depose running leaders, if the last one is recent."""
    found = _interruptions(activity)
    timeout = activity.view.settings.election_timeout_max
    if not found or now - found[-1].campaign.time > RECENT_TIMEOUTS * timeout:
        return None
    first = found[0]
    text = _describe_interruption(activity, first)
    if len(found) > 1:
        text += f"; {len(found)} leaders have been deposed by new elections"
    is_conclusive = len(found) >= CONCLUSIVE_ROUNDS
    return LivenessBug(
        LivenessBugKind.DEPOSED_LEADERS,
        text,
        first.campaign.time,
        (first.campaign.origin,),
        is_conclusive,
    )


def _interruptions(activity: Activity) -> list[_Interruption]:
    """Return the first election against each leader, except those that a fault may explain."""
    settled = activity.calm_since + activity.view.settings.election_timeout_max
    led_since: dict[tuple[ServerId, int], float] = {}
    for change in activity.transitions:
        if change.old.role is Role.LEADER:
            led_since.setdefault((change.server, change.old.term), activity.calm_since)
        if change.enters(Role.LEADER):
            led_since[change.server, change.new.term] = change.time
    campaigns = [
        transition for transition in activity.transitions if transition.enters(Role.CANDIDATE)
    ]
    found = []
    for (leader, term), since in led_since.items():
        campaign = next((election for election in campaigns if election.new.term > term), None)
        if campaign and campaign.old.term == term and campaign.time > max(since, settled):
            found.append(_Interruption(campaign, leader, since))
    return found


def _describe_interruption(activity: Activity, interruption: _Interruption) -> str:
    """Say what the candidate had last heard from the leader."""
    campaign, leader, led_since = interruption
    start = f"S{campaign.server} starts an election at {clock_text(campaign.time)}"
    if campaign.server == leader:
        return f"{start}, although it is the leader"
    sent = activity.between(leader, campaign.server, led_since)
    heartbeats = (step for step in sent if step.rpc is None or step.rpc in FROM_LEADERS)
    heard = [delivery.time for delivery in heartbeats if delivery.time < campaign.time]
    silence = campaign.time - max(heard, default=led_since)
    shortest_timeout = activity.view.settings.election_timeout_min
    if silence < shortest_timeout and not heard:  # no heartbeat was overdue
        return f"{start}, although S{leader} is the leader"
    if silence < shortest_timeout:
        return (
            f"{start}, only {duration_text(silence)} after a message from the leader S{leader}, "
            "as if that had not reset its election timer"
        )
    text = f"{start}, after {duration_text(silence)} without a heartbeat from the leader S{leader}"
    return f"{text}, which must send one to each follower well within every election timeout"


def failed_elections(activity: Activity) -> LivenessBug | None:
    """Describe the elections since there last was a leader, if there were several."""
    changes = activity.transitions
    with_leader = (
        change for change in changes if Role.LEADER in (change.old.role, change.new.role)
    )
    since = max((change.time for change in with_leader), default=activity.calm_since)
    later = (change for change in changes if change.time > since)
    campaigns = [change for change in later if change.enters(Role.CANDIDATE)]
    candidates = Counter(campaign.new.term for campaign in campaigns)
    replies = [
        delivery
        for delivery in activity.deliveries
        if delivery.sent > since and delivery.rpc in _VOTE_REPLIES
    ]
    if outdated := _outdated_requests(activity, since):
        return outdated
    if len(candidates) < NOTABLE_ROUNDS:
        return _refused_pre_votes(replies)
    if ignored := _ignored_majorities(activity, replies):
        return ignored
    lone = [campaign for campaign in campaigns if candidates[campaign.new.term] == 1]
    if len(lone) < len(candidates) / 2:
        return _split_votes(
            [campaign for campaign in campaigns if candidates[campaign.new.term] > 1]
        )
    text = f"{len(candidates)} elections in a row have produced no leader"
    origins = [lone[0].origin]
    arrived = {delivery.rpc for delivery in activity.deliveries}  # None may be any message
    if groundless := _groundless_refusals(activity, replies):
        text += f": {_describe_groundless(activity, groundless)}"
        origins.insert(0, groundless[0].sending)
    elif refusals := _refusals(replies):
        text += f": {_describe_refusals(refusals)}"
        text += _describe_logs(activity, refusals[0])
        text += _passive_voter(activity, refusals[0].message.src, campaigns)
        origins.insert(0, refusals[0].sending)
    elif not activity.deliveries:
        text += ": the candidates send no message"
    elif not replies and Rpc.REQUEST_VOTE in arrived and None not in arrived:
        text += ": the requests for votes arrive, but no reply to them"
    return LivenessBug(
        LivenessBugKind.LOST_ELECTIONS,
        text,
        lone[0].time,
        tuple(origins),
        len(lone) >= CONCLUSIVE_DEFEATS,
    )


def _groundless_refusals(activity: Activity, replies: list[MessageStep]) -> list[MessageStep]:
    """Return a voter's refusals of a candidate that neither an earlier vote nor the logs explain.

    A voter that enters a term because of a request has not voted in it. Two servers cannot each
    have the better log, so mutual refusals are groundless even if the logs are unknown.
    """
    new_terms = {change.origin for change in activity.transitions if change.enters(Role.FOLLOWER)}
    refusals = (reply for reply in replies if is_accepted(reply.message) is False)
    unbound = [refusal for refusal in refusals if refusal.sending in new_terms]
    pairs = {(refusal.message.src, refusal.message.dst) for refusal in unbound}
    servers = activity.view.servers

    def is_groundless(voter: ServerId, candidate: ServerId) -> bool:
        if activity.knows_logs:
            return servers[candidate].log.recency >= servers[voter].log.recency
        return (candidate, voter) in pairs

    found = _refusals(
        [refusal for refusal in unbound if is_groundless(refusal.message.src, refusal.message.dst)]
    )
    return found if len(found) >= NOTABLE_ROUNDS else []


def _describe_groundless(activity: Activity, refusals: list[MessageStep]) -> str:
    return (
        f"{_describe_refusals(refusals)} in a term that was new to it, and the logs do not explain "
        f"that{_describe_logs(activity, refusals[0])}; does it clear votedFor when its term rises, "
        "and accept a log with a later last term, or the same one and no fewer entries? "
        "(§5.2, §5.4.1)"
    )


def _describe_logs(activity: Activity, refusal: MessageStep) -> str:
    """Return a parenthesis on where the logs of a candidate and a voter end, if they are known."""
    if not activity.knows_logs:
        return ""
    voter = activity.view.servers[refusal.message.src]
    candidate = activity.view.servers[refusal.message.dst]
    return (
        f" (S{candidate.id}'s log ends at {candidate.log.last_index} "
        f"of term {candidate.log.last_term}, "
        f"S{voter.id}'s at {voter.log.last_index} of term {voter.log.last_term})"
    )


def _passive_voter(activity: Activity, voter: ServerId, campaigns: list[Transition]) -> str:
    """Return a clause about a server that refuses its vote, if it never campaigns itself."""
    if any(campaign.server == voter for campaign in campaigns):
        return ""
    text = ", but starts no election itself"
    deposed_at = activity.deposed_at.get(voter)
    restarts_timer = "restart its election timer when it steps down"
    if activity.knows_timers and not activity.view.servers[voter].timer.is_armed:
        if deposed_at is None:
            return f"{text}, and has no timer; {_TIMER_QUESTIONS[Role.FOLLOWER]}"
        since = f"since it stepped down at {clock_text(deposed_at)}"
        return f"{text}: it has had no timer {since}; a leader must {restarts_timer} (§5.2)"
    question = "does it reset its election timer at a request that it refuses"
    if deposed_at is not None and not activity.knows_timers:
        text += f" since it stepped down at {clock_text(deposed_at)}"
        question += f", or fail to {restarts_timer}"
    return f"{text}; {question}? (Figure 2)"


def idle_servers(activity: Activity, absence: LivenessBug) -> list[LivenessBug]:
    """Name the candidates and followers that start no election during an absence of elections."""
    if activity.leader is not None:
        return []
    later = (change for change in activity.transitions if change.time > absence.since)
    campaigners = {change.server for change in later if change.enters(Role.CANDIDATE)}
    passive = [server for server in activity.running if server.id not in campaigners]
    found = []
    for role, question in _TIMER_QUESTIONS.items():
        idle = [server.id for server in passive if server.role is role]
        if not idle:
            continue
        changes = (
            change
            for change in activity.transitions
            if change.server in idle and change.enters(role)
        )
        last_changes = {change.server: change.origin for change in changes}
        origins = tuple(sorted(last_changes.values()))
        subject = f"stays a {role_name(role)}" if len(idle) == 1 else f"stay {role_name(role)}s"
        text = f"{listed(idle)} {subject} without a leader, and without a new election; {question}"
        found.append(LivenessBug(LivenessBugKind.NO_ELECTION, text, absence.since, origins))
    return found


def ignored_term(activity: Activity) -> LivenessBug | None:
    """Describe a server that keeps its term, although messages keep showing it a higher one."""
    for server in activity.running:
        ignored = [delivery for delivery in activity.deliveries if _outdates(delivery, server)]
        if len(ignored) >= NOTABLE_ROUNDS:
            first = ignored[0]
            text = (
                f"S{server.id} stays a {role_name(server.role)} in term {server.term} after "
                f"{len(ignored)} messages with a higher term, the first being the {first.rpc} of "
                f"term {first.message.term} from S{first.message.src}; a higher term in any "
                "request or reply must make it a follower in that term (§5.1)"
            )
            return LivenessBug(LivenessBugKind.IGNORED_TERM, text, first.time, (first.arrival,))
    return None


def _outdates(delivery: MessageStep, server: ServerView) -> bool:
    """Return whether a message to a server has a term that the server must adopt.

    Pre-Vote's messages need not be adopted, and they may look like a request or a granted vote.
    """
    message = delivery.message
    if message.dst != server.id or message.term <= server.term or server.is_guessed:
        return False
    if delivery.rpc is Rpc.REQUEST_VOTE_REPLY:
        return is_accepted(message) is False
    return delivery.rpc in _REPLICATION


def _ignored_majorities(activity: Activity, replies: list[MessageStep]) -> LivenessBug | None:
    """Describe candidates that received the votes of a majority, and yet did not lead."""
    voters: defaultdict[tuple[ServerId, int], set[ServerId]] = defaultdict(set)
    deciding: dict[tuple[ServerId, int], MessageStep] = {}
    for reply in replies:
        vote = reply.message
        if reply.rpc is Rpc.REQUEST_VOTE_REPLY and is_accepted(vote) and not reply.is_stale:
            election = vote.dst, vote.term
            voters[election] |= {vote.src, vote.dst}
            if len(voters[election]) >= activity.majority:
                deciding.setdefault(election, reply)
    if len(deciding) < NOTABLE_ROUNDS:
        return None
    first = next(iter(deciding.values()))
    text = (
        f"S{first.message.dst} has the votes of a majority at {clock_text(first.time)}, but "
        f"does not become the leader; {len(deciding)} elections have ended like that"
    )
    return LivenessBug(
        LivenessBugKind.IGNORED_MAJORITY,
        text,
        first.time,
        (first.arrival,),
        len(deciding) >= CONCLUSIVE_DEFEATS,
    )


def _split_votes(campaigns: list[Transition]) -> LivenessBug:
    """Describe elections with several candidates. Only equal timeouts keep them in step forever."""
    rivals = sorted({campaign.server for campaign in campaigns})
    rounds = len({campaign.new.term for campaign in campaigns})
    timeouts = []
    for rival in rivals:
        starts = (campaign.time for campaign in campaigns if campaign.server == rival)
        timeouts += [later - earlier for earlier, later in pairwise(starts)]
    text = f"{listed(rivals)} have split the vote in {rounds} elections"
    are_equal = bool(timeouts) and max(timeouts) - min(timeouts) < SAME_TIMEOUT
    if are_equal:
        text += f", because each of them always times out after {duration_text(timeouts[0])}"
    first = campaigns[0]
    return LivenessBug(
        LivenessBugKind.SPLIT_VOTES,
        text,
        first.time,
        (first.origin,),
        are_equal and rounds >= CONCLUSIVE_ROUNDS,
    )


def _outdated_requests(activity: Activity, since: float) -> LivenessBug | None:
    """Describe candidates whose RequestVote states a term that they have already left."""

    def is_outdated(request: MessageStep) -> bool:
        own = (
            change
            for change in reversed(activity.transitions)
            if change.server == request.message.src
        )
        term = next((change.new.term for change in own if change.time <= request.sent), 0)
        return 0 < request.message.term < term

    recent = (delivery for delivery in activity.deliveries if delivery.sent > since)
    requests = [delivery for delivery in recent if delivery.rpc is Rpc.REQUEST_VOTE]
    latest = requests[-CONCLUSIVE_ROUNDS:]
    if len(latest) < CONCLUSIVE_ROUNDS or not all(map(is_outdated, latest)):
        return None
    first = next(filter(is_outdated, requests))
    text = (
        f"S{first.message.src} has asked for votes in an earlier term than its own, and so has "
        "every recent candidate; is the term copied into RequestVote after it is raised? (§5.2)"
    )
    return LivenessBug(LivenessBugKind.OUTDATED_REQUESTS, text, first.sent, (first.sending,))


def _refused_pre_votes(replies: list[MessageStep]) -> LivenessBug | None:
    """Describe requests for votes that are refused again and again, while no term rises."""
    refusals = _refusals(replies)
    if len(refusals) < CONCLUSIVE_ROUNDS:
        return None
    text = f"no leader is elected, and the term does not rise: {_describe_refusals(refusals)}"
    return LivenessBug(
        LivenessBugKind.LOST_ELECTIONS, text, refusals[0].sent, (refusals[0].sending,)
    )


def _refusals(replies: list[MessageStep]) -> list[MessageStep]:
    """Return the refusals of the pair of a voter and a candidate that has the most of them."""
    by_pair: defaultdict[tuple[ServerId, ServerId], list[MessageStep]] = defaultdict(list)
    for reply in replies:
        if is_accepted(reply.message) is False:
            by_pair[reply.message.src, reply.message.dst].append(reply)
    return max(by_pair.values(), key=len, default=[])


def _describe_refusals(refusals: list[MessageStep]) -> str:
    refusal = refusals[0].message
    times = "once" if len(refusals) == 1 else f"{len(refusals)} times"
    return f"S{refusal.src} has refused S{refusal.dst} its vote {times}"
