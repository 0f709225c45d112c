"""The phrases with which the core describes its events and messages."""

from dataclasses import replace

import pytest

from raft.core.events import LeaderChanged, Role, RoleChanged, RoleReason
from raft.core.membership import Configuration
from raft.core.words import event_text, members_text, message_line, role_text
from tests.raft.core.test_figure13 import piece


def test_the_members_are_nobody_only_if_there_are_none():
    assert members_text(Configuration((1, 2), learners=(3,))) == "1 2 3?"
    assert members_text(Configuration(())) == "nobody"


@pytest.mark.parametrize(
    ("before", "role", "text"),
    [
        (Role.LEADER, Role.FOLLOWER, "steps down and is a follower in term 2"),
        (Role.CANDIDATE, Role.FOLLOWER, "becomes a follower in term 2"),
        (Role.LEADER, Role.CANDIDATE, "becomes a candidate in term 2"),
    ],
)
def test_only_a_leader_that_becomes_a_follower_steps_down(before, role, text):
    assert role_text(RoleChanged(role, 2, RoleReason.REPORTED), before) == text


def test_the_leader_leads_and_another_server_follows():
    assert event_text(LeaderChanged(2, 1), server=1) == "leads term 2"
    assert event_text(LeaderChanged(2, 1), server=3) == "follows S1 in term 2"


def test_an_empty_chunk_asks_for_the_offset_unless_it_is_the_whole_snapshot():
    empty = piece(0, 0)
    assert "asks for the offset" in message_line(empty)
    assert "bytes 0 to 0 of 0" in message_line(replace(empty, size=0))
