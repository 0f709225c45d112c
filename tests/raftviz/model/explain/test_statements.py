"""A statement about the cluster claims a majority, a split vote or a safe commit only if true."""

import pytest

from raft.core import events as core
from raft.core.events import Role
from raftviz.model.events import LinkChanged
from raftviz.model.explain.news import news_of, statement_of
from raftviz.model.explain.situation import situation_of
from tests.fake_lab import Stream, cluster, entries, server_state
from tests.raftviz.model.test_whole_protocol import folded

LED = cluster(3, leader=1, term=1)
ALONE = "S1 cannot commit: it reaches only 1 of 3 voters, not a majority."


def test_a_server_that_lost_its_disk_does_not_count_toward_a_majority():
    lost = [(server, core.PromisesForgotten(True)) for server in (2, 3)]
    assert situation_of(folded(*LED, *lost)).text == ALONE


@pytest.mark.parametrize("links", [[(1, 2), (1, 3)], [(2, 1), (3, 1)]], ids=["requests", "replies"])
def test_a_link_that_is_cut_in_either_direction_cuts_a_follower_off(links):
    cuts = [LinkChanged(src, dst, cut=True, delay=0.01) for src, dst in links]
    assert situation_of(folded(*LED, *cuts)).text == ALONE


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
    commit = Stream().events(*before, (1, core.CommitAdvanced(1)))[-1]
    view = folded(*before)
    news = news_of(commit, view)
    view.apply(commit)
    statement = statement_of(news, view)
    assert (statement.headline, statement.reason) == ("S1 commits index 1", reason)
