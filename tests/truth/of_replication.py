"""The claims of the captions about what a leader does, and about logs."""

from raft.core import messages as rpc
from raft.core.membership import Configuration
from raftviz.model.key_value import command_text, is_placeholder
from tests.truth.claims import Prediction, claim, misses, require
from tests.truth.counts import copies
from tests.truth.of_elections import REQUESTS
from tests.truth.probes import is_reliable
from tests.truth.reality import commands_in, is_majority, messages

SERVING_SECONDS = 1.0
"""The interval over which the header measures the load."""
MISSED_HEARTBEATS = 2
_SNAPSHOT_SENT = 'wait messages.exists(m, m.kind == "snapshot")'
_LAGGARD = "kill 3; put y 2; snapshot 1; restart 3"
RUNS = {
    "short log": f"{_LAGGARD}; wait 200ms",
    "two short logs": (
        "add 4; add 5; wait 100ms; kill 4 5; put y 2; snapshot 1; restart 4 5; wait 200ms"
    ),
    "conflicting log": (
        "isolate 1; put y 2 @1 &; timeout 2; wait s2.applied == 3; heal; snapshot 2; wait 200ms"
    ),
    "overtaken snapshot": (
        "wait 60ms; put y 2 &; wait 5ms; put y 3 &; wait 1ms; hold sent AppendEntries 1 -> 3; "
        f"wait s1.applied == 3; snapshot 1; {_SNAPSHOT_SENT}; release all; wait 100ms"
    ),
    "resent snapshot": (
        f"{_LAGGARD}; {_SNAPSHOT_SENT}; hold sent InstallSnapshot 1 -> 3; "
        "wait s3.applied == 3; release all; wait 100ms"
    ),
    "snapshot of an old term": (
        f"cut RequestVote all; {_LAGGARD}; {_SNAPSHOT_SENT}; timeout 3; wait 15ms"
    ),
}

# --- The leader --------------------------------------------------------------------------------


@claim("{server} cannot commit(?: past index {last})?")
def cannot_commit(real, server, last=None):
    is_stuck = server.leads and not real.has_majority(server)
    return is_stuck and Prediction((server.id, server.term, last), server.watch_commits(last))


@claim("it {verb} no other voter")
def reaches_nobody(real, server, verb):
    others = set().union(*server.electorates) - {server.id}
    return others.isdisjoint(real.contacts(server, verb))


COUNTED = "(?P<counted>servers|voters)"


def _names_the_counted(real, server, counted):
    """A count of "servers" must leave none out."""
    return counted == "voters" or real.machines.keys() <= set().union(*server.electorates)


@claim(r"it {verb} only {share} " + COUNTED + r"(?: \(counting itself\))?(?:, not a {majority})?")
def reaches(real, server, verb, share, counted, majority=None):
    if majority and not misses(majority, share):
        return False
    if not _names_the_counted(real, server, counted):
        return False
    return not is_majority(share) and server.share(real.contacts(server, verb)) == share


@claim("{server} leads, and {verb} {share} " + COUNTED)
def leads_with(real, server, share, counted):
    is_counted = server.share(real.reach(server)) == share
    return server.leads and is_counted and _names_the_counted(real, server, counted)


@claim(
    "a majority (?:suffices|is enough to commit entries)",
    "it commits each write once a majority stores it",
)
def has_majority(real, server):
    return real.has_majority(server) and require("a majority", [server])


@claim(
    "{names} (?:is|are) (?P<both_ways>cut off(?: from it)?)",
    "{names} cannot (?:(?P<reply>answer)|hear it)",
)
def cut_off(real, server, names, reply=None, both_ways=None):
    arrives = real.reply_arrives if reply else real.request_arrives
    voters = real.machines.keys() & server.core.configuration.voters
    lost = {voter for voter in voters if not arrives(server, voter)}
    if both_ways and any(real.request_arrives(real.machines[voter], server.id) for voter in lost):
        return False
    in_contact = {other for voter in lost for other in real.connected(real.machines[voter])}
    if both_ways == "cut off" and in_contact & real.connected(server):
        return False
    return names.are(lost) and real.has_majority(server)


@claim("{server} leads alone", "it is a majority by itself")
def leads_alone(real, server):
    return server.leads and server.is_majority({server.id})


@claim("{server} leads term {term}")
def leads(real, server, term):
    return server.leads and server.term == term


@claim("{server} serves the load")
def serves_the_load(real, server):
    since = max(real.now - SERVING_SECONDS, server.changed_at)
    return server.leads and server.runs and any(real.successes(since))


def _has_sent(real, server, intervals):
    since = real.now - intervals * real.options.heartbeat / server.host.clock.factor
    return any(messages(real.sent, REQUESTS, since, src=server.id))


@claim("{server} sends heartbeats")
def sends_heartbeats(real, server):
    return server.leads and server.runs and _has_sent(real, server, MISSED_HEARTBEATS)


@claim("its heartbeats are overdue")
def heartbeats_overdue(real, server):
    has_followers = server.core.progress.keys() - {server.id}
    return has_followers and not _has_sent(real, server, intervals=1)


@claim("its AppendEntries wait for its disk")
def appends_wait(real, server):
    return any(isinstance(message, REQUESTS) for message in server.unsent)


def _unreliable(real, server):
    followers = set(server.core.configuration.voters) - {server.id}
    links = {follower: real.rules(server.id, follower, "AppendEntries") for follower in followers}
    return {follower for follower, link in links.items() if not is_reliable(link)}


@claim("each one resets a follower's election timer")
def heartbeats_arrive(real, server):
    return not _unreliable(real, server)


@claim("those to {names} may not arrive")
def heartbeats_may_not_arrive(real, server, names):
    return names.are(_unreliable(real, server))


# --- Entries -----------------------------------------------------------------------------------


def _is_named(entry, text):
    if text in ("C_old,new", "C_new"):
        is_configuration = entry is not None and entry.kind is rpc.EntryKind.CONFIGURATION
        return is_configuration and Configuration.decode(entry.data).is_joint == (text != "C_new")
    if entry is not None and is_placeholder(entry):
        return text == f"an entry of term {entry.term}"
    return entry is not None and command_text(entry).startswith(text.rstrip("…"))


def _storing(real, server, index):
    """Return the servers whose disks have the entry that ``server`` has at ``index``."""
    return real.storing(index, server.core.log.term_at(index) or real.committed.get(index))


@claim(r"{server} appends (?P<text>an entry of term \d+|.+) at index {index}")
def appends(real, server, text, index):
    return server.leads and _is_named(server.memory.entry(index), text)


@claim("{quorum} must store it to commit it")
def needs_copies(real, server, index, quorum):
    return uncommitted(real, server, index) and require(quorum, [server])


@claim("it needs {quorum}")
def needs(real, server, index, quorum):
    return require(quorum, [server]) and (server.is_candidate or uncommitted(real, server, index))


@claim("{server} (?:must not|cannot) commit index {index} yet")
def uncommitted(real, server, index):
    return server.leads and server.core.commit_index < index <= server.memory.last_index


@claim("{server} cannot tell yet that index {index} is committed")
def committed_unknowingly(real, server, index, term):
    return uncommitted(real, server, index) and real.is_committed(index, term)


@claim("the client has sent it again")
def retried(real, index, term):
    """The same request, with its session and serial number, was appended in an earlier term."""
    held = real.entries_held
    earlier = [entry for entry in held.values() if entry.term < term]
    return set(commands_in(held[index, term])) <= {
        command for entry in earlier for command in commands_in(entry)
    }


@claim("{names} stores? {text}")
def store(real, names, text, index, term):
    entries = [real.machines[holder].memory.entry(index) for holder in names.ids]
    is_named = all(_is_named(entry, text) for entry in entries if entry)
    storing = real.storing(index, term)
    in_view = real.ids(
        lambda machine: machine.alive and _is_named(machine.memory.entry(index), text)
    )
    omits_a_copy = not names.ids and names.size < len(storing & in_view)
    return is_named and names.among(storing) and not omits_a_copy


@claim("(?:its log matches|their logs match)(?: the leader's up)? to index {index}")
def logs_match(real, names, index):
    return any(names.among(_storing(real, leader, index)) for leader in real.leaders)


def _syncing(real, index, term):
    busy = real.ids(lambda machine: machine.is_syncing and real.holds(machine.memory, index, term))
    return busy - real.storing(index, term)


@claim(
    "{names} (?:is|are) syncing (?!its vote|their votes){text}",
    "{names} (?:has|have) not synced it",
)
def syncing(real, names, index, term):
    return names.among(_syncing(real, index, term))


@claim("(?:its|each) reply waits for the disk")
def reply_waits(real, names=None, server=None):
    waiting = real.ids(lambda machine: machine.unsent)
    return names.among(waiting) if names else server.id in waiting


@claim("{server} commits index {index}")
def commits(real, server, index):
    return server.alive and server.core.commit_index == index


@claim(
    "(?:(?P<quorum>a majority) stores it, and )?it is from (?P<whose>the|{server}'s) current term",
    "{quorum} stores? it, but its term is old",
    "the entry's term is old",
)
def on_majority(real, server, index, whose=None, quorum=None):
    if whose == "the" and any(machine.alive and machine.term > server.term for machine in real):
        return False
    is_of_own_term = server.core.log.term_at(index) == server.term
    # A commit may have changed the configuration, or another change may have followed it.
    count = (
        real.counts.commits[server.id, index].count
        if whose
        else copies(server.core._leadership, index)
    )
    if quorum and count.is_joint != (quorum == "both majorities"):
        return False
    stored = count._replace(agreeing=_storing(real, server, index))
    return is_majority(stored.share) and is_of_own_term == bool(whose)


def _followers_of(real, leader):
    others = (machine for machine in real if machine is not leader and machine.alive)
    return [machine for machine in others if machine.core.leader == leader.id]


@claim("{other}'s followers commit index {index}")
def followers_commit(real, other, index):
    followers = _followers_of(real, other)
    return other.leads and {follower.core.commit_index for follower in followers} == {index}


@claim("the leader's AppendEntries carries its commitIndex", "its AppendEntries told them")
def told_commit(real, index, server=None, other=None):
    def was_told(follower):
        requests = messages(real.delivered, rpc.AppendEntries, dst=follower.id)
        return any(request.leader_commit >= index for request in requests)

    return all(map(was_told, [server] if server else _followers_of(real, other)))


@claim("{server} catches up to index {index}", "{names} catch up to index {index}")
def catches_up(real, server, index):
    ends_there = server.memory.last_index == index
    return ends_there and any(server.id in _storing(real, leader, index) for leader in real.leaders)


@claim(
    "the leader sent (?:it|them) entries that (?:it|they) had missed",
    "(?:it|they) had missed entries",
)
def had_missed(real, server):
    return server.appended_from <= server.committed_before_append


@claim("{server} learns that {other} stores index {index}")
def learns(real, server, other, index):
    is_known = server.leads and server.core.progress[other.id].match_index == index
    return is_known and other.id in _storing(real, server, index)


@claim("the reply says nothing about later entries")
def acknowledges_a_prefix(real, server, other):
    return server.core.progress[other.id].match_index < server.memory.last_index


@claim("{server} keeps its log up to index {index}")
def keeps_its_log(real, server, index):
    return server.alive and server.memory.last_index == index


@claim("the leader has no conflicting entry")
def extends_the_leaders_log(real, server):
    logs = (leader.memory for leader in real if leader.leads and leader.term == server.term)
    return any(
        all(
            real.holds(server.memory, index, entry.term)
            for index in range(1, log.last_index + 1)
            if (entry := log.entry(index))
        )
        for log in logs
    )


@claim("the request had only entries that it stores")
def got_old_entries(real, server, index):
    requests = messages(real.delivered, rpc.AppendEntries, dst=server.id)
    ends = ((sent.prev_log_index + len(sent.entries), sent) for sent in requests if sent.entries)
    return any(
        end < index and real.holds(server.memory, end, sent.entries[-1].term) for end, sent in ends
    )


@claim("it knows of {share} copies", "that makes {share}")
def known_copies(real, server, index, share):
    return server.share(server.known_holders(index)) == share


@claim("{server} rejected AppendEntries", "{names} rejected AppendEntries")
def rejects(real, server):
    replies = messages(real.sent, rpc.AppendEntriesReply, src=server.id, term=server.term)
    return any(isinstance(reply.outcome, rpc.Mismatch) for reply in replies)


@claim("(?:it lacks|they lack) the leader's entry at index {index}")
def lacks(real, server, index):
    leader = real.machines[server.core.leader]
    return not real.holds(server.memory, index, leader.terms_held.get(index))


@claim("{server} ignores {other}'s reply")
def ignores_reply(real, server, other):
    replies = messages(real.delivered, rpc.AppendEntriesReply, src=other.id, dst=server.id)
    return server.leads and any(reply.term < server.term for reply in replies)


@claim("it was sent in term {term}, which is over")
def stale_reply(real, server, other, term):
    replies = messages(real.delivered, rpc.AppendEntriesReply, src=other.id, dst=server.id)
    return term < server.term and any(reply.term == term for reply in replies)


@claim(
    "{server} deleted its entries from index {index}",
    "{names} deleted their entries from index {index}",
)
def deleted(real, server, index):
    return index in server.deleted


@claim("they conflicted(?: with the leader's)?")
def conflicted(real, server, index):
    leader = real.machines[server.core.leader]
    return not real.holds(leader.memory, index, server.deleted[index][0].term)


@claim("{text} was never committed(?:, and the leader's log replaces it)?")
def never_committed(real, server, index, text):
    return conflicted(real, server, index) and any(
        _is_named(entry, text) and real.committed.get(position) != entry.term
        for position, entry in enumerate(server.deleted[index], index)
    )


# --- Snapshots ---------------------------------------------------------------------------------


@claim("{names} took a snapshot up to index {index}")
def took_snapshot(real, server, index):
    return server.alive and server.core.snapshot.index == index


@claim("it stands for those entries")
def has_snapshot(real, server):
    return server.core.snapshot


@claim("{names} installed a snapshot")
def installed_snapshot(real, server):
    index = server.core.snapshot and server.core.snapshot.index
    return any(messages(real.delivered, rpc.InstallSnapshot, dst=server.id, last_index=index))


def _entry_met(server, index):
    """Return the entry that the latest installed snapshot met at its last included index."""
    assert server.core.snapshot.index == index
    return server.before_install.entry(index)


@claim("(?:it|they) discarded (?:its log|their logs)")
def discarded_log(real, server):
    snapshot = server.core.snapshot
    entry = _entry_met(server, snapshot.index)
    return entry is None or entry.term != snapshot.term


@claim("(?:it|they) lacked entry {index}, so (?:it discarded its log|they discarded their logs)")
def lacked_last_included(real, server, index):
    return _entry_met(server, index) is None


@claim(
    "(?:its|their) entry {index} had another term, "
    "so (?:it discarded its log|they discarded their logs)"
)
def conflicted_with_snapshot(real, server, index):
    return _entry_met(server, index) is not None and discarded_log(real, server)


@claim("(?:(?:its|their) entry {last} matched, so )?(?:it|they) kept the later entries")
def kept_suffix(real, server, last=None):
    index = server.core.snapshot.index
    has_suffix = server.before_install.last_index > index
    return last in (None, index) and has_suffix and not discarded_log(real, server)


def _snapshots_received(real, server):
    requests = messages(real.delivered, rpc.InstallSnapshot, dst=server.id)
    return [request for request in requests if request.data]


@claim("{server} ignores a late snapshot")
def ignores_snapshot(real, server):
    return len(_snapshots_received(real, server)) > server.installs


@claim("it had already committed index {index}")
def committed_before_snapshot(real, server, index):
    is_received = any(each.last_index == index for each in _snapshots_received(real, server))
    return is_received and server.core.commit_index >= index


@claim("the sender's term, {term}, is over")
def snapshot_of_old_term(real, server, term):
    is_received = any(each.term == term for each in _snapshots_received(real, server))
    return is_received and term < server.term


@claim("it stands for all entries up to index {index}")
def snapshot_index(real, server, index):
    return server.core.snapshot.index == index


@claim("{server} sends {other} a snapshot")
def sends_snapshot(real, server, other):
    return server.leads and server.core.progress[other.id].snapshot_transfer


@claim("it has compacted entries that {other} lacks")
def compacted(real, server, other):
    return server.core.progress[other.id].match_index < server.core.snapshot.index


# --- Messages in flight ------------------------------------------------------------------------


def _flying(real, kind, server, held):
    candidates = real.held if held else real.moving
    return [sent for sent in candidates if isinstance(sent, kind) and sent.src == server.id]


@claim("{server} sends entries to {names}")
def sends_entries(real, server, names):
    return any(entries_in_flight(real, server, names, held) for held in (False, True))


@claim("AppendEntries is (?:in flight|(?P<held>held))")
def entries_in_flight(real, server, names, held=None):
    requests = _flying(real, rpc.AppendEntries, server, held)
    return names.are(
        {request.dst for request in requests if request.entries and request.term == server.term}
    )


@claim("{server}'s reply is (?:in flight|(?P<held>held))")
def replies_in_flight(real, server, held=None):
    replies = _flying(real, rpc.AppendEntriesReply, server, held)
    return [reply for reply in replies if real.machines[reply.dst].leads]


@claim("it is from term {term}")
def old_reply(real, server, term, held=None):
    replies = replies_in_flight(real, server, held)
    return any(reply.term == term < real.machines[reply.dst].term for reply in replies)


@claim("the check failed at index {index}")
def check_failed(real, server, index, held=None):
    outcomes = (reply.outcome for reply in replies_in_flight(real, server, held))
    return any(
        isinstance(outcome, rpc.Mismatch) and outcome.prev_log_index == index
        for outcome in outcomes
    )


@claim("it acknowledges index {index}")
def acknowledges(real, server, index, held=None):
    return any(
        reply.outcome == rpc.Appended(index) for reply in replies_in_flight(real, server, held)
    )
