"""One sentence for who sees nothing else of the screen."""

from __future__ import annotations

from raft.core.events import (
    EntriesAppended,
    Role,
    RoleChanged,
    RoleReason,
    TermChanged,
    VoteReceived,
)
from raft.core.messages import Granted, Index, ServerId, Term
from raftviz.model.text.events import Weight
from raftviz.model.view import ClockView
from raftviz.tui.state.feed import Caption, FeedLine, Tone
from tests.raftviz.tui.harness import NARROW, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import noop, replication


def test_a_caption_stays_long_enough_to_be_read_unless_something_heavier_happens() -> None:
    caption = Caption()

    def told(text: str, weight: Weight, now: float, step: int = 0) -> str:
        line = FeedLine(0, now, Tone.PLAIN, 1, text, weight, step=step) if text else None
        caption.update(line, now, ClockView(rate=0.0 if step else 1.0))
        return caption.line.text if caption.line else ""

    assert told("", Weight.ROUTINE, 0.0) == ""
    assert told("S2 stores x", Weight.EVENT, 0.1) == "S2 stores x"
    assert told("S1 leads", Weight.TURN, 0.2) == "S1 leads", "at once"
    assert told("S1 commits x", Weight.NEWS, 0.3) == "S1 leads"
    assert told("S2 stores y", Weight.EVENT, 0.4) == "S1 leads"
    assert told("", Weight.ROUTINE, 3.0) == "S1 commits x", "the heaviest of meanwhile"
    assert told("S3 leads", Weight.TURN, 3.1, step=1) == "S3 leads"
    assert told("S3 stores y", Weight.EVENT, 3.1, step=1) == "S3 leads", "of the same step"
    assert told("S4 stores y", Weight.EVENT, 3.1, step=2) == "S4 stores y", "of the next"


async def test_the_caption_says_who_leads_and_why() -> None:
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        lab.feed(
            (3, TermChanged(Term(4))),
            (3, RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)),
            *((3, VoteReceived(Term(4), ServerId(voter), Granted())) for voter in (3, 4, 5)),
            (3, RoleChanged(Role.LEADER, Term(4), RoleReason.WON_ELECTION)),
            (3, EntriesAppended(Index(8), (noop(4),))),
        )
        await show(pilot)
        assert "★ S3 wins term 4 with the votes of S3 S4 S5" in text_of(pilot)
