"""The cause of an election timeout, of the answer to a client, and of a read's heartbeats."""

import pytest

from raft.core import events as core
from raft.core.events import Role, RoleReason
from raft.core.messages import AppendEntries, ReadIndex
from raftviz.model import events as ev
from raftviz.viewer.moment import Moment
from tests.raftviz.lab.test_holds import run_of
from tests.support.fake_lab import Stream, cluster, entries

LED = cluster(3, leader=1, term=1, log=entries(1), commit=0)


def cause_of_last(*emitted):
    """Return what caused the last event, or None. The events are 10 ms apart."""
    stream = Stream()
    events = stream.events(*LED) + [stream.event(what, stream.time + 0.01) for what in emitted]
    causes = Moment.after(events).causes
    return next((cause.what for cause in causes.ancestors(stream.sequence)), None)


def lost(number):
    return ev.MessageDropped(number, ev.DropReason.LOSS)


@pytest.mark.parametrize(
    ("fates", "cause"),
    [
        ([lost(1), lost(2)], lost(1)),
        ([lost(1), ev.MessageDelivered(2)], None),
        ([lost(1), ev.MessageDelivered(2), lost(3)], lost(3)),
    ],
    ids=["all-lost", "heard-again", "lost-again"],
)
def test_a_timeout_is_caused_by_the_first_loss_since_the_leader_was_last_heard(fates, cause):
    heartbeat, emitted = AppendEntries(1, 2, 1, 1, 1, (), 0), []
    for fate in fates:
        emitted += ev.MessageSent(fate.message_id, heartbeat, 1.0), fate
    times_out = core.RoleChanged(Role.CANDIDATE, 2, RoleReason.ELECTION_TIMEOUT)
    assert cause_of_last((2, core.LeaderChanged(1, 1)), *emitted, (2, times_out)) == cause


@pytest.mark.parametrize("outcome", ev.Outcome)
def test_a_commit_causes_only_the_answer_to_a_successful_write(outcome):
    invoked = ev.OperationInvoked(1, ev.OperationKind.PUT, b"x", b"1", 0)
    commit = core.CommitAdvanced(1)
    cause = cause_of_last(invoked, (1, commit), ev.OperationReturned(1, outcome, False, b"", ""))
    assert cause == (commit if outcome is ev.Outcome.OK else invoked)


@pytest.mark.parametrize("what", [core.EntriesAppended(2, entries(1)), core.CommitAdvanced(1)])
def test_an_append_or_a_commit_is_a_step_only_on_the_leader(what):
    events = Stream().events(*LED, (1, core.LeaderChanged(1, 1)), (1, what), (2, what))
    steps = Moment.after(events).causes.steps
    assert [step.server for step in steps if step.what == what] == [1]


def after(*commands, settings=""):
    """Return the moment after some commands to three servers. Heartbeats follow them."""
    elected = f"begin servers 3 {settings}", "freeze", "timeout 1"
    return Moment.after(run_of(1, (*elected, *commands, "advance 200ms")))


def confirmations(moment):
    """Return the link of each message that confirms a read, and what began that read."""
    causes = moment.causes
    return [
        (sent.message.src, sent.message.dst, causes.find(read).what)
        for sent in moment.view.journal.messages
        if (read := causes.confirmations.get(sent.flight.message_id))
    ]


@pytest.mark.parametrize("delay", ["0ms", "70ms"])
def test_a_read_causes_one_round_of_heartbeats_once_it_has_arrived(delay):
    moment = after("advance 100ms", f"delay client -> 1 {delay}", "get x", "advance 100ms")
    linked = confirmations(moment)
    assert [(src, dst) for src, dst, _ in linked] == [(1, 2), (1, 3), (2, 1), (3, 1)]
    assert all(isinstance(read, ev.OperationInvoked) for *_, read in linked)
    assert moment.causes.confirmations.keys() <= moment.causes.notable
    (read,) = moment.view.operations
    effects = [effect.what for effect in moment.causes.effects(read.invoked_in)]
    assert [what.message.dst for what in effects if isinstance(what, ev.MessageSent)] == [2, 3]


def test_a_followers_read_causes_the_leaders_heartbeats_through_its_request():
    linked = confirmations(after("advance 120ms", "get x @2"))
    assert [(src, dst) for src, dst, _ in linked] == [(1, 2), (1, 3), (2, 1), (3, 1)]
    assert all(isinstance(read.message, ReadIndex) for *_, read in linked)


def test_a_new_leader_confirms_a_read_only_after_its_first_commit():
    moment = after("step until leader == 1", "get x")
    journal, linked = moment.view.journal, moment.causes.confirmations
    first = next(sent for sent in journal.messages if sent.flight.message_id in linked)
    assert first.message.leader_commit == 1


@pytest.mark.parametrize("read", ["get x stale", "get x lease"])
def test_a_read_that_is_served_at_once_causes_no_heartbeats(read):
    slow_answer = "delay 1 -> client 100ms"
    moment = after("advance 100ms", slow_answer, read, settings="check-quorum")
    assert moment.view.operations[-1].outcome is ev.Outcome.OK
    assert confirmations(moment) == []
