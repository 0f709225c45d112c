"""The logs as boxes: their size, their marks, and what stays in place within a step."""

import re
from unittest.mock import patch

import pytest

from raft.core.messages import Appended, AppendEntries, AppendEntriesReply
from raft.wire.frames import FollowerProgress
from raftviz.model.journal import Flight
from raftviz.picture.cells.logs.plan import StepMemory
from raftviz.script.subject import parse_subject
from raftviz.style.palette import Palette
from raftviz.style.theme import DARK
from raftviz.viewer.screen import ScreenState
from tests.gallery.scenes import Run
from tests.gallery.stage import prepare
from tests.raftviz.picture.cells.logs.pictures import compact, crash, drawn, read_box, state_of
from tests.raftviz.tui.harness import show
from tests.raftviz.tui.scenes import put
from tests.raftviz.viewer.presenting import present

FIRST, RED, BLUE, GOLD = (
    put(1, "a", "1"),
    put(2, "x", "red"),
    put(3, "y", "blue"),
    put(4, "z", "gold"),
)
HEIGHTS = {3: 18, 4: 23, 5: 28, 6: 33}
"""The lowest panel in which five servers have boxes of so many lines."""
each_height = pytest.mark.parametrize("height", HEIGHTS.values())


def figure_8(**presentation):
    logs = [[FIRST, RED, GOLD], [FIRST, RED], [FIRST, RED], [FIRST], [FIRST, BLUE]]
    state = state_of(logs, commits=[1] * 5, leader=1)
    crash(state.view.servers[5])
    present(state, step=0, **presentation)
    return state


def boxed(state, width, height, **options):
    with patch.object(ScreenState, "rate", 0):  # slow enough for the marks of messages
        return drawn(state, width, height, is_main=True, allows_boxes=True, **options)


def box_at(picture, server, index):
    table, canvas = picture
    column = table.slot(index)
    top = table.rows.shown[server - 1].y
    return [canvas.read(y, column.x, column.right) for y in range(top, top + table.entry_lines)]


def text_of(canvas):
    return "\n".join(canvas.read(y, 0, canvas.width) for y in range(canvas.height))


@pytest.mark.parametrize(("lines", "height"), HEIGHTS.items())
def test_boxes_grow_with_the_panel(lines, height):
    table, _ = picture = boxed(figure_8(), 107, height)
    lower, _ = boxed(figure_8(), 107, height - 1)
    assert lower.entry_lines < table.entry_lines == lines
    assert read_box(box_at(picture, 1, 1)) == "t1 a=1"
    assert read_box(box_at(picture, 1, 2)) == "[t2 x=red]"
    assert ("t2" in "".join(box_at(picture, 1, 2))) == (lines < 5)
    assert box_at(picture, 1, 2)[0].startswith("┏━")
    assert box_at(picture, 5, 2)[0].startswith("╭─")


def test_an_empty_log_says_so_in_its_first_slot():
    picture = boxed(state_of([[FIRST, RED], []]), 80, 24)
    assert ["".join(box_at(picture, 2, index)).strip() for index in (1, 2)] == ["empty", "·"]


def test_ascii_keeps_the_table():
    state = figure_8()
    state.palette = Palette.of(DARK, ascii=True)
    assert "[t3 y=blue]" in text_of(boxed(state, 107, 40)[1])


def test_the_block_is_centred():
    lines = text_of(boxed(figure_8(), 150, 50)[1]).splitlines()
    used = [y for y, line in enumerate(lines) if line.strip()]
    left = min(len(line) - len(line.lstrip()) for line in lines)
    right = min(len(line) - len(line.rstrip()) for line in lines)
    assert left == pytest.approx(right, abs=1)
    assert used[0] == len(lines) - 1 - used[-1]


@each_height
def test_an_entry_in_flight_is_dashed_in_an_empty_slot_and_a_mark_on_a_taken_one(height):
    state = figure_8(subject=parse_subject("S1 -> S2"))
    request = AppendEntries(1, 2, 4, 1, 1, (RED, GOLD), leader_commit=0)
    state.view.flights[1] = Flight(1, request, sent=0, due=1)
    picture = boxed(state, 107, height)
    assert "prev t1?" in box_at(picture, 2, 1)[-1]
    assert read_box(box_at(picture, 2, 2)) == "[t2 x=red]"
    assert "+t2 x=red" in box_at(picture, 2, 2)[-1]
    assert read_box(box_at(picture, 2, 3)) == "+t4 z=gold"


@each_height
def test_match_index_and_next_index_are_marked_and_keep_their_numbers(height):
    state = figure_8()
    state.view.servers[1].progress[2] = FollowerProgress(2, next_index=4, match_index=2)
    table, canvas = picture = boxed(state, 107, height)
    assert "●match" in box_at(picture, 2, 2)[-1]
    assert "↑next" in box_at(picture, 2, 4)[table.form.middle]
    y = table.rows.shown[1].y + table.form.middle
    assert canvas.read(y, table.right, canvas.width).split() == ["1", "2", "4"]


@each_height
def test_the_subject_is_underlined_and_its_remark_keeps_the_reason(height):
    _, canvas = boxed(figure_8(subject=parse_subject("S2 index 2")), 80, height)
    cells = (cell for row in canvas.rows for cell in zip(*row, strict=True))
    assert "".join(character for character, style in cells if style.underline) == "x=red"
    assert re.search(r"yet not committed \((from an )?older term\)", text_of(canvas))
    assert "outline = not yet" in text_of(canvas)


@each_height
def test_a_snapshot_is_a_box(height):
    state = figure_8()
    compact(state.view.servers[2], 1)
    text = read_box(box_at(boxed(state, 107, height), 2, 1))
    assert text in ("snapshot 1–1: a=1", "snapshot 1–1 a=1")


def test_a_narrow_box_grows_to_name_its_snapshot():
    memory = StepMemory()
    state = state_of([[FIRST] * 9] * 5, commits=[9] * 5)
    present(state, step=0)
    table, _ = boxed(state, 80, 24, memory=memory)
    assert table.column(8).width < len("▐snap▌")
    for server in state.view.servers.values():
        compact(server, 8)
    assert read_box(box_at(boxed(state, 80, 24, memory=memory), 1, 8)) == "snapshot 1–8 a=1"


@pytest.mark.parametrize("replies", [1, 2])
def test_a_mark_is_whole_and_stands_once(replies):
    state = state_of([[FIRST] * 12] * 7, leader=1)
    present(state, step=0, subject=parse_subject("S7 as (f), S2 -> S1"))
    state.view.servers[1].progress[2] = FollowerProgress(2, next_index=12, match_index=11)
    reply = AppendEntriesReply(2, 1, 1, Appended(12))
    for number in range(replies):
        state.view.flights[number] = Flight(number, reply, sent=0, due=1)
    _, canvas = picture = boxed(state, 80, 24)
    assert box_at(picture, 2, 12)[-1] == "✓ ok"
    assert text_of(canvas).count("ok") == 1


@each_height
@pytest.mark.parametrize("width", [80, 120])
def test_a_crash_is_spelled_out_once(width, height):
    assert text_of(boxed(figure_8(), width, height)[1]).count("crashed") == 1


@pytest.mark.parametrize(
    ("command", "logs", "sides"),
    [
        ("put colour yellow", [[FIRST, put(3, "colour", "yellow")]] * 5, None),
        ("add 6", [[FIRST, RED]] * 6, None),
        ("isolate 1", [[FIRST, RED]] * 5, [(1,), (2, 3, 4, 5)]),
        ("thaw", [[FIRST, FIRST]] * 5, None),
    ],
)
@pytest.mark.parametrize("height", [13, *HEIGHTS.values()])
def test_entries_keep_their_size_and_place_within_a_step(command, logs, sides, height):
    memory = StepMemory()
    tables = []
    for state in state_of([[FIRST, RED]] * 5, commits=[1] * 5), state_of(logs, sides=sides):
        present(state, step=0, commands=(command,))
        tables.append(boxed(state, 100, height, memory=memory)[0])
    before, after = tables
    assert (before.form, before.columns) == (after.form, after.columns)
    assert len(after.rows.shown) == len(logs)


def test_boxes_leave_room_for_the_entries_that_the_step_will_append():
    writes = 4
    memory = StepMemory()
    pictures = []
    for length in 1, 1 + writes:
        state = state_of([[FIRST] * length] * 5)
        present(state, step=0, commands=("put a 1",) * writes)
        pictures.append(boxed(state, 80, HEIGHTS[5], memory=memory))
    (before, _), (after, _) = pictures
    assert (after.form, after.slot(1)) == (before.form, before.slot(1))
    assert after.slot(1 + writes) is not None


def test_boxes_shrink_for_servers_that_the_step_did_not_foresee():
    memory = StepMemory()
    for servers, lines in (5, 4), (7, 3):
        state = state_of([[FIRST]] * servers)
        present(state, step=0)
        table, _ = boxed(state, 80, 24, memory=memory)
        assert (len(table.rows.shown), table.entry_lines) == (servers, lines)


def test_a_figure_that_outgrows_its_boxes_keeps_every_index_in_view():
    memory = StepMemory()
    for length, first_box in (2, "[t1 a=1]"), (12, "[t1]"):
        state = state_of([[FIRST] * length] * 7)
        present(state, step=0, subject=parse_subject("S7 as (f)"))
        table, _ = picture = boxed(state, 80, 24, memory=memory)
        assert len(table.columns) == length
        assert read_box(box_at(picture, 1, 1)) == first_box


@pytest.mark.thorough
async def test_a_click_on_a_box_selects_its_server_and_one_on_the_indexes_scrolls():
    script = "timeout 1; wait settled" + "; put colour yellow" * 12
    opened = await prepare(Run(script, layout="logs"), frames=0)
    async with opened((120, 45)) as (pilot, _):
        panel = pilot.app.panels.logs
        table = panel.table
        assert table.form.has_big_digits
        assert table.rows.index_y > 0
        x = table.columns[0].x
        await pilot.click(panel, offset=(x, table.rows.index_y))
        await show(pilot)
        assert panel.table.columns[-1].log_index == table.logs.newest - 1
        await pilot.click(panel, offset=(x, table.rows.shown[2].y + table.entry_lines - 1))
        await show(pilot)
        assert pilot.app.state.selection.chosen == 3
