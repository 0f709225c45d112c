"""Lesson progress: a save loses nothing, and a bad file never stops a lesson."""

import json
from pathlib import Path

import pytest

from raftviz.lesson.progress import MAX_BYTES, LessonProgress, ProgressStore

HALF = LessonProgress("Two", frozenset({"One", "Two"}), {"One": 1})


def test_saved_progress_is_loaded(tmp_path: Path) -> None:
    file = tmp_path / "new folder" / "lessons.json"
    ProgressStore(file).save("a", HALF)
    ProgressStore(file).save("b", LessonProgress("Three"))
    assert ProgressStore(file).load("a") == HALF
    assert ProgressStore(file).load("c") == LessonProgress()
    assert [one.name for one in file.parent.iterdir()] == ["lessons.json"]


def test_the_mark_says_how_much_is_done() -> None:
    assert HALF.mark(["One", "Two", "Three"]) == "2/3"
    assert HALF.mark(["One", "Two"]) == "✓"
    assert HALF.mark(["Three"]) == ""


def test_unknown_entries_and_fields_survive_a_save(tmp_path: Path) -> None:
    file = tmp_path / "lessons.json"
    other = {"version": 2, "b": {"at": "One", "done": [], "answers": {}, "seconds": 12.5}}
    file.write_text(json.dumps(other | {"a": {"done": ["Removed"], "note": "ask"}}))
    assert ProgressStore(file).load("b") == LessonProgress("One")
    ProgressStore(file).save("a", HALF)
    entry = {"at": "Two", "done": ["One", "Removed", "Two"], "answers": {"One": 1}, "note": "ask"}
    assert json.loads(file.read_text()) == other | {"a": entry}
    assert list(tmp_path.iterdir()) == [file]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"])
def test_a_file_saved_by_an_editor_is_read(encoding: str, tmp_path: Path) -> None:
    file = tmp_path / "lessons.json"
    text = json.dumps({"b": {"at": "Café", "done": ["One"]}}, indent=2, ensure_ascii=False)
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
    "entry of another type": b'{"a": 1}',
    "field of another type": b'{"a": {"at": 1}}',
    "step of another type": b'{"a": {"done": [["One"]]}}',
    "infinite answer": b'{"a": {"at": "", "done": [], "answers": {"One": 1e999}}}',
}


@pytest.mark.parametrize("content", UNUSABLE.values(), ids=UNUSABLE)
def test_content_that_a_save_cannot_keep_is_backed_up(content: bytes, tmp_path: Path) -> None:
    file, earlier = tmp_path / "lessons.json", tmp_path / "lessons.json.1.bak"
    file.write_bytes(content)
    earlier.write_text("earlier")
    assert ProgressStore(file).load("a") == LessonProgress()
    ProgressStore(file).save("a", HALF)
    ProgressStore(file).save("c", HALF)
    assert ProgressStore(file).load("a") == HALF
    backups = {path.name: path.read_bytes() for path in tmp_path.iterdir() if path != file}
    assert backups == {earlier.name: b"earlier", "lessons.json.2.bak": content}


def test_the_oldest_lessons_move_to_a_backup_at_the_size_limit(tmp_path: Path) -> None:
    progress, large = (
        ProgressStore(tmp_path / "lessons.json"),
        LessonProgress("x" * (MAX_BYTES // 3)),
    )
    for name in "abc":
        progress.save(name, large)
    assert (tmp_path / "lessons.json").stat().st_size <= MAX_BYTES
    assert (progress.load("a"), progress.load("c")) == (LessonProgress(), large)
    backup = ProgressStore(tmp_path / "lessons.json.1.bak")
    assert backup.load("a") == backup.load("b") == large


@pytest.mark.parametrize("failing_mode", ["rb", "w"])
def test_an_io_error_leaves_the_file_unchanged(failing_mode, tmp_path, monkeypatch) -> None:
    file, real_open = tmp_path / "lessons.json", Path.open
    file.write_text('{"a": 1, "b": {"at": "One"}}')

    def failing_open(path, mode="r", *args, **kwargs):
        if mode == failing_mode:
            raise OSError("input/output error")
        return real_open(path, mode, *args, **kwargs)

    monkeypatch.setattr(Path, "open", failing_open)
    ProgressStore(file).save("a", HALF)
    assert file.read_text() == '{"a": 1, "b": {"at": "One"}}'
    assert list(tmp_path.iterdir()) == [file]


def test_a_save_follows_a_symbolic_link(tmp_path: Path) -> None:
    link, target = tmp_path / "lessons.json", tmp_path / "synced.json"
    link.symlink_to(target)
    ProgressStore(link).save("a", HALF)
    assert link.is_symlink()
    assert ProgressStore(target).load("a") == HALF


def test_nothing_is_kept_where_nothing_can_be_written(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    progress = ProgressStore(tmp_path / "file" / "lessons.json")
    progress.save("a", HALF)
    assert progress.load("a") == LessonProgress()
