"""Lesson progress and links that a release wrote still lead to the same steps.

Release 9a1ba67 wrote ``golden/progress/9a1ba67/lessons.json`` with::

    progress = Progress(Path("lessons.json"))
    progress.keep("elections", Reading("Two", frozenset({"One", "Two"}), {"One": 1}))
    progress.keep("café", Reading(done=frozenset({"S1 → S2"})))

The following loop wrote the other files. Release 3349094 ran it for all its lessons. Release
9a1ba67 wrote ``course.json`` for ``elections`` and ``own.md``, a copy of its ``majorities.md``::

    for name in names:
        run = LessonRun(load(name), None, None)
        for run.index, step in enumerate(run.lesson.steps):
            run.answer(run.index % 2)
            run.done.add(run.index)
        run.index = 2
        save(name, run.reading)

Releases dc82badc, 348488fd and f3829ddd wrote ``progress.json`` with the same progress in all their
lessons. Release 1a2f8034 writes the same file as dc82badc, and cc7e194c, bfd5c950 and 6cd2897f the
same as f3829ddd.

``version-3/progress.json`` has a quiz whose first question is skipped.

A stored answer is the index of a choice in the release that stored it. ``choices.json`` has the
``choices`` and the ``answer`` of each question of release fa43432b, by lesson and step id. The
earlier releases have their choices in the same order.
"""

import json
import re
import shutil
from itertools import combinations
from pathlib import Path

import pytest

from raftviz.lesson import LessonRun, load
from raftviz.lesson.curriculum.former_questions import as_answered
from raftviz.lesson.ids import former_steps
from raftviz.lesson.saved_progress import SKIPPED, LessonProgress, ProgressStore
from raftviz.web.address import parse_link
from tests.compatibility.renamed_values import with_current_values

GOLDEN = Path(__file__).parent / "golden"
RELEASED = json.loads((GOLDEN / "progress/3349094/lessons.json").read_text())
BY_ID = GOLDEN / "progress/dc82badc/progress.json"
KEPT_WHOLE = [
    pytest.param(file, name, saved, id=f"{file.parent.name} {name}")
    for file in (
        GOLDEN / f"progress/{release}/progress.json" for release in ("348488fd", "f3829ddd")
    )
    for name, saved in json.loads(file.read_text())["lessons"].items()
]
CHOICES = GOLDEN / "progress/fa43432b/choices.json"
QUESTIONS = json.loads(with_current_values(CHOICES.read_text(encoding="utf-8")))

REPLACED_QUESTIONS = {
    "debugging": ["rare-failure"],
    "handing-over": ["graceful-stop"],
    "log-repair": ["consistency-check", "prev-log-index"],
    "lost-disk": ["lost-votes", "waiting", "not-counted", "two-of-three"],
    "members": ["unique-ids"],
    "partitions": ["stale-answer"],
    "pre-vote": ["disruptive-server"],
    "production": ["authentication", "monitoring", "backup"],
    "reads": ["stale-follower", "lease"],
    "wire": ["encoding"],
}
"""The steps that have none of their released choices."""
REPLACED_CHOICES = {
    ("debugging", "who-starts-it", 1),
    ("elections", "request-vote", 2),
    ("handing-over", "distant-leader", 2),
    ("log-repair", "heartbeat-check", 0),
    ("partitions", "minority-client", 2),
    ("reads", "read-index", 2),
    ("timeouts", "no-reply", 0),
    ("timing", "slow-network", 2),
    ("wire", "versions", 2),
}
"""The released choices that the other steps no longer have."""


def still_valid(name, answers):
    """Return the stored answers, by step id, whose choice has not been replaced."""
    return {
        step: choice
        for step, choice in answers.items()
        if step not in REPLACED_QUESTIONS.get(name, ())
        and (name, step, choice) not in REPLACED_CHOICES
    }


def common_words(text, other):
    return len(set(re.findall(r"\w+", text.lower())) & set(re.findall(r"\w+", other.lower())))


def store_beside(golden, folder):
    shutil.copy(GOLDEN / "progress" / golden, folder / "lessons.json")
    return ProgressStore(folder / "progress.json")


def test_progress_opens_and_survives_a_save(tmp_path):
    progress = store_beside("9a1ba67/lessons.json", tmp_path)
    legacy = (tmp_path / "lessons.json").read_bytes()
    progress.save("reads", LessonProgress("One"))
    assert progress.load("elections") == LessonProgress(
        "Two", frozenset({"One", "Two"}), {"One": 1}
    )
    assert progress.load("café") == LessonProgress(done=frozenset({"S1 → S2"}))
    assert (tmp_path / "lessons.json").read_bytes() == legacy


def test_a_stored_skip_stays_a_skip():
    progress = ProgressStore(GOLDEN / "progress/version-3/progress.json").load("quiz")
    assert progress == LessonProgress("two", frozenset({"two"}), {"one": SKIPPED, "two": 1})


def test_progress_has_version_3_only_while_it_holds_a_skipped_question(tmp_path):
    file = Path(shutil.copy(BY_ID, tmp_path))
    store = ProgressStore(file)

    def version_after_saving(lesson, **answers):
        store.save(lesson, LessonProgress(answers=answers))
        return json.loads(file.read_bytes())["version"]

    assert version_after_saving("quiz", one=0) == 2
    assert version_after_saving("quiz", one=0, two=SKIPPED) == 3
    assert version_after_saving("another", one=1) == 3
    assert version_after_saving("quiz") == 2
    assert store.load("elections") == ProgressStore(BY_ID).load("elections")
    assert list(tmp_path.iterdir()) == [file], "no save has needed a backup"


@pytest.mark.parametrize("name", RELEASED)
def test_all_progress_in_a_built_in_lesson_is_migrated(name, tmp_path):
    progress = store_beside("3349094/lessons.json", tmp_path).load(name)
    former = former_steps(name)
    assert former[progress.at] == RELEASED[name]["at"] == list(former.values())[2]
    assert progress.mark(list(former)) == "✓"
    assert {former[step]: choice for step, choice in progress.answers.items()} == (
        RELEASED[name]["answers"]
    )


@pytest.mark.parametrize(("name", "saved"), json.loads(BY_ID.read_text())["lessons"].items())
def test_progress_by_id_leads_to_the_same_steps(name, saved):
    lesson = as_answered(load(name), saved["answers"])
    position = ProgressStore(BY_ID).load(name).position_in(lesson)
    assert LessonProgress.of(lesson, position) == LessonProgress(
        saved["at"], frozenset(saved["done"]), still_valid(name, saved["answers"])
    )


@pytest.mark.parametrize(("file", "name", "saved"), KEPT_WHOLE)
def test_later_progress_keeps_every_step_and_answer(file, name, saved):
    lesson = as_answered(load(name), saved["answers"])
    position = ProgressStore(file).load(name).position_in(lesson)
    progress = LessonProgress.of(lesson, position)
    assert (progress.at, progress.answers) == (saved["at"], saved["answers"])
    assert progress.done >= set(saved["done"])


@pytest.mark.parametrize("name", QUESTIONS)
def test_a_released_answer_keeps_its_meaning_or_is_asked_again(name):
    lesson = load(name)
    for step, released in QUESTIONS[name].items():
        wrong = []  # the released and the current wording of each wrong choice
        for choice, wording in enumerate(released["choices"]):
            run = LessonRun(as_answered(lesson, {step: choice}), None, None)
            run.index = run.resume(LessonProgress(step, frozenset({step}), {step: choice}))
            assert (run.step.id, run.done) == (step, {run.index})
            assert run.asks == (not still_valid(name, {step: choice})), (step, wording)
            if not run.asks:
                question, answer = run.step.question, run.answers[run.index]
                is_right = answer == question.answer
                assert is_right == (choice == released["answer"]), (step, wording)
                if not is_right:
                    wrong.append((wording, question.choices[answer]))
        # Two wrong choices that exchanged their numbers would each resemble the other's past.
        for (old, new), (other_old, other_new) in combinations(wrong, 2):
            as_numbered = common_words(old, new) + common_words(other_old, other_new)
            exchanged = common_words(old, other_new) + common_words(other_old, new)
            assert as_numbered >= exchanged, (step, old, new)


@pytest.mark.parametrize(
    ("name", "file"),
    [("elections", "elections"), ("own.md", str(GOLDEN / "lessons/9a1ba67/majorities.md"))],
    ids=["built-in", "own"],
)
def test_a_lesson_resumes_and_is_then_saved_by_id(name, file, tmp_path):
    store = store_beside("9a1ba67/course.json", tmp_path)
    lesson = as_answered(load(file), store.load(name).answers)
    ids = [step.id for step in lesson.steps]
    released = [ids.index(step_id) for step_id in former_steps(name) or ids]
    position = store.load(name).position_in(lesson)
    assert (position.at, position.done) == (released[2], set(released))
    assert len(position.answers) >= 7
    stored = {ids[index]: n % 2 for n, index in enumerate(released) if lesson.steps[index].question}
    assert LessonProgress.of(lesson, position).answers == still_valid(name, stored)
    store.save(name, LessonProgress.of(lesson, position))
    (tmp_path / "lessons.json").unlink()
    assert store.load(name).at == ids[released[2]]
    assert store.load(name).position_in(lesson) == position


@pytest.mark.parametrize(
    ("link", "step_id"),
    [
        ("?lesson=elections&step=2", "leader-crashes"),
        ("?lesson=elections&step=9", "paused-leader"),
        ("?lesson=replication&step=99", "restart-all"),
        ("?lesson=members&step=7", "unique-ids"),
    ],
)
def test_a_step_number_opens_the_step_that_it_opened_in_the_releases(link, step_id):
    request = parse_link(link)
    assert request.guide.steps[request.step - 1].id == step_id


@pytest.mark.parametrize("name", QUESTIONS)
def test_a_released_link_opens_the_same_step_by_id_and_by_number(name):
    numbered = {str(number): step for number, step in enumerate(former_steps(name), 1)}
    for given, step in ({step: step for step in QUESTIONS[name]} | numbered).items():
        request = parse_link(f"?lesson={name}&step={given}")
        assert request.guide.steps[request.step - 1].id == step
