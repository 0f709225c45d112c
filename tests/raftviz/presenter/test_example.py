"""Typed logs keep their labels and indexes on the screen, which shows nothing of their set-up."""

import re
from contextlib import asynccontextmanager

import pytest

from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.picture.cells.blank import blank_canvas
from raftviz.script.logs import logs_walkthrough
from raftviz.script.parser import read_script
from raftviz.script.walkthrough import parse_walkthrough
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.screenshot import rows_of
from raftviz.tui.widgets.votes import VotesPanel
from tests.raftviz.presenter.stacked import with_entries_on_one_line
from tests.raftviz.tui.harness import NARROW, explorer, show, text_of
from tests.raftviz.tui.test_new_lab import until
from tests.support.fake_lab import FakeLab, cluster

SIZES = [(80, 24), (120, 30)]
ARRIVED = re.compile("With these logs|is the leader of term|The leader is in term")
INVENTED = re.compile(r"\bS\d|x=\d|placeholder|no-op|restarts")


def caption_of(app):
    rows = rows_of(app, app.panels.lesson_panel.region)
    return " ".join("".join(segment.text for segment in row).strip() for row in rows)


@asynccontextmanager
async def opened(logs, size):
    lab = EmbeddedLab()
    app = Explorer(lab.start(LabOptions(seed=1, in_process=True, rate=0)), logs_walkthrough(logs))
    try:
        async with app.run_test(size=size) as pilot:
            await until(pilot, lambda: ARRIVED.search(caption_of(app)))
            yield pilot
    finally:
        await lab.close()


async def run(pilot, *commands):
    for command in commands:
        answer = await pilot.app.actions.lab.command(command)
        assert answer.ok, answer.text
    await until(pilot, lambda: pilot.app.state.view.sequence >= answer.sequence)
    return text_of(pilot)


async def enlarged(pilot, panel):
    pilot.app.state.display.enlarged = panel
    await show(pilot)
    await show(pilot)
    return text_of(pilot)


def walkthrough_with(example):
    script = f"# @example {example}\n# S1 follows.\nkill 3\n\n# Later.\nrestart 3\n"
    return parse_walkthrough(script, read_script(script.encode(), 3))


@pytest.mark.thorough
@pytest.mark.parametrize("size", SIZES)
async def test_typed_logs_keep_their_labels_and_indexes_on_and_off_the_script(size):
    async with opened("index 10 | (a) 3 | (b) 3 3 4 | (c) 3 3 5", size) as pilot:
        shown = text_of(pilot)
        assert re.search(r" index +10 +11 +12 ", shown)
        rows = with_entries_on_one_line(shown.splitlines(), pilot.app.panels.logs)
        assert re.search(r"\(b\).*t3.*t3.*t4", "\n".join(rows))
        assert "1=(a) 2=(b) 3=(c)" in shown
        assert not re.search("voted|state", shown)
        assert not INVENTED.search(shown)
        assert "0.000  " not in await enlarged(pilot, "feed")

        await run(pilot, "timeout 3", "step until leader == 3", "advance 200ms")
        pilot.app.state.display.layout = "cluster"
        for panel in ("logs", "feed", "server", "why", "diagram", None):
            shown = await enlarged(pilot, panel)
            assert "(c)" in shown.splitlines()[0]
            assert not INVENTED.search(shown), shown
        assert "LEADER" in shown
        assert "y=7" in await run(pilot, "put y 7", "advance 200ms")


async def test_a_label_that_is_another_servers_name_is_applied_once():
    lab = FakeLab(*cluster(3, leader=1, term=1))
    async with explorer(lab, NARROW, walkthrough_with("S1 as S3, S2 as S1, S3 as S0")) as pilot:
        assert "S1 follows." in text_of(pilot)
        shown = await enlarged(pilot, "logs")
        assert re.search(r"★ (leader )?S3", shown.splitlines()[0])
        assert re.search(r"S3 (★|LEADER)", shown)
        assert "S2" not in shown


def test_an_example_lasts_and_leaves_keys_and_values_alone():
    example = walkthrough_with("S1 as Old leader").scenes[-1].example
    assert example.relabel("S1's x=S1, S1=2, S12") == "Old leader's x=S1, S1=2, S12"


@pytest.mark.parametrize("example", ["", "S1", "from index 0", "S1 as " + "x" * 25])
def test_an_invalid_example_is_reported(example):
    (problem,) = walkthrough_with(example).problems
    assert problem.startswith("line 1: @example is ignored: expected a list such as")


@pytest.mark.thorough
async def test_the_votes_panel_makes_room_for_labels():
    async with opened("north: 1 | south: 1 2 | east: 1 2", (120, 30)) as pilot:
        await run(pilot, "timeout 1")
        state = pilot.app.state
        canvas = blank_canvas(state, 40, 4)
        VotesPanel(state, id="votes").draw(canvas)
        assert canvas.read(0, 0, 40).startswith("Votes for north ")
        assert canvas.read(1, 0, 40).strip() == "north ● own vote"
