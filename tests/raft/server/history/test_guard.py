"""Which messages of server 2 reach the core of server 1, by the claims of both."""

from random import Random
from unittest.mock import Mock

import pytest

from raft.core.core import Config, Core
from raft.core.log import HardState
from raft.core.messages import (
    AppendEntries,
    Granted,
    InstallSnapshot,
    RequestPreVote,
    RequestVote,
    RequestVoteReply,
    TimeoutNow,
)
from raft.security.handshake import Identity
from raft.security.histories import KnownHistories
from raft.server.history.guard import HistoryGuard
from raft.server.identity.roster import Roster
from raft.testing.network import entries_of
from raft.wire.frames import Caller, HistoryClaim, Preamble

EARLIER_RELEASE = None
NO_ID = HistoryClaim()
PROPOSED = HistoryClaim(0xA, 3)
COMMITTED = HistoryClaim(0xA, 3, committed=True)
OTHER = HistoryClaim(0xB, 3)
OTHER_AT_2 = HistoryClaim(0xB, 2)

VOTE = RequestVote(2, 1, term=3, last_log_index=9, last_log_term=2)
PRE_VOTE = RequestPreVote(2, 1, term=3, last_log_index=9, last_log_term=2)
FIRST_VOTE = RequestVote(2, 1, term=1, last_log_index=0, last_log_term=0)


def append(after=(0, 0), terms=(), term=3):
    return AppendEntries(2, 1, term, *after, tuple(entries_of(terms)), leader_commit=0)


def snapshot(last):
    return InstallSnapshot(2, 1, 3, *last, b"", size=0, checksum=0, offset=0, data=b"")


def follower(members=(1, 2, 3)):
    """Return a follower of server 3 in term 2. Of its log 1 2 2, two entries are committed."""
    core = Core(Config(1, members), HardState(2), entries_of([1, 2, 2]), Random(1), 0.0)
    core.step(AppendEntries(3, 1, 2, 3, 2, (), leader_commit=2), 0.0)
    return core


def empty(members):
    return Core(Config(1, members), HardState(), [], Random(1), 0.0)


def histories_of(mine, theirs):
    histories = KnownHistories()
    histories.mine = mine
    if theirs is not EARLIER_RELEASE:
        histories.peers[2] = theirs
    return histories


def guard_of(core, mine, theirs):
    return HistoryGuard(core, histories_of(mine, theirs))


def roster_of(core, mine, theirs):
    """Return the roster of server 1, to which server 2 is connected. No disk was lost."""
    identity = Identity("test", 1, secret=b"a secret that is long enough")
    own_disk = Mock(is_lost_according_to=lambda preamble: False)
    histories = histories_of(mine, theirs)
    roster = Roster(core, identity, histories, own_disk, links=Mock(), disconnect=Mock())
    roster.attached(Preamble(1, "test", Caller.PEER, src=2, dst=1, nonce=b""), now=0.0)
    return roster


@pytest.mark.parametrize(
    ("mine", "theirs", "is_believed"),
    [
        (COMMITTED, EARLIER_RELEASE, True),
        (COMMITTED, COMMITTED, True),
        (COMMITTED, PROPOSED, True),
        (COMMITTED, NO_ID, False),
        (COMMITTED, OTHER, False),
        (PROPOSED, OTHER, True),
        (PROPOSED, NO_ID, True),
        (NO_ID, COMMITTED, True),
        (NO_ID, NO_ID, True),
    ],
)
def test_only_a_committed_id_keeps_a_peer_from_leading(mine, theirs, is_believed, caplog):
    roster = roster_of(follower(), mine, theirs)
    for message in (VOTE, PRE_VOTE, TimeoutNow(2, 1, 3)):
        assert (roster.admit(message, now=0.0) is not None) == is_believed
    assert not caplog.messages, "a member that lags may campaign"
    assert (roster.admit(append(), now=0.0) is not None) == is_believed


@pytest.mark.parametrize(
    ("mine", "theirs", "message"),
    [
        pytest.param(COMMITTED, NO_ID, RequestVoteReply(2, 1, 2, Granted()), id="a reply"),
        pytest.param(COMMITTED, OTHER, append(term=1), id="a deposed leader"),
        pytest.param(COMMITTED, EARLIER_RELEASE, append(term=2), id="an earlier release"),
        pytest.param(PROPOSED, OTHER, append((2, 2), [3]), id="overwrites the proposal"),
        pytest.param(PROPOSED, OTHER, append((9, 3)), id="beyond the log"),
        pytest.param(PROPOSED, OTHER, snapshot((9, 3)), id="a later snapshot"),
        pytest.param(PROPOSED, COMMITTED, append((3, 2)), id="commits the proposal"),
    ],
)
def test_what_a_correct_cluster_sends_is_admitted(mine, theirs, message, caplog):
    assert guard_of(follower(), mine, theirs).admits(message)
    assert not caplog.messages


@pytest.mark.parametrize(
    ("mine", "theirs", "message", "evidence"),
    [
        (NO_ID, NO_ID, append(term=2), "one term has two leaders"),
        (NO_ID, OTHER_AT_2, append(), "lacks a committed entry"),
        (NO_ID, NO_ID, append((1, 1), [3]), "lacks a committed entry"),
        (PROPOSED, OTHER, append((3, 2)), "the same index and term"),
        (PROPOSED, NO_ID, append((2, 2), [2]), "the same index and term"),
        (NO_ID, OTHER, snapshot((3, 2)), "the same index and term"),
    ],
)
def test_an_impossible_leader_is_dropped_and_logged_once(mine, theirs, message, evidence, caplog):
    guard = guard_of(follower(), mine, theirs)
    assert not guard.admits(message)
    assert not guard.admits(message)
    (warning,) = caplog.messages
    assert evidence in warning


def test_a_joining_server_helps_no_founding(caplog):
    assert guard_of(empty(members=(1, 2, 3)), NO_ID, NO_ID).admits(FIRST_VOTE)
    assert guard_of(empty(members=()), NO_ID, COMMITTED).admits(VOTE)
    assert not guard_of(empty(members=()), NO_ID, NO_ID).admits(FIRST_VOTE)
    (warning,) = caplog.messages
    assert "Config(members=())" in warning
