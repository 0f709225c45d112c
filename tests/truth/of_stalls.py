"""The claims of a stall: its verdict in the header, its headline, its faults and their effect."""

import re
from collections import defaultdict
from itertools import combinations_with_replacement
from statistics import median_low

from raft.core.events import Role
from raft.core.messages import RequestVote
from raftviz.model.link_rules import CLIENT
from tests.truth.claims import claim, covers, has_claim, misses, numbers_in
from tests.truth.probes import is_reliable, latencies, pass_rate
from tests.truth.reality import REPLICATION, VOTING, messages

ROUNDING = 0.006
"""The seconds by which a printed duration may be off."""
RARELY = 0.5
"""What happens rarely has less than this probability."""
GROUP = r"(?:(?:S\d+|clients?|all)(?: S\d+)*|\d+ servers)"
LINKS = rf"(?P<links>every (?:client )?link|\d+ links|{GROUP} \S {GROUP})"
KIND = r"(?P<kind>[A-Z][a-z]\w+)"
BLAMED = "Cause", "Further cause"
HARMLESS = ("Not needed to explain the stall",)
AT_LEAST = "(?P<at_least>at least )?"
TIMEOUTS = r"(?P<timeouts>[\d.]+(?: m?s)? to [\d.]+ m?s)"


def clauses_of(cause):
    """Split "FAULT and FAULT, so EFFECT". An "and" can also be part of a clause."""
    for part in re.split(", so |: ", cause):
        clause = ""
        for piece in part.split(" and "):
            clause = f"{clause} and {piece}" if clause else piece
            if has_claim(clause) and "still leads" not in clause:
                yield clause
                clause = ""
        yield clause


def faults_under(labels, stall):
    """Return the faults that a stall's evidence lists under one of these labels."""
    parts = (sentence.removesuffix(".").partition(": ") for sentence in stall.evidence)
    return [fault for label, _, fault in parts if label in labels]


# --- What is missing ---------------------------------------------------------------------------


@claim("stalled", "No (?:new )?leader for (?:at least )?{duration}")
def leaderless(real, duration=None):
    duration = duration or real.options.election_timeout[1]
    return real.now - real.led_at >= duration - ROUNDING


@claim("No (?:new )?leader for {count} terms")
def leaderless_terms(real, count):
    newest = max(machine.term for machine in real)
    newest_alive = max((machine.term for machine in real if machine.alive), default=0)
    omits_a_term = bool(real.winners) and count < newest_alive - max(real.winners)
    return leaderless(real) and newest - count >= real.led_term and not omits_a_term


@claim("stalled: leaders keep changing", "{count} leaders deposed in {duration}")
def leaders_change(real, count=2, duration=None):
    """The duration runs from the fall of the first leader to that of the last."""
    times = sorted({at for at, _ in real.setbacks})
    return any(
        len({term for at, term in real.setbacks if first <= at <= last}) >= count
        for first, last in combinations_with_replacement(times, 2)
        if duration is None or abs(last - first - duration) < ROUNDING
    )


@claim("stalled: no commits", "No commit for (?:at least )?{duration}")
def no_commit(real, duration=None):
    duration = duration or real.options.election_timeout[1]
    is_waiting = any(leader.core.commit_index < leader.memory.last_index for leader in real.leaders)
    return is_waiting and real.now - real.committed_at >= duration - ROUNDING


@claim("stalled: no answers", "No answer to clients for (?:at least )?{duration}")
def no_answer(real, duration=None):
    duration = duration or real.options.election_timeout[1]
    return real.calls and not any(real.successes(real.now - duration + ROUNDING))


@claim("{names} each have {share} votes", "{names} (?:has|each have) {share} (?P<pre>pre-)votes")
def tallies(real, names, share, pre=None):
    role = Role.PRE_CANDIDATE if pre else Role.CANDIDATE
    asking = (machine for machine in real if machine.role is role)
    return names.among(
        {machine.id for machine in asking if machine.share(machine.core.votes) == share}
    )


# --- The faults --------------------------------------------------------------------------------


@claim(r"{names} (?:is|are) down(?P<why> after fatal errors| \(disk full[^)]*\))?")
def down(real, names, why=""):
    dead = [machine for machine in real if not machine.alive]
    if "fatal" in why and all(machine.process.killed for machine in dead):
        return False
    is_explained = "full" not in why or any(
        "No space" in machine.process._exit.text for machine in dead
    )
    return names.among({machine.id for machine in dead}) and is_explained


@claim("{names} are paused", "{names} (?P<lost>lost) data on disk")
def absent(real, names, lost=None):
    return names.among(
        real.ids(lambda machine: machine.core.recovering if lost else machine.paused)
    )


@claim(
    "{names} (?:has not heard of its|have not heard of their) removal",
    r"{names} (?:is|are) removed but still calls? elections \(§6\)"
    "(?:; shut (?:it|them) down, or turn on CheckQuorum)?",
)
def unaware_of_removal(real, names):
    configurations = (machine.core.configuration for machine in real if machine.core)
    removed = {server for configuration in configurations for server in configuration.removed}
    campaigning = real.ids(lambda machine: machine.runs and machine.core._state.may_campaign)
    return names.among(removed & campaigning)


def _holds_for(real, names, condition):
    return names.among(real.ids(condition)) if names else all(map(condition, real))


@claim("a disk sync(?: on {names})? takes {duration}")
def slow_disks(real, duration, names=None):
    return _holds_for(
        real, names, lambda machine: abs(machine.host.disk.delay - duration) < ROUNDING
    )


@claim(r"the clocks(?: on {names})? run at ×(?P<factor>[\d.]+)")
def skewed_clocks(real, factor, names=None):
    return _holds_for(real, names, lambda machine: machine.host.clock.factor == float(factor))


@claim(rf"the network is split into (?P<text>{GROUP}(?: \| {GROUP})+)")
def partitioned(real, text):
    sides = [set(numbers_in(side)) for side in text.split("|") if "servers" not in side]
    across = ((src, dst) for side in sides for src in side for dst in real.machines.keys() - side)
    return all(real.rules(*ends).cut for ends in across)


def _on_links(real, links, kind, condition):
    """Return whether the rules of the links that a text names, or counts, meet a condition."""
    faulty = {ends for ends in real.fabric.links if condition(real.rules(*ends, kind))}
    if links.startswith("every"):
        return faulty >= {
            ends for ends in real.fabric.links if (CLIENT in ends) == ("client" in links)
        }
    if counted := re.search(r"(\d+) (?:links|servers)", links):
        return len(set(map(frozenset, faulty))) >= int(counted[1])
    sources, arrow, targets = re.split(r" (\S) ", re.sub("clients?", f"S{CLIENT}", links))
    named = {
        (src, dst)
        for src in numbers_in(sources) or real.machines
        for dst in numbers_in(targets) or real.machines
        if src != dst
    }
    return faulty >= named and (arrow == "→" or faulty >= {(dst, src) for src, dst in named})


@claim(
    f"(?:the links? )?{LINKS} (?:is|are) (?P<state>cut|reset|stalled|held)",
    f"{KIND} is (?P<state>cut|reset|stalled|held) on {LINKS}",
)
def blocked_links(real, links, state, kind=""):
    return _on_links(real, links, kind, lambda rules: getattr(rules, state))


SHARES = {"lost": "loss", "reordered": "reordering", "duplicated": "duplication"}


@claim(f"{{count}} ?% of (?:messages|{KIND}) are (?P<fate>{'|'.join(SHARES)}) on {LINKS}")
def unreliable_links(real, links, count, fate, kind=""):
    field = SHARES[fate]
    return _on_links(real, links, kind, lambda rules: round(100 * getattr(rules, field)) == count)


@claim(f"messages queue at {{count}} kB/s on {LINKS}")
def narrow_links(real, links, count):
    return _on_links(real, links, "", lambda rules: rules.bandwidth == 1000 * count)


@claim(f"(?:a message|{KIND}) takes {AT_LEAST}{{duration}} on {LINKS}")
def slow_links(real, links, duration, kind="", at_least=None):
    def takes_that_long(rules):
        taken = latencies(rules) or [rules.delay]
        is_exceeded = taken[-1] > duration + ROUNDING
        return taken[0] > duration - ROUNDING and (at_least or not is_exceeded)

    return _on_links(real, links, kind, takes_that_long)


@claim("The latest messages on those links take up to {duration}")
def measured_latency(real, duration):
    return any(abs(latency - duration) < ROUNDING for latency in real.latencies)


# --- Their effects -----------------------------------------------------------------------------


def _electable(real):
    able = (machine for machine in real if machine.runs and machine.core._state.may_campaign)
    return {machine.id for machine in able if machine.is_majority(real.responders(machine, VOTING))}


def _winnable(real):
    """Return the servers that hear from a majority whose logs are no newer than their own."""

    def can_win(candidate):
        newer = real.ids(lambda machine: machine.log_end > candidate.log_end)
        return candidate.is_majority(real.responders(candidate, VOTING) - newer)

    return {server for server in _electable(real) if can_win(real.machines[server])}


@claim("at most {share} servers can vote, not a {majority}")
def too_few_voters(real, share, majority):
    able = real.ids(lambda machine: machine.runs and not machine.core.recovering)
    return misses(majority, share) and any(machine.share(able) <= share for machine in real)


def _is_word_of_campaigns(real, noun):
    """Return whether a noun suits the running candidates. Those that are down may decide it."""
    if noun == "quorum":
        return covers(noun, real)
    return covers(noun, [each for each in real if each.runs and each.core._state.may_campaign])


@claim("no candidate gets votes from a {noun}", "no voter can (?P<start>start) an election")
def nobody_electable(real, noun=None, start=None):
    if start:
        return not any(machine.runs and machine.core._state.may_campaign for machine in real)
    return _is_word_of_campaigns(real, noun) and not _electable(real)


def _has_prompt_majority(real, candidate):
    """Return whether a majority can vote without a slow disk, a slow link or a skewed clock."""
    prompt = {
        voter
        for voter in real.responders(candidate, VOTING)
        if not real.machines[voter].host.disk.delay and not _is_slow_link(real, candidate.id, voter)
    }
    is_normal = candidate.id in prompt and candidate.host.clock.factor == 1
    return is_normal and candidate.is_majority(prompt)


def _is_slow_link(real, src, dst):
    both = () if src == dst else (real.rules(src, dst), real.rules(dst, src))
    return any(rules.bandwidth or rules.delay > real.options.delay for rules in both)


@claim(
    "only {names} {verb} a {noun}(?P<in_time> in time)?, (?:with stale logs|but its log is stale)"
)
def stale_logs(real, names, verb, noun, in_time=None):
    ends = {machine.id: machine.log_end for machine in real}
    is_stale = all(ends[server] < max(ends.values()) for server in names.ids)
    rivals = [real.machines[server] for server in _electable(real) - names.ids]
    if in_time:
        rivals = [rival for rival in rivals if _has_prompt_majority(real, rival)]
    elif names.ids:
        others = (machine for machine in real if machine.id not in names.ids)
        voters = (machine for machine in others if machine.core._state.may_campaign)
        rivals += [voter for voter in voters if _asks_a_majority(real, voter, verb)]
    return is_stale and not rivals and _is_word_of_campaigns(real, noun)


def _asks_a_majority(real, candidate, verb):
    """Return whether a candidate "reaches" a majority, which takes no reply."""
    if not verb.startswith("reach") or not candidate.runs:
        return False
    peers = real.ids(lambda machine: machine.runs and not machine.core.recovering) - {candidate.id}
    asked = {peer for peer in peers if is_reliable(real.rules(candidate.id, peer, "RequestVote"))}
    return candidate.is_majority({candidate.id, *asked})


@claim(r"it ends at {index} \(t{term}\), {other}'s at {last} \(t{count}\)")
def log_ends(real, index, term, other, last, count):
    ends = {machine.id: machine.log_end for machine in real}
    return (term, index) in ends.values() and (term, index) < (count, last) == ends[other.id]


@claim("its configuration differs from {other}'s")
def configurations_differ(real, other):
    """The server reaches a majority, although a damaged log may also keep it from campaigning."""
    candidates = (
        machine
        for machine in real
        if machine.runs and machine.is_majority({machine.id, *real.responders(machine, VOTING)})
    )
    return any(
        candidate.log_end < other.log_end and candidate.electorates != other.electorates
        for candidate in candidates
    )


@claim("(?:a leader|{server}) can count on at most {share} servers, not a {majority}")
def too_few_followers(real, share, majority, server=None):
    leaders = [server] if server else real
    shares = (leader.share(real.responders(leader, REPLICATION)) for leader in leaders)
    return misses(majority, share) and min(shares) <= share


@claim("{server} has no {noun}, (?:yet still leads {names}|and no other server can win one)")
def leads_a_minority(real, server, noun, names=None):
    if not _is_word_of_campaigns(real, noun):
        return False
    loyal = real.ids(
        lambda machine: machine.term <= server.term and machine.role is not Role.PRE_CANDIDATE
    )
    is_unrivalled = names.among(loyal) if names else not _winnable(real) - {server.id}
    return is_unrivalled and not server.is_majority(loyal & real.responders(server, REPLICATION))


def _chance_of_majority(real, server, kinds):
    """Return the probability that a majority answers one round of a server's requests."""
    request, reply = kinds
    outcomes = [({server.id}, 1.0)]
    for peer in real.responders(server, kinds) - {server.id}:
        there = pass_rate(real.rules(server.id, peer, request))
        back = pass_rate(real.rules(peer, server.id, reply))
        answered = [(heard | {peer}, chance * there * back) for heard, chance in outcomes]
        silent = [(heard, chance * (1 - there * back)) for heard, chance in outcomes]
        outcomes = answered + silent
    return sum(chance for heard, chance in outcomes if server.is_majority(heard))


@claim("(?:(?P<votes>candidates) rarely hear|(?:a leader|{server}) rarely hears) from a {noun}")
def by_chance(real, noun, server=None, votes=None):
    if (server and not covers(noun, [server])) or (votes and not _is_word_of_campaigns(real, noun)):
        return False
    kinds = VOTING if votes else REPLICATION
    askers = [server] if server else [machine for machine in real if machine.runs]
    is_rare = [_chance_of_majority(real, asker, kinds) < RARELY for asker in askers]
    rates = (pass_rate(real.rules(*ends, kind)) for ends in real.fabric.links for kind in kinds)
    is_random = any(0 < rate < 1 for rate in rates)
    return is_random and (all(is_rare) if votes else any(is_rare))


def _longest_latency(real):
    """Return how long a message can take. Only the real messages show the length of a queue."""
    links = real.fabric.links.values()
    all_rules = {rules for link in links for rules in (link.rules, *link.by_kind.values())}
    longest = [max(latencies(rules), default=rules.delay) for rules in all_rules]
    if any(rules.bandwidth for rules in all_rules):
        longest += real.latencies
    return max(longest)


def _is_possible_delay(real, duration):
    """Return whether the slowest link and disk can add up to this round trip."""
    longest_sync = max(machine.host.disk.delay / machine.host.clock.factor for machine in real)
    most_syncs = 8  # each of two servers finishes one save and makes another, of two syncs each
    return duration <= 2 * _longest_latency(real) + most_syncs * longest_sync + ROUNDING


def _is_round_trip(real, duration, kinds, at_least):
    """Return whether a duration is possible and, unless it is a lower bound, no understatement."""
    request, reply = kinds
    trips = []
    for src, dst in real.fabric.server_links:
        there = latencies(real.rules(src, dst, request))
        back = latencies(real.rules(dst, src, reply))
        if there and back:
            trips.append(median_low(there) + median_low(back))
    is_understated = duration < min(trips, default=0.0) - ROUNDING
    return _is_possible_delay(real, duration) and (at_least or not is_understated)


@claim(
    f"(?:{{server}} times|followers time) out after {TIMEOUTS}, "
    "but a heartbeat can take {duration}"
)
def late_heartbeats(real, timeouts, duration, server=None):
    interval = max(real.options.heartbeat / machine.host.clock.factor for machine in real)
    is_possible = duration <= interval + _longest_latency(real) + ROUNDING
    return is_possible and election_timeouts(real, timeouts, server)


@claim(f"an election timeout takes {TIMEOUTS}")
def election_timeouts(real, timeouts, server=None):
    *_, amount, unit = timeouts.split()
    stated = float(amount) / (1000 if unit == "ms" else 1)
    machines = [server] if server else real
    longest = (
        machine.core.config.election_timeout_max / machine.host.clock.factor for machine in machines
    )
    return any(abs(stated - timeout) < ROUNDING for timeout in longest)


@claim(r"timeouts of (?P<timeouts>(?:[\d.]+(?: m?s)? to )?[\d.]+ m?s) are too alike")
def alike_timeouts(real, timeouts):
    shortest, longest = real.options.election_timeout
    return election_timeouts(real, timeouts) and longest - shortest < longest / 2


@claim("candidates start together and split the vote")
def votes_split(real):
    candidates = defaultdict(set)
    for request in messages(real.sent, RequestVote):
        candidates[request.term].add(request.src)
    return any(len(ids) > 1 and term not in real.winners for term, ids in candidates.items())


@claim(
    f"a vote takes {AT_LEAST}{{duration}}, "
    f"(?:but candidates wait only|and rivals start after) {TIMEOUTS}"
)
def slow_votes(real, duration, timeouts, at_least=None):
    return _is_round_trip(real, duration, VOTING, at_least) and election_timeouts(real, timeouts)


@claim(f"(?:a leader|{{server}}) waits {AT_LEAST}{{duration}} for a {{noun}}")
def slow_commits(real, duration, noun, server=None, at_least=None):
    if server and not covers(noun, [server]):
        return False
    return _is_round_trip(real, duration, REPLICATION, at_least)


@claim("an answer from (?:the leader )?{server} takes (?:at least )?{duration}")
def slow_answers(real, duration):
    return _is_possible_delay(real, duration)


def _misses_heartbeats(real, follower, leader):
    return follower != leader and not is_reliable(real.rules(leader, follower, "AppendEntries"))


@claim("{server} times out without {other}'s heartbeats, which deposes (?P=other)")
def disrupts(real, server, other):
    has_led = any(other.id in leaders for leaders in real.winners.values())
    return has_led and server.runs and _misses_heartbeats(real, server.id, other.id)


@claim("followers time out without heartbeats, which deposes each leader")
def followers_disrupt(real):
    leaders = set().union(*real.winners.values()) & real.machines.keys()
    return any(
        sum(_misses_heartbeats(real, follower, leader) for follower in real.machines) > 1
        for leader in leaders
    )


@claim(
    "requests do not reach (?:the leader )?{server}",
    "answers from (?:the leader )?{other} do not arrive",
)
def client_cut_off(real, server=None, other=None):
    rules = real.rules(CLIENT, server.id) if server else real.rules(other.id, CLIENT)
    return not is_reliable(rules)
