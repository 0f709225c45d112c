"""A phone shows a class readably, and follows the projector, in a real browser."""

import time
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON, QUESTION, STEP
from tests.raftviz.share.phones import BUTTONS, SIDEWAYS, UPRIGHT, classroom
from tests.raftviz.web.browser import CHROMIUM, DOUBLE_TAP

pytestmark = [pytest.mark.thorough, pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")]

TERMINAL = 120, 30
NEXT_STEP = replace(STEP, id="next", question=replace(QUESTION, text="And now?"))
TWO_QUESTIONS = replace(LESSON, steps=(STEP, NEXT_STEP))
LEGIBLE = 6
"""The least width of a cell, in CSS pixels. Its font then has 10."""
NARROWEST_CELL = """Math.min(...views.map(({ w }, index) =>
    picture.children[index].offsetWidth / w))"""
IS_ALL_IN_VIEW = """[...document.querySelectorAll('canvas, #ask h1, #choices button')]
    .map((element) => element.getBoundingClientRect())
    .every((box) => box.height && box.top >= 0 && box.left >= 0
        && box.bottom <= innerHeight && box.right <= innerWidth)"""


@asynccontextmanager
async def at_the_vote(profile):
    """Yield the teacher, the room, and a phone that shows the first question's choices."""
    async with (
        student_of(TWO_QUESTIONS, TERMINAL, in_class=True) as teacher,
        classroom(teacher.app, profile) as room,
    ):
        tab = await room.new_tab(await room.new_phone())
        await teacher.press("n", "n")
        await tab.until_asked()
        yield teacher, room, tab


async def test_a_vote_is_legible_both_ways_up_and_under_a_dialog(tmp_path):
    async with at_the_vote(tmp_path) as (teacher, _, tab):
        for size in (SIDEWAYS, UPRIGHT):
            await tab.resize(*size)
            await tab.until(f"innerWidth === {size[0]} && {IS_ALL_IN_VIEW}")
            assert await tab.evaluate(NARROWEST_CELL) >= LEGIBLE
            await tab.until_shows(STEP.narrative)
            await teacher.press("j")
            await tab.until_shows(NEXT_STEP.question.text)  # the list of steps, as text
            assert await tab.evaluate(NARROWEST_CELL) >= LEGIBLE
            assert await tab.evaluate(IS_ALL_IN_VIEW)
            await teacher.press("escape")
            await tab.until_shows(STEP.narrative)


async def test_going_back_shows_the_choices_and_the_tally_again(tmp_path):
    async with at_the_vote(tmp_path) as (teacher, room, tab):
        await tab.tap(0)
        await tab.until_counted(0)
        await teacher.press("n")
        await tab.until(f"{BUTTONS}[0].innerText.includes('1 vote')")
        while teacher.run.index == 0:
            await teacher.press("n")
            await teacher.until(lambda: not teacher.navigator.guide.playback.is_playing)
        await tab.until("document.querySelector('#ask').hidden")

        await go_back_to(teacher, QUESTION.why)
        await tab.until_shows("0 of 1 chose the right answer.")
        await go_back_to(teacher, "The vote is closed.")
        await tab.until_asked()
        assert await tab.evaluate(f"{BUTTONS}.map((button) => button.textContent)") == [
            "ANo.1 vote",
            "BYes.0 votes",
        ]
        assert QUESTION.text in await tab.text()
        assert await tab.evaluate(f"{BUTTONS}.every((button) => button.disabled)")
        assert not room.server.ballot.poll.takes_votes
        assert not any(teacher.app.state.sharing.votes), "the present question has no votes"


async def go_back_to(teacher, words):
    while words not in teacher.navigator.sheet.text:
        await teacher.press("pageup")


async def test_the_rest_of_a_double_tap_does_not_vote(tmp_path):
    async with at_the_vote(tmp_path) as (teacher, room, tab):
        first = time.time()
        await tab.touch(0, at=first)
        await tab.until_counted(0)
        teacher.navigator.open_step(1)
        await room.until(lambda: teacher.run.index == 1 and teacher.run.ready)
        await teacher.press("n", "n")
        await tab.until("document.querySelector('#ask h1').innerText === 'And now?' && asked")
        await tab.touch(0, at=first + DOUBLE_TAP)
        assert await tab.evaluate("cast.number") == 1

        await tab.touch(1, at=first + 1)
        await tab.until_counted(1)


async def test_a_slow_phone_paints_only_the_latest_of_the_frames_that_wait(tmp_path):
    async with at_the_vote(tmp_path) as (_, _, tab):
        await tab.evaluate("""(async () => {
            const frames = await Promise.all([..."abcdefghijkl"].map((sign) => {
                const runs = [views[0].x, views[0].y, 0, sign];
                const json = new Blob([JSON.stringify({ known: 0, looks: [], runs })]);
                const packed = json.stream().pipeThrough(new CompressionStream("deflate"));
                return new Response(packed).blob();
            }));
            const usual = paint, [{ x, y }] = views;
            globalThis.painted = "";
            paint = (view, column, row) => {
                if (column === x && row === y) painted += grid[y * size[0] + x][0].trim();
                usual(view, column, row);
            };
            for (const data of frames) line.onmessage({ data });
        })()""")
        await tab.until("globalThis.painted?.includes('l')")
        assert set(await tab.evaluate("painted")) == {"l"}
