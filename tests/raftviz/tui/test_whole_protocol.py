"""What pre-votes, members and snapshots look like on the screen."""

from __future__ import annotations

import pytest

from raft.core.events import (
    LogCompacted,
    PreVoteReceived,
    Role,
    RoleChanged,
    RoleReason,
    TransferChanged,
)
from raft.core.membership import Configuration
from raft.core.messages import (
    Entry,
    EntryKind,
    Granted,
    Index,
    InstallSnapshot,
    LeaderAlive,
    RequestPreVote,
    ServerId,
    Term,
)
from raftviz.model.events import MessageSent
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, show, text_of
from tests.support.fake_lab import Emitted, FakeLab, cluster, entries, server_state

S1, S2, S3 = ServerId(1), ServerId(2), ServerId(3)
MEMBERS = Entry(Term(1), EntryKind.CONFIGURATION, Configuration((S1, S2, S3)).encode())
LOG = (*entries(1), MEMBERS, *entries(1, 1))

ASKS: list[Emitted] = [
    (1, RoleChanged(Role.PRE_CANDIDATE, Term(1), RoleReason.ELECTION_TIMEOUT)),
    (1, PreVoteReceived(Term(2), S1, Granted())),
    (1, PreVoteReceived(Term(2), S3, LeaderAlive(S2))),
    MessageSent(7, RequestPreVote(S1, S3, Term(2), Index(4), Term(1)), 1.0),
]
SENDS_SNAPSHOT: list[Emitted] = [
    (2, LogCompacted(Index(3), Term(1), Index(4))),
    (2, TransferChanged(S3)),
    MessageSent(8, InstallSnapshot(S2, S3, Term(1), Index(3), Term(1), b"", 9, 0, 0, b"x"), 1.0),
]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", [WIDE, NARROW])
async def test_a_pre_candidate_looks_like_a_candidate_with_its_own_word(
    size: tuple[int, int],
) -> None:
    lab = FakeLab(*cluster(3, leader=2, term=1, log=LOG), *ASKS)
    async with explorer(lab, size) as pilot:
        await pilot.press("1")
        await show(pilot)
        text = text_of(pilot)
        assert "PRE-VOTE" in text
        assert "Pre-votes for S1" in text
        assert "has a leader" in text


async def test_a_snapshot_and_a_transfer_are_in_the_servers_panel() -> None:
    lab = FakeLab(*cluster(3, leader=2, term=1, log=LOG), *SENDS_SNAPSHOT)
    async with explorer(lab, WIDE) as pilot:
        await pilot.press("2")
        await show(pilot)
        text = text_of(pilot)
        assert "last included index 3, term 1" in text
        assert "log          4 " in text
        assert "transfer to  S3" in text


@pytest.mark.thorough
async def test_unreported_state_is_shown_as_unknown() -> None:
    state = server_state(1, term=1, log=entries(1), commit=4, behind=(3, 1))
    lab = FakeLab(*cluster(3, term=1), (1, state))
    async with explorer(lab, WIDE) as pilot:
        await pilot.press("1")
        await show(pilot)
        assert "the effect of entries up to 3 is unknown" in text_of(pilot)
