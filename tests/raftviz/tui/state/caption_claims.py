"""Reads a caption as a user does, and checks each claim in it without the code that wrote it."""

import re
from collections import Counter

from raft.core.events import Role
from raftviz.model.explain.statement import names_of

NAMES = r"(S\d+(?:, S\d+)*(?: and S\d+)?|\d+ servers)"
CHECKS = []


def claim(pattern):
    """Register a check. It gets the view and the groups: ``S3`` as a server, digits as a number."""

    def register(check):
        CHECKS.append((re.compile(pattern), check))
        return check

    return register


def check_caption(text, view):
    """Assert every claim of a caption, and return the names of their checks."""
    found = [(check, match) for pattern, check in CHECKS if (match := pattern.search(text))]
    assert any(match.start() == 0 for _, match in found), f"no check for {text!r}"
    for check, match in found:
        assert check(view, *(_read(group, view) for group in match.groups())), text
    return {check.__name__ for check, _ in found}


def _read(group, view):
    if re.fullmatch(r"S\d+", group or ""):
        return view.servers[int(group[1:])]
    return int(group) if group and group.isdigit() else group


def _are(names, servers):
    ids = {server.id for server in servers}
    if not isinstance(names, str):
        return ids == {names.id}
    if names.endswith(" servers"):
        return len(ids) == int(names.split()[0])
    return ids == set(map(int, re.findall(r"\d+", names)))


def _with_role(view, role):
    return [server for server in view.servers.values() if server.role is role]


def _majority(ids, server, view):
    known = server.configuration
    halves = [half for half in (known.voters or tuple(view.servers), known.outgoing) if half]
    return all(len(set(half) & set(ids)) >= len(half) // 2 + 1 for half in halves)


def _reach(server, view):
    broken = {ends for ends, link in view.links.items() if link.blocked and not link.held}
    return {
        other.id
        for other in view.servers.values()
        if other.alive and not other.paused and not other.forgotten
        if not {(server.id, other.id), (other.id, server.id)} & broken
    }


def _can_lead(server, view):
    return server.is_running and _majority(_reach(server, view), server, view)


@claim(r"^The servers are starting|^Every server is down")
def all_down(view):
    return not any(server.alive for server in view.servers.values())


@claim(r"^(S\d+)(?: crashed| stopped| exited| was terminated|'s disk is damaged)")
def crashed(view, server):
    return not server.alive


@claim(r"leaves (\d+) of (\d+) voters running, which is (not|still) a majority")
def survivors(view, count, total, word):
    running = sum(server.is_running for server in view.servers.values())
    return count <= running and (word == "still") == (count > total // 2)


@claim(r"^(S\d+) (?:restarted as a follower|steps down|abandons its election)")
def follows(view, server):
    return server.alive and server.role is Role.FOLLOWER


@claim(r"^(S\d+)(?:, the leader,)? (is paused|has resumed)")
def paused(view, server, words):
    return server.alive and server.paused == (words == "is paused")


@claim(r"^(S\d+) (lost stored data|has recovered)")
def forgotten(view, server, words):
    return server.forgotten == (words == "lost stored data")


@claim(r"^(S\d+)'s disk (?!is damaged)(is healthy)?")
def disk(view, server, is_healthy):
    return (server.disk is None) == bool(is_healthy)


@claim(r"^(S\d+)'s clock runs at ×([\d.]+\d|\d)")
def clock(view, server, factor):
    return server.clock == float(factor)


@claim(rf"^(?:{NAMES} breaks? a rule|Every server follows)")
def rules(view, names):
    breaking = [server for server in view.servers.values() if server.broken]
    return _are(names, breaking) if names else not breaking


@claim(r"^(S\d+) starts an election")
def election(view, server):
    return server.role is Role.CANDIDATE


@claim(rf"^(S\d+) leads with .*: {NAMES} (?:is|are) cut off")
def cut_off(view, server, names):
    def is_cut(other):
        links = view.links[server.id, other], view.links[other, server.id]
        return any(link.blocked for link in links)

    others = (other for other in server.configuration.voters if other != server.id)
    return _are(names, [view.servers[other] for other in others if is_cut(other)])


@claim(rf"^{NAMES} asks? for (pre-)?votes")
def asking(view, names, is_trial):
    asking = _with_role(view, Role.PRE_CANDIDATE if is_trial else Role.CANDIDATE)
    if isinstance(names, str):
        return len(asking) > 1 and set(re.findall(r"S(\d+)", names)) <= {str(s.id) for s in asking}
    return names in asking


@claim(r"^(.+) grant (S\d+) their votes")
def votes(view, names, candidate):
    ballots = {server.id: (server.term, server.voted_for) for server in view.servers.values()}
    voters = {voter for voter in ballots if ballots[voter] == (candidate.term, candidate.id)}
    return candidate.role is Role.CANDIDATE and names == names_of(voters - {candidate.id})


@claim(r"^(S\d+) (grants|denies) (S\d+) its (pre-)?vote")
def vote(view, voter, verb, candidate, is_trial):
    if is_trial:
        return candidate.role is Role.PRE_CANDIDATE
    has_voted = voter.voted_for == candidate.id
    is_right = voter.term != candidate.term or has_voted == (verb == "grants")
    return candidate.role is Role.CANDIDATE and is_right


@claim(r"^(S\d+) has (\d+) of .* votes")
def tally(view, server, count):
    return server.role is Role.CANDIDATE and count <= len(server.granted)


@claim(r"^Split vote in term (\d+)")
def split(view, term):
    present = [server for server in view.servers.values() if server.term == term]
    votes = Counter(server.voted_for for server in present)
    rivals = [server for server in present if server.role is Role.CANDIDATE]
    undecided = sum(s.is_running and not s.forgotten and s.voted_for is None for s in present)
    undecided *= not any(link.blocked for link in view.links.values())
    is_lost = all(2 * (votes[s.id] + undecided) <= len(s.configuration.voters) for s in rivals)
    return len(rivals) > 1 and is_lost and all(s.role is not Role.LEADER for s in present)


@claim(r"^(S\d+) wins term (\d+)")
def wins(view, server, term):
    return (server.role, server.term) == (Role.LEADER, term)


@claim(r"^(There is no leader|No leader can be elected)")
def leaderless(view, words):
    is_possible = any(_can_lead(server, view) for server in view.servers.values())
    return not _with_role(view, Role.LEADER) and is_possible == (words == "There is no leader")


@claim(r"^Only (S\d+) can commit")
def only_one_commits(view, server):
    leaders = _with_role(view, Role.LEADER)
    return len(leaders) > 1 and [leader for leader in leaders if _can_lead(leader, view)] == [
        server
    ]


@claim(rf"^{NAMES} (?:act as leaders|lead term)")
def several_leaders(view, names):
    return _are(names, _with_role(view, Role.LEADER))


@claim(rf"{NAMES} ha(?:s|ve) not heard of term (\d+)")
def unaware(view, names, term):
    return _are(names, [server for server in _with_role(view, Role.LEADER) if server.term < term])


@claim(r"^(S\d+) cannot commit")
def in_a_minority(view, server):
    return server.role is Role.LEADER and not _can_lead(server, view)


@claim(r"^(S\d+) (?:leads with|cannot commit: it reaches only) (\d+) of (\d+) voters")
def reach(view, server, count, total):
    voters = set(server.configuration.voters)
    return (len(voters & _reach(server, view)), len(voters)) == (count, total)


@claim(r"^(S\d+)'s term is over: .* from (S\d+),")
def deposed(view, server, other):
    return server.role is Role.LEADER and other.term > server.term


@claim(rf"^(S\d+) sends entries to {NAMES}:")
def sends_entries(view, server, names):
    sent = (flight for flight in view.flights.values() if flight.src == server.id)
    carrying = {flight.dst for flight in sent if getattr(flight.message, "entries", ())}
    return server.role is Role.LEADER and _are(
        names, (view.servers[receiver] for receiver in carrying)
    )


@claim(r"^(S\d+)'s reply is in flight")
def replies(view, server):
    return any(
        (flight.src, flight.dst) == (server.id, view.leader) for flight in view.flights.values()
    )


@claim(r"^(S\d+) (sends heartbeats|serves the load|leads with|leads alone|is in joint consensus)")
def steady(view, server, words):
    if words == "serves the load" and not view.load:
        return False
    if words == "is in joint consensus" and not server.configuration.outgoing:
        return False
    return _with_role(view, Role.LEADER) == [server] and _can_lead(server, view)


@claim(r"^(S\d+) (?:enters joint consensus|uses a new configuration): (.*)")
def configuration(view, server, members):
    known = server.configuration
    ids = [*known.outgoing, *known.voters, *known.learners]
    return list(map(int, re.findall(r"\d+", members))) == ids


@claim(r"^(S\d+) hands over to (S\d+)")
def transfer(view, server, target):
    return server.transferee == target.id


@claim(r"^(S\d+) appends .* at index (\d+):")
def appends(view, server, index):
    return server.role is Role.LEADER and server.commit_index < index == server.last_index


@claim(rf"^{NAMES} stores? [^:]*(?:: .* up to index (\d+))?")
def stores(view, names, index):
    def prefix(server):
        return [server.known_entry(i) for i in range(max(view.known_from, index - 5), index + 1)]

    return index is None or any(
        _are(
            names,
            [s for s in view.servers.values() if s is not leader and prefix(s) == prefix(leader)],
        )
        for leader in _with_role(view, Role.LEADER)
    )


@claim(r"^(S\d+) commits index (\d+)(: a majority stores it)?")
def commits(view, server, index, by_majority):
    entry = server.known_entry(index)
    holders = [holder.id for holder in view.servers.values() if holder.known_entry(index) == entry]
    is_right = not by_majority or (_majority(holders, server, view) and entry.term == server.term)
    return server.commit_index == index and is_right


@claim(r"^(S\d+) must not commit index (\d+) yet")
def old_term(view, server, index):
    entry = server.entry(index)
    holders = [holder.id for holder in view.servers.values() if holder.known_entry(index) == entry]
    is_waiting = server.commit_index < index and entry.term < server.term
    return is_waiting and _majority(holders, server, view)


@claim(r"^(S\d+) learns that (S\d+) stores index (\d+)")
def learns(view, server, follower, index):
    return server.progress[follower.id].match_index == index


@claim(r"^(S\d+) rejects AppendEntries: .* index (\d+)")
def rejects(view, server, index):
    return server.known_entry(index) != view.servers[server.leader].known_entry(index)


@claim(r"^(S\d+) deleted its entries")
def truncates(view, server):
    return server.role is Role.FOLLOWER and view.servers[server.leader].role is Role.LEADER


@claim(r"^(S\d+) (?:took|installed) a snapshot: .* index (\d+)")
def snapshot(view, server, index):
    return server.snapshot[0] == index


@claim(r"^(S\d+) sends (S\d+) a snapshot")
def sends_snapshot(view, server, follower):
    return server.role is Role.LEADER and follower.commit_index < server.snapshot[0]


@claim(r"^The network is healed")
def healed(view):
    return not any(link.blocked for link in view.links.values())


@claim(r"^(S\d+) (?:cannot reach (S\d+)|and (S\d+) cannot reach each other)")
def cut(view, sender, receiver, peer):
    other = receiver or peer
    there, back = view.links[sender.id, other.id], view.links[other.id, sender.id]
    return there.blocked and back.blocked == bool(peer)


@claim(r"^(put|get|delete) (\w+)\S* (?:failed|has an unknown outcome|returned)")
def operation(view, kind, key):
    ended = (finished for finished in view.operations if finished.outcome is not None)
    return any(
        (finished.kind.name.lower(), finished.key.decode()) == (kind, key) for finished in ended
    )


@claim(r"^(.*) was violated")
def violated(view, name):
    return view.verdicts[name][1].violated


@claim(r"^(Chaos is on|The cluster changes too fast)")
def overview(view, words):
    return view.clock.rate > 0 and bool(view.chaos) == (words == "Chaos is on")
