"""Subjects, notices, concealment, summaries and quizzes, played by keys on a real lab."""

from dataclasses import replace

import pytest

from raftviz.api.lab import Answer
from raftviz.commands.language import CommandText
from raftviz.lesson import Lesson, LessonRun, Question, Step, load
from raftviz.lesson.proof import Proof
from raftviz.lesson.quiz.questions import compose, eligible
from raftviz.lesson.saved_progress import LessonProgress, ProgressStore
from raftviz.lesson.watched_run import WatchedRun
from raftviz.model.events import Verdict
from raftviz.presenter.buttons import task_needs
from raftviz.presenter.guides.proofs import ProofPlayback
from raftviz.presenter.guides.solutions import WORKERS
from raftviz.viewer.concealment import concealed
from raftviz.viewer.user import CommandStatus
from raftviz.web.menus import Menus
from tests.gallery.student import student_of
from tests.raftviz.tui.harness import NARROW, WIDE
from tests.support.cases import slow
from tests.support.fake_lab import Stream

QUESTION = Question("Does S1 still lead?", ("No.", "Yes."), 1, "Four are a majority.")
STEP = Step(
    "A follower crashes",
    "S1 leads.",
    "Explained.",
    leader=1,
    scene=("freeze",),
    question=QUESTION,
    task="Kill S2.",
    goal="!s2.alive",
    solution=("kill 2",),
    subject="leader, S2 index 1",
    id="crash",
)
LESSON = Lesson(
    "x", "Sample", 5, 0.1, (STEP,), "Log", is_strict=True, summary=("One.",), reading="§5.3"
)


@pytest.mark.thorough
async def test_a_step_from_its_subject_through_a_mistake_to_the_summary():
    async with student_of(LESSON, NARROW) as student:
        state = student.app.state
        assert (state.lesson.subject.servers, state.lesson.subject.entries) == ({1}, {(2, 1)})
        assert "N back" not in student.text()
        assert "next step: " not in student.text(), "the preview could answer the question"
        await student.press("b")
        assert "next step: " not in student.text(), "nobody is stepping"
        await student.type("step")
        assert ": step  ✓" in student.text()
        assert "next step: " in student.text()
        await student.type("freeze")
        assert ": freeze" not in student.text()
        await student.type("kill 3")
        assert "s reset" in student.box
        await student.press("s")
        assert "s reset" not in student.box
        assert "✓ B Yes." in student.box, "the reset keeps the answer"
        await student.solve()
        assert "Explained." in student.box
        await student.type("restart 2")
        assert "s reset" in student.box, "the explanation describes an earlier moment"
        await student.press("n")
        for expected in ("Summary", "One.", "Further reading: §5.3"):
            assert expected in student.box
        assert not state.lesson.subject
        await student.press("N")
        assert "Explained." in student.box


@pytest.mark.thorough
async def test_a_sheet_names_what_its_task_needs_unless_that_is_the_puzzle():
    step = replace(STEP, scene=("put y 1", "freeze"), solution=("kill 2", "step"))
    puzzle = replace(step, question=None, conceal=True, id="puzzle")
    async with student_of(replace(LESSON, steps=(step, puzzle)), NARROW) as student:
        assert (student.navigator.sheet.needs, student.navigator.sheet.variables) == ((), {"y"})
        await student.press("b")
        assert student.navigator.sheet.needs == ("kill 2", "step")
        await student.have_shown()
        await student.press("n")
        assert (student.navigator.sheet.step, student.navigator.sheet.needs) == (2, ("step",))


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("move", "solution", "need"),
    [
        ("put", "put y new", "put y new"),
        ("kill", "kill 2", "kill 2"),
        ("kill *", "kill 2", "kill *"),
    ],
)
async def test_a_task_needs_the_solutions_command_where_a_key_would_guess(move, solution, need):
    step = replace(STEP, question=None, moves=(move,), solution=(solution,))
    async with student_of(replace(LESSON, steps=(step,)), NARROW) as student:
        assert student.navigator.sheet.needs == (need,)


async def test_a_move_is_not_needed_again_while_its_answer_is_ahead_of_the_picture():
    step = replace(STEP, question=None, scene=("freeze",), solution=("kill 2", "step"))
    async with student_of(replace(LESSON, steps=(step,)), NARROW) as student:
        state = student.app.state
        assert task_needs(student.run, "", state) == ("kill 2", "step")
        answer = Answer(True, "S2 killed", sequence=state.live.view.sequence + 1)
        state.prompt.last_command = CommandStatus(CommandText("kill 2"), answer)
        assert task_needs(student.run, "", state) == ("step",)


async def test_a_write_by_keys_or_by_buttons_goes_to_the_leader_that_the_task_names():
    step = replace(
        STEP,
        scene=("isolate 1", "timeout 2", "wait leader == 2", "freeze", "put x 1 @1"),
        question=None,
        goal="s1.last_index > start.s1.last_index",
        moves=("put * * @1",),
        solution=("put x 2 @1",),
    )
    async with student_of(replace(LESSON, servers=3, steps=(step,)), NARROW) as student:
        menus = Menus(student.app.state, student.app.actions.gestures)
        menus.open("put")
        rows = menus.describe(in_lesson=True)["groups"][""]
        assert [button.argument for button, *_ in rows if button.is_primary] == ["put x 2 @1"]
        await student.press("w", "enter")
        assert student.app.state.prompt.last_command.text == "put x 2 @1"


@pytest.mark.thorough
async def test_a_narrow_footer_offers_the_time_keys_that_the_solution_needs():
    worded = replace(STEP, question=None, task="Kill S2, and press neither `.` nor Space.")
    stepped = replace(STEP, question=None, solution=("kill 2", "step"))
    async with student_of(replace(LESSON, steps=(worded, stepped)), NARROW) as student:
        footer = student.text().splitlines()[-1]
        assert ". step" not in footer
        assert "Space run" in footer
        await student.have_shown()
        await student.press("n")
        footer = student.text().splitlines()[-1]
        assert ". step" in footer
        assert "Space run" in footer


@pytest.mark.slow
async def test_a_class_is_offered_a_reset_and_stays_on_its_slide():
    async with student_of(LESSON, NARROW, in_class=True) as student:
        await student.press(*"nnnn")
        await student.type("kill 3")
        assert "s reset" in student.box
        await student.press("s")
        assert "Kill S2." in student.box
        await student.type("kill 2")
        assert "goal reached" in student.box


@pytest.mark.thorough
async def test_a_concealed_fault_is_on_no_panel_until_the_goal():
    faults = "break vote-twice in 3", "disk 3 slow 5ms", "clock 3 x1.5", "isolate 4", "wait 100ms"
    step = replace(STEP, scene=(*faults, "freeze"), conceal=True, question=None)
    marks = "BROKEN", "vote-twice", "minority", "×1.5", "cut", "isolate", "slow"
    async with student_of(replace(LESSON, steps=(step,)), WIDE) as student:

        def seen():
            history = student.app.state.shown.history.everything
            picture = student.text().rpartition("\n")[0]
            return "\n".join((picture, *(line.text for line in history))).replace("slower", "")

        for keys in ("3", "tab"), ("tab",), ("comma",), ("escape",), ("o",), ("escape",):
            await student.press(*keys)
            assert [mark for mark in marks if mark in seen()] == [], seen()
        await student.solve()
        assert [mark for mark in marks if mark not in seen()] == []


def is_proved(student):
    return not any(worker.group == WORKERS for worker in student.app.workers)


@pytest.mark.thorough
async def test_the_verdict_does_not_wait_for_the_proof_and_n_moves_on(monkeypatch):
    monkeypatch.setattr(ProofPlayback, "pause", 60.0)
    quiz = compose(eligible([LESSON, replace(LESSON, name="y")]))
    async with student_of(quiz, NARROW) as student:
        await student.press("a")
        await student.until(lambda: student.run.ready and not student.run.asks)
        await student.press("0")
        for expected in ("× A No.", "✓ B Yes.", QUESTION.why, "plays the proof", "s replay"):
            assert expected in student.box
        assert ": kill 2  …" in student.text(), "the proof shows the command that is to come"
        assert student.app.state.view.servers[2].process.alive
        await student.press("n")
        assert (student.run.index, student.run.done) == (1, {0})
        await student.until(lambda: is_proved(student))
        assert student.app.state.view.servers[2].process.alive


@pytest.mark.thorough
@pytest.mark.parametrize("in_class", [False, slow(True)])
async def test_a_quiz_judges_each_answer_and_then_proves_it(in_class, monkeypatch):
    monkeypatch.setattr(ProofPlayback, "pause", 0.0)
    quiz = compose(eligible([LESSON, replace(LESSON, name="y", topic="Disk")]), "Quiz, seed 7")
    async with student_of(quiz, NARROW, in_class=in_class) as student:
        assert "seed 7" in student.text()
        for letter, verdict in ("a", "× A No."), ("b", "✓ B Yes."):
            await student.type("kill 4")
            await student.press(letter)
            if in_class:
                assert f"► {letter.upper()}" in student.box
                assert QUESTION.why not in student.box
                await student.press("n")
            assert QUESTION.why in student.navigator.sheet.text
            await student.until(lambda: is_proved(student))
            await student.press("b")
            assert verdict in student.box
            servers = student.app.state.view.servers.values()
            assert [server.id for server in servers if not server.process.alive] == [2]
            await student.press("n")
        for expected in ("1 of 2 correct", "Log 0/1", "Disk 1/1", "Lessons to revisit: x."):
            assert expected in student.box


@pytest.mark.thorough
async def test_a_disturbed_proof_jumps_to_its_end(monkeypatch):
    monkeypatch.setattr(ProofPlayback, "pause", 0.0)
    step = replace(STEP, scene=("rate 1/1000",), goal="leader > 1", solution=("kill 1",))
    quiz = compose(eligible([replace(LESSON, steps=(step,))]), "Quiz, seed 123456")
    play, is_unwatched = Proof.play, []

    async def note_and_play(proof):
        is_unwatched.append(student.app.state.lesson.is_setting_up)
        return await play(proof)

    monkeypatch.setattr(Proof, "play", note_and_play)
    async with student_of(quiz, NARROW) as student:
        assert "seed 123456" in student.text().splitlines()[0]
        await student.press("b")
        await student.until(lambda: not student.app.state.view.servers[1].process.alive)
        await student.press("space")
        await student.until(lambda: is_proved(student))
        assert student.app.state.view.leader not in (None, 1)
        assert "interrupted" not in student.box
        assert is_unwatched == [False, True], "only the jump to the end is not animated"
        assert not student.app.state.lesson.is_setting_up


@pytest.mark.parametrize(("name", "shown"), [("Election Safety", True), ("Stable Storage", False)])
def test_a_verdict_that_names_the_broken_rule_is_concealed(name, shown):
    assert (concealed(Stream().event(Verdict(name, "§5", "Violated."))) is not None) is shown


@pytest.mark.thorough
async def test_a_skipped_question_of_a_quiz_is_not_marked_as_done(monkeypatch):
    monkeypatch.setattr(ProofPlayback, "pause", 0.0)
    async with student_of(compose(eligible([LESSON])), NARROW) as student:
        await student.press("n", "n")
        await student.until(lambda: student.run.goal_met)
        await student.press("j")
        assert f"   1  {QUESTION.text}" in student.text()
        assert student.run.done == set()


@pytest.mark.thorough
async def test_the_picture_stays_while_a_proof_restores_its_scene(monkeypatch):
    play, screens = LessonRun.play, []

    async def play_and_look(run, lines):
        for line in lines:
            await play(run, [line])
            student.app.panels.repaint()
            screens.append(student.text())

    monkeypatch.setattr(ProofPlayback, "pause", 0.0)
    running = replace(LESSON, steps=(replace(STEP, scene=("put a 1",)),))
    async with student_of(compose(eligible([running])), NARROW) as student:
        monkeypatch.setattr(WatchedRun, "play", play_and_look)
        await student.press("b")
        await student.until(lambda: is_proved(student))
        await student.press("0")
        assert "crashed" in student.text()
    assert screens
    for screen in screens:
        assert "★ LEADER" in screen
        assert "✓ B Yes." in screen


@pytest.mark.thorough
async def test_the_core_quiz_keeps_a_former_question_that_has_a_saved_answer(tmp_path):
    progress = ProgressStore(tmp_path / "progress.json")
    progress.save("core-quiz", LessonProgress("question-1", {"question-1"}, {"question-1": 1}))
    async with student_of(load("core-quiz"), NARROW, progress=progress) as student:
        assert "✓ C The leader's messages reset its timer." in student.box
        await student.press("j", "2", "enter")
        assert "If S3 times out first" in student.box
        await student.answer(student.run.step.question.answer)
    saved = progress.load("core-quiz")
    assert saved.answers == {"question-1": 1, "question-2": 5}
    async with student_of(load("core-quiz"), NARROW, progress=progress) as student:
        assert student.run.reading == saved
