"""The player gives no answer away, and forgives stray keys. Played by keys on a real lab."""

from dataclasses import replace

import pytest
from textual.events import Key

from raftviz.lesson.quiz.questions import compose, eligible
from raftviz.presenter.barriers import UNANSWERED
from raftviz.tui.keyboard import shortcuts as keyboard
from raftviz.tui.keyboard.key_filter import NEEDS_COLON
from raftviz.viewer.preferences.store import MemoryStore
from raftviz.viewer.screen import SETTING_UP
from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON, QUESTION, STEP
from tests.raftviz.tui.harness import NARROW, WIDE

TASK = replace(STEP, question=None)


def lesson_of(*steps):
    return replace(LESSON, steps=tuple(replace(step, id=f"s{n}") for n, step in enumerate(steps)))


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lesson", "in_class", "keys"),
    [(LESSON, False, "b"), (LESSON, True, "nnn"), (compose(eligible([LESSON])), False, "b")],
    ids=["lesson", "class", "quiz"],
)
async def test_title_caption_and_events_appear_only_with_the_answer(lesson, in_class, keys):
    async with student_of(lesson, WIDE, in_class=in_class) as student:
        state = student.app.state
        caption = state.live.caption.line.headline
        for key in keys:
            seen = "\n".join((student.text(), *student.navigator.spoken_lines))
            assert STEP.title not in seen + state.view.lesson_step.step
            assert caption not in seen
            assert not student.app.panels.feed._lines()
            await student.press(key)
        assert STEP.title in student.text()
        assert state.caption.line is not None
        assert student.app.panels.feed._lines()


@pytest.mark.thorough
@pytest.mark.parametrize(("layout", "on_card"), [("cluster", "broken"), ("logs", "breaks a rule")])
async def test_verdicts_on_the_cluster_appear_only_with_the_answer(layout, on_card):
    scene = "freeze", "partition 1 2 3 | 4 5", "break vote-twice in 2"
    verdicts = ["majority 3 of 5", "✓ safe", "BROKEN", on_card]
    async with student_of(lesson_of(replace(STEP, scene=scene, layout=layout)), NARROW) as student:
        student.app.state.animation.enabled = False
        await student.press("0")
        assert [verdict for verdict in verdicts if verdict in student.text()] == []
        await student.press("b")
        assert [verdict for verdict in verdicts if verdict in student.text()] == verdicts


@pytest.mark.thorough
async def test_the_list_of_steps_names_an_unanswered_step_by_its_question():
    async with student_of(lesson_of(STEP, replace(STEP, title="S1 stays")), NARROW) as student:
        await student.press("b", "j")
        assert f"1  {STEP.title}" in student.text()
        assert f"2  {QUESTION.text}" in student.text()


@pytest.mark.thorough
async def test_a_step_can_hide_the_caption():
    async with student_of(lesson_of(replace(TASK, hidden={"captions"}), TASK), NARROW) as student:
        state = student.app.state
        assert state.live.caption.line.headline not in student.text()
        await student.have_shown()
        await student.press("n")
        assert state.live.caption.line.headline in student.text()


@pytest.mark.thorough
@pytest.mark.parametrize("is_quiz", [False, True], ids=["lesson", "quiz"])
@pytest.mark.parametrize("key", ["n", "pagedown"])
async def test_skipping_a_question_takes_a_second_press(is_quiz, key):
    lesson = compose(eligible([LESSON])) if is_quiz else LESSON
    async with student_of(lesson, NARROW) as student:
        state = student.app.state
        await student.press(key)
        assert state.lesson.hides_captions
        warning = "Not answered yet" if is_quiz else "Skipping leaves it open"
        for expected in (warning, "n skip anyway", QUESTION.text):
            assert expected in student.box
        assert UNANSWERED in student.text()
        await student.press("s", key)
        assert state.lesson.hides_captions, "a reset withdraws the first press"
        await student.press(key)
        assert not state.lesson.hides_captions
        assert warning not in student.box
        assert UNANSWERED not in student.text()


@pytest.mark.thorough
async def test_an_answer_removes_the_warning_about_skipping():
    async with student_of(LESSON, NARROW) as student:
        await student.press("n", "b")
        assert "✓ B Yes." in student.box
        assert "skip anyway" not in student.box
        assert UNANSWERED not in student.text()


@pytest.mark.thorough
async def test_a_quiz_refuses_to_step_before_the_answer():
    async with student_of(compose(eligible([LESSON])), NARROW) as student:
        await student.press("full_stop")
        assert "answer first" in student.text()


@pytest.mark.thorough
async def test_a_finished_step_shows_its_explanation_and_can_be_done_again():
    async with student_of(lesson_of(TASK, TASK), NARROW) as student:
        await student.solve()
        await student.press("n", "N")
        assert "Explained." in student.box
        assert "not yet" not in student.box
        await student.press("s")
        assert "goal: not yet" in student.box
        assert await student.solve()


@pytest.mark.thorough
async def test_a_refused_read_takes_one_line_and_the_keys_go_on_working():
    step = replace(TASK, settings="textbook", scene=("freeze",))
    async with student_of(lesson_of(step), NARROW) as student:
        await student.type("get x")
        refusal = ": get x  × here it would change the logs; :get x stale only reads"
        assert refusal in student.text()
        await student.press("3")
        assert student.app.state.selection.chosen == 3


@pytest.mark.thorough
async def test_space_does_not_interrupt_the_set_up():
    async with student_of(lesson_of(TASK), NARROW) as student:
        student.navigator.again()
        student.app.actions.press("freeze")
        assert student.app.state.prompt.last_command.answer.text == SETTING_UP
        await student.press("0")
        assert await student.solve()


@pytest.mark.thorough
@pytest.mark.parametrize("line", ["put x 1", "load 5"])
async def test_a_command_without_its_colon_gets_a_hint(line, monkeypatch):
    monkeypatch.setattr(keyboard, "WORD_PAUSE", float("inf"))
    store = MemoryStore()
    async with student_of(lesson_of(TASK), NARROW, preferences=store) as student:
        app = student.app
        before = app.theme, app.state.display.layout, store.load()
        await student.press(*(key.replace(" ", "space") for key in line), "enter")
        assert NEEDS_COLON in student.text()
        assert (app.theme, app.state.display.layout, store.load()) == before
        assert app.state.frozen
        await student.until(lambda: not any(worker.group == "commands" for worker in app.workers))
        assert not any(server.process.paused for server in app.state.view.servers.values())
        await student.press("s")
        assert await student.solve()


@pytest.mark.thorough
async def test_get_without_its_colon_is_completed():
    async with student_of(lesson_of(TASK), NARROW) as student:
        await student.press("g", "e", "t", "space", "x")
        assert student.app.panels.line.value == "get x"


@pytest.mark.thorough
def test_keys_with_a_pause_between_them_are_shortcuts():
    bare, first, second = keyboard.BareCommand(), Key("s", "s"), Key("t", "t")
    second.time = first.time + 2 * keyboard.WORD_PAUSE
    assert (bare.takes(first), bare.takes(second)) == (False, False)


@pytest.mark.thorough
async def test_a_step_ignores_the_saved_layout_and_saves_none():
    store = MemoryStore()
    store.save("layout", "logs")
    async with student_of(lesson_of(TASK), NARROW, preferences=store) as student:
        state = student.app.state
        assert state.display.layout == "auto"
        await student.press("u")
        assert state.display.layout != "auto"
        await student.press("s")
        assert (state.display.layout, store.load()[0].layout) == ("auto", "logs")
        await student.type("lesson nope")
        await student.type("lesson off")
        await student.until(lambda: student.navigator is None)
        assert state.display.layout == "logs"
        assert state.prompt.last_command is None  # the error went with the lesson
