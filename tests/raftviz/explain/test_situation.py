"""Each statement about the present appears under its condition, and not just outside it."""

import pytest

from raft.core import events as core
from raft.core import messages as msg
from raft.core.events import Role
from raftviz.explain.ballots import BallotStage, ballots_of
from raftviz.explain.in_flight import replication_in_flight
from raftviz.explain.requests import missed_write
from raftviz.explain.situation import situation_of, uncommittable
from raftviz.model import events as ev
from raftviz.model.events import MessageHeld
from raftviz.model.faults import RuleBroken
from tests.raftviz.explain.views import (
    LED,
    UNCOMMITTED,
    candidate,
    cut,
    get,
    killed,
    leader,
    lossy,
    put,
    returned,
    sent,
    state,
    unsynced,
)
from tests.raftviz.model.test_whole_protocol import folded
from tests.support.fake_lab import cluster, entries

OLD_ENTRY = cluster(3, leader=1, term=2, log=entries(1), commit=0)
FIGURE_8 = {
    "old entry": (OLD_ENTRY, 1),
    "newest of two": (
        [
            *cluster(3, leader=1, term=2, log=entries(1, 1), commit=0),
            (1, core.ProgressChanged(3, 2, 1)),
        ],
        2,
    ),
    "current term": (UNCOMMITTED, None),
    "covered by the current term": (
        cluster(3, leader=1, term=2, log=entries(1, 2), commit=0),
        None,
    ),
    "committed": ([*OLD_ENTRY, (1, core.CommitAdvanced(1))], None),
    "broken rule": ([*OLD_ENTRY, RuleBroken(1, "vote-twice")], None),
    "bare majority": ([*OLD_ENTRY, unsynced(2)], 1),
    "synced by a minority": ([*OLD_ENTRY, unsynced(2), unsynced(3)], None),
    "acknowledged by a minority": (
        [*OLD_ENTRY, unsynced(1), (1, core.ProgressChanged(3, 1, 0))],
        None,
    ),
}


@pytest.mark.parametrize(("events", "index"), FIGURE_8.values(), ids=FIGURE_8)
def test_figure_8_needs_an_uncommitted_entry_of_an_old_term_on_a_majority(events, index):
    view = folded(*events)
    if index is None:
        assert uncommittable(view.servers[1], view) is None
    else:
        assert situation_of(view).headline == f"S1 must not commit index {index} yet"


def test_an_old_entry_that_a_crashed_server_has_committed_is_not_called_uncommitted():
    view = folded(*OLD_ENTRY, (3, core.CommitAdvanced(1)), killed(3))
    assert situation_of(view).headline == "S1 cannot tell yet that index 1 is committed"


ISOLATED = [*LED, cut(1, 2), cut(1, 3)]
REPLACED = [*ISOLATED, leader(2, 2)]
SITUATIONS = {
    "S1 leads alone": cluster(1, leader=1, term=1),
    "each one resets a follower's election timer": LED,
    "those to S2 may not arrive": [*LED, lossy(1, 2, 0.5)],
    "S2 cannot hear it": [*LED, lossy(1, 2, 1)],
    "a majority is enough": [*LED, killed(2)],
    "only 2 of 4 servers": [*cluster(4, leader=1, term=1), killed(2), killed(3)],
    "when it hears from S2": [*LED, state(2, term=2), state(3, term=2)],
    "S1 and S2 lead term 1": [*LED, leader(2, 1)],
    "S2 and S3 lead term 2": [*LED, leader(2, 2), leader(3, 2)],
    "S1 can commit nothing more: S2 has a majority. S1 has not": REPLACED,
    "S1 and S2 act as leaders": [*LED, leader(2, 2)],
    "index 1 yet: S2 and S3 have not synced it": [*UNCOMMITTED, unsynced(2), unsynced(3)],
    "index 1 yet: S2 has not synced it": [*UNCOMMITTED, unsynced(2), state(3)],
    "S1 sends heartbeats": [*UNCOMMITTED, unsynced(2)],
    "its AppendEntries wait": [*LED, unsynced(1, requests_to=(2,))],
    "S1 cannot ask for votes yet": [*LED, candidate(1), unsynced(1, requests_to=(2,))],
    "S1 asks for votes": [*LED, candidate(1), unsynced(1)],
    "pre-votes: it takes a majority to lead term 2": [*LED, candidate(1, role=Role.PRE_CANDIDATE)],
    "Split vote": [*cluster(2), candidate(1), candidate(2)],
    "get x waits: S1 reaches no majority to confirm": [*ISOLATED, get(1)],
    "get x failed": [*ISOLATED, get(1), returned(1, ev.Outcome.FAILED)],
    "S1 cannot commit": [*ISOLATED, put(1)],
    "x=1 waits: S1 reaches no majority. Only S2": [*REPLACED, put(1, server=1)],
    "x=1 got no answer": [*REPLACED, put(1, server=1), returned(1, ev.Outcome.UNKNOWN)],
    "the client's link to S1 is blocked": [*LED, cut(0, 1), put(1, server=1)],
}


@pytest.mark.parametrize("words", SITUATIONS)
def test_the_situation_names_what_matters_most(words):
    assert words in situation_of(folded(*SITUATIONS[words])).text


@pytest.mark.parametrize(
    ("events", "stage"),
    [
        ([], BallotStage.SILENT),
        ([killed(2)], BallotStage.CRASHED),
        ([ev.ServerPaused(2)], BallotStage.PAUSED),
        ([cut(2, 1)], BallotStage.CUT_OFF),
        ([lossy(1, 2, 1)], BallotStage.CUT_OFF),
        ([sent(msg.RequestVote(1, 2, 2, 0, 0))], BallotStage.REQUEST_IN_FLIGHT),
        ([sent(msg.RequestVote(1, 2, 1, 0, 0))], BallotStage.SILENT),
        ([sent(msg.RequestPreVote(1, 2, 2, 0, 0))], BallotStage.SILENT),
        ([sent(msg.RequestVoteReply(2, 1, 2, msg.Granted()))], BallotStage.REPLY_IN_FLIGHT),
        ([sent(msg.RequestVoteReply(2, 1, 1, msg.Granted()))], BallotStage.SILENT),
        ([sent(msg.RequestVoteReply(2, 3, 2, msg.Granted()))], BallotStage.SILENT),
        ([unsynced(1, requests_to=(2,))], BallotStage.REQUEST_AWAITS_DISK),
        ([unsynced(2, replies_to=(1,))], BallotStage.REPLY_AWAITS_DISK),
    ],
)
def test_a_ballot_says_why_a_vote_is_missing(events, stage):
    view = folded(*cluster(3), candidate(1, term=2), *events)
    own, second, _ = ballots_of(view.servers[1], view)
    assert own.is_counted
    assert not second.is_counted
    assert second.stage is stage


@pytest.mark.parametrize(
    ("message", "reason"),
    [
        (msg.AppendEntries(1, 2, 2, 0, 0, entries(1), 0), "AppendEntries is in flight"),
        (msg.AppendEntries(1, 2, 1, 0, 0, entries(1), 0), None),
        (msg.AppendEntries(1, 2, 2, 0, 0, (), 0), None),
        (msg.AppendEntriesReply(2, 1, 2, msg.Appended(2)), "it acknowledges index 2"),
        (msg.AppendEntriesReply(2, 3, 2, msg.Appended(2)), None),
        (msg.AppendEntriesReply(2, 1, 2, msg.Appended(1)), None),
        (msg.AppendEntriesReply(2, 1, 1, msg.Appended(1)), "it is from term 1"),
    ],
)
def test_a_message_in_flight_is_explained_if_it_is_more_than_a_heartbeat(message, reason):
    statement = replication_in_flight(folded(*OLD_ENTRY, sent(message)))
    assert (statement and statement.reason) == reason
    held = replication_in_flight(folded(*OLD_ENTRY, sent(message), MessageHeld(1)))
    assert (held and held.text) == (statement and statement.text.replace("in flight", "held"))


@pytest.mark.parametrize(
    ("events", "is_outdated"),
    [
        ([put(2, b"2"), returned(2), get(3)], True),
        ([put(2, b"2"), get(3), returned(2)], False),
        ([put(2, b"2"), returned(2, ev.Outcome.UNKNOWN), get(3)], False),
        ([put(2, b"2", key=b"y"), returned(2), get(3)], False),
    ],
)
def test_a_read_is_outdated_only_by_a_write_acknowledged_before_it(events, is_outdated):
    view = folded(*LED, put(1), returned(1), *events, returned(3, value=b"1"))
    assert missed_write(view.operation(3), view) == (view.operation(2) if is_outdated else None)


@pytest.mark.parametrize(
    "events",
    [[put(1)], [put(1, server=1), returned(1, ev.Outcome.UNKNOWN)]],
    ids=["any-server", "given-up"],
)
def test_a_blocked_client_link_is_blamed_only_while_a_request_must_wait_there(events):
    assert situation_of(folded(*LED, cut(0, 1), *events)).headline == "S1 sends heartbeats"
