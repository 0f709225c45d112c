"""One key says why a server decided as it did: the rule, its lines, what they ran on."""

from __future__ import annotations

import pytest

from raft.core.events import (
    CommitAdvanced,
    Role,
    RoleChanged,
    RoleReason,
    RuleApplied,
    RuleValue,
    VoteCast,
)
from raft.core.messages import Granted, LogBehind, Term
from raftviz.viewer.user import JUST_SELECTED_SECONDS, SelectionTime
from tests.raftviz.tui.harness import MIDDLE, NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import clock
from tests.support.fake_lab import FakeLab, cluster

VALUES = tuple(
    map(RuleValue, ("last_term", "last_index", "own_last_term", "own_last_index"), "1724")
)


def told(*happened: tuple[int, object]) -> FakeLab:
    return lab_of((1.0, payload) for payload in [*cluster(3, leader=1, term=2), *happened])


@pytest.mark.thorough
@pytest.mark.parametrize("size", [WIDE, MIDDLE, NARROW])
async def test_a_refused_vote_and_one_by_a_broken_rule(size: tuple[int, int]) -> None:
    lab = told(
        (2, RuleApplied("is_log_up_to_date", VALUES, "False")),
        (2, VoteCast(3, 3, LogBehind(4, 2))),
        (1, RuleApplied("is_log_up_to_date", VALUES, "True", "LogNotCompared", "False")),
        (1, VoteCast(3, 3, Granted())),
    )
    async with explorer(lab, size) as pilot:
        await pilot.press("y")
        await show(pilot)
        shown = text_of(pilot)
        assert "S1 votes for S3 in term 3" in shown
        assert "(§5.4.1)" in shown
        wrong, right = shown.index("× broken on purpose: log-not-compared"), shown.index("✓ is_log")
        assert wrong < shown.index("►  True") < right < shown.index("►  False")
        assert "last_term = 1, last_index = 7" in shown
        assert "(2, 4)" not in shown
        await pilot.press("up")
        assert "S2 denies its vote to S3 in term 3" in text_of(pilot)
        assert "return (last_term, last_index) >=" in text_of(pilot)
        assert "broken on purpose" not in text_of(pilot)
        await pilot.press("3")
        await show(pilot)
        assert "S3 has decided nothing" in text_of(pilot)
        await pilot.press("escape")
        assert "S3 has decided nothing" not in text_of(pilot)


async def test_a_win_by_a_broken_rule_is_not_explained_by_a_rule_that_trusted_it() -> None:
    half = RuleApplied("quorum", (RuleValue("cluster_size", "3"),), "1", "HalfIsAQuorum", "2")
    enough = RuleApplied("is_quorum", (RuleValue("agreeing", "S3"),), "True")
    won = RoleChanged(Role.LEADER, Term(3), RoleReason.WON_ELECTION)
    async with explorer(told((3, half), (3, enough), (3, won), (3, half)), MIDDLE) as pilot:
        await pilot.press("y")
        await show(pilot)
        assert "S3 wins term 3" in text_of(pilot)
        assert "3 // 2  ►  1" in text_of(pilot)
        assert "majority(3)  ►  2" in text_of(pilot)


async def test_an_unknown_rule_is_shown_as_reported() -> None:
    lab = told((2, RuleApplied("may_\x1b[2Jx", (RuleValue("a", "[b]\n"),), "no", "Odd", "yes")))
    async with explorer(lab, NARROW) as pilot:
        await pilot.press("y")
        await show(pilot)
        assert "its source is not installed" in text_of(pilot)
        assert "\x1b" not in text_of(pilot)


@pytest.mark.parametrize(
    ("keys", "rule"),
    [
        ("y", "is_log_up_to_date"),
        ("1 v y", "is_log_up_to_date"),
        ("1 y", "follower_commit"),
        ("y 1", "follower_commit"),
        ("y down", "follower_commit"),
    ],
)
async def test_why_begins_with_the_caption_unless_a_server_was_just_selected(
    keys: str, rule: str
) -> None:
    lab = lab_of((1.0, payload) for payload in cluster(3, leader=None, term=2))
    lab.feed((3, RoleChanged(Role.CANDIDATE, Term(3), RoleReason.ASKED)), at=1.0)
    lab.feed(
        clock(0, at=2.0),
        (2, RuleApplied("is_log_up_to_date", VALUES, "False")),
        (2, VoteCast(3, 3, LogBehind(4, 2))),
        (1, RuleApplied("follower_commit", (), "0")),
        (1, CommitAdvanced(0)),
        at=2.0,
    )
    async with explorer(lab, MIDDLE) as pilot:
        assert "S2 denies S3 its vote" in text_of(pilot)
        await pilot.press(*keys.split())
        await show(pilot)
        assert rule in text_of(pilot)


def test_a_selection_ages_only_while_the_cluster_moves_on() -> None:
    selected = SelectionTime(sequence=1, real=0.0)
    late = 2 * JUST_SELECTED_SECONDS
    assert selected.is_just_before(SelectionTime(sequence=1, real=late))
    assert selected.is_just_before(SelectionTime(sequence=2, real=JUST_SELECTED_SECONDS))
    assert not selected.is_just_before(SelectionTime(sequence=2, real=late))
