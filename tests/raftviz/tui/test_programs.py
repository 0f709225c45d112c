"""The explorer as a debugger for a Maelstrom program: messages, printed lines and guesses."""

import json
import re
from dataclasses import replace

import pytest
from textual.geometry import Region

from raft.core.events import (
    CommitAdvanced,
    EntriesAppended,
    Role,
    RoleChanged,
    RoleReason,
    TimerArmed,
    TimerKind,
    VoteCast,
)
from raft.core.messages import Granted
from raft.wire.frames import JsonMessage
from raftviz.api.frames import past_of
from raftviz.model.events import (
    LogGuessed,
    MessageHeld,
    MessageSent,
    Printed,
    RoleGuessed,
    ServerExited,
    Verdict,
)
from raftviz.model.maelstrom import reported_entry
from raftviz.model.view import PRINTS_KEPT, ClusterView
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.deck import draw_card
from raftviz.picture.content.faces import faces_of
from raftviz.presenter.walkthrough.captions import NO_FAILURE
from raftviz.recording.chapters import CHAPTER_EVENTS, Recorder
from raftviz.script.parser import read_script
from raftviz.script.walkthrough import parse_walkthrough
from raftviz.tui.screens.palette import PaletteActions, palette_entries
from raftviz.viewer.feed import MAX_LINES, FeedFilter, Listing
from raftviz.viewer.keys import offered
from raftviz.viewer.messages import LookKind, look_of
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import RUN_UP, TimeTravel
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, show, text_of
from tests.support.fake_lab import FakeLab, cluster


def programs(*, real_time=False):
    """Return a lab of three programs that have not said anything yet."""
    started, *rest = cluster(3, rate=1.0 if real_time else 0.0)
    no_timers = [(server, TimerArmed(TimerKind.ELECTION, 0.0, 0.0)) for server in (1, 2, 3)]
    return FakeLab(replace(started, maelstrom=True, real_time=real_time), *rest, *no_timers)


def guessed():
    lab = programs(real_time=True)
    roles = Role.LEADER, Role.CANDIDATE, Role.FOLLOWER
    lab.feed(*((server, RoleGuessed(role, 2)) for server, role in enumerate(roles, 1)))
    return lab


def message(kind, dst=2, **fields):
    line = json.dumps({"src": "n1", "dest": f"n{dst}", "body": {"type": kind, **fields}})
    return JsonMessage(1, dst, fields.get("term", 0), kind, line)


def state_of(lab):
    state = ScreenState()
    state.fold(lab.emitted, 0.0)
    return state


def texts(state, **options):
    return [line.text for line in state.shown.history.lines(verbose=False, **options)]


@pytest.mark.parametrize(
    ("sent", "label", "kind"),
    [
        (message("request_vote", term=2), "RequestVote", LookKind.REQUEST),
        (message("request_vote_res", vote_granted=False), "× denied", LookKind.REFUSAL),
        (message("request_vote_res", yes=1), "request_vote_res", LookKind.REPLY),
        (message("append_entries", entries=[]), "heartbeat", LookKind.HEARTBEAT),
        (message("append_entries", entries=[1, 2]), "AppendEntries, 2 entries", LookKind.REQUEST),
        (message("gossip\x1b"), r"gossip\x1b", LookKind.REQUEST),
        (message("gossip_ok", in_reply_to=3), "gossip_ok", LookKind.REPLY),
    ],
)
def test_a_chip_has_the_papers_name_or_else_the_programs_own(sent, label, kind):
    look = look_of(sent, ClusterView())
    assert (look.labels[0], look.kind) == (label, kind)


def test_a_broadcast_is_one_line():
    lab = programs()
    lab.feed(*(MessageSent(n, message("append_entries", n, entries=[1]), 1.0) for n in (2, 3)))
    assert texts(state_of(lab))[-1].startswith("S1 → S2 S3  append_entries")


def test_candidates_that_vote_for_themselves_at_once_have_a_line_each():
    lab = programs()
    lab.feed(*((server, VoteCast(1, server, Granted())) for server in (1, 2)))
    assert texts(state_of(lab))[-2:] == [f"S{n} votes for itself in term 1" for n in (1, 2)]


@pytest.mark.thorough
async def test_a_held_message_is_inspected_and_dropped_in_real_time():
    lab = guessed()
    sent = message("gossip", news={"colour": "[b]blue"})
    lab.feed(MessageSent(7, sent, 1.0), MessageHeld(7), MessageSent(8, message("ping"), 0.5))
    async with explorer(lab, NARROW) as pilot:
        await pilot.press("m")
        assert "#7" in text_of(pilot)
        assert "#8     in flight" in text_of(pilot)
        assert 'news  {"colour": "[b]blue"}' in text_of(pilot)
        await pilot.press("i")
        assert '    "colour": "[b]blue"' in text_of(pilot)
        await pilot.press("escape", "d", "escape", "o", "v", "up", "enter")
        assert '"type": "ping"' in text_of(pilot)
        assert lab.commands == ["drop #7"]


@pytest.mark.thorough
def test_a_chatty_server_displaces_neither_events_nor_the_lines_of_another():
    lab = programs()
    lab.feed((2, Printed("KeyError: 3")), ServerExited(2, 82, "exit status 1", False, status=1))
    lab.feed(*((1, Printed(f"tick {n}")) for n in range(2 * MAX_LINES)))
    state = state_of(lab)
    assert texts(state, search="keyerror") == ["S2> KeyError: 3"]
    *_, printed, exited = texts(state, only=FeedFilter(server=2))
    assert printed == "S2> KeyError: 3"
    assert texts(state, only=FeedFilter(has_prints=False))[-1] == exited
    assert texts(state)[-1] == f"S1> tick {2 * MAX_LINES - 1}"


@pytest.mark.thorough
async def test_stepping_back_stops_at_the_listed_prints_and_keeps_all_earlier_ones():
    lab = programs()
    lab.feed((1, Printed("first")), at=1.0)
    lab.feed(*[(3, TimerArmed(TimerKind.ELECTION, 9.0, 1.0))] * (3 * RUN_UP))
    for at, server in enumerate((1, 2, 2), 2):
        lab.feed((server, Printed(f"at {at}")), at=float(at))
    state = state_of(lab)
    travel = TimeTravel(state)
    travel.lab = lab
    await travel.earlier()
    assert [text for text in texts(state) if ">" in text] == ["S1> first", "S1> at 2", "S2> at 3"]
    travel.leave()
    state.selection.chosen, state.display.listing = 1, Listing.SELECTED
    await travel.earlier()
    assert texts(state)[-1] == "S1> at 2"


@pytest.mark.thorough
@pytest.mark.parametrize("move", ["rewind", "catch up"])
async def test_the_prints_of_earlier_chapters_are_listed_once(move):
    lab = programs()
    lab.feed((1, Printed("first")), at=1.0)
    lab.feed(*((2, Printed(f"tick {n}")) for n in range(2 * CHAPTER_EVENTS)), at=2.0)
    lab.feed((1, Printed("last")), at=3.0)
    recorder, view = Recorder(), ClusterView()
    for event in lab.emitted:
        view.apply(event)
        recorder.add(event, view)

    async def recall(event):
        return past_of(recorder.recall(event))

    lab.recall = recall
    travel = TimeTravel(state := state_of(lab))
    travel.lab = lab
    await (travel.seek(lab.sequence) if move == "rewind" else travel.catch_up())
    assert texts(state, search="S1>") == ["S1> first", "S1> last"]
    ticks = [int(text.split()[-1]) for text in texts(state, search="S2>")]
    assert len(ticks) >= PRINTS_KEPT
    assert ticks == list(range(ticks[0], 2 * CHAPTER_EVENTS))


async def test_the_prints_that_come_with_a_snapshot_are_listed_once():
    lab = programs()
    lab.feed((1, Printed("hello")))
    lab.emitted[:] = [replace(event, sequence=lab.sequence) for event in lab.emitted]
    lab.feed((1, Printed("later")), at=1.0)
    travel = TimeTravel(state := ScreenState())
    travel.lab = lab
    await travel.seek(lab.sequence)
    assert texts(state, search="S1>") == ["S1> hello", "S1> later"]


@pytest.mark.thorough
async def test_a_traceback_is_listed_verbatim_and_a_long_line_is_read_in_full():
    lab = programs()
    long = " ".join(f"word{n}" for n in range(60))
    lines = long, '  File "raft.py", line 9', "\tlog[3] → x", "IndexError: no such index"
    lab.feed(*((2, Printed(line)) for line in lines), at=1.5)
    lab.feed(ServerExited(2, 82, "exit status 1", False, status=1))
    async with explorer(lab, NARROW) as pilot:
        assert '1.500  ┃ S2>   File "raft.py", line 9' in text_of(pilot)
        assert "┃ S2>     log[3] → x" in text_of(pilot)
        await pilot.press("exclamation_mark")
        await show(pilot)
        assert "Standard error of S2" in text_of(pilot)
        assert "word59" in text_of(pilot)
        assert "starts as process" not in text_of(pilot)
        await pilot.press("escape", "1", "vertical_line")
        await show(pilot)
        assert "only S1" in text_of(pilot)
        assert "S2>" not in text_of(pilot)


@pytest.mark.thorough
async def test_a_server_that_was_killed_on_purpose_does_not_take_the_place_of_the_leader():
    lab = programs()
    lab.feed((3, RoleChanged(Role.LEADER, 1, RoleReason.REPORTED)), (3, Printed("I lead")))
    lab.feed(ServerExited(1, 81, "SIGKILL", True, status=-9))
    async with explorer(lab, NARROW) as pilot:
        await pilot.press("exclamation_mark")
        await show(pilot)
        assert "Standard error of S3" in text_of(pilot)
        await pilot.press("comma", "comma")
        await show(pilot)
        assert "no earlier line is recorded" in text_of(pilot)


@pytest.mark.thorough
async def test_the_diagram_does_not_blame_a_timer_for_a_message_of_unknown_cause():
    lab = guessed()
    lab.feed(MessageSent(7, message("gossip"), 1.0), at=0.5)
    async with explorer(lab, NARROW) as pilot:
        await pilot.press("o", "v", "up")
        await show(pilot)
        assert "no cause is known" in text_of(pilot)


@pytest.mark.parametrize("size", [(21, 5), (15, 5), (13, 4), (11, 2), (9, 1), (5, 1)])
def test_cards_of_every_size_mark_a_guess(size):
    state = state_of(guessed())
    for face in faces_of(state.view, ()):
        canvas = Canvas(*size, state.palette.text)
        draw_card(canvas, Region(0, 0, *size), face, state.palette)
        card = "\n".join(canvas.read(y, 0, canvas.width) for y in range(canvas.height))
        assert card.count("?") >= min(size[1], 2), card
        assert "○" not in card


@pytest.mark.thorough
async def test_nothing_is_claimed_that_the_program_has_not_reported():
    lab = guessed()
    lab.feed((1, Printed("I lead")), at=0.25)
    async with explorer(lab, WIDE) as pilot:
        text = text_of(pilot)
    for shown in ("term 2?", "★ leader S1?", "? = guessed", "state message", "0.250 │ I lead"):
        assert shown in text
    for claim in (
        "✓ safe",
        "empty",
        "commitIndex",
        "timer  ",
        "Votes",
        "votedFor",
        "lessons",
        "127.0.",
    ):
        assert claim not in text


@pytest.mark.thorough
async def test_reported_state_is_shown_without_doubt_and_w_proposes_integers():
    lab = programs()
    entry = reported_entry(1, {"type": "write", "key": 4, "value": 5})
    lab.feed(
        (1, RoleChanged(Role.LEADER, 1, RoleReason.REPORTED)), (1, EntriesAppended(1, (entry,)))
    )
    lab.feed((1, CommitAdvanced(1)))
    async with explorer(lab, WIDE) as pilot:
        text = text_of(pilot)
        await pilot.press("w", "enter", "g", "enter")
        await show(pilot)
    assert lab.commands == ["put 1 1", "get 1"]
    assert "✓ safe" in text
    assert "4=5" in text
    assert "LEADER?" not in text
    assert "nextIndex" not in text


@pytest.mark.thorough
@pytest.mark.parametrize("size", [NARROW, (100, 28), (120, 30), WIDE])
async def test_a_walkthrough_shows_prints_and_any_violation_also_in_the_past(size):
    lab = programs()
    lab.feed((1, Printed("before")), at=1.0)
    lab.feed((1, Printed("after")), Verdict("Election Restriction", "§5.4.1", ""), at=2.0)
    script = "wait 1s\n"
    async with explorer(
        lab, size, parse_walkthrough(script, read_script(script.encode(), 3))
    ) as pilot:
        assert "✓ safe" not in text_of(pilot)
        await pilot.press("comma")
        await show(pilot)
        assert "S1> before" in text_of(pilot)
        assert "S1> after" not in text_of(pilot)


@pytest.mark.thorough
async def test_page_keys_scroll_the_printed_lines_and_leave_the_walkthrough_alone():
    lab = programs()
    lab.feed(*((1, Printed(f"line {number}.")) for number in range(100)), at=1.0)
    walkthrough = parse_walkthrough("kill 2\n", read_script(b"kill 2\n", 3))
    async with explorer(lab, NARROW, walkthrough) as pilot:
        await pilot.press("1", "exclamation_mark")
        await show(pilot)
        top, commands = re.search(r"line \d+\.", text_of(pilot))[0], [*lab.commands]
        await pilot.press("pageup")
        await show(pilot)
        assert re.findall(r"line \d+\.", text_of(pilot))[-1] == top
        await pilot.press("pagedown")
        await show(pilot)
        assert "line 99." in text_of(pilot)
        assert lab.commands == commands


@pytest.mark.thorough_variants
@pytest.mark.parametrize("repeats", [True, False])
async def test_the_caption_of_a_failure_is_shown_only_if_the_failure_repeats(repeats):
    script = "# It breaks.\nkill 2\n"
    whole = parse_walkthrough(script, read_script(script.encode(), 3))
    walkthrough = replace(whole, opens_at=1, shows_failure=lambda view: repeats)
    async with explorer(programs(), WIDE, walkthrough) as pilot:
        await show(pilot)
        assert pilot.app.panels.lesson.spoken_lines[0] == ("It breaks." if repeats else NO_FAILURE)


@pytest.mark.thorough
async def test_a_walkthrough_of_built_in_servers_names_any_violation_too():
    lab = FakeLab(*cluster(3, rate=0.0), Verdict("Election Restriction", "§5.4.1", ""))
    walkthrough = parse_walkthrough("wait 1s\n", read_script(b"wait 1s\n", 3))
    async with explorer(lab, WIDE, walkthrough) as pilot:
        assert "× Election Restriction" in text_of(pilot).splitlines()[0]


@pytest.mark.parametrize("real_time", [False, True])
def test_only_what_the_lab_accepts_is_offered(real_time):
    state = state_of(programs(real_time=real_time))
    keys = offered(lesson=False, watching=False, lab=state.view.settings)
    entries = palette_entries(keys, state, PaletteActions(print, print, print))
    names = {entry.name.split()[0] for entry in entries}
    assert names >= {"kill", "past", "stderr", "put", "hold", "compare"}
    assert not names & {"power", "break", "add", "transfer", "delete"}
    timed = {"freeze", "slower", "fork", "without", "timeout", "rate"}
    assert names & timed == (set() if real_time else timed)
    assert state.completions("po") == []
    assert state.completions("put 1 2 o") == []
    assert state.completions("disk 1 s") == state.completions("chaos on kinds di") == []
    assert state.completions("disk 1 w") == ["disk 1 wipe"]


@pytest.mark.thorough
async def test_a_guessed_log_is_marked_and_not_called_safe():
    lab = programs()
    lab.feed(LogGuessed(1), (1, EntriesAppended(1, (reported_entry(1, "x"),))))
    async with explorer(lab, WIDE) as pilot:
        await pilot.press("1")
        await show(pilot)
        screen = text_of(pilot)
    for mark in ("Logs? (guessed)", "? log and indexes are guesses", "logs unchecked"):
        assert mark in screen
    assert "✓ safe" not in screen
