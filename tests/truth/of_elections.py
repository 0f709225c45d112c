"""The claims of the captions about elections, and about who leads."""

from raft.core import messages as rpc
from raft.core.events import Role
from tests.truth.claims import Prediction, claim, numbers_in, require
from tests.truth.reality import EPSILON, is_majority, messages

REQUESTS = rpc.AppendEntries | rpc.InstallSnapshot
VOTE_REPLIES = rpc.RequestVoteReply | rpc.RequestPreVoteReply

# --- Changes of role ---------------------------------------------------------------------------


def _inputs(real, server, kind=object, **fields):
    """Return the messages that can have caused a server's last change of role or term."""
    since = server.before.at if server.paused_at is None else 0.0
    return messages(real.delivered, kind, since, dst=server.id, **fields)


@claim("{server} starts an election", "{names} each start an election")
def starts_election(real, server):
    return server.runs and server.role is Role.CANDIDATE


@claim("its election timeout elapsed without {quorum}")
def timed_out_as_candidate(real, server, quorum):
    return timed_out(real, server, "majority") and require(quorum, [server])


@claim("its election timeout elapsed without a (?P<missing>heartbeat)")
def timed_out(real, server, missing):
    now = server.host.clock.to_own(real.now) + EPSILON
    was_follower = server.before.role is Role.FOLLOWER
    if server.role is Role.PRE_CANDIDATE:  # another round changes neither its role nor its term
        return server.earlier_deadline <= now
    return server.before.deadline <= now and was_follower == (missing == "heartbeat")


@claim("they timed out at the same time")
def timed_out_together(real, server):
    return timed_out(real, server, "heartbeat") or timed_out(real, server, "majority")


@claim("a command forced (?:an election timeout|their timeouts)")
def forced(real, server):
    """Chaos, or a command that names a role, can hit any server."""
    timeouts = (command for command in real.commands if command.startswith("timeout"))
    targets = map(numbers_in, timeouts)
    is_target = any(server.id in named or not named for named in targets)
    return is_target or any(command.startswith("chaos on") for command in real.commands)


@claim("{quorum} granted it a pre-vote")
def won_pre_votes(real, server, quorum):
    replies = messages(
        real.delivered, rpc.RequestPreVoteReply, dst=server.id, election_term=server.term
    )
    voters = {reply.src for reply in replies if reply.outcome == rpc.Granted()}
    return server.is_majority({server.id, *voters}) and require(quorum, [server])


@claim("the leader sent it TimeoutNow")
def got_timeout_now(real, server):
    return any(_inputs(real, server, rpc.TimeoutNow))


@claim("{server} steps down")
def steps_down(real, server):
    """A candidate can win and step down within one instant."""
    has_won = server.is_majority(real.votes_received(server, server.before.term))
    return server.role is Role.FOLLOWER and (server.before.role is Role.LEADER or has_won)


@claim("{server} abandons its election")
def abandons(real, server):
    asked = messages(real.sent, rpc.RequestVote | rpc.RequestPreVote, src=server.id)
    campaigned = server.before.role in (Role.CANDIDATE, Role.PRE_CANDIDATE) or any(asked)
    return server.role is Role.FOLLOWER and campaigned


@claim(r"a message carried a higher term \(§5.1\)")
def saw_higher_term(real, server):
    return server.before.term < server.term and any(_inputs(real, server, term=server.term))


@claim("it heard from the leader of its term")
def heard_leader(real, server):
    return any(_inputs(real, server, REQUESTS, term=server.term))


@claim(
    "it heard from no majority for an election timeout",
    "it did not hear from (?P<quorum>both majorities) in time",
)
def lost_quorum(real, server, quorum="a majority"):
    if not require(quorum, [server]):
        return False
    since = server.changed_at - real.options.election_timeout[0] / server.host.clock.factor
    if server.paused_at is not None:  # it did not read what arrived during a pause
        since = max(since, server.paused_at + 2 * EPSILON)
    earlier = [passage for passage in real.delivered if passage.at < server.changed_at - EPSILON]
    replies = messages(
        earlier, rpc.AppendEntriesReply, since, dst=server.id, term=server.term, recovery=0
    )
    return not server.is_majority({server.id, *(reply.src for reply in replies)})


@claim("{server} hands over to {other}")
def hands_over(real, server, other):
    return server.leads and server.core.transferee == other.id


@claim("it sends TimeoutNow once {other}'s log is complete")
def sends_timeout_now(real, server, other):
    if server.core.progress[other.id].match_index < server.memory.last_index:
        return True
    sent = messages(real.sent, rpc.TimeoutNow, dst=other.id, term=server.term)
    is_unsendable = not other.alive or not real.request_arrives(server, other.id)
    return is_unsendable or any(sent) or rpc.TimeoutNow in map(type, server.unsent)


@claim("it did not hear of a takeover in time")
def heard_of_no_takeover(real, server, other):
    requests = messages(real.delivered, REQUESTS, src=other.id, dst=server.id)
    return server.paused or all(request.term < server.term for request in requests)


@claim("{server} aborts the transfer to {other}")
def aborts_transfer(real, server, other):
    is_over = server.leads and server.core.transferee is None
    return is_over and server.last_transferee == other.id


# --- Votes -------------------------------------------------------------------------------------


def _waiting_requests(machine):
    requests = (message for message in machine.unsent if isinstance(message, rpc.RequestVote))
    return [request for request in requests if request.term == machine.term]


@claim("{names} asks? for votes")
def ask_for_votes(real, names):
    return names.among(
        real.ids(lambda machine: machine.role is Role.CANDIDATE and not _waiting_requests(machine))
    )


@claim("{server} asks for pre-votes", "{names} ask for pre-votes")
def ask_for_pre_votes(real, server=None, names=None):
    asking = real.ids(lambda machine: machine.role is Role.PRE_CANDIDATE)
    return server.id in asking if server else names.among(asking)


@claim("it takes {quorum} to lead term {term}")
def contested_term(real, term, quorum, names=None, server=None):
    wanted = (Role.CANDIDATE, term), (Role.PRE_CANDIDATE, term - 1)
    rivals = [machine for machine in real if (machine.role, machine.term) in wanted]
    asking = names.ids if names else {server.id}
    named = [rival for rival in rivals if rival.id in asking] or rivals
    return rivals and require(quorum, named)


@claim("{server} cannot ask for votes yet", "its own vote is not on its disk")
def candidate_syncs(real, server):
    return _waiting_requests(server) and server.durable.term < server.term


def _has_vote(state, candidate):
    return (state.term, state.voted_for) == (candidate.term, candidate.id)


@claim("{names} grants? {other} (?:its vote|their votes)")
def grant(real, names, other):
    voters = real.ids(lambda machine: _has_vote(machine.durable, other))
    replies = messages(real.sent, rpc.RequestVoteReply, other.changed_at, dst=other.id)
    voters |= {reply.src for reply in replies if reply.outcome == rpc.Granted()}
    return other.role is Role.CANDIDATE and names.among(voters - {other.id})


@claim(
    "(?:it had |they had )?no other vote in term {term}, and {other}'s log is up-to-date",
)
def only_vote_in_term(real, names, other, term):
    return term == other.term and only_vote(real, names, other)


@claim("it asked first, with an up-to-date log")
def only_vote(real, names, other):
    replies = messages(real.sent, rpc.RequestVoteReply, term=other.term, outcome=rpc.Granted())
    is_only = all(reply.dst == other.id for reply in replies if reply.src in names.ids)
    return is_only and names.among(real.ids(lambda voter: voter.log_end <= other.log_end))


@claim("{server} is syncing its vote for {other}", "{names} are syncing their votes for {other}")
def voter_syncs(real, server, other):
    return (
        server.is_syncing
        and _has_vote(server.memory, other)
        and not _has_vote(server.durable, other)
    )


def _outcomes(real, voter, candidate):
    """Return a voter's recent answers to a candidate, including those that wait for its disk."""
    sent = messages(real.sent, VOTE_REPLIES, candidate.changed_at, src=voter.id)
    replies = (reply for reply in (*sent, *voter.unsent) if isinstance(reply, VOTE_REPLIES))
    return [reply.outcome for reply in replies if reply.dst == candidate.id]


@claim("(?:it hears|they hear) from no leader(?:, and {other}'s log is up-to-date)?")
def heard_no_leader(real, server, other):
    """Some request of this round arrived an election timeout after any from the voter's leader."""
    timeout = real.options.election_timeout[0] / max(server.host.clock.factor, 1) - EPSILON
    inputs = [passage for passage in real.delivered if passage.message.dst == server.id]
    heard = [
        at
        for at, sent in inputs
        if isinstance(sent, REQUESTS) and sent.term == server.term
        if sent.src != other.id  # whoever asks for a pre-vote no longer leads
    ]
    asked = [
        at
        for at, sent in inputs
        if isinstance(sent, rpc.RequestPreVote) and sent.src == other.id and at >= other.changed_at
    ]
    was_silent = any(not any(at - timeout < then < at for then in heard) for at in asked)
    return was_silent and server.log_end <= other.log_end


@claim("{server} grants {other} its pre-vote", "{names} grant {other} their pre-votes")
def grants_pre_vote(real, server, other):
    return other.role is Role.PRE_CANDIDATE and rpc.Granted() in _outcomes(real, server, other)


@claim("{server} denies {other} its (?:pre-)?vote", "{names} deny {other} their (?:pre-)?votes")
def denies(real, server, other):
    return any(outcome != rpc.Granted() for outcome in _outcomes(real, server, other))


@claim(r"(?:it|they) voted for (?:itself|S(?P<choice>\d+))")
def already_voted(real, server, other, choice=None):
    return rpc.AlreadyVoted(int(choice or server.id)) in _outcomes(real, server, other)


@claim("they voted for other candidates")
def voted_for_another(real, server, other):
    return any(isinstance(outcome, rpc.AlreadyVoted) for outcome in _outcomes(real, server, other))


@claim(r"its own log is more up-to-date \(§5.4.1\)", "their logs are more up-to-date")
def log_behind(real, server, other):
    own, theirs = server.core.log, other.core.log
    return (own.last_term, own.last_index) > (theirs.last_term, theirs.last_index)


@claim("the request has a stale term")
def stale_request(real, server, other):
    return server.term > other.term


@claim(
    r"it is the leader|it still hears from leader S(?P<leader>\d+)",
    r"they still have a leader, S(?P<leader>\d+)",
    "it may have heard from a leader before it (?P<restarted>restarted)",
)
def leader_alive(real, server, other, leader=None, restarted=None):
    heard = None if restarted else int(leader or server.id)
    return rpc.LeaderAlive(heard) in _outcomes(real, server, other)


GROUNDS = {
    "has already voted": rpc.AlreadyVoted,
    "has a newer log": rpc.LogBehind,
    "has a higher term": rpc.StaleTerm,
    "may still have a leader": rpc.LeaderAlive,
}
GROUND = "|".join(GROUNDS)


@claim(f"each (?P<text>(?:{GROUND})(?: or (?:{GROUND}))*)")
def has_one_of_the_grounds(real, server, other, text):
    kinds = tuple(GROUNDS[ground] for ground in text.split(" or "))
    return any(isinstance(outcome, kinds) for outcome in _outcomes(real, server, other))


@claim("it needs {quorum} to win")
def lacks_a_majority(real, server, quorum):
    return not server.is_majority(server.core.votes) and require(quorum, [server])


@claim("{server} has {share} votes")
def tally(real, server, share):
    return server.role is Role.CANDIDATE and server.share(server.core.votes) == share


@claim("{server} wins term {term}")
def wins(real, server, term):
    return server.leads and server.term == term


def voted_for_winner(real, server, share):
    """A vote without a granted reply counts only if it is on disk."""
    received = real.votes_received(server, server.term)
    voted = real.ids(lambda machine: _has_vote(machine.memory, server))
    replies = messages(real.sent, rpc.RequestVoteReply, dst=server.id, term=server.term)
    replied = {reply.src for reply in replies if reply.outcome == rpc.Granted()}
    won = real.counts.wins[server.id, server.term]
    least = won._replace(agreeing=received | (voted & replied)).share
    stored = real.ids(lambda machine: _has_vote(machine.durable, server))
    most = won._replace(agreeing=received | replied | stored).share
    return all(low <= stated <= high for low, stated, high in zip(least, share, most, strict=True))


@claim("it got {share} votes, {quorum}")
def got_votes(real, server, share, quorum):
    won = real.counts.wins[server.id, server.term]
    if won.share != share or won.is_joint != (quorum == "both majorities"):
        return False
    return is_majority(share) and (won.is_joint or voted_for_winner(real, server, share))


@claim("it needed only {share} votes, a majority")
def needed_votes(real, server, share):
    won = real.counts.wins[server.id, server.term]
    ((count, total),) = share
    larger = ([(more, total)] for more in range(count + 1, total + 1))
    has_surplus = any(voted_for_winner(real, server, each) for each in larger)
    return won.share == share and count == total // 2 + 1 and has_surplus


@claim(
    "{names} denied (?:its vote|their votes)"
    "(?P<is_ahead>, as (?:its log was|their logs were) more up-to-date)?"
)
def denied_winner(real, server, names, is_ahead=None):
    """A denial counts once the voter has decided, even if its reply waits for the disk."""
    if is_ahead and not names.among(_found_log_behind(real, server)):
        return False
    in_term = real.ids(lambda machine: machine.term == server.term)
    return names.among(in_term - real.ids(lambda machine: _has_vote(machine.memory, server)))


def _found_log_behind(real, winner):
    sent = messages(real.sent, rpc.RequestVoteReply, dst=winner.id, term=winner.term)
    unsent = (reply for machine in real for reply in machine.unsent)
    replies = [reply for reply in (*sent, *unsent) if isinstance(reply, rpc.RequestVoteReply)]
    return {reply.src for reply in replies if isinstance(reply.outcome, rpc.LogBehind)}


@claim("{names} had already cast (?:its|their) one vote of this term")
def voted_for_a_loser(real, server, names):
    voted = real.ids(lambda machine: machine.memory.voted_for is not None)
    return denied_winner(real, server, names) and names.among(voted)


def _is_electable(real, candidate):
    newer = real.ids(lambda machine: machine.log_end > candidate.log_end)
    return candidate.is_majority(real.reach(candidate) - newer)


@claim("Split vote in term {term}", "no candidate can get {quorum} before a timeout")
def split_vote(real, term, quorum=None):
    rivals = [machine for machine in real if (machine.role, machine.term) == (Role.CANDIDATE, term)]
    if quorum and not require(quorum, rivals):
        return False
    undecided = real.ids(lambda machine: machine.term < term or machine.core.voted_for is None)
    for rival in rivals:
        voters = {machine.id for machine in real if _has_vote(machine.memory, rival)}
        if rival.is_majority(rival.core.votes | (voters | undecided) & real.reach(rival)):
            return False
    if not any(_is_electable(real, rival) for rival in rivals):
        return False
    is_open = len(rivals) > 1 and term not in real.winners
    return is_open and Prediction(term, is_refuted=lambda: term in real.winners)


# --- Who leads ---------------------------------------------------------------------------------


@claim("There is no leader", "no leader")
def no_leader(real):
    return not real.leaders


@claim("the first server to time out starts an election")
def election_possible(real):
    return any(map(real.has_majority, real))


@claim("No leader can be elected")
def election_impossible(real):
    is_hopeless = not real.leaders and not election_possible(real)
    return is_hopeless and Prediction(None, is_refuted=lambda: bool(real.leaders))


@claim("no server {verb} {quorum}(?: of the voters)?")
def nobody_reaches_a_majority(real, verb, quorum):
    running = [machine for machine in real if machine.runs and machine.electorates]
    if running and not require(quorum, running) and quorum != "a quorum":
        return False
    return not any(real.contacts_majority(machine, verb) for machine in real)


def _can_commit(real, leader):
    loyal = real.ids(lambda machine: machine.term <= leader.term)
    return leader.runs and leader.is_majority(real.reach(leader) & loyal)


@claim("{names} can commit nothing more")
def deposed_commit_nothing(real, names):
    *deposed, newest = real.leaders
    return names.are({leader.id for leader in deposed}) and only_one_commits(real, newest)


@claim("Only {server} can commit", "{server} has {quorum}")
def only_one_commits(real, server, quorum=None):
    if quorum and not require(quorum, [server]):
        return False
    if [leader for leader in real.leaders if _can_commit(real, leader)] != [server]:
        return False
    rivals = [leader for leader in real.leaders if leader is not server]
    watches = [rival.watch_commits() for rival in rivals]
    subject = tuple((rival.id, rival.term) for rival in rivals)
    return Prediction(subject, is_refuted=lambda: any(has_committed() for has_committed in watches))


@claim("{names} act as leaders")
def several_leaders(real, names):
    return names.size > 1 and names.are(real.ids(lambda machine: machine.leads))


@claim("{names} ha(?:s|ve) not heard of term {term}")
def unaware(real, names, term):
    return names.are(real.ids(lambda machine: machine.leads and machine.term < term))


@claim("{names} lead term {term}", r"that violates Election Safety \(§5.2\)")
def share_a_term(real, names, term):
    return names.size > 1 and names.are(
        real.ids(lambda machine: machine.leads and machine.term == term)
    )


@claim("{server}'s term is over")
def term_over(real, server):
    return server.leads and any(machine.term > server.term for machine in real)


@claim("it steps down when it hears from {other}, whose term is higher")
def higher_term(real, server, other):
    return other.term > server.term


@claim("clients had waited for up to {duration}")
def clients_waited(real, server, duration):
    waits = (server.changed_at - call.began for call in real.calls.values() if call.reply is None)
    return any(abs(wait - duration) <= max(0.001, duration / 100) for wait in waits)
