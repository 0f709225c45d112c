"""A prediction: the guess, the experiment, the verdict and the explanation, in that order."""

import asyncio
import json
from dataclasses import replace

import pytest

from raftviz.api.lab import Answer
from raftviz.lesson import load, names
from raftviz.lesson.quiz.questions import compose, eligible
from raftviz.lesson.saved_progress import LessonProgress, ProgressStore
from raftviz.model.events import Event, Warned
from raftviz.model.screen_parts import ScreenPart
from raftviz.presenter.pages.box import Box, paginate
from raftviz.presenter.sheet_json import encode_sheet
from tests.gallery.student import student_of
from tests.raftviz.presenter import test_guidance
from tests.raftviz.tui.harness import NARROW
from tests.support.cases import slow
from tests.support.deadline import DEADLINE

QUESTION = replace(test_guidance.QUESTION, is_prediction=True)
STEP = replace(
    test_guidance.STEP,
    question=QUESTION,
    task="Kill S2 and S3.",
    goal="!s2.alive && !s3.alive",
    solution=("kill 2", "kill 3"),
)
LESSON = replace(test_guidance.LESSON, steps=(STEP, replace(STEP, id="again")))
BOX_AT_80X24 = Box(80, 7)


def revealed_in(sheet, poll):
    """Return the media that mark the right choice or, after a skip, name it."""
    pages = paginate(sheet, BOX_AT_80X24).pages
    all_rows = [row for page in pages for row in (*page.left, *page.right)]
    rows = [row for row in all_rows if row.letter]
    encoded = json.dumps(encode_sheet(sheet))
    is_marked = {
        "terminal": any("✓" in row.runs[0].text for row in rows),
        "page": '"mark": "right"' in encoded,
        "screen reader": any(line[1:].startswith(" is right:") for line in sheet.spoken_lines),
        "poll": poll is not None and poll.answer is not None,
    }
    texts = {
        "terminal": "".join(run.text for row in all_rows for run in row.runs),
        "page": encoded,
        "screen reader": " ".join(sheet.spoken_lines),
    }
    naming = {medium for medium, text in texts.items() if "The answer is" in text}
    return naming | {medium for medium, marked in is_marked.items() if marked}


EVERYWHERE = {"terminal", "page", "screen reader", "poll"}


def revealed_to(student):
    return revealed_in(student.navigator.sheet, student.navigator.poll)


@pytest.mark.parametrize("name", [slow(name) for name in names()])
async def test_no_prediction_is_revealed_before_its_goal_is_reached(name):
    async with student_of(load(name), NARROW) as student:

        def check(line):
            assert not revealed_to(student), (student.run.step.id, line)

        for number, step in enumerate(student.run.lesson.steps, 1):
            if step.has_prediction:
                await student.press("j", *str(number), "enter", "a")
                if student.run.asks:  # the letter has turned to the page of the choices
                    await student.press("a")
                assert not revealed_to(student), step.id
                assert await student.solve(after_line=check), step.id
                assert not revealed_to(student), step.id
                await student.reveal()
                assert revealed_to(student) == EVERYWHERE, step.id


async def test_the_verdict_follows_the_experiment_on_a_page_of_its_own():
    async with student_of(LESSON, NARROW) as student:
        await student.press("a", "b")
        for expected in ("Experiment (guess: A)", QUESTION.text, "► A No.", STEP.task):
            assert expected in student.box
        assert "A is the guess: No." in student.navigator.spoken_lines
        assert student.navigator.poll.is_closed
        await student.type("kill 2")
        assert not revealed_to(student)
        await student.type("kill 3")
        for expected in ("Experiment (guess: A)", "✓ goal reached", "n verdict"):
            assert expected in student.box
        assert not revealed_to(student)
        saved = student.run.reading
        assert (saved.at, saved.done, list(saved.answers)) == (STEP.id, set(), [STEP.id])
        await student.press("n")
        saved = student.run.reading
        assert (saved.at, saved.done) == ("again", {STEP.id})
        for expected in ("Verdict: A was wrong", "× A No.", "✓ B Yes.", QUESTION.why):
            assert expected in student.box
        assert STEP.explanation not in student.box
        await student.press("n")
        assert f"{STEP.title}  ✓ goal reached" in student.box
        assert STEP.explanation in student.box
        await student.press("N")
        assert "Verdict: A was wrong" in student.box


async def test_no_command_waits_for_the_events_that_the_goal_withholds():
    async with student_of(LESSON, NARROW) as student:
        await student.press("a")
        await student.solve()
        app = student.app
        view = app.state.view
        late = Event(view.sequence + 1, view.time + 1, 0.0, 0, Warned("after the goal"))
        app._unread.append(late)
        app.frame()
        assert view.sequence < late.sequence
        answer = Answer(True, "", late.sequence)
        await asyncio.wait_for(app.travel.wait_for_events(answer), DEADLINE)


@pytest.mark.thorough
@pytest.mark.parametrize("withholds_captions", [False, True])
async def test_captions_wait_for_the_first_move_or_for_the_goal(withholds_captions):
    step = replace(STEP, question=replace(QUESTION, withholds_captions=withholds_captions))
    async with student_of(replace(LESSON, steps=(step,)), NARROW) as student:
        state = student.app.state
        await student.press("a")
        assert state.lesson.hidden >= {ScreenPart.CAPTION_TEXT, ScreenPart.SIDES}
        await student.type("kill 2")
        assert (state.statement is None) == withholds_captions
        assert ScreenPart.ANSWERS in state.lesson.hidden
        await student.type("kill 3")
        assert not state.lesson.hidden


@pytest.mark.thorough
async def test_a_goal_without_a_caption_has_none_until_the_cluster_moves_on():
    step = replace(STEP, goal_caption=False, marks=frozenset())
    async with student_of(replace(LESSON, steps=(step,)), NARROW) as student:
        state = student.app.state
        await student.press("a")
        await student.type("kill 2")
        assert state.statement is not None
        await student.type("kill 3")
        assert state.statement is None
        for key in ("n", "n", "N", "N", "n", "n"):
            await student.press(key)
            assert state.statement is None
            assert state.requested_marks == frozenset()
        await student.type("restart 2")
        assert state.statement is not None


@pytest.mark.thorough
async def test_a_guess_is_kept_until_it_is_judged(tmp_path):
    progress = ProgressStore(tmp_path / "progress.json")
    unsolved = replace(LESSON, steps=(STEP, replace(STEP, id="again", solution=())))
    async with student_of(unsolved, NARROW, progress=progress) as student:
        await student.press("b", "s")
        assert "Experiment (guess: B)" in student.box
        await student.press("j")
        assert STEP.title not in student.text()
        await student.press("2", "enter", "b", "n")
        assert "Verdict: B was right" in student.box
        assert "The experiment was not run" in student.box
        await student.press("n", "n")
        assert "Not done yet: steps 1, 2." in student.box
    assert progress.load(LESSON.name).answers == {STEP.id: 1}
    async with student_of(LESSON, NARROW, progress=progress) as student:
        assert "Experiment (guess: B)" in student.box
        await student.solve()
        await student.reveal()
        await student.press("s")
        assert student.run.asks


@pytest.mark.thorough
async def test_a_guess_in_a_second_reading_waits_for_its_own_experiment(tmp_path):
    progress = ProgressStore(tmp_path / "progress.json")
    progress.save(LESSON.name, LessonProgress(done=frozenset(step.id for step in LESSON.steps)))
    async with student_of(LESSON, NARROW, progress=progress) as student:
        await student.press("b", "j", "2", "enter", "N")
        assert "Experiment (guess: B)" in student.box


@pytest.mark.thorough
async def test_going_back_to_a_finished_step_reveals_nothing_of_the_open_one():
    async with student_of(LESSON, NARROW) as student:
        await student.press("b")
        await student.solve()
        await student.press("n", "n", "n", "b")
        student.navigator.back()
        assert student.run.index == 1
        assert not revealed_to(student)


@pytest.mark.thorough
@pytest.mark.parametrize("lesson", [LESSON, test_guidance.LESSON], ids=["prediction", "at once"])
async def test_a_letter_does_not_answer_a_skipped_question(lesson):
    async with student_of(lesson, NARROW) as student:
        await student.press("n", "n", "b")
        assert student.run.answers == {}
        assert bool(revealed_to(student)) is not lesson.steps[0].has_prediction


@pytest.mark.thorough
async def test_the_room_votes_the_servers_decide_and_the_teacher_reveals():
    async with student_of(LESSON, (100, 28), in_class=True) as student:
        student.app.state.sharing.votes = 7, 3
        await student.press("n", "n", "b", "s")
        assert "► B Yes." in student.box
        await student.press("n", "a", "n")
        await student.solve()
        for expected in ("goal reached", QUESTION.text, "► A No.", " 7 █"):
            assert expected in student.box
        assert student.navigator.poll.is_closed
        assert not revealed_to(student)
        await student.press("s")
        assert "Experiment (guess: A)" in student.box
        assert await student.solve()
        await student.press("n")
        assert revealed_to(student) == EVERYWHERE
        await student.press("s")
        assert QUESTION.text not in student.box


@pytest.mark.thorough
async def test_a_quiz_judges_a_prediction_at_once():
    async with student_of(compose(eligible([LESSON])), NARROW) as student:
        await student.press("a")
        assert revealed_to(student) == EVERYWHERE
        assert STEP.title in student.box


@pytest.mark.thorough
async def test_a_saved_answer_is_shown_with_the_question_that_it_answered(tmp_path):
    progress = ProgressStore(tmp_path / "progress.json")
    progress.save("replication", LessonProgress("backtracking", answers={"backtracking": 1}))
    async with student_of(load("replication"), NARROW, progress=progress) as student:
        assert "✓ A Three times" in student.box
    assert progress.load("replication").answers == {"backtracking": 1}
