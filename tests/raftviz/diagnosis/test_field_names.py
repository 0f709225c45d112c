"""Every reader of a program's messages accepts the same styles of field names."""

import json
from types import SimpleNamespace

import pytest

from raft.wire.frames import JsonMessage
from raftviz.diagnosis.liveness_bugs.exchange import Exchange
from raftviz.lab.maelstrom.guess import term_of
from raftviz.model.maelstrom import rpc_of


def delivered(kind, body):
    message = JsonMessage(1, 2, 1, kind, json.dumps({"body": body}))
    return SimpleNamespace(rpc=rpc_of(message), message=message, is_stale=False)


@pytest.mark.parametrize("name", ["leader_term", "LeaderTerm", "leader-term"])
def test_the_term_is_read_in_any_style(name):
    assert term_of({"prev-log-term": 2, name: 3}) == 3


@pytest.mark.parametrize("name", ["leader_commit", "LeaderCommit", "leader-commit"])
def test_leader_commit_is_read_in_any_style(name):
    request = delivered("AppendEntries", {name: 4})
    exchange = Exchange(since=0.0, requests=[request], replies=[])
    assert exchange.with_leader_commit() == [(request, 4)]


@pytest.mark.parametrize("name", ["match_index", "MatchIndex", "match-index"])
def test_the_acknowledged_index_is_read_in_any_style(name):
    reply = delivered("AppendEntriesReply", {"success": True, name: 4})
    exchange = Exchange(since=0.0, requests=[], replies=[reply])
    assert exchange.success_up_to(4) is reply
