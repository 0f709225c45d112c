"""The events by which a core tells its observers what it has done."""

from dataclasses import replace

import pytest

from raft.core.events import Applied, LeaderChanged, MessageIgnored, RuleApplied, SnapshotSent
from raft.core.messages import AppendEntriesReply, InstallSnapshotReply, StaleTerm, TimeoutNow
from raft.core.rules import Rules
from tests.raft.core.driver import (
    SNAPSHOT,
    TERM,
    acknowledgement,
    events,
    fire,
    follower,
    leader,
    step,
)
from tests.raft.core.test_figure2 import append
from tests.raft.core.test_figure13 import piece
from tests.raft.core.test_progress import rejection, sending_a_snapshot

IGNORED = {
    "for another server": (follower, replace(append(TERM, 0, 0), dst=3)),
    "TimeoutNow from another than the leader": (follower, TimeoutNow(2, 1, TERM)),
    "malformed snapshot": (follower, replace(piece(), configuration=b"?")),
    "reply to an earlier term": (leader, AppendEntriesReply(2, 1, TERM, StaleTerm())),
    "superseded rejection": (leader, rejection(1)),
    "reply of a non-member": (leader, acknowledgement(1, src=9)),
    "reply to an ended transfer": (leader, InstallSnapshotReply(2, 1, TERM, 1, 0, False)),
}


@pytest.mark.parametrize(("create", "message"), IGNORED.values(), ids=IGNORED)
def test_an_ignored_message_is_reported(create, message):
    core = create()
    step(core, message)
    (ignored,) = events(core, MessageIgnored)
    assert (ignored.src, ignored.kind) == (message.src, type(message).__name__)


def test_each_change_of_the_known_leader_is_reported_once():
    core = follower()
    step(core, append(TERM, 0, 0), append(TERM, 0, 0))
    fire(core)
    assert events(core, LeaderChanged) == [LeaderChanged(TERM, 2), LeaderChanged(TERM + 1, None)]


def test_an_entry_is_reported_as_applied_only_when_the_caller_has_applied_it():
    core = follower()
    step(core, append(TERM, 0, 0, [TERM], commit=1))
    assert events(core, Applied) == []
    core.applied(1)
    assert events(core, Applied) == [Applied(1)]


def test_a_chunk_is_reported_but_not_the_heartbeat_that_asks_about_it():
    core, _ = sending_a_snapshot()
    fire(core)
    assert events(core, SnapshotSent) == [SnapshotSent(2, SNAPSHOT.index, 0, len(SNAPSHOT.data))]


def test_replaced_rules_decide_and_can_report_their_decisions():
    decision = RuleApplied("next_term", (), "10")

    class JumpsToTermTen(Rules):
        def __init__(self, emit):
            self.emit = emit

        def next_term(self, current_term):
            self.emit(decision)
            return 10

    core = follower()
    core.decide_by(JumpsToTermTen)
    fire(core)
    assert core.term == 10
    assert events(core, RuleApplied) == [decision]
