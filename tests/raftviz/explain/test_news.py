"""An event is reported until a later one overtakes it."""

import pytest

from raft.core import events as core
from raft.core import messages as msg
from raft.core.events import Role
from raftviz.model import events as ev
from raftviz.model.faults import RuleBroken, ServerClockChanged
from raftviz.model.presentation import Weight
from tests.raftviz.explain.test_statements import reported
from tests.raftviz.explain.views import (
    LED,
    UNCOMMITTED,
    candidate,
    cut,
    killed,
    leader,
    lossy,
    sent,
    unsynced,
)
from tests.support.fake_lab import cluster, entries

ELECTION = [*cluster(3, term=1), candidate(1)]
PRE_VOTE = [*cluster(3, term=1), candidate(1, role=Role.PRE_CANDIDATE)]
APPEND = core.EntriesAppended(1, entries(1))
APPENDED = [*LED, (1, APPEND)]
COMMIT = 1, core.CommitAdvanced(1)
REJECTION = sent(msg.AppendEntriesReply(2, 1, 1, msg.Mismatch(1, 0, 1)))
NEWS = {
    "S2 is paused": (LED, ev.ServerPaused(2), ev.ServerResumed(2)),
    "S2 has resumed": (LED, ev.ServerResumed(2), killed(2)),
    "elapse sooner": (LED, ServerClockChanged(2, 2), ServerClockChanged(2, 1)),
    "elapse later": (LED, ServerClockChanged(2, 0.5), ServerClockChanged(2, 1)),
    "S2 lost stored data": (LED, (2, core.PromisesForgotten(True)), killed(2)),
    "S1 hands over to S2": (LED, (1, core.TransferChanged(2)), (1, core.TransferChanged(3))),
    "S2 grants S1 its vote": (ELECTION, (2, core.VoteCast(1, 1, msg.Granted())), killed(2)),
    "S2 grants S1 its pre-vote": (PRE_VOTE, (2, core.PreVoteCast(2, 1, msg.Granted())), killed(1)),
    "S2 denies S1": (ELECTION, (2, core.VoteCast(2, 1, msg.StaleTerm())), candidate(1, 2)),
    "S1 has 2 of 3": (ELECTION, (1, core.VoteReceived(1, 2, msg.Granted())), candidate(1, 2)),
    "S1 aborts the transfer to S2": (
        [*LED, (1, core.TransferChanged(2))],
        (1, core.TransferChanged(None)),
        killed(1),
    ),
    "S1 appends": (LED, (1, APPEND), COMMIT),
    "S2 stores no-op: its log matches": (APPENDED, (2, APPEND), killed(1)),
    "S2 is syncing no-op: its reply": (
        [*APPENDED, unsynced(2, replies_to=(1,))],
        (2, APPEND),
        unsynced(2),
    ),
    "S1 learns that S2 stores": (UNCOMMITTED, (1, core.ProgressChanged(2, 2, 1)), COMMIT),
    "S2 commits index 1": (UNCOMMITTED, (2, core.CommitAdvanced(1)), killed(1)),
    "S2 rejected AppendEntries": (APPENDED, REJECTION, (2, APPEND)),
    "S2 deleted its entries": (UNCOMMITTED, (2, core.EntriesTruncated(1)), leader(2, 2)),
}


@pytest.mark.parametrize("words", NEWS)
def test_news_lasts_until_it_is_overtaken(words):
    before, event, overtaking = NEWS[words]
    assert words in reported(before, event).text
    assert reported(before, event, overtaking) is None


@pytest.mark.parametrize(
    ("events", "headline", "is_bad"),
    [
        ([cut(2, 3)], "S2 cannot reach S3", True),
        ([cut(2, 3), cut(3, 2)], "S2 and S3 cannot reach each other", True),
        ([cut(2, 3), cut(1, 3)], "S1 leads, and reaches 2 of 3 servers", False),
        ([cut(2, 3), lossy(2, 3, 0.5)], "No link is cut", False),
        ([cut(2, 3), lossy(2, 3, 0)], "The network is healed", False),
        ([killed(2)], "S2 crashed", True),
        ([ev.ServerPaused(2)], "S2 is paused", True),
        ([RuleBroken(2, "vote-twice")], "S2 breaks a rule on purpose", True),
    ],
)
def test_a_fault_is_reported_as_it_stands_now(events, headline, is_bad):
    statement = reported(LED, *events)
    assert (statement.headline, statement.is_bad) == (headline, is_bad)


@pytest.mark.parametrize("disk", [[], [unsynced(2, replies_to=(1,))]], ids=["stored", "syncing"])
def test_a_copy_of_an_entry_is_a_detail_once_the_entry_is_committed(disk):
    before = [*APPENDED, *disk]
    assert reported(before, (2, APPEND)).weight is Weight.EVENT
    assert reported(before, (2, APPEND), COMMIT).weight is Weight.DETAIL
