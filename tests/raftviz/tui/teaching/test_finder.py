"""The palette opens a search result at its place, as far as the viewer may."""

import asyncio
import subprocess
import sys

import pytest

from raftviz.exam.homework import Assignment, HandIn
from raftviz.lesson.homework import SavedAnswers
from raftviz.model.events import StepTaught
from raftviz.text_search import catalogue
from raftviz.text_search.results import InLesson, InWalkthrough
from raftviz.tui.screens.palette import LOADING
from raftviz.tui.teaching.finder import REPLACES_CLUSTER, SETTING_REPLACES_CLUSTER
from tests.gallery.stage import settle
from tests.gallery.student import student_of
from tests.raftviz.exam.test_one_text import explorer as live_explorer
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import replication
from tests.raftviz.tui.screens.test_palette import burst
from tests.support.deadline import DEADLINE

OF_A_STEP = "S1 has crashed, and S2 has timed out first"
FIRST_USE = """
import asyncio, sys
import raftviz.tui.app
from tests.raftviz.tui.harness import explorer, lab_of

async def main():
    async with explorer(lab_of([])) as pilot:
        await pilot.press("L", "escape", "ctrl+p")
        assert "raftviz.text_search" not in sys.modules
        await pilot.press(*"paxos", "enter")
        assert "raftviz.text_search" in sys.modules

asyncio.run(main())
"""


@pytest.mark.thorough
def test_the_search_is_imported_at_its_first_use(pytestconfig):
    command = [sys.executable, "-c", FIRST_USE]
    subprocess.run(command, check=True, timeout=DEADLINE, cwd=pytestconfig.rootpath)


async def test_a_term_opens_the_glossary_at_its_entry():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await burst(pilot, "prevLogIndex", "enter")
        assert "prevLogIndex  §5.3" in text_of(pilot)


async def test_the_palette_says_so_while_the_search_loads(monkeypatch):
    is_loaded = asyncio.Event()
    monkeypatch.setattr(catalogue, "load", is_loaded.wait)
    monkeypatch.setattr(catalogue, "find", lambda query, with_excerpts: [])
    async with explorer(lab_of(replication()), NARROW) as pilot, asyncio.timeout(DEADLINE):
        await pilot.press("ctrl+p", "q")
        while LOADING not in text_of(pilot):
            await pilot.pause()
        is_loaded.set()
        while LOADING in text_of(pilot):
            await pilot.pause()


@pytest.mark.thorough
async def test_a_definition_is_not_buried_below_the_commands_that_mention_it():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await burst(pilot, "")
        rows = [hit.text for hit in pilot.app.screen.matches("term")]
        assert rows[:3] == ["glossary", "stop …", "term"]


@pytest.mark.thorough
async def test_a_setting_of_the_cluster_warns_and_then_opens_the_command_line():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await burst(pilot, "enable pre-vote", "enter")
        assert SETTING_REPLACES_CLUSTER in text_of(pilot)
        await pilot.press("enter")
        assert pilot.app.panels.line.value == "begin pre-vote"


@pytest.mark.thorough
async def test_a_step_opens_only_after_the_warning_is_accepted():
    async with live_explorer() as (_, pilot):
        await burst(pilot, OF_A_STEP, "enter")
        assert REPLACES_CLUSTER in text_of(pilot)
        await pilot.press("escape")
        await settle(pilot)
        assert pilot.app.panels.lesson is None
        await burst(pilot, OF_A_STEP, "enter", "enter")
        await settle(pilot)
        assert pilot.app.panels.lesson.position == ("timeouts", 5)
        assert pilot.app.actions.lessons.finder.restriction
        await pilot.press("c")
        assert pilot.app.actions.lessons.finder.restriction, "the experiment is still to come"
        await pilot.press("n")
        assert pilot.app.actions.lessons.finder.restriction, "the experiment is being shown"
        while not pilot.app.panels.lesson.run.goal_met:
            await show(pilot)
        assert not pilot.app.actions.lessons.finder.restriction


@pytest.mark.thorough
async def test_a_walkthrough_opens_from_the_list_and_at_a_scene():
    async with live_explorer() as (_, pilot):
        pilot.app.actions.run("lesson")
        await show(pilot)
        await pilot.press("end", "up", "enter")
        await settle(pilot)
        assert "S1 and S2 are both candidates" in text_of(pilot)
        pilot.app.actions.lessons.finder.open(InWalkthrough("split-vote", scene=2))
        await settle(pilot)
        assert "Each candidate has two votes" in text_of(pilot)


@pytest.mark.thorough
@pytest.mark.parametrize("name", ["elections", "core-quiz", "challenges", "debugging"])
async def test_no_step_or_scene_is_quoted_while_the_reader_is_examined(name):
    async with live_explorer() as (_, pilot):
        finder = pilot.app.actions.lessons.finder
        assert any(result.is_excerpt for result in finder.find("split vote"))
        finder.open(InLesson(name))
        await settle(pilot)
        assert {result.is_excerpt for result in finder.find("split vote")} == {False}


@pytest.mark.thorough
async def test_a_word_can_be_looked_up_while_a_question_is_open():
    async with live_explorer() as (_, pilot):
        finder = pilot.app.actions.lessons.finder
        finder.open(InLesson("elections"))
        await settle(pilot)
        assert finder.restriction
        assert finder.find("what is a term")[0].title == "term"
        titles = [result.title for result in finder.find("how do the others notice a dead leader")]
        assert "election timeout" not in titles


def quotes_steps(app):
    return any(result.is_excerpt for result in app.actions.lessons.finder.find("split vote"))


@pytest.mark.thorough
async def test_no_step_is_quoted_until_homework_is_complete(tmp_path):
    answers = SavedAnswers(HandIn(Assignment("week3", 3, 1), "alice"), tmp_path)
    answers.save({0: 0, 1: 0})
    async with student_of(answers.quiz(), WIDE) as student:
        assert not quotes_steps(student.app)
        await student.press("n", "n")
        assert "Not answered yet: question 3." in student.box
        assert not quotes_steps(student.app)
    answers.save({2: 0})
    async with student_of(answers.quiz(), WIDE) as student:
        await student.press("n", "n")
        assert quotes_steps(student.app)


@pytest.mark.thorough
@pytest.mark.parametrize("is_taught", [False, True])
async def test_no_step_is_quoted_to_a_watcher_during_the_teachers_lesson(is_taught):
    lab = lab_of(replication())
    lab.watching = True
    if is_taught:
        lab.feed(StepTaught("Elections", "step 1", ""))
    async with explorer(lab, NARROW) as pilot:
        assert quotes_steps(pilot.app) is not is_taught


@pytest.mark.thorough
async def test_a_watcher_reads_a_result_but_cannot_open_it():
    lab = lab_of(replication())
    lab.watching = True
    async with explorer(lab, NARROW) as pilot:
        await burst(pilot, OF_A_STEP, "enter")
        assert "you can only watch" in text_of(pilot)
        await pilot.press("enter")
        pilot.app.actions.lessons.finder.open_walkthrough("figure-8")
        await show(pilot)
        assert pilot.app.panels.lesson is None
        assert lab.commands == []
