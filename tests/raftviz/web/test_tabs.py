"""What the page stores, and how two tabs share it, without a browser."""

import json
import time
from pathlib import Path

from raftviz.exam.homework import Assignment, HandIn, Solution
from raftviz.lesson.homework import SavedAnswers, challenges, merge
from raftviz.lesson.saved_progress import LessonProgress, ProgressStore
from raftviz.web.address import parse_link
from raftviz.web.hand_in import StoredHandIn
from raftviz.web.quizzes import QUIZ_QUESTIONS
from raftviz.web.start import Page
from raftviz.web.storage import BrowserStorage, StoredProgress, StoredSettings
from tests.support.deadline import DEADLINE

WEEK = Assignment("week3", 2, 1)
CHALLENGES = Assignment.parse("week4.challenges")


def stored_hand_in(assignment, folder, files):
    """Return alice's hand-in in a tab whose storage is ``files``, and that tab's copy of it."""
    folder.mkdir(exist_ok=True)
    storage = BrowserStorage(json.dumps(files), files.__setitem__)
    answers = SavedAnswers(HandIn(assignment, "alice"), folder)
    return StoredHandIn(answers, answers.quiz(), storage, lambda name, text: None), storage


def test_a_refused_save_is_repeated_on_the_progress_of_the_other_tab(tmp_path):
    theirs, ours = {}, {}
    other = StoredProgress(tmp_path / "other", BrowserStorage("{}", theirs.__setitem__))
    storage = BrowserStorage("{}", ours.__setitem__)
    progress = StoredProgress(tmp_path / "own", storage)
    other.save("reads", LessonProgress("one"))
    progress.save("elections", LessonProgress("two"))
    storage.update("progress", theirs["progress"], is_refusal=True)
    lessons = json.loads(ours["progress"])["lessons"]
    assert {name: entry["at"] for name, entry in lessons.items()} == {
        "reads": "one",
        "elections": "two",
    }


def test_a_setting_keeps_those_of_another_tab():
    files = {}
    storage = BrowserStorage("{}", files.__setitem__)
    settings = StoredSettings(storage)
    storage.update("settings", 'theme = "light"\n', is_refusal=False)
    settings.save("ascii", True)
    assert 'theme = "light"' in files["settings"]
    assert "ascii = true" in files["settings"]


def test_a_hand_in_restores_what_the_save_of_another_tab_lacks(tmp_path):
    files = {}
    hand_in, storage = stored_hand_in(WEEK, tmp_path, files)
    name = hand_in.answers.path.name
    hand_in.answers.save({0: 1})
    storage.update(name, HandIn(WEEK, "alice", {1: 0}).serialize(), is_refusal=True)
    assert hand_in.answers == HandIn.parse(files[name], WEEK).answers == {0: 1, 1: 0}


def test_a_merge_that_adds_nothing_keeps_the_stored_text():
    solution = Solution(1, ((0.0, "kill 1"),))
    stored = HandIn(CHALLENGES, "alice", solutions={"a": solution, "b": solution})
    own = HandIn(CHALLENGES, "alice", solutions={"b": solution, "a": solution})
    assert merge(stored, own).serialize() == stored.serialize()


def test_a_shorter_solution_outdates_a_download_in_every_tab(tmp_path):
    files = {}
    hand_in, _ = stored_hand_in(CHALLENGES, tmp_path, files)
    answers = hand_in.answers
    quiz = answers.quiz()
    step, move = quiz.items[0].step, (0.0, "kill 1")
    answers.save(solved=(step.id, Solution(step.revision, (move, move))))
    download = answers.deliver(answers.path)
    assert download.name.endswith(f"-alice-1-of-{len(quiz.steps)}-in-2-commands.json")
    assert answers.is_current(download)
    answers.save(solved=(step.id, Solution(step.revision, (move,))))
    assert not answers.is_current(download)
    assert stored_hand_in(CHALLENGES, tmp_path / "other", files)[0].is_download_outdated


class Tab:
    """A page on a phone, whose saves go to ``files``."""

    def __init__(self, link, files, folder, step=""):
        self.shown = {}
        self.page = Page(
            *(link, 54, 28, len, len, lambda: None, files.__setitem__, json.dumps(files)),
            show=lambda changes: self.shown.update(json.loads(changes)),
            progress_file=folder / "progress.json",
        )
        self.page.resized(54, 28, is_picture_only=True)
        self.page.return_to(json.dumps({"step": step}))  # all that 0.19 kept in the history
        self.until(lambda: self.shown.get("place") and self.navigator.run.ready)

    @property
    def navigator(self):
        return self.page.explorer.panels.lesson

    @property
    def text(self):
        return self.navigator.sheet.text

    @property
    def notice(self):
        return self.shown["notice"]["text"]

    def until(self, holds):
        deadline = time.monotonic() + DEADLINE
        while not holds():
            assert time.monotonic() < deadline, self.shown
            time.sleep(self.page.turn() / 1000)

    def finish(self):
        """Leave the last step, which is answered."""
        self.until(lambda: any(name == "next" for _, _, name, *_ in self.shown["steps"]))
        self.page.act("press", "next")
        self.until(lambda: self.navigator.is_finished)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.page.act("quit", "")
        while self.page.turn() >= 0:
            pass
        self.page.loop.close()


def test_the_ending_stops_naming_a_file_that_lacks_another_tabs_answer(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    link, earlier = f"?homework={WEEK}", HandIn(WEEK, "alice", {1: 0})
    last_step = SavedAnswers(earlier, tmp_path).quiz().steps[1].id
    files = {earlier.file_name: earlier.serialize()}
    with Tab(f"{link}&student=Alice", files, tmp_path, last_step) as tab:
        place = tab.shown["place"]
        assert (place["link"], place["step"], place["student"]) == (link, last_step, "alice")
        tab.finish()
        assert f"Download requested: `{Path(earlier.file_name).stem}-1-of-2.json`" in tab.text
        tab.page.stored(earlier.file_name, HandIn(WEEK, "alice", {0: 1, 1: 0}).serialize())
        tab.until(lambda: tab.shown["homework"]["isDownloadOutdated"])
        assert ".json" not in tab.text
        tab.page.act("download", "")
        tab.until(lambda: "alice-complete.json" in tab.text)


def test_a_screenshot_is_not_said_to_be_saved(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Tab("?lesson=elections", {}, tmp_path) as tab:
        tab.page.act("enter", "screenshot")
        tab.until(lambda: ".svg" in tab.notice)
        assert tab.notice.startswith("download requested: raftviz-")
        assert "Downloads" not in tab.notice


def test_another_tabs_answer_ends_the_request_to_confirm(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Tab(f"?homework={WEEK}&student=alice", {}, tmp_path) as tab:
        tab.page.act("answer", "A")
        tab.until(lambda: "the answer is then final" in tab.notice)
        theirs = HandIn(WEEK, "alice", {0: 1})
        tab.page.stored(theirs.file_name, theirs.serialize())
        tab.until(lambda: any(label == "next question" for label, *_ in tab.shown["steps"]))
        assert tab.notice == ""


def test_a_challenge_is_solved_after_a_reload(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    step = challenges(None).items[0].step
    solution = Solution(step.revision, ((0.0, "kill 1"), (0.0, "kill 2")))
    earlier = HandIn(CHALLENGES, "alice", solutions={step.id: solution})
    files = {earlier.file_name: earlier.serialize()}
    link = f"?homework={CHALLENGES}&student=alice"
    with Tab(link, files, tmp_path, challenges(None).steps[0].id) as tab:
        assert "solved earlier with 2 commands" in json.dumps(tab.shown["sheet"])


def test_a_quiz_without_a_seed_resumes_an_unfinished_one_about_the_same_lessons(tmp_path):
    progress = ProgressStore(tmp_path / "progress.json")

    def answer(link, questions):
        steps = parse_link(link).guide.steps[:questions]
        progress.save(link, LessonProgress(answers={step.id: 0 for step in steps}))

    first, second = "?quiz=100001", "?quiz=100002&about=elections"  # no random seed is this large
    answer(first, 3)
    answer(second, 1)
    answer("?quiz=100003", QUIZ_QUESTIONS)
    answer("?quiz=100004", 0)
    assert parse_link("?quiz", progress).quiz_link == first
    assert parse_link("?quiz&about=elections", progress).quiz_link == second
    assert parse_link("?quiz=7", progress).quiz_link == "?quiz=7"
    assert parse_link("?quiz&class", progress).quiz_link != first
    answer(second, QUIZ_QUESTIONS)
    assert parse_link("?quiz&about=elections", progress).quiz_link != second
