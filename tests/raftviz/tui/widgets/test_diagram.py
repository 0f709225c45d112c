"""The messages over time: selecting one shows its causes and effects."""

from __future__ import annotations

import re
from itertools import product
from random import Random

import pytest
from textual.geometry import Offset

from raft.core.events import (
    CommitAdvanced,
    EntriesAppended,
    LeaderChanged,
    ProgressChanged,
    Role,
    RoleChanged,
    RoleReason,
    TermChanged,
    VoteCast,
    VoteReceived,
)
from raft.core.messages import AlreadyVoted, Granted, Term
from raftviz.model.events import (
    DropReason,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    OperationInvoked,
    OperationKind,
    ServerExited,
)
from raftviz.model.maelstrom import rpc_of
from raftviz.model.rpc import REPLIES
from raftviz.tui.widgets.diagram import DiagramPanel
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.bars.drawing import drawn, rows_of
from tests.raftviz.tui.harness import MIDDLE, NARROW, WIDE, explorer, show, text_of
from tests.raftviz.tui.scenes import append, ask, put, stored, vote
from tests.raftviz.tui.seeded_runs import SEEDS, played, random_commands
from tests.support.cases import few
from tests.support.fake_lab import Emitted, FakeLab, cluster

ENTRY = put(4, "k", "5")


def story() -> FakeLab:
    """S1 dies; S3 wins the next election, and lets S2 store an entry."""
    lab = FakeLab()

    def at(when: float, *told: Emitted) -> None:
        lab.feed(*told, at=when)

    at(1.0, *cluster(3, leader=1, term=3))
    at(1.0, *((server, LeaderChanged(3, 1)) for server in (1, 2, 3)))
    at(1.1, ServerExited(1, 81, "killed (SIGKILL)", True, status=-9))
    won = RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)
    at(1.3, (3, TermChanged(4)), (3, won), (3, VoteReceived(4, 3, Granted())))
    at(1.3, MessageSent(1, ask(3, 1, 4), 1.31), MessageSent(2, ask(3, 2, 4), 1.31))
    at(1.31, MessageDropped(1, DropReason.SERVER_DOWN), MessageDelivered(2))
    at(1.31, (2, TermChanged(4)), (2, VoteCast(4, 3, Granted())))
    at(1.31, MessageSent(3, vote(2, 3, 4, Granted()), 1.32))
    at(1.32, MessageDelivered(3), (3, VoteReceived(4, 2, Granted())))
    at(1.32, (3, RoleChanged(Role.LEADER, Term(4), RoleReason.WON_ELECTION)))
    at(1.32, (3, LeaderChanged(4, 3)))
    at(
        1.40,
        OperationInvoked(1, OperationKind.PUT, b"k", b"5", 0),
        (3, EntriesAppended(1, (ENTRY,))),
    )
    at(1.40, MessageSent(4, append(3, 2, 4, 0, [ENTRY]), 1.41))
    at(1.41, MessageDelivered(4), (2, EntriesAppended(1, (ENTRY,))))
    at(1.41, MessageSent(5, stored(2, 3, 4, 1), 1.42))
    at(1.42, MessageDelivered(5), (3, ProgressChanged(2, 2, 1)), (3, CommitAdvanced(1)))
    return lab


@pytest.mark.thorough
@pytest.mark.parametrize("size", [WIDE, MIDDLE, NARROW])
async def test_a_message_goes_back_to_the_request_or_the_death_that_led_to_it(
    size: tuple[int, int],
) -> None:
    async with explorer(story(), size) as pilot:
        await pilot.press("o")
        await show(pilot)
        assert "◇ candidate" in text_of(pilot)
        assert "★ leader" in text_of(pilot)
        for expected in ("RequestVote", "✓ vote", "AppendEntries", "×"):
            assert expected in text_of(pilot)
        assert not any("\u2800" <= sign <= "\u28ff" for sign in text_of(pilot))
        await pilot.press("up")
        shown = text_of(pilot)
        assert "S2 → S3  AppendEntriesReply  term 4, matches up to 1" in shown
        assert "◄ 1.400 s  a client asks the leader: put k=5" in shown
        assert "► 1.420 s  S3 commits up to 1" in shown
        await pilot.press("left")
        assert "prevLogTerm 0 · entries k=5" in text_of(pilot)
        await pilot.press("up")
        shown = text_of(pilot)
        assert "◄ 1.310 s  S2 votes for S3 in term 4" in shown
        assert "◄ 1.100 s  S1 crashed: killed (SIGKILL)" in shown
        assert "► 1.320 s  S3 wins term 4" in shown
        await pilot.press("escape")
        assert "over time · " not in text_of(pilot)


@pytest.mark.thorough
async def test_a_line_of_what_happened_leads_to_its_cause_and_words_filter_the_messages() -> None:
    async with explorer(story()) as pilot:
        await pilot.press("slash", *"wins", "enter")
        await show(pilot)
        rows = text_of(pilot).splitlines()
        y = max(y for y, row in enumerate(rows) if "S3 wins term 4" in row[80:])
        await pilot.click(offset=(rows[y].rindex("S3 wins term 4"), y))
        await show(pilot)
        assert "◄ 1.320 s  S3 has the vote of S2" in text_of(pilot)
        await pilot.press("slash", *"requestvote", "enter", "up")
        await show(pilot)
        assert "RequestVote" in text_of(pilot)
        assert "k=5" not in text_of(pilot).split("logs")[0]


def test_a_click_selects_a_message_and_a_click_on_nothing_clears_the_selection():
    state = ScreenState()
    state.fold(story().emitted, 0.0)
    diagram = DiagramPanel(state, id="diagram")
    rows = rows_of(diagram, 120, TALL)
    [y] = (y for y, row in enumerate(rows) if "✓ vote" in row)
    diagram.clicked(Offset(rows[y].index("✓ vote"), y))
    assert diagram.selected_message == vote(2, 3, 4, Granted())
    diagram.clicked(Offset(0, 0))
    assert diagram.selected_message is None


async def test_without_messages_every_key_does_nothing() -> None:
    async with explorer(FakeLab(*cluster(25, leader=1, term=1)), NARROW) as pilot:
        await pilot.press("o", "up", "down", "left", "right")
        await show(pilot)
        assert "no message has been sent since this view opened" in text_of(pilot)


SERVERS = range(1, 6)
HOP = 0.01
TALL = 40


def rival_election(candidates, hop):
    """Return the rows of a diagram in which all followers vote for the first of the candidates."""
    requests = [ask(src, dst, 2) for src in candidates for dst in SERVERS if dst != src]
    replies = []
    for request in requests:
        choice = request.dst if request.dst in candidates else candidates[0]
        outcome = Granted() if choice == request.src else AlreadyVoted(choice)
        replies.append(vote(request.dst, request.src, 2, outcome))
    lab = FakeLab(*cluster(len(SERVERS), leader=1, term=1))
    for turn, messages in enumerate((requests, replies)):
        left = 1 + turn * hop
        numbered = dict(enumerate(messages, 1 + turn * len(requests)))
        lab.feed(*(MessageSent(n, sent, left + hop) for n, sent in numbered.items()), at=left)
        lab.feed(*map(MessageDelivered, numbered), at=left + hop)
    state = ScreenState()
    state.fold(lab.emitted, 0.0)
    return drawn(DiagramPanel, state, 120, TALL)


def servers_at(signs, row, names):
    """Return the servers whose lanes are nearest to these signs in a row of the diagram."""
    lanes = {server: names.index(f"S{server}") for server in SERVERS}
    return {
        min(lanes, key=lambda server: abs(lanes[server] - found.start()))
        for found in re.finditer(f"[{signs}]", row)
    }


@pytest.mark.parametrize("hop", [HOP, 0])
@pytest.mark.parametrize("candidates", [(2, 3), (5, 1), (3, 1, 4)])
def test_each_candidate_has_a_row_of_requests_and_a_row_of_replies(candidates, hop):
    names, *rows = rival_election(candidates, hop)
    others = len(SERVERS) - 1
    requests = [
        (servers_at("●", row, names), row.count("RequestVote")) for row in rows if "Vote" in row
    ]
    assert requests == [({candidate}, others) for candidate in candidates]
    replies = [
        (servers_at("◄►", row, names), row.count("✓ vote"), row.count("× denied"))
        for row in rows
        if "vote" in row
    ]
    followers = len(SERVERS) - len(candidates)
    winner, *losers = candidates
    assert replies[0] == ({winner}, followers, len(losers))
    assert replies[1:] == [({loser}, 0, others) for loser in losers]


def test_requests_to_one_server_drop_in_separate_columns():
    rows = rival_election((1, 2), HOP)
    [arrivals] = (row for row in rows if row.lstrip().startswith("1.010 s"))
    assert arrivals.count("╰┴►") == len((3, 4, 5))


def test_a_reply_that_has_not_arrived_names_its_receiver():
    lab = FakeLab(*cluster(3, leader=1, term=1))
    lab.feed(MessageSent(1, vote(3, 1, 2, Granted()), 1 + HOP), at=1)
    lab.feed(MessageDropped(1, DropReason.SERVER_DOWN), at=1 + HOP)
    state = ScreenState()
    state.fold(lab.emitted, 0.0)
    assert "✓ vote→S1×" in "".join(drawn(DiagramPanel, state, 80, TALL))


@pytest.mark.parametrize("size", [(120, TALL), (80, 19)], ids=["whole", "sent above the window"])
async def test_a_rejected_heartbeat_is_drawn_above_its_rejection(size):
    state = ScreenState()
    async with played(7, ["advance 676ms", "timeout 2", "advance 45ms"]) as (_, events):
        state.fold(events, 0.0)
    text = "\n".join(drawn(DiagramPanel, state, *size))
    assert text.count("beat") == text.count("×") == len(SERVERS) - 1
    assert text.rindex("beat") < text.index("rejected")


EVENTS_PER_FRAME = 50


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", few(SEEDS, 3))
async def test_each_reply_has_its_request_whatever_the_filters(seed):
    random = Random(seed)
    state = ScreenState()
    diagram = DiagramPanel(state, id="diagram")
    checked = set()
    async with played(seed, ["duplicate all 20%", *random_commands(seed)]) as (_, events):
        pass
    for start in range(0, len(events), EVENTS_PER_FRAME):
        state.fold(events[start : start + EVENTS_PER_FRAME], 0.0)
        journal = state.view.journal
        requests = journal.requests_by_reply()
        selections = [0, *(sent.sent_in for sent in journal.messages[-1:])]
        for verbose, search, selected in product([False, True], ["", "reply"], selections):
            state.display.verbose = verbose
            state.display.search = search
            state.selection.chosen = random.choice([None, random.choice(SERVERS)])
            diagram._selected = selected
            shown = diagram._transmissions()
            replies = {sent for sent in shown if rpc_of(sent.message) in REPLIES}
            assert {requests[reply] for reply in replies} <= set(shown)
            checked |= replies
    assert checked


ELECTED = "timeout 1", "advance 100ms"
UNTIL_COMMIT = "put x 1", "step until s1.commit == 2"


@pytest.mark.parametrize(
    ("commands", "story"),
    [
        ([*ELECTED, *UNTIL_COMMIT, "get x"], ["put x=1", "+ x=1", "commits 2", "answer", "get x"]),
        (
            [*ELECTED, *UNTIL_COMMIT, "put y 2", "put z 3"],
            ["commits 2", "answer", "put y=2", "+ y=2", "put z=3", "+ z=3"],
        ),
        (
            ["timeout 1", "deliver 1 -> 2", "deliver 1 -> 3", "deliver 2 -> 1", "deliver 3 -> 1"],
            ["◇ candidate", "RequestVote", "✓ vote", "★ leader"],
        ),
        ([*ELECTED, "put x 1", "advance 5ms", "kill 2"], ["× crashed", "× ·"]),
    ],
    ids=["read after a commit", "writes after a commit", "election by hand", "loss by a crash"],
)
async def test_within_an_instant_each_effect_is_below_its_cause(commands, story):
    state = ScreenState()
    async with played(1, commands) as (_, events):
        state.fold(events, 0.0)
    rows = drawn(DiagramPanel, state, 200, 2 * TALL)
    first_rows = [next(y for y, row in enumerate(rows) if text in row) for text in story]
    assert first_rows == sorted(set(first_rows)), "\n".join(rows)
