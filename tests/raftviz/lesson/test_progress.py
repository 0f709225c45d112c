"""Lesson progress: a save loses nothing, and a bad file never stops a lesson."""

import json
from pathlib import Path
from unittest import mock

import pytest

from raftviz.lesson import LessonRun, load
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.saved_progress import MAX_BYTES, LessonProgress, Position, ProgressStore
from raftviz.model.view import ClusterView
from raftviz.presenter.guides.reader import ProgressRecord

HALF = LessonProgress("Two", frozenset({"One", "Two"}), {"One": 1})


def test_saved_progress_is_loaded(tmp_path: Path) -> None:
    file = tmp_path / "new folder" / "progress.json"
    ProgressStore(file).save("a", HALF)
    ProgressStore(file).save("b", LessonProgress("Three"))
    assert ProgressStore(file).load("a") == HALF
    assert ProgressStore(file).load("c") == LessonProgress()
    assert [path.name for path in file.parent.iterdir()] == ["progress.json"]


def test_the_mark_says_how_much_is_done() -> None:
    assert HALF.mark(["One", "Two", "Three"]) == "2/3"
    assert HALF.mark(["One", "Two"]) == "✓"
    assert HALF.mark(["Three"]) == ""


def test_unknown_entries_and_fields_survive_a_save(tmp_path: Path) -> None:
    file = tmp_path / "progress.json"
    other = {"b": {"at": "One", "done": [], "answers": {}, "seconds": 12.5}}
    lessons = other | {"a": {"done": ["Removed"], "note": "ask"}}
    file.write_text(json.dumps({"version": 2, "name": "mine", "lessons": lessons}))
    assert ProgressStore(file).load("b") == LessonProgress("One")
    ProgressStore(file).save("a", HALF)
    entry = {"at": "Two", "done": ["One", "Removed", "Two"], "answers": {"One": 1}, "note": "ask"}
    saved = {"version": 2, "name": "mine", "lessons": other | {"a": entry}}
    assert json.loads(file.read_text()) == saved
    assert list(tmp_path.iterdir()) == [file]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"])
def test_a_file_saved_by_an_editor_is_read(encoding: str, tmp_path: Path) -> None:
    file = tmp_path / "progress.json"
    text = json.dumps(
        {"lessons": {"b": {"at": "Café", "done": ["One"]}}}, indent=2, ensure_ascii=False
    )
    file.write_text(text + "\n", encoding, newline="\r\n")
    ProgressStore(file).save("a", HALF)
    assert ProgressStore(file).load("b") == LessonProgress("Café", frozenset({"One"}))


UNUSABLE = {
    "truncated": b'{"b": {"at": "One"',
    "trailing comma": b'{"b": {"at": "One"},}',
    "not an object": b"[1]",
    "null": b"null",
    "not text": b"\xff",
    "nested": b"[" * 100_000,
    "too large": b'{"b": {}}' + b" " * MAX_BYTES + b"more",
    "duplicate key": b'{"b": {"at": "One"}, "b": {}}',
    "entry of another type": b'{"lessons": {"a": 1}}',
    "lessons of another type": b'{"lessons": []}',
    "version of another type": b'{"version": "two"}',
    "field of another type": b'{"lessons": {"a": {"at": 1}}}',
    "step of another type": b'{"lessons": {"a": {"done": [["One"]]}}}',
    "infinite answer": b'{"lessons": {"a": {"answers": {"One": 1e999}}}}',
}


@pytest.mark.parametrize("content", UNUSABLE.values(), ids=UNUSABLE)
def test_content_that_a_save_cannot_keep_is_backed_up(content: bytes, tmp_path: Path) -> None:
    file, earlier = tmp_path / "progress.json", tmp_path / "progress.json.1.bak"
    file.write_bytes(content)
    earlier.write_text("earlier")
    assert ProgressStore(file).load("a") == LessonProgress()
    ProgressStore(file).save("a", HALF)
    ProgressStore(file).save("c", HALF)
    assert ProgressStore(file).load("a") == HALF
    backups = {path.name: path.read_bytes() for path in tmp_path.iterdir() if path != file}
    assert backups == {earlier.name: b"earlier", "progress.json.2.bak": content}


def test_the_oldest_lessons_move_to_a_backup_at_the_size_limit(tmp_path: Path) -> None:
    progress, large = (
        ProgressStore(tmp_path / "progress.json"),
        LessonProgress("x" * (MAX_BYTES // 3)),
    )
    for name in "abc":
        progress.save(name, large)
    assert (tmp_path / "progress.json").stat().st_size <= MAX_BYTES
    assert (progress.load("a"), progress.load("c")) == (LessonProgress(), large)
    backup = ProgressStore(tmp_path / "progress.json.1.bak")
    assert backup.load("a") == backup.load("b") == large


@pytest.mark.parametrize("failing_mode", ["rb", "w"])
def test_an_io_error_leaves_the_file_unchanged(failing_mode, tmp_path, monkeypatch) -> None:
    file, real_open = tmp_path / "progress.json", Path.open
    file.write_text('{"lessons": {"a": 1}}')

    def failing_open(path, mode="r", *args, **kwargs):
        if mode == failing_mode:
            raise OSError("input/output error")
        return real_open(path, mode, *args, **kwargs)

    monkeypatch.setattr(Path, "open", failing_open)
    ProgressStore(file).save("a", HALF)
    assert file.read_text() == '{"lessons": {"a": 1}}'
    assert list(tmp_path.iterdir()) == [file]


def test_a_save_follows_a_symbolic_link(tmp_path: Path) -> None:
    link, target = tmp_path / "progress.json", tmp_path / "synced.json"
    link.symlink_to(target)
    ProgressStore(link).save("a", HALF)
    assert link.is_symlink()
    assert ProgressStore(target).load("a") == HALF


def test_nothing_is_kept_where_nothing_can_be_written(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    progress = ProgressStore(tmp_path / "file" / "progress.json")
    progress.save("a", HALF)
    assert progress.load("a") == LessonProgress()


def test_a_file_of_a_newer_version_is_left_alone(tmp_path):
    file, text = tmp_path / "progress.json", '{"version": 4, "lessons": {"a": {"at": "One"}}}'
    file.write_text(text)
    ProgressStore(file).save("a", HALF)
    assert ProgressStore(file).load("a") == LessonProgress()
    assert (file.read_text(), list(tmp_path.iterdir())) == (text, [file])


def test_legacy_progress_is_imported_again_only_after_it_changes(tmp_path):
    legacy, store = tmp_path / "lessons.json", ProgressStore(tmp_path / "progress.json")
    first = {"at": "The leader dies", "done": ["A vote refused"], "answers": {"Two candidates": 1}}
    legacy.write_text(json.dumps({"elections": first}))
    store.save("elections", LessonProgress("minority", frozenset({"minority"}), {"minority": 0}))
    done = frozenset({"election-restriction", "minority"})
    assert store.load("elections") == LessonProgress("minority", done, {"minority": 0})
    legacy.write_text(json.dumps({"elections": first | {"done": ["The leader dies"]}}))
    assert store.load("elections") == LessonProgress(
        "leader-crashes", done | {"leader-crashes"}, {"minority": 0, "split-vote": 1}
    )


@pytest.mark.parametrize("content", UNUSABLE.values(), ids=UNUSABLE)
def test_a_damaged_legacy_file_is_ignored_and_kept(content, tmp_path):
    legacy, store = tmp_path / "lessons.json", ProgressStore(tmp_path / "progress.json")
    legacy.write_bytes(content)
    store.save("a", HALF)
    assert (store.load("a"), legacy.read_bytes()) == (HALF, content)


def lesson_with(*steps, front=""):
    text = "".join(f"## {title}\n```toml\n{keys}\n```\nText.\n" for title, keys in steps)
    return parse("own.md", f'+++\ntitle = "Own"\n{front}\n+++\n{text}', "own.md")


def test_a_legacy_title_finds_its_steps_even_if_titles_are_alike():
    lesson = lesson_with(("Why", ""), ("Why?", ""), ("Again", ""), ("Again", ""))
    position = LessonProgress("Why?", frozenset({"Again", "Removed"})).position_in(lesson)
    assert position == Position(1, {2, 3}, {})


def test_progress_survives_conversion_to_format_2_and_then_new_titles_and_steps():
    saved = LessonProgress.of(lesson_with(("One", ""), ("Two", "")), Position(1, {1}, {}))
    converted = lesson_with(("One", 'id = "a"'), ("Two", 'id = "b"'), front="format = 2")
    saved = LessonProgress.of(converted, saved.position_in(converted))
    steps = ("Two", 'id = "new"'), ("First", 'id = "a"'), ("Second", 'id = "b"')
    assert saved.position_in(lesson_with(*steps, front="format = 2")) == Position(2, {2}, {})


def test_two_terminals_in_one_lesson_keep_each_others_answers(tmp_path):
    store, lesson = ProgressStore(tmp_path / "progress.json"), load("elections")
    asking = [index for index, step in enumerate(lesson.steps) if step.question]
    runs = [LessonRun(lesson, mock.Mock(), ClusterView()) for _ in range(2)]
    records = [ProgressRecord(store) for _ in runs]
    for record, run in zip(records, runs, strict=True):
        record.resume(run, None)
    for record, run, index in zip(records, runs, asking, strict=False):
        run.start_at(index)
        run.answer(1)
        record.save(run, is_finished=False)
    assert store.load("elections").position_in(lesson).answers == dict.fromkeys(asking[:2], 1)
    runs[0].ask_again()
    records[0].save(runs[0], is_finished=False)
    assert store.load("elections").position_in(lesson).answers == {asking[1]: 1}
