"""The claims of the header, and of the notes on the logs."""

import re
from collections import defaultdict
from dataclasses import fields

from raft.core.messages import EntryKind, Granted, RequestVoteReply
from raftviz.model.events import OperationKind, Outcome
from raftviz.model.key_value import command_text, is_placeholder
from raftviz.model.link_rules import CLIENT, LinkRules
from tests.truth.claims import claim, numbers_in
from tests.truth.probes import is_blocked
from tests.truth.reality import EPSILON, VOTING, commands_in, is_majority, messages

SETTINGS = [setting.name for setting in fields(LinkRules)]
WRITES = EntryKind.COMMAND, EntryKind.BATCH

# --- The header --------------------------------------------------------------------------------


@claim("term {term}")
def highest_term(real, term):
    """A dead server's term counts until the server restarts without it."""
    alive = max((machine.term for machine in real if machine.alive), default=0)
    return alive <= term <= max(machine.term for machine in real)


@claim(r"★ leader {server}(?: \(term {term}\))?")
def only_leader(real, server, term=None):
    return real.leaders == [server] and term in (None, server.term)


@claim(r"★ stale leader {server} \(term {term}\)")
def stale_leader(real, server, term):
    loyal = real.ids(lambda machine: machine.term <= term)
    return only_leader(real, server, term) and not server.is_majority(loyal)


@claim(r"(?:two|\d+) leaders: {text}")
def leaders_and_terms(real, text):
    return numbers_in(text) == [
        number for machine in real.leaders for number in (machine.id, machine.term)
    ]


@claim(r"{count} of {total} up(?:, (?P<paused>\d+) paused)?")
def up(real, count, total, paused=0):
    alive = [machine for machine in real if machine.alive]
    suspended = [machine for machine in alive if machine.paused]
    return (count, total, int(paused)) == (len(alive), len(real.machines), len(suspended))


@claim("✓ safe", "✓ Raft is safe")
def safe(real):
    commits = {machine: machine.core.commit_index for machine in real if machine.alive}
    return not two_winners(real) and all(
        real.holds(machine.memory, index, real.committed.get(index))
        for machine, index in commits.items()
    )


@claim("stale read")
def stale_read(real):
    """A read has not returned the value of the last write that had succeeded before it."""
    calls = [
        call for call in real.calls.values() if call.reply and call.reply.outcome is Outcome.OK
    ]
    for read in (call for call in calls if call.request.kind is OperationKind.GET):
        values = [
            call.request.value
            for call in calls
            if call.request.kind is not OperationKind.GET and call.request.key == read.request.key
            if call.last_event < read.first_event
        ]
        if values and read.reply.value != values[-1]:
            return True
    return False


@claim("ran twice")
def ran_twice(real):
    entries = (real.entries_held.get(place) for place in real.committed.items())
    writes = (entry for entry in entries if entry and entry.kind in WRITES)
    commands = [command for entry in writes for command in commands_in(entry)]
    return len(set(commands)) < len(commands)


@claim("Election Safety was violated", "× Election Safety violated at .*")
def two_winners(real):
    return any(len(winners) > 1 for winners in real.winners.values())


@claim("{names} both lead term {term}")
def winners(real, names, term):
    return names.among(real.winners[term])


@claim("One Vote a Term was violated", "× One Vote a Term violated at .*")
def double_votes(real):
    """Return the candidates of each (voter, term) that has more than one."""
    votes = defaultdict(set)
    for reply in messages(real.sent, RequestVoteReply, outcome=Granted()):
        votes[reply.src, reply.term].add(reply.dst)
    return {ballot: candidates for ballot, candidates in votes.items() if len(candidates) > 1}


@claim("{server} votes for {names} in term {term}")
def voted_twice(real, server, names, term):
    return names.among(double_votes(real).get((server.id, term), ()))


@claim("BROKEN ON PURPOSE: (?P<rule>.*) in {names}")
def broken_rule(real, rule, names):
    return names.are(real.ids(lambda machine: rule in machine.host.broken))


def _server_faults(real):
    """Count the faults of processes, clocks and disks, and the broken rules."""
    absent = real.ids(lambda machine: not machine.runs)
    skewed = real.ids(lambda machine: machine.host.clock.factor != 1)
    bad_disks = real.ids(lambda machine: not machine.host.disk.is_healthy)
    rules = {rule for machine in real for rule in machine.host.broken}
    return len(absent) + len(skewed) + len(bad_disks) + len(rules)


def _link_faults(real):
    """Return a (setting, link, kind of message) for each setting that is not the initial one."""
    faults = []
    for ends, link in real.fabric.links.items():
        initial = LinkRules(delay=0.0 if CLIENT in ends else real.options.delay)
        for kind, rules in {"": link.rules, **link.by_kind}.items():
            changed = (name for name in SETTINGS if getattr(rules, name) != getattr(initial, name))
            faults += [(name, ends, kind) for name in changed]
    return faults


@claim("{count} faults?(?P<blamed> combine)?")
def has_faults(real, count, blamed=None):
    """One fault may cover many links, so only the count for the servers is exact."""
    of_links = _link_faults(real)
    settings = {name for name, _, _ in of_links} - {"jitter", "distribution"}
    fewest = _server_faults(real) + len(settings)
    most = _server_faults(real) + len(of_links)
    if blamed:
        return 1 < count <= most + len(real.ids(lambda machine: machine.core.recovering))
    if any(command.startswith("chaos") for command in real.commands):
        most += 1
    if any(flight.held for flight in real.fabric.traffic.flights.values()):
        most += 1
    return fewest <= count <= most


@claim("load {count} ops/s.*")
def throughput(real, count):
    """The load is measured over whole seconds. An answer on a boundary may count on either side."""
    end = real.load_began + int(real.now - real.load_began + EPSILON)
    times = [time for time in real.successes(end - 1) if time <= end + EPSILON]
    inside = [time for time in times if end - 1 + EPSILON < time < end - EPSILON]
    return len(inside) <= count <= len(times)


@claim(r"(?P<text>load \d+(?:/s| clients)).*")
def requested_load(real, text):
    return any(command.startswith(text) for command in real.commands)


# --- The cards ---------------------------------------------------------------------------------


@claim("{server}'s card counts {share} acks under {text} (?P<status>pending|committed)")
def counted_acks(real, server, share, text, status):
    """The write is the leader's newest. Once it is committed, the deciding count remains."""
    log = server.memory
    indexes = range(log.last_index, log.compacted, -1)
    writes = (index for index in indexes if log.entry(index).kind in WRITES)
    index = next((index for index in writes if not is_placeholder(log.entry(index))), log.compacted)
    entry = log.entry(index)  # a snapshot may have replaced it already
    if entry and (entry.term != server.term or not command_text(entry).startswith(text[:-1])):
        return False
    commit_index = server.core.commit_index
    if index > commit_index:
        return status == "pending" and server.share(server.known_holders(index)) == share
    deciding = real.counts.commits[server.id, commit_index].count
    is_enough = is_majority(share) or real.has_broken_a_rule
    return status == "committed" and deciding.share == share and is_enough


# --- The logs ----------------------------------------------------------------------------------


@claim("(?:yet only )?(?:synced )?on {share}")
def copies(real, share, index, term):
    """Only a restart shows what a server kept of a damaged log or an unfinished write."""
    storing = real.storing(index, term)
    unsure = real.ids(
        lambda machine: not machine.alive and not machine.lost_power and machine.died_syncing
    )
    unsure |= real.ids(
        lambda machine: not machine.alive and (machine.reading.damage or machine.reading.torn)
    )
    return any(
        _is_between(machine.share(holders - unsure), share, machine.share(holders))
        for holders in _by_content(real, storing, index, term)
        for machine in real
    )


def _by_content(real, storing, index, term):
    """Group the holders of an entry by its content, which two leaders of one term can vary.

    Until it is committed, equal entries of two such leaders are not copies of each other either.
    """
    if len(real.winners.get(term, ())) < 2:
        return [storing]
    groups = defaultdict(set)
    for server in storing:
        groups[real.machines[server].durable.entry(index)].add(server)
    if real.is_committed(index, term):
        return list(groups.values())
    return [group - _of_rivals(real, holder, term) for group in groups.values() for holder in group]


def _of_rivals(real, holder, term):
    """Return the servers that are, or follow, another leader of ``term`` than ``holder`` does."""
    led = (machine for machine in real if machine.alive and machine.term == term)
    leader_of = {machine.id: machine.core.leader for machine in led if machine.core.leader}
    if holder not in leader_of:
        return set()
    return {server for server, leader in leader_of.items() if leader != leader_of[holder]}


def _is_between(least, share, most):
    if [total for _, total in share] != [total for _, total in most]:
        return False
    return all(low <= stated <= high for low, stated, high in zip(least, share, most, strict=True))


@claim("committed")
def committed(real, index, term):
    return real.is_committed(index, term)


@claim("not committed")
def not_committed(real, index, term):
    return not committed(real, index, term)


@claim("not yet known to be committed")
def commit_pending(real, share, index, term):
    return is_majority(share) and not committed(real, index, term)


@claim(r"yet not committed \(from an older term\)")
def replaceable(real, share, index, term):
    return commit_pending(real, share, index, term) and any(machine.term > term for machine in real)


@claim(r"(?P<verdict>majority|minority|no majority) {share}(?: \({text}\))?")
def side_label(real, side, verdict, share, text=""):
    stated_down = re.search(r"(\d+) down", text)
    if stated_down and int(stated_down[1]) > len(
        side & real.ids(lambda machine: not machine.alive)
    ):
        return False
    others = real.machines.keys() - side
    is_apart = all(is_blocked(real.rules(src, dst)) for src in side for dst in others)
    able = side & real.ids(lambda machine: machine.runs and not machine.core.has_forgotten)
    is_counted = any(machine.share(able) == share for machine in real)
    return is_apart and is_counted and is_majority(share) == (verdict == "majority")


@claim("partly cut: none can lead")
def deadlocked(real, side):
    for server in (machine for machine in real if machine.runs and machine.id in side):
        peers = [real.machines[peer] for peer in real.responders(server, VOTING)]
        supporters = {peer.id for peer in peers if peer.log_end <= server.log_end}
        if server.core._state.may_campaign and server.is_majority(supporters):
            return False
    return True


@claim("not synced(?P<is_lost>: lost)?")
def unsynced(real, server, index, is_lost=None):
    entry = server.memory.entry(index)
    is_stored = entry is not None and real.holds(server.durable, index, entry.term)
    return not is_stored and server.lost_power == bool(is_lost)


@claim("not synced: may be lost")
def maybe_lost(real, server):
    """A restart may find what the process had written."""
    return not (server.alive or server.lost_power)


@claim("{server} keeps for {other}: matchIndex {index}, nextIndex {last}")
def progress(real, server, other, index, last):
    known = server.core.progress[other.id]
    return (known.match_index, known.next_index) == (index, last)
