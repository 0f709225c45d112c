"""A rule that a server applied is paired with its own outcome, and with no later event."""

import pytest

from raft.core.events import (
    CommitAdvanced,
    EntriesAppended,
    Role,
    RoleChanged,
    RoleReason,
    RuleApplied,
    RuleValue,
    TermChanged,
)
from raftviz.viewer.moment import Moment
from tests.support.fake_lab import Stream, cluster, entries


@pytest.mark.parametrize(
    ("appended_at", "outcome"), [(1.0, "S2 appends"), (1.02, "S2 rejects the leader's entries")]
)
def test_only_an_event_of_the_same_instant_is_the_outcome_of_a_rule(appended_at, outcome):
    stream = Stream()
    events = stream.events(*cluster(3, leader=1, term=1))
    events += stream.events((2, RuleApplied("matches", (), "")), at=1.0)
    events += stream.events((2, EntriesAppended(1, entries(1))), at=appended_at)
    (decision,) = Moment.after(events).decisions.of(2)
    assert decision.text.startswith(outcome)


def decisions_in_one_instant(*happened):
    stream = Stream()
    events = stream.events(*cluster(3, leader=1, term=1))
    events += stream.events(*((2, what) for what in happened), at=1.0)
    return Moment.after(events).decisions.of(2)


WIN = RuleApplied("is_quorum", (), "True"), RoleChanged(Role.LEADER, 2, RoleReason.WON_ELECTION)
NEWER_TERM = RuleApplied("is_newer_term", (), "True"), TermChanged(2)
CAMPAIGN = TermChanged(3), RoleChanged(Role.CANDIDATE, 3, RoleReason.ASKED)
PRE_VOTE = (RoleChanged(Role.PRE_CANDIDATE, 2, RoleReason.ELECTION_TIMEOUT),)
UNRELATED = {
    "campaign after a win": (WIN, CAMPAIGN),
    "restart after a win": (WIN, [RoleChanged(Role.FOLLOWER, 2, RoleReason.STARTED)]),
    "campaign after a newer term": (NEWER_TERM, CAMPAIGN),
    "append after a rejection": (
        [RuleApplied("matches", (), "False")],
        [EntriesAppended(1, entries(1))],
    ),
    "commit after a refusal": ([RuleApplied("may_commit", (), "False")], [CommitAdvanced(1)]),
    "second commit": (
        [RuleApplied("follower_commit", (), "1"), CommitAdvanced(1)],
        [CommitAdvanced(2)],
    ),
}


@pytest.mark.parametrize(("decided", "later"), UNRELATED.values(), ids=UNRELATED)
def test_a_decision_keeps_its_outcome_while_time_is_frozen(decided, later):
    (alone,) = decisions_in_one_instant(*decided)
    first, *_ = decisions_in_one_instant(*decided, *later)
    assert first == alone


@pytest.mark.parametrize("campaign", [CAMPAIGN, PRE_VOTE], ids=["election", "pre-vote"])
def test_a_campaign_is_a_decision_with_its_own_inputs(campaign):
    latest = decisions_in_one_instant(*WIN, *campaign)[-1]
    assert latest.reason == RuleApplied("next_term", (RuleValue("current_term", "2"),), "3")
    assert latest.has_outcome


@pytest.mark.parametrize(
    ("rule", "result", "right"),
    [("matches", "True", "False"), ("is_stale_request", "False", "True")],
)
def test_a_heartbeat_that_a_broken_rule_accepts_is_not_called_rejected(rule, result, right):
    (decision,) = decisions_in_one_instant(RuleApplied(rule, (), result, "Broken", right))
    assert "rejects" not in decision.text
