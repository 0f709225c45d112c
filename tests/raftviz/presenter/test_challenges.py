"""Challenges played by keys, and the replay of what the hand-in saves."""

import asyncio
from dataclasses import replace

import pytest

from raftviz.exam.homework import HandIn
from raftviz.lesson import load
from raftviz.lesson.challenge.replay import replay
from raftviz.lesson.homework import SavedAnswers, challenges, read_hand_in
from raftviz.lesson.rehearsal import rehearse
from raftviz.web.address import parse_link
from tests.gallery.student import student_of
from tests.raftviz.lesson.test_challenges import DEPOSE, OWN, WEEK, solution

SMALL = 80, 24


async def test_a_solution_by_keys_is_saved_and_replays(tmp_path):
    answers = SavedAnswers(HandIn(WEEK, "alice"), tmp_path)
    async with student_of(answers.quiz(OWN), SMALL) as student:
        assert "par 2." in student.box
        assert "kill 1, timeout, restart" in student.box
        await student.type("transfer 3")
        assert "allows kill 1, timeout" in student.app.state.prompt.last_command.answer.text
        await student.press("full_stop", "full_stop", "space")
        await student.type("timeout 2")
        view = student.app.state.live.view
        await student.until(lambda: view.leader == 2 and view.servers[3].log.last_term == view.term)
        await student.press("space", "full_stop")
        await student.type("kill 1")
        await student.type("timeout 3")
        await student.press("space")
        await student.until(lambda: student.run.goal_met)
        await student.wait(lambda: True)
        assert "3, which is 1 over par" in student.box
        await student.press("n", "n", "n")
        assert "1 of 2 solved" in student.box
        assert answers.path.name in student.navigator.sheet.text
    saved = read_hand_in(answers.path, WEEK).solutions["depose"]
    assert await asyncio.to_thread(replay, challenges(OWN), DEPOSE, saved) == 3
    async with student_of(answers.quiz(OWN), SMALL) as student:
        assert student.run.index == DEPOSE + 1, "it resumes at the first unsolved challenge"


async def test_a_second_sitting_shows_a_solved_challenge_as_solved(tmp_path):
    answers = SavedAnswers(HandIn(WEEK, "alice"), tmp_path)
    answers.save(solved=("depose", solution("kill 1", "timeout 3")))
    answers.save(solved=("write", solution("put x 1", revision=1)))
    async with student_of(answers.quiz(OWN), SMALL) as student:
        assert "solved earlier with 1 command" in student.box
        assert "not yet" not in student.box
        assert "skip" not in student.box
        await student.press("n")
        assert "2 of 2 solved" in student.box


async def test_skipping_another_attempt_at_a_solved_challenge_keeps_it_solved(tmp_path):
    answers = SavedAnswers(HandIn(WEEK, "alice"), tmp_path)
    answers.save(solved=("depose", solution("kill 1", "timeout 3")))
    async with student_of(answers.quiz(OWN), SMALL) as student:
        await student.press("n")
        assert "Skipping leaves it open" in student.box
        await student.press("N")
        await student.press("s")
        await student.type("kill 1")
        await student.press("n")
        assert "Skipping keeps it solved" in student.box


@pytest.mark.thorough
async def test_a_solution_that_cannot_be_saved_is_not_done(tmp_path):
    answers = SavedAnswers(HandIn(WEEK, "alice"), tmp_path)
    async with student_of(answers.quiz(OWN), SMALL) as student:
        answers.path.write_text("my thesis")
        assert await student.solve()
        assert "left unchanged" in student.navigator.sheet.text
        assert student.run.done == set()


@pytest.mark.thorough
def test_lesson_check_reports_a_solution_over_par():
    lesson, problems = load(OWN), []
    lesson = replace(lesson, steps=(replace(lesson.steps[DEPOSE], par=1),))
    assert not rehearse(lesson, lambda step, problem: problems.append(problem))
    assert problems == ["its solution has 2 commands, but par is 1"]


@pytest.mark.thorough
def test_a_link_opens_the_built_in_challenges():
    request = parse_link("?homework=week4.challenges&student=alice")
    assert request.guide.steps == challenges(None).steps


async def test_a_key_in_homework_asks_for_its_server_until_one_is_selected(tmp_path):
    answers = SavedAnswers(HandIn(WEEK, "alice"), tmp_path)
    async with student_of(answers.quiz(OWN), SMALL) as student:
        assert "kill S1" not in student.text()
        await student.press("k")
        assert "kill: which server?" in student.text()
        await student.press("escape", "0", "k")
        await student.until(lambda: not student.app.state.live.view.servers[1].process.alive)
