"""A build of the page makes only what has changed, and never reuses a stale result."""

import io
import json
import os
import shutil
from zipfile import ZipFile

import pytest

from raftviz.lesson import library
from raftviz.web.incremental import cache, films
from raftviz.web.incremental.cache import BuildCache, program_digest
from raftviz.web.incremental.content import with_content

COMPOSED = ["core-challenges", "core-quiz"]


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lesson", "old", "new", "recorded"),
    [
        ("reads", " the ", " a ", ["reads"]),
        ("tour", " the ", " a ", ["tour"]),
        ("elections", " follower ", " server ", [*COMPOSED, "elections"]),
        ("elections", 'title = "', 'title = "On ', [*COMPOSED, "elections", "tour"]),
    ],
)
def test_a_change_records_only_the_lessons_that_show_it(
    lesson, old, new, recorded, tmp_path, monkeypatch
):
    lessons = shutil.copytree(library.folder(), tmp_path / "lessons")
    calls = []

    def record_lesson(name):
        calls.append(name)
        return {"all": json.dumps({name: []}).encode()}

    def build():
        calls.clear()
        films.record(str(tmp_path), str(tmp_path / "cache"), "program")
        return (tmp_path / "all.film").read_bytes()

    monkeypatch.setattr(library, "folder", lambda: lessons)
    monkeypatch.setattr(films, "_record_lesson", record_lesson)
    first = build()
    file = lessons / f"{lesson}.md"
    file.write_bytes(file.read_bytes().replace(old.encode(), new.encode(), 1))
    assert build() == first
    assert sorted(calls) == recorded


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("name", "is_program"),
    [
        ("raftviz/tui/app.py", True),
        ("raftviz/text_search/glossary.toml", True),
        ("raftviz/scenarios/__init__.py", True),
        ("raftviz/scenarios/demo.txt", False),
        ("raftviz/lessons/ours.md", False),
    ],
)
def test_a_file_either_changes_the_program_or_is_added_to_its_archive(name, is_program, tmp_path):
    write(tmp_path / name, "before")
    before = program_digest([tmp_path / "raftviz"])
    write(tmp_path / name, "after")
    assert (program_digest([tmp_path / "raftviz"]) != before) == is_program
    archive = ZipFile(io.BytesIO(with_content(b"", tmp_path)))
    assert archive.namelist() == ([] if is_program else [name])


def test_a_damaged_result_or_that_of_another_program_is_not_used(tmp_path):
    results = BuildCache(tmp_path, "program")
    results.store(["input"], {"name": b"contents"})
    assert results.load(["input"]) == {"name": b"contents"}
    assert BuildCache(tmp_path, "another").load(["input"]) is None
    [file] = tmp_path.iterdir()
    file.write_bytes(file.read_bytes().replace(b"contents", b"CONTENTS"))
    assert results.load(["input"]) is None


def test_a_cache_that_cannot_be_written_does_not_fail_the_build(tmp_path):
    (tmp_path / "file").touch()
    assert BuildCache(tmp_path / "file", "program").reuse([], lambda: {"a": b""}) == {"a": b""}


def test_the_least_recently_used_result_is_deleted(tmp_path, monkeypatch):
    monkeypatch.setattr(cache, "MAX_BYTES", 2500)
    results = BuildCache(tmp_path, "program")
    result = {"name": bytes(1000)}
    results.store(["used"], result)
    results.store(["unused"], result)
    for file in tmp_path.iterdir():
        os.utime(file, (0, 0))
    results.load(["used"])
    results.store(["new"], result)
    assert [results.load([name]) for name in ("used", "unused", "new")] == [result, None, result]
