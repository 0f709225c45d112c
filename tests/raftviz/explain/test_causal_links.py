"""The cause of an election timeout, and of the answer to a client."""

import pytest

from raft.core import events as core
from raft.core.events import Role, RoleReason
from raft.core.messages import AppendEntries
from raftviz.model import events as ev
from raftviz.viewer.moment import Moment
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
