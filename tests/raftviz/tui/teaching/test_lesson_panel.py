"""A lesson beside the cluster: text, question, hints, goal, and the way from step to step."""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path

import pytest
from textual.pilot import Pilot

from raft.core.events import Role
from raft.core.messages import Entry, EntryKind, ServerId, Term
from raftviz.lesson import Advice, Lesson, Question, Step, outlines
from raftviz.lesson.saved_progress import ProgressStore
from raftviz.model.events import ClockChanged, CommandGiven, ServerExited
from raftviz.tui.explorer import Explorer
from raftviz.tui.keyboard.bindings import CHOICES
from raftviz.viewer.keys import KEYS, LESSON_KEYS
from tests.raftviz.tui.harness import MIDDLE, NARROW, TINY, WIDE, explorer, show, text_of
from tests.support.cases import slow
from tests.support.fake_lab import FakeLab, cluster, server_state, started

QUESTION = Question("Who leads next?", ("nobody", "another", "the same"), 1, "A majority decides.")
LESSON = Lesson(
    "sample",
    "A sample",
    5,
    0.1,
    (
        Step("First of all", "Read *this*.", goal="term == 2"),
        Step("And then", "Read that.", scene=("kill 5",), question=QUESTION),
        Step("At last", "Read on."),
    ),
)
LONG = Step("A long one", "\n\n".join(f"Paragraph {n}." for n in range(20)))


def whole_cluster() -> FakeLab:
    """An idle cluster, so that a scene is set at once."""
    return FakeLab(*cluster(5, leader=1, term=1, log=(Entry(Term(1), EntryKind.NOOP),)))


async def settle(pilot: Pilot[None]) -> None:
    """Let a scene be set: that waits until its events are drawn."""
    await show(pilot)
    while any(worker.group == "scene" and not worker.is_finished for worker in pilot.app.workers):
        await show(pilot)
    await show(pilot)  # the worker may have finished after the last frame


async def press(pilot: Pilot[None], *keys: str) -> None:
    await pilot.press(*keys)
    await settle(pilot)


@pytest.mark.thorough
async def test_steps_follow_each_other_and_set_their_scenes() -> None:
    lab = whole_cluster()
    async with explorer(lab, WIDE, LESSON) as pilot:
        await settle(pilot)
        for expected in ("First of all", "1/3", "Read this.", "goal: not yet", "A sample"):
            assert expected in text_of(pilot)
        await press(pilot, "n")
        assert "2/3" in text_of(pilot)
        assert "kill 5" in lab.commands
        await press(pilot, "pagedown", "pagedown", "n")
        assert "3/3" in text_of(pilot), "there is nothing after the last step"
        await press(pilot, "N", "pageup", "N")
        assert "1/3" in text_of(pilot)
        assert "Read this." in text_of(pilot)


@pytest.mark.thorough
async def test_the_goal_is_seen_when_it_is_reached() -> None:
    lab = whole_cluster()
    async with explorer(lab, WIDE, LESSON) as pilot:
        await settle(pilot)
        lab.feed((2, server_state(2, role=Role.CANDIDATE, term=2, voted_for=2)))
        await settle(pilot)
        assert "✓ goal reached" in text_of(pilot)


async def test_a_goal_counts_that_holds_only_from_one_step_to_the_next() -> None:
    lab = whole_cluster()
    async with explorer(lab, WIDE, LESSON) as pilot:
        await settle(pilot)
        for term in (2, 3):
            lab.feed((2, server_state(2, role=Role.CANDIDATE, term=term, voted_for=2)))
            lab.feed(CommandGiven("step", True, ""))
        await settle(pilot)
        assert "✓ goal reached" in text_of(pilot)


@pytest.mark.thorough
async def test_a_hint_helps_with_the_state_that_is() -> None:
    hints = (Advice("one"), Advice("thaw it", "rate == 0.0"), Advice("two"))
    lesson = replace(LESSON, steps=(replace(LESSON.steps[0], hints=hints),))
    lab = whole_cluster()
    async with explorer(lab, WIDE, lesson) as pilot:
        await settle(pilot)
        await press(pilot, "s", "m")
        assert "the scene is still being set" in text_of(pilot)
        for expected in ("one", "two", "one"):
            await press(pilot, "m")
            assert f"Hint: {expected}" in text_of(pilot)
        assert "the scene" not in text_of(pilot)
        lab.feed(ClockChanged(0.0, 0.0, 0.0))
        await settle(pilot)
        await press(pilot, "m")
        assert "Hint: thaw it" in text_of(pilot)
        lab.feed(ClockChanged(0.0, 0.0, 1.0))
        await settle(pilot)
        assert "Hint:" not in text_of(pilot), "it would mislead now"


@pytest.mark.thorough
async def test_an_unreachable_goal_is_reported_with_its_reason() -> None:
    lost = (Advice("S5 is dead, and only it could win.", "!s5.alive"),)
    lesson = replace(LESSON, steps=(replace(LESSON.steps[0], lost=lost, task="Let S5 lead."),))
    lab = whole_cluster()
    async with explorer(lab, WIDE, lesson) as pilot:
        await settle(pilot)
        assert "Let S5 lead." in text_of(pilot)
        assert "s reset" not in text_of(pilot)
        lab.feed(ServerExited(ServerId(5), 85, "killed (SIGKILL)", True, status=-9))
        await settle(pilot)
        for expected in ("S5 is dead, and only it could win.", "s reset"):
            assert expected in text_of(pilot)


@pytest.mark.thorough
@pytest.mark.parametrize("size", [slow(WIDE), slow(MIDDLE), NARROW, TINY])
async def test_the_premise_is_read_before_the_question(size: tuple[int, int]) -> None:
    is_column = size == WIDE  # it pins the question, and gives a long narrative its own pages
    step = replace(LONG, question=QUESTION, task="Kill S1.", goal="false")
    async with explorer(whole_cluster(), size, replace(LESSON, steps=(step,))) as pilot:
        await settle(pilot)
        read = ""
        while "n more ▼" in text_of(pilot):
            read += text_of(pilot)
            await press(pilot, "n")
        assert QUESTION.text not in read
        assert all(paragraph in read + text_of(pilot) for paragraph in LONG.narrative.split("\n\n"))
        for expected in (QUESTION.text, *QUESTION.choices):
            assert expected in text_of(pilot)
        assert ("Paragraph 19." in text_of(pilot)) != is_column
        assert "Kill S1." not in text_of(pilot)
        await press(pilot, "a")
        for expected in ("× A nobody", "✓ B another", "► Kill S1.", "A majority"):
            assert expected in text_of(pilot)
        assert "Paragraph" not in text_of(pilot)
        if not is_column:
            await press(pilot, "up")
        assert QUESTION.text in text_of(pilot)


@pytest.mark.thorough
async def test_a_letter_does_not_answer_a_question_that_is_not_on_screen() -> None:
    lesson = replace(LESSON, steps=(replace(LONG, question=QUESTION),))
    async with explorer(whole_cluster(), NARROW, lesson) as pilot:
        await press(pilot, "a")
        assert "B  another" in text_of(pilot)


async def test_a_panel_that_is_shown_elsewhere_does_not_page() -> None:
    lesson = replace(LESSON, steps=(LONG, LESSON.steps[2]))
    async with explorer(whole_cluster(), NARROW, lesson) as pilot:
        panels = pilot.app.panels
        panels.picture_only = True
        panels.arrange()
        await press(pilot, "n")
        assert [block.text for block in panels.lesson.sheet.premise] == ["Read on."]


async def test_the_verdict_is_read_before_the_explanation() -> None:
    step = Step("Title", "Read.", "\n\n".join(["Explained."] * 20), question=QUESTION)
    async with explorer(whole_cluster(), TINY, replace(LESSON, steps=(step,))) as pilot:
        await press(pilot, "a")
        assert "× A nobody" in text_of(pilot)


@pytest.mark.thorough
async def test_a_question_can_be_passed_by_and_answered_later() -> None:
    step = Step("Title", "Read.", "Explained.", question=QUESTION, task="Kill S1.", goal="false")
    async with explorer(whole_cluster(), WIDE, replace(LESSON, steps=(step, step))) as pilot:
        await settle(pilot)
        await press(pilot, "m")
        assert "the question comes first" in text_of(pilot)
        await press(pilot, "n", "n")
        for expected in ("1/2", "Kill S1.", QUESTION.text):
            assert expected in text_of(pilot)
        assert "Explained." not in text_of(pilot)
        await press(pilot, "b")
        assert "Skipped. The answer is B: another" in text_of(pilot)
        assert "Explained." not in text_of(pilot), "it speaks of what is still to be done"
        await press(pilot, "n")
        assert "Explained." in text_of(pilot)
        await press(pilot, "n")
        assert "2/2" in text_of(pilot)


@pytest.mark.thorough
async def test_a_question_is_answered_once_and_explained() -> None:
    async with explorer(whole_cluster(), WIDE, LESSON) as pilot:
        await settle(pilot)
        await press(pilot, "n")
        assert "A majority decides." not in text_of(pilot)
        await press(pilot, "A")
        for expected in ("× A nobody", "✓ B another", "A majority decides."):
            assert expected in text_of(pilot)
        await press(pilot, "B")
        assert "× A nobody" in text_of(pilot)
        await press(pilot, "N", "n")
        assert "× A nobody" in text_of(pilot), "nothing is lost by going back"
        await press(pilot, "s")
        assert "A  nobody" in text_of(pilot)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("key", ["b", "B"])
async def test_a_letter_answers_whether_it_is_a_capital_or_not(key: str) -> None:
    async with explorer(whole_cluster(), WIDE, LESSON) as pilot:
        await settle(pilot)
        await press(pilot, "n", key)
        assert "✓ B another" in text_of(pilot)
        await press(pilot, key)
        assert "2/3" in text_of(pilot), "an answered question has no letters any more"


def test_no_other_key_is_an_answer() -> None:
    taken = {name for key in (*KEYS, *LESSON_KEYS) for name in key.keys}
    assert taken.isdisjoint({*CHOICES, *CHOICES.upper()})


@pytest.mark.thorough
async def test_a_question_is_answered_with_the_mouse() -> None:
    async with explorer(whole_cluster(), WIDE, LESSON) as pilot:
        await settle(pilot)
        await press(pilot, "n")
        lines = text_of(pilot).splitlines()
        y = next(n for n, line in enumerate(lines) if "B  another" in line)
        await pilot.click(offset=(lines[-1].index(" answer"), len(lines) - 1))  # names no choice
        await pilot.click(offset=(lines[y].index("another"), y))
        await settle(pilot)
        assert "✓ B another" in text_of(pilot)


@pytest.mark.thorough
@pytest.mark.parametrize("size", [slow(WIDE), NARROW])
async def test_next_stands_at_the_same_place_in_every_step(size) -> None:
    async with explorer(whole_cluster(), size, LESSON) as pilot:
        await settle(pilot)
        places = []
        for _ in range(4):  # the second step's question takes two clicks
            lines = text_of(pilot).splitlines()
            y = next(n for n, line in enumerate(lines) if re.search(" n (skip|next|finish)", line))
            places.append((lines[y].index(" n ") + 1, y))
            await pilot.click(offset=places[-1])
            await settle(pilot)
        assert len(set(places)) == 1
        assert "3/3" in text_of(pilot)
        for _ in ("to the last step", "to the one before"):
            await pilot.click(offset=(text_of(pilot).splitlines()[y].index("N back"), y))
            await settle(pilot)
        assert "2/3" in text_of(pilot)


@pytest.mark.thorough
async def test_any_step_can_be_jumped_to() -> None:
    async with explorer(whole_cluster(), WIDE, LESSON) as pilot:
        await settle(pilot)
        await press(pilot, "j")
        for title in ("1  First of all", f"2  {QUESTION.text}", "3  At last"):
            assert title in text_of(pilot)
        await press(pilot, "down", "down", "enter")
        assert "3/3" in text_of(pilot)
        await press(pilot, "j", "escape")
        assert "3/3" in text_of(pilot)


@pytest.mark.thorough
async def test_the_number_of_a_step_marks_it_in_the_list() -> None:
    steps = tuple(Step(f"Title {number}", "…") for number in range(1, 16))
    lesson = Lesson("long", "Long", 5, 0.1, steps)
    async with explorer(whole_cluster(), WIDE, lesson) as pilot:
        await settle(pilot)
        for typed, step in ("7", 7), ("12", 12), ("125", 5), ("3", 3):
            await press(pilot, "j", *typed, "enter")
            assert f"{step}/15" in text_of(pilot)


@pytest.mark.thorough
async def test_leaving_a_step_clears_the_status_line() -> None:
    lab = whole_cluster()
    lab.react("kill 1", answer="S1 is dead")
    async with explorer(lab, WIDE, LESSON) as pilot:
        await settle(pilot)
        await press(pilot, "1", "k")
        assert "S1 is dead" in text_of(pilot).splitlines()[-2]
        await press(pilot, "n")
        assert "S1 is dead" not in text_of(pilot).splitlines()[-2]


@pytest.mark.thorough
async def test_a_long_text_is_read_to_its_end_before_the_next_step() -> None:
    lesson = replace(LESSON, steps=(LONG, LESSON.steps[2]))
    async with explorer(whole_cluster(), NARROW, lesson) as pilot:
        await settle(pilot)
        assert "Paragraph 0." in text_of(pilot)
        await press(pilot, "down")
        assert "Paragraph 0." not in text_of(pilot)
        await press(pilot, "up")
        assert "Paragraph 0." in text_of(pilot)
        read = ""
        while "n more ▼" in text_of(pilot):
            read += text_of(pilot)
            await press(pilot, "n")
        assert all(paragraph in read + text_of(pilot) for paragraph in LONG.narrative.split("\n\n"))
        assert "1/2" in text_of(pilot)
        await press(pilot, "n")
        assert "Read on." in text_of(pilot)


@pytest.mark.thorough
async def test_a_scene_that_fails_says_so_and_can_be_set_again() -> None:
    lab = whole_cluster()
    lab.react("kill 5", ok=False, answer="S5 is dead already")
    async with explorer(lab, WIDE, LESSON) as pilot:
        await settle(pilot)
        await press(pilot, "n")
        panel = text_of(pilot)
        assert "S5 is dead already" in panel
        assert "s repeats the step." in panel
        lab.react("kill 5", ok=False, answer="it is dead even now")
        y = next(n for n, line in enumerate(panel.splitlines()) if "N back" in line)
        await pilot.click(offset=(panel.splitlines()[y].index("s reset"), y))
        await settle(pilot)
        assert lab.commands.count("kill 5") == 2
        await press(pilot, "s")
        assert lab.commands.count("kill 5") == 3
        panel = text_of(pilot)
        assert "2/3" in panel
        assert "s reset" not in panel


@pytest.mark.thorough
async def test_after_the_last_step_the_lesson_is_finished() -> None:
    async with explorer(whole_cluster(), WIDE, LESSON) as pilot:
        await settle(pilot)
        await press(pilot, "n")  # the question must be drawn before it can be skipped
        await press(pilot, "n", "n")
        assert "Not done yet" not in text_of(pilot)
        await press(pilot, "n", "n")
        shown = text_of(pilot)
        assert shown.count("Not done yet: step 2.") == 1
        assert "The lesson is finished" not in shown
        assert "L lists all lessons" in shown


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("name", "offer", "following"),
    [
        ("elections", "n opens part 3 of 7 of the core path", "replication"),
        ("figure-8", "n opens part 6 of 7 of the core path", "core-quiz"),
        ("core-challenges", "L lists the electives", "majorities"),
        ("timeouts", "n opens the next one: Stable storage", "stable-storage"),
    ],
)
async def test_the_end_of_a_lesson_leads_to_the_next(name: str, offer: str, following: str) -> None:
    lesson = replace(LESSON, name=name, steps=LESSON.steps[-1:])
    async with explorer(whole_cluster(), WIDE, lesson) as pilot:
        await settle(pilot)
        await press(pilot, "n")
        assert offer in pilot.app.panels.lesson.sheet.text.replace("`", "")
        await press(pilot, "n")
        await settle(pilot)
        assert pilot.app.panels.lesson.position == (following, 1)


@pytest.mark.thorough
async def test_a_lesson_opens_in_the_explorer_and_can_be_left() -> None:
    lab = whole_cluster()
    async with explorer(lab) as pilot:
        await press(pilot, "L", "enter")
        await settle(pilot)
        assert f"1/{len(outlines()[0].steps)}" in text_of(pilot)
        await press(pilot, "colon", *"lesson", "space", *"off", "enter")
        assert pilot.app.panels.lesson is None
        await press(pilot, "n", "colon", *"lesson", "space", *"electoins", "enter")
        assert "did you mean elections?" in text_of(pilot)


@pytest.mark.thorough
@pytest.mark.parametrize("why", ["can only watch", "runs in real time"])
async def test_a_lesson_does_not_open_where_it_cannot_be_played(why: str) -> None:
    lab = whole_cluster()
    if why == "can only watch":
        lab.watching = True
    else:
        lab.feed(replace(started(), real_time=True))
    async with explorer(lab) as pilot:
        await press(pilot, "colon", *"lesson", "space", *"elections", "enter")
        assert why in text_of(pilot)
        assert pilot.app.panels.lesson is None


@pytest.mark.thorough
async def test_a_lesson_that_was_left_opens_where_one_was(tmp_path: Path) -> None:
    progress = ProgressStore(tmp_path / "progress.json")
    async with explorer(whole_cluster(), WIDE, LESSON, progress) as pilot:
        await settle(pilot)
        await press(pilot, "n", "a")
    async with explorer(whole_cluster(), WIDE, LESSON, progress) as pilot:
        await settle(pilot)
        for expected in ("2/3", "× A nobody"):
            assert expected in text_of(pilot)
        await press(pilot, "n", "n")
    async with explorer(whole_cluster(), WIDE, LESSON, progress) as pilot:
        await settle(pilot)
        assert "1/3" in text_of(pilot), "a finished lesson starts over"
    assert progress.load("sample").done == {"First of all", "And then", "At last"}


@pytest.mark.thorough
async def test_lesson_keys_mean_nothing_without_a_lesson() -> None:
    lab = whole_cluster()
    async with explorer(lab) as pilot:
        await press(pilot, "m", "j", "A", "b", "s")
        app = pilot.app
        assert isinstance(app, Explorer)
        assert app.panels.lesson is None
    assert lab.commands == []
