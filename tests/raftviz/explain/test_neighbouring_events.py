"""What a caption learns from other events: who acted at once, a restart, and a client's retry."""

import pytest

from raft.core import events as core
from raft.core import messages as msg
from raftviz.explain.news.dispatch import statement_of
from raftviz.explain.news.reader import NewsReader
from raftviz.model import events as ev
from raftviz.model.faults import RuleBroken
from raftviz.model.view import ClusterView
from tests.raftviz.explain.test_news import APPEND, APPENDED, ELECTION
from tests.raftviz.explain.views import LED, UNCOMMITTED, killed
from tests.support.fake_lab import Stream
from tests.truth.audit import audit


def last_statement(events, a_second_later=()):
    reader, view, stream = NewsReader(), ClusterView(), Stream()
    for event in stream.events(*events) + stream.events(*a_second_later, at=1.0):
        news = reader.read(event, view)
        view.apply(event)
    return statement_of(news, view)


def vote(voter, outcome):
    return voter, core.VoteCast(1, 1, outcome)


def rejection(server):
    return ev.MessageSent(server, msg.AppendEntriesReply(server, 1, 1, msg.Mismatch(1, 0, 1)), 2.0)


ACTS = {
    "grant S1 their votes": (ELECTION, lambda server: vote(server, msg.Granted())),
    "deny S1 their votes": (ELECTION, lambda server: vote(server, msg.LogBehind(server, 1))),
    "store no-op": (APPENDED, lambda server: (server, APPEND)),
    "rejected AppendEntries": (APPENDED, rejection),
    "deleted their entries": (UNCOMMITTED, lambda server: (server, core.EntriesTruncated(1))),
    "are paused": (LED, ev.ServerPaused),
}


@pytest.mark.parametrize("words", ACTS)
def test_servers_share_a_sentence_only_if_they_act_at_once(words):
    before, act = ACTS[words]
    assert last_statement([*before, act(2), act(3)]).headline.startswith(f"S2 and S3 {words}")
    assert last_statement([*before, act(2)], [act(3)]).headline.startswith("S3 ")


@pytest.mark.parametrize(
    ("outcome", "text"),
    [
        (msg.Granted(), "S3 denies S1 its vote: it voted for itself."),
        (msg.AlreadyVoted(3), "S2 and S3 deny S1 their votes: they voted for S3."),
        (msg.AlreadyVoted(2), "S2 and S3 deny S1 their votes: they voted for other candidates."),
        (
            msg.LogBehind(1, 1),
            "S2 and S3 deny S1 their votes: each has already voted or has a newer log.",
        ),
    ],
)
def test_a_reason_holds_for_every_denier(outcome, text):
    assert last_statement([*ELECTION, vote(2, outcome), vote(3, msg.AlreadyVoted(3))]).text == text


@pytest.mark.parametrize(
    ("leaders", "reason"),
    [
        ((2, 2), "they still have a leader, S2"),
        ((2, 3), "each may still have a leader"),
        ((None, None), "each may still have a leader"),
    ],
)
def test_deniers_name_a_leader_only_if_all_know_the_same(leaders, reason):
    of_s2, of_s3 = map(msg.LeaderAlive, leaders)
    statement = last_statement([*ELECTION, vote(2, of_s2), vote(3, of_s3)])
    assert (statement.headline, statement.reason) == ("S2 and S3 deny S1 their votes", reason)


@pytest.mark.parametrize(
    ("down", "reason"),
    [
        ((), "this change restarted them"),
        ((3,), "this change restarted S2"),
        ((2, 3), "Raft's guarantees"),
    ],
)
def test_a_broken_rule_restarts_only_live_servers(down, reason):
    breaks = [RuleBroken(server, "vote-twice") for server in (2, 3)]
    assert last_statement([*LED, *map(killed, down), *breaks]).reason.startswith(reason)


@pytest.mark.parametrize("other_write", ["put y 3 @2", "put y 2 @2"])
def test_a_retry_is_told_even_if_another_write_is_equal(other_write):
    stranded = "timeout 1; wait settled; put x 1; isolate 1; put y 2 &; timeout 2; wait 50ms"
    findings = audit(f"{stranded}; {other_write}; heal all; wait 200ms", servers=3)
    assert findings.examples == {}
    assert "the client has sent it again" in findings.clauses
