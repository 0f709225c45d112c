"""What a sheet, a homework's file and a web page give to students has nothing of the teacher's."""

import io
import re
import shlex
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from raftviz.model.events import StepTaught
from raftviz.recording.chapters import read
from raftviz.web.build import RECORDING, _static_files
from tests.raftviz.cli.test_main import raftviz
from tests.support.deadline import DEADLINE

pytestmark = pytest.mark.usefixtures("no_zygote")

LESSON = '''\
+++
format = 4  # SECRET in the front matter
title = "Mine"
servers = 3
+++

## A new leader

```toml
id = "new-leader"
leader = 1
Notes = """
SECRET for my eyes"""
task = "Make S2 the leader."
goal = "leader == 2"
moves = ["timeout 2"]
solution = [
    "timeout 2",  # SECRET trick
]
par = 1
```

Find the command. <!-- SECRET
reminder --> ![A log](/home/SECRET/log(1).png)

[//]: # (SECRET remark)
'''
WITH_SPOILERS = (
    LESSON.replace("par =", 'Hints = ["Who may campaign?", "Type `:timeout 2`."]\npar =')
    + "\n---\n\nS2 campaigned first.\n"
)
TEXT_STEP = '\n## The {0}\n\n```toml\nid = "{0}"\n```\n\nOnly text.\n'
ASSIGN = "quiz", "--assign", "week4", "--lesson", "SECRET/mine.md"
SHEET = "quiz", "--sheet", "--questions", "2", "--kinds", "vote"
COPY = Path("week4.challenges.md")


@pytest.fixture(autouse=True)
def original(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    file = Path("SECRET/mine.md")
    file.parent.mkdir()
    file.write_text(LESSON)
    return file


def assert_is_for_students(text):
    assert "Find the command." in text
    assert "SECRET" not in text
    assert "timeout" not in text


def listed_sheets():
    """Return the text of the file to which ``--key`` without a seed refers."""
    return Path(
        re.search(r"; (.*) has the command", raftviz("quiz", "--key").output)[1]
    ).read_text()


def test_only_the_teacher_learns_the_seed_of_a_sheet():
    sheet = raftviz(*SHEET)
    seed = re.search(r"--seed (\d+)", sheet.stderr)[1]
    assert len(seed) > 12
    assert seed not in sheet.stdout
    assert "warning" not in sheet.stderr


def test_a_short_seed_is_not_printed_and_gets_a_warning():
    sheet = raftviz(*SHEET, "--seed", "4711")
    assert "4711" not in sheet.stdout
    assert "students can guess" in sheet.stderr


def test_the_title_of_a_sheet_leads_to_its_key():
    sheets = [raftviz(*SHEET).stdout for _ in range(2)]
    for sheet in sheets:
        title = sheet.partition(",")[0]
        (flags,) = re.findall(f"{title}  raftviz (.*)", listed_sheets())
        assert raftviz(*flags.split()).stdout.startswith(title)
        assert raftviz(*flags.replace("--key", "--sheet").split()).stdout == sheet


def test_a_sheet_that_also_gets_standard_error_has_no_seed():
    command = [sys.executable, "-m", "raftviz", *SHEET]
    sheet = subprocess.check_output(command, stderr=subprocess.STDOUT, text=True, timeout=DEADLINE)
    seed = re.findall(r"--seed (\d+)", listed_sheets())[-1]
    assert "Name: " in sheet
    assert seed not in sheet


def test_the_key_is_named_even_if_the_list_of_sheets_cannot_be_written(original, monkeypatch):
    monkeypatch.setattr("platformdirs.user_data_path", lambda *_, **__: original)
    sheet = raftviz(*SHEET)
    assert sheet.exit_code == 0
    assert "write down the command" in sheet.stderr
    assert sheet.stderr.endswith("--key\n")


def test_homework_is_handed_out_as_a_copy_and_graded_with_the_original(original):
    printed = raftviz(*ASSIGN).stdout
    do, grade = (shlex.split(line) for line in re.findall(r"^  raftviz (.*)", printed, re.M))
    assert_is_for_students(Path(do[-1]).read_text())
    assert "SECRET" not in " ".join(do)
    assert grade[2:4] == ["--lesson", "SECRET/mine.md"]
    assert original.read_text() == LESSON


def test_an_earlier_copy_is_replaced(original):
    raftviz(*ASSIGN)
    original.write_text(LESSON.replace("Mine", "Revised"))
    assert raftviz(*ASSIGN).exit_code == 0
    assert "Revised" in COPY.read_text()


@pytest.mark.parametrize("edit", [lambda _: LESSON, lambda copy: copy + "More.", lambda _: ""])
def test_a_foreign_file_or_an_edited_copy_is_not_replaced(edit):
    raftviz(*ASSIGN)
    text = edit(COPY.read_text())
    COPY.write_text(text)
    result = raftviz(*ASSIGN)
    assert (result.exit_code, result.stdout, COPY.read_text()) == (2, "", text)
    assert f"{COPY} exists" in result.stderr


def test_built_in_challenges_need_no_file_and_are_called_public():
    result = raftviz("quiz", "--assign", "week4", "--lesson", "challenges")
    assert result.exit_code == 0
    assert not COPY.exists()
    assert "are public" in result.stdout
    assert "are public" not in raftviz(*ASSIGN).stdout
    assert "are public" not in raftviz("quiz", "--assign", "week3").stdout


def test_the_copy_for_homework_lacks_the_explanation_and_every_hint(original):
    original.write_text(WITH_SPOILERS)
    raftviz(*ASSIGN)
    assert_is_for_students(COPY.read_text())
    assert "Who may campaign?" not in COPY.read_text()
    assert "S2 campaigned" not in COPY.read_text()


@pytest.mark.parametrize("lesson", ["SECRET/mine.md", "challenges"])
def test_the_teacher_learns_that_help_belongs_in_the_task(lesson):
    printed = raftviz("quiz", "--assign", "week4", "--lesson", lesson).stdout
    assert "leaves out all hints" in printed
    assert "belongs in the task" in printed
    assert (f"put {COPY} into your course folder" in printed) == (lesson != "challenges")


def test_the_teacher_learns_of_each_step_that_homework_leaves_out(original):
    assert raftviz(*ASSIGN).stderr == ""
    original.write_text(LESSON + TEXT_STEP.format("rule") + TEXT_STEP.format("end"))
    result = raftviz(*ASSIGN)
    assert result.exit_code == 0
    assert re.findall(r"step \d.*", result.stderr) == ["step 2: The rule", "step 3: The end"]


def test_a_copy_is_not_assigned():
    raftviz(*ASSIGN)
    result = raftviz("quiz", "--assign", "week5", "--lesson", str(COPY))
    assert (result.exit_code, result.stdout) == (2, "")
    assert "this is a students' copy; name the original" in result.stderr


def test_a_web_page_keeps_them_for_practice_and_names_the_step_to_homework(original, monkeypatch):
    added = {}
    monkeypatch.setattr("raftviz.web.build.build", lambda *given: added.update(given[-1]))
    monkeypatch.setattr("raftviz.cli.course._check_all", lambda files: None)
    original.write_text(WITH_SPOILERS)
    result = raftviz("page", "site", "--lessons", str(original.parent))
    assert "mine.md is for practice" in result.stderr
    assert "put only the students' copy into the folder" in result.stderr
    assert "Type `:timeout 2`." in added["lessons/mine.md"]
    assert "S2 campaigned" in added["lessons/mine.md"]


def test_checking_a_copy_refers_to_the_original():
    raftviz(*ASSIGN)
    result = raftviz("lesson", "check", str(COPY))
    assert result.exit_code == 0
    assert re.search(r"^\? .*check the original", result.stdout, re.M)


def test_a_web_page_gets_the_students_copy(original, monkeypatch):
    added = {}
    monkeypatch.setattr("raftviz.web.build.build", lambda *given: added.update(given[-1]))
    monkeypatch.chdir(original.parent)
    assert raftviz("page", "../site", "--lessons", ".").exit_code == 0
    assert_is_for_students(added["lessons/mine.md"])
    assert added["lessons/course.txt"] == "mine"


def test_a_recording_on_a_web_page_loses_only_its_notes():
    Path("class.txt").write_text('teach Mine One "SECRET"\nwait leader != 0\nput x 1\n')
    assert raftviz("run", "class.txt", "--in-process", "--record", "class.raftviz").exit_code == 0
    recording = Path("class.raftviz")
    (recorded,) = read(io.BytesIO(recording.read_bytes()))
    (published,) = read(io.BytesIO(_static_files(recording)[RECORDING]))
    pairs = zip(recorded.events(), published.events(), strict=True)
    changed = [after.what for before, after in pairs if before != after]
    assert changed == [StepTaught("Mine", "One", notes="")]
    assert replace(published, pieces=[]) == replace(recorded, pieces=[])
    assert not published.ends_abruptly


@pytest.mark.processes
def test_a_recording_on_a_web_page_has_no_path():
    machine = Path("SECRET/words.py").absolute()
    machine.write_text(
        "from raft import StateMachine\n"
        "class Words(StateMachine):\n"
        "    def apply(self, index, command): print(__file__); return b''\n"
        "    def query(self, query): return b''\n"
        "    def snapshot(self): return b''\n"
        "    def restore(self, snapshot): pass\n"
    )
    Path("class.txt").write_text("wait leader != 0\npropose a\n")
    raftviz(
        "run", "class.txt", "--servers=1", f"--machine={machine}:Words", "--record=class.raftviz"
    )
    (published,) = read(io.BytesIO(_static_files(Path("class.raftviz"))[RECORDING]))
    content = repr([list(published.events()), published.marks])
    assert "SECRET" not in content
    assert "…/words.py:Words" in content
    assert "'…/words.py'" in content


def test_a_key_that_resembles_a_path_stays_for_a_visitors_fork():
    Path("class.txt").write_text("wait leader != 0\nput etc/a.txt 1\n")
    raftviz("run", "class.txt", "--in-process", "--record", "class.raftviz")
    (published,) = read(io.BytesIO(_static_files(Path("class.raftviz"))[RECORDING]))
    assert "text='put etc/a.txt 1'" in repr(list(published.events()))
