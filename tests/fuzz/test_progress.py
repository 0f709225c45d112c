"""Fuzzes the progress file: any content can be read and saved over, and none is lost."""

import json

import pytest

from raftviz.lesson.saved_progress import VERSION, LessonProgress, ProgressStore
from tests.fuzz.mutations import JSON, fuzz
from tests.support import sample
from tests.support.cases import slow

ENTRIES = {
    "elections": {"at": "Two", "done": ["One", "Two"], "answers": {"One": 1, "Two": 0}},
    "reads": {"at": "", "done": ["Café"], "answers": {}, "seconds": 12.5},
}
CONTENT = {"version": VERSION, "lessons": ENTRIES}
SAMPLES = [json.dumps(CONTENT).encode(), json.dumps(CONTENT, indent=2, ensure_ascii=False).encode()]
READING = LessonProgress("Three", frozenset({"Three"}), {"Three": 2})


def other_lessons(data):
    content = json.loads(data or b"{}")
    content.pop("version", None)
    entries = content.pop("lessons", {})
    entries.pop("elections", None)
    return json.dumps([content, entries])  # as text, because NaN does not equal itself


@pytest.mark.parametrize("count", [200, slow(sample.size(200_000, one_in=100))])
def test_a_save_over_a_mutated_file_loses_nothing(count, tmp_path):
    file, backup = tmp_path / "progress.json", tmp_path / "progress.json.1.bak"
    progress = ProgressStore(file)

    def save(data):
        file.write_bytes(data)
        done = progress.load("elections").done | READING.done
        progress.save("elections", READING)
        if file.read_bytes() == data:
            assert json.loads(data)["version"] > VERSION
            return "newer"
        assert progress.load("elections") == LessonProgress(READING.at, done, READING.answers)
        if backup.exists():
            assert backup.read_bytes() == data
            backup.unlink()
            return "backed up"
        assert other_lessons(file.read_bytes()) == other_lessons(data)
        return "merged"

    outcomes = fuzz(save, SAMPLES, count, JSON)
    print(outcomes)
    assert min(outcomes["merged"], outcomes["backed up"]) > count / 10
