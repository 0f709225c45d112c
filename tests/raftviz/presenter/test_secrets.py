"""No view of a step shows what the rule of secrecy withholds at that stage."""

import json
from dataclasses import replace
from types import SimpleNamespace
from typing import NamedTuple

import pytest

from raftviz.exam.homework import Assignment, HandIn
from raftviz.lesson import library, load, names
from raftviz.lesson.homework import SavedAnswers
from raftviz.lesson.secrecy import Secret
from raftviz.lesson.watched_run import WatchedRun
from raftviz.model.poll import Poll
from raftviz.model.screen_parts import ScreenPart
from raftviz.presenter.audience import poll_of, teach_command
from raftviz.presenter.composition import sheet_of
from raftviz.presenter.guides.classroom import class_guide
from raftviz.presenter.guides.guide import LessonGuide
from raftviz.presenter.guides.homework import challenges_guide
from raftviz.presenter.hiding import secrets_in
from raftviz.presenter.presentation import presentation_of
from raftviz.presenter.sheet import LessonSheet
from raftviz.presenter.sheet_json import encode_sheet
from raftviz.presenter.situation import ReaderSituation
from raftviz.presenter.stages import Stage, heading_of
from raftviz.viewer.screen import ScreenState
from tests.gallery.student import student_of
from tests.raftviz.lesson.test_challenges import WEEK
from tests.raftviz.presenter.test_predictions import EVERYWHERE, revealed_in
from tests.raftviz.tui.harness import WIDE
from tests.support.fake_lab import FakeLab

GUIDES = {
    "reader": lambda state: LessonGuide("lesson"),
    "class": lambda state: class_guide(SimpleNamespace(state=state)),
}
SHOWN_BY_ANY_EXPLORER = {ScreenPart.FAULTS, ScreenPart.CAPTION_TEXT, ScreenPart.NEXT_STEP}


class Sight(NamedTuple):
    """What a student is shown at one stage of a step, and what must be withheld there."""

    stage: Stage
    heading: str
    sheet: LessonSheet
    poll: Poll | None
    hidden: frozenset[ScreenPart]
    secrets: frozenset[Secret]

    @classmethod
    def of(cls, situation):
        step, view = situation.run.step, situation.view
        return cls(
            situation.stage,
            heading_of(step, view.stage, view.answer),
            sheet_of(situation, can_go_back=True),
            poll_of(step.question, view.poll) if step.question else None,
            presentation_of(situation).hidden,
            secrets_in(situation.stage, situation.run),
        )


def situations_when_skipping(lesson, index, make_guide, guess=0):
    """Yield each stage of a step, for a student who guesses and then skips the task."""
    lesson = replace(lesson, steps=tuple(replace(step, solution=()) for step in lesson.steps))
    state = ScreenState()
    guide = make_guide(state)
    run = WatchedRun(lesson, FakeLab(), state.view)
    run.start_at(index)
    guide.flow.enter(run, index)
    situation = ReaderSituation(
        run=run,
        guide=guide,
        state=state,
        error=None,
        hint=None,
        next_lesson=None,
        is_finished=False,
        is_scene_due=False,
        awaits_second_press=False,
    )
    while True:
        yield situation
        if situation.stage is Stage.CHOICES and situation.view.answer != guess:
            guide.flow.choose(run, guess)
        elif not guide.flow.advance(run):
            return


def sights_when_skipping(lesson, index, mode, guess):
    return list(map(Sight.of, situations_when_skipping(lesson, index, GUIDES[mode], guess)))


def media_with(text, sheet):
    """Return the media that have the beginning of a text, whatever its markup."""

    def letters(string):
        return "".join(filter(str.isalpha, string))

    def leaves(node):
        return node if isinstance(node, str) else "".join(map(leaves, node[1:]))

    encoded = json.loads(json.dumps(encode_sheet(sheet)))
    blocks = (
        block for part in ("folded", "premise", "prompt", "pinned") for block in encoded[part]
    )
    media = {
        "terminal": sheet.text,
        "phone": "".join(leaves(node) for block in blocks for node in block["nodes"]),
        "screen reader": "".join(sheet.spoken_lines),
    }
    beginning = letters(text)[:60]
    return {name for name, shown in media.items() if text and beginning in letters(shown)}


def check_secrets_are_kept(step, sight):
    place = step.id, sight.stage
    hides_something = not sight.hidden.isdisjoint(SHOWN_BY_ANY_EXPLORER)
    assert (ScreenPart.EVENTS in sight.hidden) == hides_something, place
    if Secret.ANSWER in sight.secrets:
        assert not revealed_in(sight.sheet, sight.poll), place
        assert not media_with(step.question.why, sight.sheet), place
    if sight.secrets & {Secret.ANSWER, Secret.FAULTS}:
        assert not media_with(step.explanation, sight.sheet), place


def check_prediction_is_revealed_only_after_its_task(step, sights):
    verdict = [sight.stage for sight in sights].index(Stage.VERDICT)
    assert sights[verdict - 1].stage is Stage.TASK, step.id
    for sight in sights[:verdict]:
        place = step.id, sight.stage
        assert not revealed_in(sight.sheet, sight.poll), place
        assert step.question.why[:40] not in sight.sheet.text, place
        assert sight.heading != step.title or sight.stage is Stage.TEXT, place
    assert revealed_in(sights[verdict].sheet, sights[verdict].poll) == EVERYWHERE, step.id


@pytest.mark.thorough_variants
@pytest.mark.parametrize("mode", GUIDES)
def test_no_stage_of_a_built_in_lesson_shows_a_secret(mode):
    kept, told = set(), set()
    predictions = 0
    for lesson in map(load, names()):
        for index, step in enumerate(lesson.steps):
            sights = sights_when_skipping(lesson, index, mode, guess=0)
            for sight in sights:
                check_secrets_are_kept(step, sight)
                kept |= sight.secrets
                told |= media_with(step.explanation, sight.sheet)
            if step.has_prediction:
                without_guess = sights_when_skipping(lesson, index, mode, guess=None)
                check_prediction_is_revealed_only_after_its_task(step, sights)
                check_prediction_is_revealed_only_after_its_task(step, without_guess)
                predictions += 1
    assert kept == set(Secret) - {Secret.SPOILERS}
    assert told == {"terminal", "phone", "screen reader"}
    assert predictions > 100


def test_homework_explains_no_built_in_challenge_that_is_skipped(tmp_path):
    answers = SavedAnswers(HandIn(WEEK, "alice"), tmp_path)
    quiz = answers.quiz()
    for index in range(len(quiz.steps)):
        situations = situations_when_skipping(
            quiz, index, lambda _: challenges_guide(quiz, answers)
        )
        assert [situation.stage for situation in situations] == [Stage.TASK]


@pytest.mark.parametrize("code", ["week4.challenges", "week3.q2.v1"])
def test_homework_tells_an_attached_viewer_no_solution_and_no_answer(code, tmp_path):
    quiz = SavedAnswers(HandIn(Assignment.parse(code), "alice"), tmp_path).quiz()
    told = teach_command(WatchedRun(quiz, None, None))
    assert "Solution:" not in told
    assert "Answer:" not in told


@pytest.mark.thorough
async def test_homework_explains_a_challenge_only_once_it_is_solved(tmp_path):
    answers = SavedAnswers(HandIn(WEEK, "alice"), tmp_path)
    first = load(library.CHALLENGES).steps[0]
    async with student_of(answers.quiz(), WIDE) as student:

        def is_explained():
            return bool(media_with(first.explanation, student.navigator.sheet))

        await student.press("m")
        assert "Hint:" not in student.box
        assert student.app.state.prompt.notice == "there is no hint"
        await student.press("n", "n")
        assert student.run.index == 1
        await student.press("N")
        assert (student.run.index, is_explained()) == (0, False)
        assert await student.solve()
        assert is_explained()
        await student.press("n", "j", "1", "enter")
        assert (student.run.index, is_explained()) == (0, True)


@pytest.mark.thorough
async def test_links_is_refused_to_the_student_and_to_guests_while_a_fault_is_concealed():
    async with student_of(load("debugging"), WIDE) as student:
        await student.press("a")
        await student.type("links")
        assert "AppendEntriesReply" not in student.text()
        assert not student.app.state.prompt.last_command.answer.ok
        assert student.app.sharing._refusal()
        assert await student.solve()
        assert not student.app.sharing._refusal()
        assert "AppendEntriesReply" in (await student.app.sharing._execute("links")).text
