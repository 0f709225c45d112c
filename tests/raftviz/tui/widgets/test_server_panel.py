"""What is known of one server: all of it can be read, on any screen."""

from __future__ import annotations

from raft.core.events import MessageIgnored
from raft.core.messages import Granted, RequestVoteReply, ServerId, Term
from raftviz.model.events import MessageDelivered, MessageSent
from tests.raftviz.tui.harness import NARROW, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import replication

FACTS = ("commitIndex", "heartbeat", "S5 match 6", "y=2")


async def test_a_vote_that_came_too_late_is_shown_as_one() -> None:
    lab = lab_of(replication())
    vote = RequestVoteReply(ServerId(5), ServerId(2), Term(3), Granted())
    ignored = MessageIgnored(ServerId(5), "RequestVoteReply", "the election is over")
    async with explorer(lab) as pilot:
        assert "S4 ○  S5 ○" in text_of(pilot)
        lab.feed(MessageSent(99, vote, 12.4), MessageDelivered(99), (2, ignored))
        await show(pilot)
        assert "S3 ●  S4 ○  S5 ● late" in text_of(pilot)


async def test_what_does_not_fit_is_announced_and_can_be_scrolled_to() -> None:
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await pilot.press("tab", "tab")
        await show(pilot)
        assert "↓ 2 more" in text_of(pilot)
        assert "y=2" not in text_of(pilot)
        seen = text_of(pilot)
        for _ in range(3):
            await pilot.press("down")
            await show(pilot)
            seen += text_of(pilot)
        assert all(fact in seen for fact in FACTS)
        assert "↑ 2 more" in text_of(pilot)
        assert "★ S2 LEADER" in text_of(pilot), "the headline stays"
