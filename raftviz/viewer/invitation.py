"""Leads a newcomer through free play: write, kill, restart, partition, write to both sides, heal.

Each offer follows from the cluster and its history, not from the keys that were pressed. So it
suits a user who acts in another order, types commands, or undoes one.
"""

from __future__ import annotations

from itertools import pairwise

from raft.core.events import Role
from raft.core.messages import EntryKind, ServerId
from raft.core.value import value
from raftviz.commands.language import Command
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.time import Thaw
from raftviz.explain.ballots import candidates_of, election_term
from raftviz.explain.effects import command_of
from raftviz.model.events import OperationKind, Outcome
from raftviz.model.key_value import writes_in
from raftviz.model.operation_view import OperationView
from raftviz.model.quorum import is_quorum, votes_of
from raftviz.model.reach import can_commit, connected_to, gets_requests, reaches_quorum
from raftviz.model.server_view import ServerView
from raftviz.model.stranded import LATEST_REQUESTS, is_with_minority
from raftviz.model.text.servers import names_of
from raftviz.model.text.values import operation_text
from raftviz.model.view import ClusterView
from raftviz.recording.changes import is_change
from raftviz.viewer.keys import target_of
from raftviz.viewer.moment import Moment
from raftviz.viewer.roles import Phase
from raftviz.viewer.screen import ScreenState

MIN_VOTERS_FOR_TWO_SIDES = 3
"""The fewest voters that a partition can divide into a majority and a minority."""
WATCH_TIMERS = "Watch the timers: without heartbeats, one will run out."
ABOUT_VOTES = "A term is a round of voting: one vote each."
ABOUT_TERMS = "Only one server can get a majority of a term's votes."
WATCH_WRITE = "A write needs a majority of acks. The leader acks too."
WATCH_CATCH_UP = "The leader sends what a follower lacks, and says what is committed."
SURVIVED = "The cluster has survived a crash."
WATCH_CONTEST = "Watch the logs: which write survives?"
_NUMBERS = dict(enumerate(("Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine"), 2))


@value
class Offer:
    """What has happened or is to be watched, and the one thing to do next, if it is time."""

    sentence: str
    key: str | None = None
    """The name of the ``Key`` to press."""
    label: str = ""
    is_last: bool = False


def offer_of(state: ScreenState) -> Offer:
    """Return what the invitation says now."""
    if state.past is not None:
        return Offer("This is the past.", "leave", "Return to the present")
    if state.selection.pending_split is not None:
        return Offer("No message will cross the line.", "read", "Apply the partition")
    if state.prompt.typing:
        return Offer("", "read", "Send the write") if state.prompt.is_writing else Offer("")
    offer = _next_in_story(state.live)
    under_way = [line.parsed for line in state.prompt.under_way]
    if offer.key is not None and any(_changes_cluster(command) for command in under_way):
        return Offer("")  # the user may just have taken this offer
    if offer.key is None and not offer.is_last and state.frozen:
        return offer if Thaw() in under_way else Offer("Time is frozen.", "freeze", "Let it run")
    if _misses_target(offer, state):
        return Offer(f"Keys act on S{state.selected}, which you selected.", "leader", "Deselect it")
    return offer


def _changes_cluster(command: Command | CommandError) -> bool:
    return not isinstance(command, CommandError) and is_change(command)


def _misses_target(offer: Offer, state: ScreenState) -> bool:
    """Return whether the user has selected another server than the one that an offer means."""
    view = state.view
    if state.selection.chosen not in view.servers:
        return False
    if offer.key == "kill":
        return target_of("kill", state) != view.leader
    return offer.key == "restart" and target_of("restart", state) != _crashed(view)[0].id


def _next_in_story(moment: Moment) -> Offer:
    """Return the next action or, while the last one still has effects, what to watch."""
    view = moment.view
    if not any(server.process.was_started for server in view.servers.values()):
        return Offer("")
    if not any(reaches_quorum(server, view) for server in view.servers.values()):
        return _offer_in_stall(moment, "Without a majority, nothing commits.")
    if moment.stall is not None:
        return _offer_in_stall(moment, "The cluster is stalled.")
    leader = None if view.leader is None else view.servers[view.leader]
    if leader is None or not can_commit(leader, view):
        return Offer(_election_to_watch(view))
    if progress := _progress_to_watch(leader, view):
        return Offer(progress)
    if _has_cut_link(view):
        return _next_in_partition(leader, view)
    return _repair(view, "The cluster works with a majority.") or _next_without_faults(
        leader, moment
    )


def _next_without_faults(leader: ServerView, moment: Moment) -> Offer:
    """Return the first action of the story that the user has not taken, or else its end."""
    view = moment.view
    committed = [write for write in _writes(view) if write.outcome is Outcome.OK]
    if not committed:
        return Offer(_about_new_leader(leader), "put", "Write a value")
    latest = _name_of(committed[-1])
    if not _has_leader_crashed(moment):
        return Offer(f"{latest} is committed: it cannot be lost.", "kill", "Kill the leader")
    if not _can_have_two_leaders(view):
        return Offer(f"The end. {SURVIVED}", is_last=True)
    lost = [write for write in _writes(view) if _is_lost(write, leader)]
    if not lost:
        return Offer(SURVIVED, "partition", "Partition the network")
    outcome = f"The end. {latest} had a majority; {_name_of(lost[-1])} is lost."
    return Offer(outcome, is_last=True)


def _about_new_leader(leader: ServerView) -> str:
    """Explain the leader's no-op, which nobody has asked for, or else say who leads."""
    if _ends_with_own_no_op(leader):
        return f"S{leader.id} logged an empty entry. t{leader.term} means term {leader.term}."
    return f"S{leader.id} leads, so writes go to it."


def _next_in_partition(leader: ServerView, view: ClusterView) -> Offer:
    """Return a write for each side that has had none since the partition, and then the repair."""
    rivals = [each for each in _leaders(view) if each is not leader]
    if not rivals:
        return Offer(f"S{leader.id} leads the majority, with no rival.", "heal", "Heal the network")
    if any(can_commit(rival, view) or rival.process.paused for rival in rivals):
        return Offer("", "heal", "Heal the network")
    if any(_is_replicating(rival, view) for rival in rivals):
        return Offer(WATCH_WRITE)
    stranded = next(filter(None, (_write_to(rival, view) for rival in rivals)), "")
    committed = _write_to(leader, view)
    write_again = "Write to the other leader" if len(rivals) == 1 else "Write to another leader"
    if stranded and committed:
        sentence = f"{committed} is committed, {stranded} is not."
        return Offer(sentence, "heal", "Heal the network")
    if stranded:
        return Offer(f"{stranded} gets no majority.", "put", write_again)
    if committed:
        return Offer(f"{committed} is committed.", "put", write_again)
    sentence = f"{_in_words(len(rivals) + 1)} leaders, yet safe: only S{leader.id} can commit."
    return Offer(sentence, "put", "Write to either" if len(rivals) == 1 else "Write to one")


def _is_replicating(leader: ServerView, view: ClusterView) -> bool:
    """Return whether a server that still follows a leader lacks some of its entries."""
    peers = (view.servers[peer] for peer in connected_to(leader, view))
    return any(peer.term <= leader.term and peer.log.recency < leader.log.recency for peer in peers)


def _in_words(count: int) -> str:
    return _NUMBERS.get(count, str(count))


def _repair(view: ClusterView, sentence: str) -> Offer | None:
    """Return the offer to restart a server or to heal the network, if either is needed."""
    if crashed := _crashed(view):
        return Offer(sentence, "restart", f"Restart S{crashed[0].id}")
    return Offer(sentence, "heal", "Heal the network") if _has_cut_link(view) else None


def _offer_in_stall(moment: Moment, sentence: str) -> Offer:
    """Return a repair from the story, or else the key that explains the stall and its remedies."""
    if repair := _repair(moment.view, sentence):
        return repair
    return Offer(sentence) if moment.stall is None else Offer(sentence, "why", "See why")


# --- What there is to watch ----------------------------------------------------------------------


def introduction(view: ClusterView) -> str:
    """Return the sentence that says what the screen shows."""
    size = len(view.servers)
    subject = f"{_in_words(size)} servers share one log" if size > 1 else "One server keeps a log"
    is_slow = view.clock.auto_rate or view.clock.rate < 1
    return f"{subject}, in slow motion." if is_slow else f"{subject}."


def _election_to_watch(view: ClusterView) -> str:
    """Return why the election is at its present step. The first one also has the introduction."""
    is_first = not view.journal.wins and view.term <= 1
    hopeful = [server for server in candidates_of(view) if reaches_quorum(server, view)]
    if not hopeful:
        if is_first:
            return f"{introduction(view)} Bars are election timers."
        return WATCH_TIMERS if _will_time_out(view) else ""
    newest = hopeful[0]
    rivals = [server.id for server in hopeful if election_term(server) == election_term(newest)]
    if len(rivals) > 1:
        return f"{names_of(rivals)} compete, but a server votes once per term."
    return f"{ABOUT_VOTES} S{newest.id} needs {_needs(newest, view)}."


def _will_time_out(view: ClusterView) -> bool:
    """Return whether a follower that reaches a majority gets no heartbeats."""
    leaders = [leader for leader in _leaders(view) if leader.process.is_running]
    for server in view.servers.values():
        current = (leader for leader in leaders if leader.term >= server.term)
        is_led = any(gets_requests(server.id, leader, view) for leader in current)
        if server.role is Role.FOLLOWER and reaches_quorum(server, view) and not is_led:
            return True
    return False


def _needs(candidate: ServerView, view: ClusterView) -> str:
    """Return what a candidate needs to win, such as ``3 of 5 votes``."""
    tally = votes_of(candidate, view)
    if tally.is_joint:
        return tally.requirement
    (voters,) = tally.halves
    return f"{voters.needed} of {voters.size} votes"


def _progress_to_watch(leader: ServerView, view: ClusterView) -> str:
    """Return what the leader's followers have yet to learn; an empty string if nothing."""
    reached = connected_to(leader, view)
    last_index = leader.log.last_index
    informed = {server for server in reached if view.servers[server].commit_index >= last_index}
    if informed == reached:
        latest_writes = _writes(view)[-LATEST_REQUESTS:]
        return WATCH_WRITE if any(_is_under_way(write, view) for write in latest_writes) else ""
    if _ends_with_own_no_op(leader) and not is_quorum(informed, leader, view):
        if old := next((each for each in _leaders(view) if each.term < leader.term), None):
            return f"S{old.id} still leads an older term: it has not heard of this election."
        return ABOUT_TERMS
    if leader.commit_index == last_index:
        return WATCH_CONTEST if _has_doomed_write(reached, leader, view) else WATCH_CATCH_UP
    last_entry = leader.log.known_entry(last_index)
    return WATCH_WRITE if last_entry and writes_in(last_entry) else WATCH_CATCH_UP


def _ends_with_own_no_op(leader: ServerView) -> bool:
    entry = leader.log.known_entry(leader.log.last_index)
    return entry is not None and (entry.kind, entry.term) == (EntryKind.NOOP, leader.term)


def _has_doomed_write(servers: set[ServerId], leader: ServerView, view: ClusterView) -> bool:
    """Return whether one of these servers stores a recent write that their leader lacks."""
    lacking = (write for write in _writes(view)[-LATEST_REQUESTS:] if not _stores(leader, write))
    return any(_stores(view.servers[server], write) for write in lacking for server in servers)


def _is_under_way(write: OperationView, view: ClusterView) -> bool:
    """Return whether a write is about to get its answer, or to enter the log of a minority."""
    if write.outcome is not None:
        return False
    asked = view.servers.get(write.last_asked) if write.last_asked else None
    is_arriving = asked is not None and asked.role is Role.LEADER and not _stores(asked, write)
    return is_arriving or not is_with_minority(write, view)


# --- What has happened ---------------------------------------------------------------------------


def _writes(view: ClusterView) -> list[OperationView]:
    return [operation for operation in view.operations if operation.kind is OperationKind.PUT]


def _name_of(write: OperationView) -> str:
    """Return a write as the logs show it, such as ``x=1``."""
    return operation_text(write).removeprefix("put ")


def _write_to(leader: ServerView, view: ClusterView) -> str:
    """Return the last write that a leader has got since the partition; empty if there is none."""
    for write in reversed(_writes(view)):
        is_recent = write.invoked_in > view.rewired_in
        if is_recent and write.last_asked == leader.id and _stores(leader, write):
            return _name_of(write)
    return ""


def _stores(server: ServerView, write: OperationView) -> bool:
    return any(command_of(write) in writes_in(entry) for entry in reversed(server.log.known))


def _is_lost(write: OperationView, leader: ServerView) -> bool:
    """Return whether a write went to a chosen leader, and the present one lacks it."""
    if not write.server:
        return False
    is_lacking = leader.log.known_from == 1 and not _stores(leader, write)
    return write.overwritten or (write.outcome is Outcome.UNKNOWN and is_lacking)


def _has_leader_crashed(moment: Moment) -> bool:
    return any(
        (before.phase, after.phase) == (Phase.LEADER, Phase.CRASHED)
        for changes in moment.roles.changes.values()
        for before, after in pairwise(changes)
    )


def _leaders(view: ClusterView) -> list[ServerView]:
    """Return the servers that believe that they lead. As in the header, a paused one counts."""
    return [server for server in view.servers.values() if server.role is Role.LEADER]


def _crashed(view: ClusterView) -> list[ServerView]:
    members = (server for server in view.servers.values() if not server.process.removed)
    return [server for server in members if server.process.exit is not None]


def _has_cut_link(view: ClusterView) -> bool:
    return any(link.is_broken for link in view.links.values())


def _can_have_two_leaders(view: ClusterView) -> bool:
    """Return whether a leader can outlast a partition. With check-quorum, it steps down."""
    has_enough_voters = len(view.configuration.voters) >= MIN_VOTERS_FOR_TWO_SIDES
    return has_enough_voters and not view.settings.check_quorum
