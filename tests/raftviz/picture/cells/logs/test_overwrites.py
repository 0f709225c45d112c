"""A write that another leader's entry replaces is seen in the logs, and is seen to go."""

import re
from dataclasses import replace

import pytest

from raft.core.events import EntriesAppended, EntriesTruncated, TimerKind
from raftviz.tui.output.screenshot import rows_of
from raftviz.viewer.screen import ScreenState
from tests.gallery.scenes import RIVAL_WRITES, SCENES, Run
from tests.gallery.stage import prepare, record
from tests.raftviz.picture.cells.logs.pictures import drawn, lines_of, state_of, text_at
from tests.raftviz.tui.scenes import noop, put
from tests.support.fake_lab import Stream


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("scene", "size", "pattern", "count"),
    [
        ("rival-writes", (80, 24), r"\[t2 \].*\n.* x=1 ", 2),
        ("rival-writes", (120, 30), r"\[t2 \].*\n.* x=1 ", 2),
        ("lost-write", (80, 24), "S1–2: uncommitted x=1 lost", 1),
        ("lost-write", (120, 30), "x=1 overwritten", 2),
    ],
)
async def test_the_default_layout_shows_both_writes(scene, size, pattern, count):
    opened = await prepare(SCENES[scene], frames=0)
    async with opened(size) as (pilot, _):
        picture = "\n".join("".join(segment.text for segment in row) for row in rows_of(pilot.app))
    assert len(re.findall(pattern, picture)) == count
    assert re.search("(index .* 4|t3) .*\n.* x=2 ", picture)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("action", "stays"),
    [("freeze", True), ("put y 1", False), ("kill 3", False), ("cut 3 5", False)],
)
async def test_the_note_stays_until_the_next_action(action, stays):
    run = Run(f"{RIVAL_WRITES}; heal all; wait 300ms; {action}; wait 1ms")
    events, now = await record(run, frames=0)
    state = ScreenState()
    state.fold(events, now)
    assert ("x=1 overwritten" in "".join(lines_of(state, 46, 20))) == stays


@pytest.mark.parametrize(
    ("lost", "replacements", "note"),
    [
        ([noop(1)], 1, None),
        ([put(1, "z", "0")], 1, "t1 entry overwritten"),  # the same value has taken its place
        ([put(1, "x", "1"), put(1, "y", "2")], 1, "x=1, y=2 overwritten"),
        ([put(1, "x", "1")] * 9, 1, "9 entries lost"),
        ([put(1, "x", "long" * 9)], 1, "x=longlongl… lost"),
        ([put(1, "x", "1")], 20, "x=1 overwritten at 1"),
        ([noop(1), put(1, "x", "1")], 20, "x=1 overwritten at 2"),
    ],
)
def test_a_narrow_panel_names_the_lost_values(lost, replacements, note):
    state = state_of([lost])
    state.view.servers[1].timer.kind = TimerKind.ELECTION  # or the view would ignore its events
    appended = EntriesAppended(1, (put(2, "z", "0"),) * replacements)
    state.fold(Stream().events((1, EntriesTruncated(1)), (1, appended)), 0.0)
    notes = [
        line.strip()
        for line in lines_of(state, 26, 12, is_airy=True)
        if re.search("overwritten|lost", line)
    ]
    assert notes == ([note] if note else [])


def test_a_fresh_mark_names_the_no_op_that_a_restored_entry_has_replaced():
    state = state_of([[noop(2)]])
    state.view.settings = replace(state.view.settings, heartbeat_interval=0.05)
    state.view.servers[1].timer.kind = TimerKind.ELECTION
    appended = EntriesAppended(1, (put(1, "x", "1"),))
    state.fold(Stream().events((1, EntriesTruncated(1)), (1, appended)), 0.0)
    assert "t2 no-op overwritten" in "".join(lines_of(state, 80, 12))


def test_a_mark_below_several_bare_terms_names_its_index():
    state = state_of([[put(1, "x", "1")] * 12])
    state.view.settings = replace(state.view.settings, heartbeat_interval=0.05)
    state.view.servers[1].timer.kind = TimerKind.ELECTION
    state.view.load = "load 9/s"  # entries that do not fit then show only their terms
    appended = EntriesAppended(9, (put(2, "z", "0"),) * 4)
    state.fold(Stream().events((1, EntriesTruncated(9)), (1, appended)), 0.0)
    assert "overwritten from 9" in "".join(lines_of(state, 90, 12))


def test_a_wide_mark_begins_at_the_overwritten_entry():
    state = state_of([[put(1, "x", "1")] * 2])
    state.view.servers[1].timer.kind = TimerKind.ELECTION
    appended = EntriesAppended(2, (put(2, "z", "0"),))
    state.fold(Stream().events((1, EntriesTruncated(2)), (1, appended)), 0.0)
    table, canvas = drawn(state, 80, 12, is_airy=True)
    assert text_at(table, canvas, 1, 2, below=table.entry_lines) == "unco"
    assert "uncommitted x=1 overwritten" in "".join(lines_of(state, 80, 12))
