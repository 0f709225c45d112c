"""The report of a failure: its lesson, its file, and its commands."""

import shlex

import pytest

from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.lesson import library
from raftviz.model.checkers.properties import PROPERTIES
from raftviz.model.events import Program
from raftviz.script.runner import SERVER_EXITED, Failure
from raftviz.seeds.report import LESSONS, OTHER_LESSON, lesson_for, opening_command, save


def test_every_property_has_a_lesson_that_exists():
    assert set(LESSONS) == set(PROPERTIES.values())
    assert {*LESSONS.values(), OTHER_LESSON} <= set(library.names())


@pytest.mark.parametrize(
    ("what", "lesson"), [("Commit in Own Term", "figure-8"), (SERVER_EXITED, "debugging")]
)
def test_a_failure_has_its_lesson(what, lesson):
    assert lesson_for(Failure(what, "it failed", 1.0)) == lesson


def test_a_shell_passes_the_programs_of_a_command_unchanged():
    odd = """python "my raft.py" --name 'a$b;c'"""
    programs = Trusted((Program(0, odd), Program(2, "./raft")))
    command = opening_command("seed 1.txt", LabOptions(programs=programs, maelstrom=True))
    assert shlex.split(command) == [
        *("raftviz", "play", "seed 1.txt", "--to-failure"),
        *("--program", f"all={odd}", "--program", "2=./raft", "--maelstrom"),
    ]


def test_a_script_is_saved_without_overwriting_anything(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "seed-1.txt").write_text("my notes")
    (tmp_path / "seed-1-2.txt").mkdir()
    (tmp_path / "seed-1-3.txt").symlink_to("elsewhere")
    assert save("kill 1\n", "seed-1") == "seed-1-4.txt"
    assert save("kill 1\n", "seed-1") == "seed-1-4.txt"
    assert save("kill 2\n", "seed-1") == "seed-1-5.txt"
    assert (tmp_path / "seed-1.txt").read_text() == "my notes"
    assert (tmp_path / "seed-1-4.txt").read_text() == "kill 1\n"
    assert not (tmp_path / "elsewhere").exists()
