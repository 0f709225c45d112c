"""After any moves, a reload shows the same step, answers, marks and score. No browser is needed."""

import json
from contextlib import ExitStack
from dataclasses import replace
from itertools import count
from random import Random
from string import ascii_uppercase

import pytest

from raftviz.lesson import load
from raftviz.presenter.bookmark import Bookmark
from raftviz.presenter.navigator import LessonNavigator
from raftviz.tui.recorder.frames import frame_recorder
from raftviz.tui.screens.lessons import step_rows
from raftviz.web.menus import Control
from raftviz.web.start import Page
from tests.support import sample
from tests.support.cases import slow

PHONE = 54, 28
FRAME = 0.5
"""The seconds between two frames, on the recorder's clock. Few frames keep the tests quick."""
QUESTION = "?question=vote.v1.0123456789abcdef"
HOMEWORK = "?homework=week3.q3.v1&student=amy"
CHALLENGES = "?homework=week4.challenges&student=amy"
LINKS = (
    "?lesson=elections",
    "?lesson=core-quiz",
    HOMEWORK,
    "?play=split-vote",
    slow("?lesson=unknown-outcome"),
    slow("?lesson=debugging"),
    slow("?lesson=quiz"),
    slow("?lesson=core-challenges"),
    slow("?lesson=elections&class"),
    slow("?quiz=7"),
    slow("?quiz=7&class"),
    slow(QUESTION),
    slow(CHALLENGES),
    slow("?play=clients"),
    slow("?logs=1 1 2|1 1|1"),
)
RELOADS, MAX_MOVES = 5, 5


class Tab:
    """A tab on a phone. As in a browser, its storage and its history's entry outlast a reload."""

    def __init__(self, folder, monkeypatch):
        self._folders = (folder / str(number) for number in count())
        self._monkeypatch = monkeypatch
        self._running = ExitStack()
        self.files, self.downloads = {}, []
        self.site = folder

    def open(self, link, place=None, size=PHONE, awaited="place"):
        """Load the page, with a file system of its own."""
        self.close()
        home = next(self._folders)
        home.mkdir()
        self._monkeypatch.chdir(home)
        self.shown = {}
        self._is_disturbed = False
        self._recorder = self._running.enter_context(frame_recorder(FRAME))
        self.page = Page(
            link,
            *size,
            draw=len,
            say=len,
            wake=lambda: None,
            keep=self.files.__setitem__,
            kept=json.dumps(self.files),
            download=lambda name, text: self.downloads.append(name),
            show=lambda changes: self.shown.update(json.loads(changes)),
            fetch=lambda name: self.page.fetched((self.site / name).read_bytes()),
            progress_file=home / "progress.json",
            loop=self._recorder.loop,
        )
        self.page.resized(*size, is_picture_only=True)
        self.page.return_to(json.dumps(place))
        self._recorder.follow(self.page.main, lambda: self.page.explorer)
        self._recorder.wait_until(lambda: self.shown.get(awaited))
        self.settle()

    def close(self):
        self._running.close()

    def reload(self):
        place = self.shown["place"]
        student = f"&student={place['student']}" if "student" in place else ""
        self.open(place["link"] + student, place)

    @property
    def guide(self):
        return self.page.explorer.panels.lesson

    @property
    def has_steps(self):
        return isinstance(self.guide, LessonNavigator)

    def settle(self):
        """Wait until the reader has something to do, and the page has shown it."""
        self._recorder.advance()
        self._recorder.wait_until(self._is_at_rest)
        self._recorder.advance()

    def _is_at_rest(self):
        guide = self.guide
        if not self.page.explorer.is_ready:
            return False
        if not self.has_steps:
            return guide.playback.is_at_rest and not guide._visits.is_animating
        return not guide.trail.is_animating and not guide.situation(guide.run).is_playing

    def act(self, action, argument):
        self.page.act(action, argument)
        self.settle()

    def press(self, *names):
        for name in names:
            self.act("press", name)

    def go_to(self, index):
        self._recorder.call(lambda: self.guide.open_step(index))
        self.settle()

    def reach(self, index):
        """Go to a step, unless it is open."""
        if index != self.guide.step_index:
            self.go_to(index)

    def type_solution(self, lines):
        """Give the first commands of the step's solution by hand."""
        self._is_disturbed = True
        for line in self.guide.run.step.solution[:lines]:
            self.act("run", line)

    def show_result(self):
        """Play the step's solution at full speed."""
        self._recorder.call(lambda: self.guide.guide.playback.show_result(self.guide.run))
        self.settle()

    def finish(self):
        """Answer the last question with A, and go on to the ending."""
        self.reach(len(self.guide.lesson.steps) - 1)
        self.act("answer", "A")
        for _ in range(8):
            if self.guide.is_finished:
                return
            self.press("next")
        raise AssertionError(f"no ending after {self.guide.sheet}")

    @property
    def marks(self):
        """The rows of the list of steps."""
        return [row.plain for row in step_rows(self.guide.run)]

    @property
    def choices(self):
        """The marks of the choices on the screen, by letter."""
        sheet = self.guide.sheet
        return {part.letter: part.mark for part in (*sheet.premise, *sheet.prompt) if part.letter}

    @property
    def picture(self):
        servers = self.page.explorer.state.view.servers.values()
        return [(one.process.alive, one.role, one.term, one.log.last_index) for one in servers]

    @property
    def screen(self):
        """The text of the page's terminal."""
        rows = self._recorder.screen()
        return "\n".join("".join(segment.text for segment in row) for row in rows)

    def observe(self):
        """Return what a reload must keep."""
        guide, sheet = self.guide, self.guide.sheet
        seen = {"link": self.shown["place"]["link"], "step": sheet.step}
        if not self.has_steps:
            seen["seed"] = self.page.explorer.state.view.settings.seed
            return seen | {"text": sheet.text, "lines": guide.position}
        seen |= {"answers": dict(guide.run.answers), "marks": self.marks}
        if guide.revisits.is_active:  # its question may have been answered since
            return seen
        seen |= {"title": sheet.title, "choices": self.choices, "dots": sheet.done}
        if guide.is_finished:
            return seen | {"ending": sheet.text}
        if guide.run.holds_goal and guide.run.is_demonstrated and not self._is_disturbed:
            seen |= {"text": sheet.text, "picture": self.picture}
        return seen

    def move_at_random(self, random):
        """Make one move, and return its description."""
        moves = {"next": 8, "back": 2, "again": 1}
        if self.has_steps:
            moves |= {"answer": 6 if self.choices else 0, "jump": 1, "last": 1, "solve": 2}
        (move,) = random.choices(list(moves), list(moves.values()))
        if move == "answer":
            self.act(move, random.choice(list(self.choices)))
        elif move == "solve":
            self.type_solution(random.randint(1, 3))
        elif move in ("jump", "last"):
            steps = len(self.guide.lesson.steps)
            self.go_to(random.randrange(steps) if move == "jump" else steps - 1)
        else:
            self.press(move)
        if self.has_steps:
            self._end_warning(random)
        return move

    def _end_warning(self, random):
        """Confirm or cancel a request for a second press, which no reload needs to keep."""
        if not (self.guide._awaits_second_press or self.guide._asks_to_erase):
            return
        if self.guide._asks_to_erase:
            self.press(random.choice(("again", "next")))
        else:
            self.press("leave" if self.guide.is_finished else "next")


@pytest.fixture
def tab(tmp_path, monkeypatch):
    opened = Tab(tmp_path, monkeypatch)
    yield opened
    opened.close()


def assert_reload_changes_nothing(tab):
    before, downloads = tab.observe(), list(tab.downloads)
    tab.reload()
    after = tab.observe()
    assert {name: after.get(name) for name in before} == before
    assert tab.downloads == downloads


@pytest.mark.thorough
@pytest.mark.parametrize("seed", [1, *map(slow, range(2, 6))])
@pytest.mark.parametrize("link", LINKS)
def test_a_reload_changes_nothing_after_any_moves(tab, link, seed):
    random = Random(f"{link} {sample.seed(seed)}")
    tab.open(link)
    for _ in range(RELOADS):
        for _ in range(random.randint(1, MAX_MOVES)):
            print(tab.move_at_random(random), tab.shown["place"])
        assert_reload_changes_nothing(tab)


def test_the_core_quiz_has_a_menu_of_its_marks_and_keeps_them_and_its_score(tab):
    tab.open("?lesson=core-quiz")
    tab.act("answer", "B")
    tab.press("next", "next", "next", "steps")
    rows = [Control(*control) for control, _, _ in tab.shown["menu"]["groups"][""]]
    assert len(rows) == len(tab.guide.lesson.steps)
    assert rows[0].label.endswith("×")
    assert [row.label[0] for row in rows if row.is_primary] == ["2"]
    tab.act(rows[2].action, rows[2].argument)
    assert (tab.guide.sheet.step, tab.shown["menu"]) == (3, None)
    tab.press("steps")
    tab.act(rows[-1].action, rows[-1].argument)

    tab.finish()
    assert [row[0] for row in tab.marks[:3]] == ["×", " ", " "]
    assert "of 3 correct, 5 not attempted" in tab.guide.sheet.text
    assert_reload_changes_nothing(tab)
    tab.open("?lesson=core-quiz")
    assert tab.marks[0].startswith("×"), "a new visit has the answers too"


def test_a_skipped_question_stays_closed_at_a_new_visit_until_the_answers_are_erased(tab):
    tab.open(QUESTION)
    right = ascii_uppercase[tab.guide.run.step.question.answer]
    tab.press("next", "next")
    tab.open(QUESTION)
    tab.act("answer", right)
    assert "Skipped." in tab.guide.sheet.text
    assert (tab.guide.run.answers, tab.marks[0][0]) == ({0: None}, " ")
    tab.press("next", "again", "again")
    tab.open(QUESTION)
    tab.act("answer", right)
    assert tab.marks[0][0] == "✓"


def test_back_shows_neither_a_proof_as_playing_nor_a_closed_question_as_open(tab):
    tab.open("?lesson=core-quiz")
    assert not tab.shown["sheet"]["isClosed"]
    tab.page.act("answer", "A")
    tab._recorder.wait_until(lambda: "plays the proof" in tab.guide.sheet.text)
    tab.press("next", "back")
    assert tab.guide.sheet.step == 1
    assert "plays the proof" not in tab.guide.sheet.text
    tab.press("back")
    assert set(tab.choices.values()) == {"open"}
    assert tab.shown["sheet"]["isClosed"]


@pytest.mark.thorough
@pytest.mark.parametrize("link", ["?lesson=elections", HOMEWORK, CHALLENGES])
def test_a_reload_keeps_the_ending_and_downloads_nothing(tab, link):
    tab.open(link)
    tab.finish()
    assert len(tab.downloads) == (1 if "homework" in link else 0)
    assert_reload_changes_nothing(tab)


@pytest.mark.thorough
@pytest.mark.parametrize("link", ["?lesson=elections", "?lesson=elections&class"])
def test_a_verdict_returns_with_the_picture_of_its_result(tab, link):
    tab.open(f"{link}&step=leader-crashes")
    scene = tab.picture
    while not tab.guide.sheet.title.startswith("Verdict"):
        tab.act("answer", "A")
        tab.press("next")
    assert tab.picture != scene
    assert_reload_changes_nothing(tab)


@pytest.mark.thorough
@pytest.mark.parametrize("link", [CHALLENGES, slow("?lesson=challenges")])
def test_a_solved_challenge_stays_solved_and_its_solution_is_not_played(tab, link):
    tab.open(link)
    scene = tab.picture
    solve_first_challenge(tab)
    assert_reload_changes_nothing(tab)
    assert "solved earlier" in tab.guide.sheet.text
    assert tab.picture == scene


def solve_first_challenge(tab):
    tab.type_solution(1)
    tab.press("freeze")
    tab._recorder.wait_until(lambda: tab.guide.run.goal_met)
    tab.settle()


@pytest.fixture
def asking_challenge(monkeypatch):
    """Give the first challenge of homework a question."""
    lesson = load("challenges")
    question = replace(load("core-quiz").steps[0].question, is_prediction=False)
    steps = (replace(lesson.steps[0], question=question),)
    monkeypatch.setattr("raftviz.lesson.homework.load", lambda name: replace(lesson, steps=steps))


@pytest.mark.usefixtures("asking_challenge")
def test_homework_keeps_the_answer_to_a_challenges_question(tab):
    tab.open(CHALLENGES)
    tab.act("answer", "B")
    assert_reload_changes_nothing(tab)
    solve_first_challenge(tab)
    tab.reload()
    assert tab.guide.run.answers == {0: 1}
    assert "solved earlier with 1 command" in tab.guide.sheet.text


@pytest.mark.thorough
@pytest.mark.usefixtures("asking_challenge")
def test_a_challenge_whose_question_was_skipped_stays_solved(tab):
    tab.open(CHALLENGES)
    tab.press("next", "next")
    solve_first_challenge(tab)
    for _ in range(2):
        tab.reload()
        assert not tab.guide.run.asks
        assert "solved earlier" in tab.guide.sheet.text
    tab.open(CHALLENGES)
    assert tab.guide.run.asks, "a new visit asks again"
    assert "solved earlier" in tab.guide.sheet.text


@pytest.mark.thorough
def test_the_entry_of_the_tours_ending_opens_there_without_a_film(tab):
    ending = {"link": "?lesson=tour", "hasTourEnded": True}
    tab.open(ending["link"], ending)
    assert tab.guide.sheet.title == "The cluster is yours"
    assert tab.shown["place"] == ending
    tab._recorder.wait_until(lambda: not tab.page.explorer.state.frozen)


@pytest.mark.thorough
def test_an_answered_question_opens_with_the_picture_of_its_proof(tab):
    tab.open("?lesson=core-quiz")
    scene = tab.picture
    tab.act("answer", "A")
    proof = tab.picture
    tab.open("?lesson=core-quiz")
    assert tab.picture == proof != scene


@pytest.mark.thorough
def test_a_walkthrough_from_the_search_keeps_its_scene(tab):
    tab.open("?lesson=elections")
    finder = tab.page.explorer.actions.lessons.finder
    tab._recorder.call(lambda: finder.open_walkthrough("figure-8"))
    tab._recorder.wait_until(lambda: "script" in tab.shown["place"])
    tab.settle()
    tab.press("next")
    sheet, picture = tab.guide.sheet, tab.picture
    tab.reload()
    assert (tab.guide.sheet.step, tab.guide.sheet.text) == (2, sheet.text)
    assert tab.picture == picture


def stored_answers(tab, link):
    return json.loads(tab.files["progress"])["lessons"][link]["answers"]


def test_reset_asks_before_it_erases_a_quiz_and_back_does_not_undo_that(tab):
    tab.open(QUESTION)
    tab.finish()
    score, former_entry = tab.guide.sheet.text, tab.shown["place"]
    assert stored_answers(tab, QUESTION)
    assert "again" in [name for _, _, name, *_ in tab.shown["keys"]]
    for cancel in ("next", "back", "leave"):
        tab.press("again")
        assert "Erase your answers" in tab.guide.sheet.text
        assert [label for label, *_ in tab.shown["steps"]] == ["keep answers", "erase answers"]
        tab.press(cancel)
        assert tab.guide.sheet.text == score
    tab.press("again", "again")
    assert (tab.guide.is_finished, tab.guide.run.answers) == (False, {})
    assert stored_answers(tab, QUESTION) == {}
    tab.open(QUESTION, former_entry)
    assert tab.guide.run.answers == {}


@pytest.mark.thorough
def test_a_held_key_does_not_confirm_the_erasure(tab):
    tab.open(QUESTION)
    tab.finish()
    tab.page.typed("sss")
    tab.settle()
    assert "Erase your answers" in tab.guide.sheet.text


@pytest.mark.thorough_variants
@pytest.mark.parametrize("link", [QUESTION, "?lesson=elections"])
def test_a_skipped_question_gets_no_tick(tab, link):
    tab.open(link)
    question = tab.guide.run.step.question
    while question.why not in tab.guide.sheet.text:
        tab.press("next")
    assert (tab.choices, tab.marks[0][0]) == ({}, " ")
    assert "Skipped." in tab.guide.sheet.text
    assert question.choices[question.answer] in tab.guide.sheet.text


@pytest.mark.thorough
def test_a_finished_lesson_ticks_no_question_whose_answer_it_has_dropped(tab):
    tab.open("?lesson=elections")
    tab.finish()
    tab.open("?lesson=elections")
    assert tab.marks[-1].startswith("●")


@pytest.mark.parametrize("damage", [{}, {"state": 7}, {"state": {"stage": "LATER"}}, {"script": 1}])
def test_another_releases_bookmark_keeps_its_step(damage):
    assert Bookmark.from_json({"step": "one", **damage}) == Bookmark("one")
