"""A statement about the cluster claims a majority, a split vote or a safe commit only if true."""

import pytest

from raft.core import events as core
from raft.core.events import Role
from raft.core.messages import Entry
from raftviz.explain.news import dispatch
from raftviz.explain.news.dispatch import news_of, statement_of
from raftviz.explain.situation import situation_of
from raftviz.model.events import LinkChanged
from raftviz.model.faults import RuleBroken, ServerRemoved
from raftviz.model.presentation import Weight
from tests.raftviz.model.test_whole_protocol import folded
from tests.support.fake_lab import Stream, cluster, entries, server_state

LED = cluster(3, leader=1, term=1)
ALONE = "S1 cannot commit: it {verb} no other voter."


def reported(before, event, *later):
    """Return the statement about an event, once the later ones have happened too."""
    news = news_of(Stream().events(*before, event)[-1], folded(*before))
    return statement_of(news, folded(*before, event, *later))


def test_a_new_caption_about_a_server_needs_only_its_row_in_the_table(monkeypatch):
    def of_removal(what, context):
        return context.says("was removed", "", Weight.NEWS)

    monkeypatch.setitem(dispatch._OF_SERVER, ServerRemoved, of_removal)
    view = folded(*LED)
    news = news_of(Stream().events(*LED, ServerRemoved(2))[-1], view)
    assert statement_of(news, view).headline == "S2 was removed"
    assert news.is_fault


def test_a_server_that_lost_its_disk_does_not_count_toward_a_majority():
    lost = [(server, core.PromisesForgotten(True)) for server in (2, 3)]
    assert situation_of(folded(*LED, *lost)).text == (
        "S1 cannot commit: S2 and S3 lost stored data, which leaves 1 of 3 voters."
    )


@pytest.mark.parametrize(
    ("links", "verb"), [([(1, 2), (1, 3)], "reaches"), ([(2, 1), (3, 1)], "hears back from")]
)
def test_a_link_that_is_cut_in_either_direction_cuts_a_follower_off(links, verb):
    cuts = [LinkChanged(src, dst, cut=True, delay=0.01) for src, dst in links]
    assert situation_of(folded(*LED, *cuts)).text == ALONE.format(verb=verb)


@pytest.mark.parametrize(
    ("candidates", "headline"),
    [((1, 2), "S1 and S2 ask for votes"), ((1, 2, 3), "Split vote in term 1")],
)
def test_a_vote_is_not_split_while_an_undecided_voter_can_decide_it(candidates, headline):
    campaigns = [
        (
            candidate,
            server_state(
                candidate, role=Role.CANDIDATE, term=1, voted_for=candidate, votes=[candidate]
            ),
        )
        for candidate in candidates
    ]
    assert situation_of(folded(*cluster(3), *campaigns)).headline == headline


@pytest.mark.parametrize(
    ("entry_term", "reason"),
    [(2, "a majority stores it, and it is from the current term"), (1, "")],
)
def test_a_commit_is_justified_only_for_an_entry_of_the_current_term(entry_term, reason):
    before = cluster(3, leader=1, term=2, log=entries(entry_term), commit=0)
    statement = reported(before, (1, core.CommitAdvanced(1)))
    assert (statement.headline, statement.reason) == ("S1 commits index 1", reason)


@pytest.mark.parametrize(
    "later",
    [
        core.RoleChanged(Role.FOLLOWER, 2, core.RoleReason.HIGHER_TERM),
        core.ProgressChanged(2, next_index=10, match_index=9),
    ],
)
def test_a_snapshot_is_being_sent_only_until_it_is_acknowledged_or_its_sender_steps_down(later):
    sent = 1, core.SnapshotSent(follower=2, index=9, offset=1, size=1)
    assert reported(LED, sent).headline == "S1 sends S2 a snapshot"
    assert reported(LED, sent, (1, later)) is None


def test_a_deleted_entry_may_have_been_committed_if_a_rule_is_broken():
    before = cluster(3, leader=1, term=2, log=(Entry(1, data=b"write"),), commit=0)
    deletion = 2, core.EntriesTruncated(1)
    assert "was never committed" in reported(before, deletion).reason
    doubtful = reported(before, deletion, RuleBroken(3, "vote-twice"))
    assert doubtful.reason == "they conflicted with the leader's"
