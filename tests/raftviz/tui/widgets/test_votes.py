"""The votes panel accounts for every voter."""

import pytest

from raft.core.events import PreVoteReceived, Role, RoleChanged, RoleReason, VoteReceived
from raft.core.messages import Granted, LeaderAlive
from raftviz.model.events import MessageSent, ServerExited
from raftviz.tui.widgets.votes import VotesPanel
from tests.raftviz.tui.bars.drawing import drawn, state_of
from tests.raftviz.tui.scenes import AT, ask, replication, split_vote, vote

ELECTION = (
    ServerExited(2, 82, "killed", True, status=-9),
    (3, RoleChanged(Role.CANDIDATE, 4, RoleReason.ELECTION_TIMEOUT)),
    (3, VoteReceived(4, 3, Granted())),
    MessageSent(50, vote(1, 3, 4, Granted()), AT + 1),
    MessageSent(51, ask(3, 5, 4), AT + 1),
    MessageSent(52, vote(4, 3, 3, Granted()), AT + 1),
)


def test_only_an_election_needs_rows():
    states = state_of(replication()), state_of(replication(), *ELECTION), state_of(split_vote())
    assert [VotesPanel(state, id="votes").rows_wanted() for state in states] == [0, 6, 7]


def test_each_voter_has_a_row_and_a_vote_of_an_older_term_is_no_reply():
    assert drawn(VotesPanel, state_of(replication(), *ELECTION), 24, 6) == [
        "Votes for S3 majority: 3",
        "S1 ○ granted, in flight",
        "S2 × crashed",
        "S3 ● own vote",
        "S4 ○ no reply",
        "S5 ○ request in flight",
    ]


def test_too_few_rows_count_the_voters_and_leave_none_out():
    rows = drawn(VotesPanel, state_of(replication(), *ELECTION), 24, 4)[1:]
    assert rows == ["● own vote", "○ 3 pending", "× 1 crashed"]


def test_equal_ballots_share_a_row():
    rows = drawn(
        VotesPanel,
        state_of(replication(), *ELECTION[:-1], MessageSent(52, ask(3, 4, 4), AT + 1)),
        24,
        5,
    )[1:]
    assert rows == ["● own vote", "○ 2 asked", "○ 1 granted, in flight", "× 1 crashed"]


@pytest.mark.thorough
def test_counted_ballots_are_never_truncated():
    for width in range(20, 40):
        rows = drawn(VotesPanel, state_of(split_vote()), width, 6)
        assert "own vote" in "".join(rows)
        assert not any("…" in word[1:] for row in rows for word in row.split())


def test_two_candidates_stand_side_by_side_or_the_title_counts_them():
    rows = drawn(VotesPanel, state_of(split_vote()), 25, 7)
    assert rows[1].split() == ["for", "S1", "for", "S3"]
    assert rows[4] == "S3 × voted S3 ● own vote"
    assert "1 of 2" in drawn(VotesPanel, state_of(split_vote()), 20, 7)[0]


def test_pre_votes_are_named_and_a_denial_has_its_reason():
    state = state_of(
        replication(),
        (1, RoleChanged(Role.PRE_CANDIDATE, 3, RoleReason.ELECTION_TIMEOUT)),
        (1, PreVoteReceived(4, 3, LeaderAlive(2))),
    )
    rows = drawn(VotesPanel, state, 30, 6)
    assert rows[0].startswith("Pre-votes for S1")
    assert rows[3] == "S3 × denied: has a leader"
