"""A site has a teacher's lesson either for practice or as homework, and each link says which."""

import json
import shutil
from pathlib import Path

import pytest

from raftviz.exam.homework import Assignment, HandIn, Solution
from raftviz.lesson import library
from raftviz.lesson.curriculum.listing import listed_names
from raftviz.presenter.guides.homework import deliver
from raftviz.web.address import AddressError, corrected_link, parse_link
from raftviz.web.hand_in import StoredHandIn
from raftviz.web.storage import BrowserStorage
from tests.compatibility.test_stored_students_copies import COPY
from tests.raftviz.cli.test_main import raftviz

LESSON = """\
+++
format = 4
title = "Mine"
servers = 1
summary = ["SECRET summary"]
+++

## Stop it

```toml
id = "stop"
par = 1
task = "Stop the server."
goal = "!s1.alive"
hints = ["SECRET hint"]
lost = [{ when = "term > 9", text = "SECRET reason" }]
solution = ["kill 1"]
```

It runs.

---

SECRET explanation
"""
OTHER = LESSON.replace("Stop it", "Another").replace("!s1.alive", "alive == 0")
LINK = "?homework=week4.challenges&lesson=mine&student=amy"
COURSE = Path("course")


class Site:
    """Builds ``COURSE`` without compiling: the links then see the lessons that the page would."""

    def __init__(self, folder, monkeypatch):
        self.texts = {}
        self._folder = folder
        self._monkeypatch = monkeypatch
        monkeypatch.setattr("raftviz.web.build.build", lambda *given: self._install(given[-1]))

    def build(self):
        return raftviz("page", "site", "--lessons", str(COURSE))

    def _install(self, texts):
        self.texts = texts
        lessons = shutil.copytree(library.folder(), self._folder / "lessons")
        for path, text in texts.items():
            (self._folder / path).write_text(text, encoding="utf-8")
        self._monkeypatch.setattr(library, "folder", lambda: lessons)


@pytest.fixture
def site(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr("raftviz.web.incremental.cache.program_digest", lambda _: "unchanged")
    COURSE.mkdir()
    return Site(tmp_path / "program", monkeypatch)


def assign(name="week4", lesson=LESSON, original="mine.md"):
    """Write a students' copy, and move it into the course."""
    Path(original).write_text(lesson)
    assert raftviz("quiz", "--assign", name, "--lesson", original).exit_code == 0
    return Path(shutil.move(f"{name}.challenges.md", COURSE))


def titles(link):
    return [step.title for step in parse_link(link).guide.steps]


def test_a_copy_is_homework_and_neither_it_nor_the_site_has_what_that_withholds(site):
    copy = assign()
    assert "week4.challenges.md is homework" in site.build().stderr
    assert titles(LINK) == titles(LINK.replace("week4", "another-class")) == ["Stop it"]
    assert "SECRET" not in copy.read_text() + "".join(site.texts.values())
    assert not {"mine", "week4.challenges"} & set(listed_names())
    with pytest.raises(AddressError, match="'mine' is homework"):
        parse_link("?lesson=mine")


def test_the_link_of_a_homeworks_lesson_is_not_taken_for_a_typo(site):
    assign(original="timings.md")
    site.build()
    assert corrected_link("?lesson=timings") is None


def test_a_lesson_for_practice_is_no_homework(site):
    (COURSE / "mine.md").write_text(LESSON)
    site.build()
    assert parse_link("?lesson=mine").guide.steps[0].hints
    with pytest.raises(AddressError, match="only for practice; ask your teacher"):
        parse_link(LINK)


@pytest.mark.parametrize(
    ("name", "text"), [("mine.md", OTHER), ("renamed.md", LESSON)], ids=["revised", "renamed"]
)
def test_a_folder_with_the_original_and_its_copy_is_not_built(site, name, text):
    assign()
    (COURSE / name).write_text(text)
    result = site.build()
    assert (result.exit_code, site.texts) == (2, {})
    assert f"move {name} out of the folder" in result.stderr


def test_the_built_in_challenges_stay_both_beside_a_teachers_own_of_that_name(site):
    assign(original="challenges.md")
    site.build()
    built_in = titles("?lesson=challenges")
    assert titles("?homework=week4.challenges&lesson=challenges&student=amy") == ["Stop it"]
    assert titles("?homework=week5.challenges&lesson=challenges&student=amy") == built_in
    assert titles("?homework=week5.challenges&student=amy") == built_in


def test_a_code_opens_the_sites_own_homework_however_the_link_is_written(site):
    assign()
    site.build()
    for lesson in "", "&lesson=", "&lesson=mine", "&lesson=challenges":
        assert titles(f"?homework=Week4.challenges{lesson}&student=amy") == ["Stop it"], lesson


def test_saved_solutions_of_the_built_in_challenges_stay_in_the_download(site):
    assign()
    site.build()
    solutions = {"change-of-leader": Solution(1, ((0.08, "timeout 2"), (0.11, "freeze")))}
    saved = HandIn(Assignment.parse("week4.challenges"), "amy", solutions=solutions)
    storage = BrowserStorage(json.dumps({saved.file_name: saved.serialize()}), keep=print)
    request = parse_link("?homework=week4.challenges&student=amy")
    downloads = {}
    StoredHandIn(request.homework, request.guide, storage, downloads.__setitem__)
    deliver(request.homework)
    assert downloads == {"raftviz-week4.challenges-amy-0-of-1.json": saved.serialize()}


def test_assignments_from_originals_of_one_name_stay_apart(site):
    assign("week4", LESSON)
    assign("week5", OTHER)
    site.build()
    assert titles(LINK) == ["Stop it"]
    assert titles(LINK.replace("week4", "week5")) == ["Another"]
    with pytest.raises(AddressError, match="ask your teacher"):
        parse_link(LINK.replace("week4", "week6"))


def test_a_copy_of_an_earlier_release_is_published_without_its_hints(site):
    shutil.copy(COPY, COURSE)
    assert "week4.challenges.md has hints" in site.build().stderr
    assert titles(LINK) == ["Another leader", "A write"]
    assert "timeout S3" not in "".join(site.texts.values())


def test_an_original_with_the_name_of_a_copy_is_not_published(site):
    (COURSE / "week4.challenges.md").write_text(LESSON)
    result = site.build()
    assert (result.exit_code, site.texts) == (2, {})
    assert "named like a students' copy" in result.stderr
