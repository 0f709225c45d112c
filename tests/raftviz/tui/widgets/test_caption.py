"""The caption on the screen."""

from __future__ import annotations

import pytest

from raft.core.events import (
    EntriesAppended,
    Role,
    RoleChanged,
    RoleReason,
    TermChanged,
    VoteReceived,
)
from raft.core.messages import Granted, Index, ServerId, Term
from raftviz.model.events import ClockChanged, ServerExited, Verdict
from tests.raftviz.tui.bars.drawing import state_of
from tests.raftviz.tui.harness import NARROW, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import AT, noop, replication


async def test_the_caption_says_who_leads_and_why() -> None:
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        lab.feed(
            ClockChanged(AT, 0.0, 0.0),
            (3, TermChanged(Term(4))),
            (3, RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)),
            *((3, VoteReceived(Term(4), ServerId(voter), Granted())) for voter in (3, 4, 5)),
            (3, RoleChanged(Role.LEADER, Term(4), RoleReason.WON_ELECTION)),
            (3, EntriesAppended(Index(8), (noop(4),))),
            at=AT,
        )
        await show(pilot)
        assert "▌ S3 wins term 4: it got 3 of 5 votes, a majority." in text_of(pilot)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("evidence", "shown"),
    [
        ("S1 and S2 differ", "Log Matching was violated: S1 and S2 differ."),
        (f"the logs {'x' * 50} differ", f"The logs {'x' * 50} differ."),
        (f"the logs {'x' * 70} differ", "Log Matching was violated."),
    ],
    ids=["whole", "evidence", "headline"],
)
async def test_a_long_caption_is_shortened_to_a_whole_sentence(evidence, shown) -> None:
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        lab.feed(ClockChanged(AT, 0.0, 0.0), Verdict("Log Matching", "§5.3", evidence, ""), at=AT)
        await show(pilot)
        assert f"▌ {shown}" in text_of(pilot)


async def test_a_new_headline_is_not_deferred_like_other_text(monkeypatch) -> None:
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        monkeypatch.setattr(pilot.app, "_pace", object())
        monkeypatch.setattr(pilot.app.panels, "animate", lambda **_: None)
        lab.feed(
            *(ServerExited(ServerId(n), 85, "killed", True, status=-9) for n in (1, 2, 3)), at=AT
        )
        before = pilot.app.state.caption.line
        await show(pilot)
        after = pilot.app.state.caption.line
        assert after.headline != before.headline
        assert after.headline in text_of(pilot)


def test_only_the_events_count_the_votes_that_came_after_the_win():
    term = Term(4)
    votes = [(3, VoteReceived(term, ServerId(voter), Granted())) for voter in (3, 4, 5, 1, 2)]
    majority = 3
    state = state_of(
        replication(),
        ClockChanged(AT, 0.0, 0.0),
        (3, RoleChanged(Role.CANDIDATE, term, RoleReason.ELECTION_TIMEOUT)),
        *votes[:majority],
        (3, RoleChanged(Role.LEADER, term, RoleReason.WON_ELECTION)),
        *votes[majority:],
    )
    assert state.statement.reason == "it needed only 3 of 5 votes, a majority"
    last_vote = state.live.causes.find(state.view.sequence)
    assert last_vote.text == "S3 has the vote of S2 (5 of 5)"
