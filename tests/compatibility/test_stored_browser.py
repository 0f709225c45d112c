"""What the web page has left in a browser's storage keeps its meaning.

``golden/browser/RELEASE/storage.json`` has the files that the ``Page`` of that release passed to
``keep`` for one answer and one setting, and a note of the tour as ``opening.js`` writes it.

That of cc7e194c also has the answers of ``QUIZZES``, and a hand-in that was downloaded between its
two answers. The files ``tour`` and ``homework CODE`` are as ``page.js`` and ``homework.js`` write
them; only those scripts read them.

That of bfd5c950 has a prediction, a quiz with a skipped question, and a solved challenge.
``history.json`` has the states of those visits' history entries, and that of a walkthrough.

That of 6cd2897f has a prediction, an answer in a quiz, a solved challenge and a setting. Its
``history.json`` also has free play, in which the leader was killed after a write.
"""

import json
from contextlib import closing
from pathlib import Path
from unittest import mock

import pytest

from raftviz.lesson import LessonRun
from raftviz.lesson.saved_progress import SKIPPED, LessonProgress, ProgressStore
from raftviz.presenter.bookmark import Bookmark
from raftviz.presenter.guides.quiz import QuizRecord
from raftviz.web.address import parse_link
from raftviz.web.free_play import is_free_play
from raftviz.web.hand_in import StoredHandIn
from raftviz.web.start import TOUR, Page
from raftviz.web.storage import BrowserStorage, StoredProgress
from tests.compatibility.test_recordings import contains
from tests.raftviz.web.test_free_play import FreePlayTab

GOLDEN = Path(__file__).parent / "golden" / "browser"
QUIZZES = {
    "?quiz=7": {0: 1, 1: 0, 2: 1},
    "?quiz=8&about=elections": {0: 1, 1: 0},
    "?question=possible.v1.f4f349f8d0560b09": {0: 1},
}
"""For each link, the position of the chosen answer on the screen, by the question's index."""
HISTORY = {
    f"{file.parent.name} {visit}": place
    for file in sorted(GOLDEN.glob("*/history.json"))
    for visit, place in json.loads(file.read_text(encoding="utf-8")).items()
}
BOOKMARKS = {visit: place for visit, place in HISTORY.items() if not is_free_play(place)}


def stored_by(release):
    return (GOLDEN / release / "storage.json").read_text(encoding="utf-8")


@pytest.fixture
def storage():
    return BrowserStorage(stored_by("cc7e194c"), lambda name, text: None)


@pytest.mark.parametrize("release", ["f3829ddd", "cc7e194c"])
def test_the_page_reads_progress_settings_and_the_note_of_the_tour(release, tmp_path):
    stored, file = stored_by(release), tmp_path / "progress.json"
    idle_loop = mock.Mock(create_task=lambda coroutine, **options: coroutine.close())
    page = Page("", 80, 24, len, len, lambda: None, kept=stored, progress_file=file, loop=idle_loop)
    progress, step = ProgressStore(file), "leader-crashes"
    assert progress.load("elections") == LessonProgress(step, frozenset({step}), {step: 1})
    note = json.loads(json.loads(stored)["scenes"])
    assert progress.load(TOUR) == LessonProgress(note["at"], frozenset(note["done"]))
    assert page._preferences.load()[0].theme == "colour-blind"


@pytest.mark.parametrize(("link", "answers"), QUIZZES.items())
def test_a_saved_quiz_keeps_its_answers_and_its_place(link, answers, storage, tmp_path):
    quiz = parse_link(link).guide
    run = LessonRun(quiz, None, None)
    record = QuizRecord(quiz, StoredProgress(tmp_path / "progress.json", storage))
    assert record.resume(run, requested=None) == max(answers)
    assert run.answers == answers


def test_a_link_without_a_seed_continues_the_saved_quiz(storage, tmp_path):
    progress = StoredProgress(tmp_path / "progress.json", storage)
    assert parse_link("?quiz&about=elections", progress).quiz_link == "?quiz=8&about=elections"


def test_a_hand_in_keeps_its_answers_and_its_outdated_download(storage, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    request = parse_link("?homework=week3.q12.v1&student=alice")
    hand_in = StoredHandIn(request.homework, request.guide, storage, lambda name, text: None)
    assert hand_in.answers == {0: 1, 1: 2}
    assert hand_in.is_download_outdated


def test_a_skipped_question_stays_skipped(tmp_path):
    storage = BrowserStorage(stored_by("bfd5c950"), lambda name, text: None)
    saved = StoredProgress(tmp_path / "progress.json", storage).load("?quiz=7")
    assert saved.answers == {"majorities-half": 2, "elections-election-restriction": SKIPPED}


def test_a_prediction_and_the_answer_in_a_quiz_are_kept(tmp_path):
    storage = BrowserStorage(stored_by("6cd2897f"), lambda name, text: None)
    progress = StoredProgress(tmp_path / "progress.json", storage)
    assert progress.load("elections").answers == {"old-leader-restarts": 0}
    assert progress.load("?quiz=7").answers == {"majorities-half": 1}


@pytest.mark.parametrize("release", ["bfd5c950", "6cd2897f"])
def test_a_hand_in_keeps_its_solved_challenge(release, tmp_path, monkeypatch):
    storage = BrowserStorage(stored_by(release), lambda name, text: None)
    monkeypatch.chdir(tmp_path)
    request = parse_link("?homework=week4.challenges&student=alice")
    hand_in = StoredHandIn(request.homework, request.guide, storage, lambda name, text: None)
    (solution,) = hand_in.answers.solutions_of(request.guide).values()
    assert [command for _, command in solution.commands] == ["timeout 2", "thaw", "freeze"]


@pytest.mark.parametrize("place", BOOKMARKS.values(), ids=BOOKMARKS)
def test_a_history_entry_keeps_its_whole_bookmark(place):
    bookmark = {name: value for name, value in place.items() if name not in ("link", "student")}
    assert contains(Bookmark.from_json(place).to_json(), bookmark)


def test_a_history_entry_of_free_play_returns_to_its_cluster(tmp_path, monkeypatch):
    with closing(FreePlayTab(tmp_path, monkeypatch)) as tab:
        tab.open("", HISTORY["6cd2897f free play"])
        seed, rate, time, servers = tab.cluster
    assert "lostRun" not in tab.shown
    assert (seed, rate, time) == (7, 0, 0.6333416)
    assert [server.process.alive for server in servers] == [False, True, True]
    assert [server.log.last_index for server in servers] == [2, 2, 2]
