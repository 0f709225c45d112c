"""``raftviz page --lessons``: what it checks, and what it gives to the build."""

import os

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.lesson.students_copy import students_copy

LESSON = """\
+++
format = 4
title = "Ours"
servers = 1
+++

## Look

```toml
id = "look"
```

Text.
"""
SCENARIO = "#!/usr/bin/env -S raftviz run --servers 1\nwait leader != 0\n"


@pytest.fixture
def course(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    (tmp_path / "course").mkdir()
    return tmp_path / "course"


@pytest.fixture
def page(monkeypatch):
    """Return a function that runs the command, and returns its result and the added texts."""
    added = []
    monkeypatch.setattr("raftviz.web.build.build", lambda *given: added.append(given[-1]))
    return lambda: (CliRunner().invoke(main, ["page", "site", "--lessons", "course"]), added)


@pytest.mark.thorough
def test_lessons_and_scenarios_are_added_as_utf_8_and_other_files_are_not(course, page):
    (course / "ours.md").write_bytes(LESSON.replace("\n", "\r\n").encode("utf-16"))
    (course / "demo.txt").write_text(SCENARIO)
    for name in ("README.md", "slides.pdf", ".#ours.md"):
        (course / name).touch()
    result, added = page()
    assert result.exit_code == 0, result.output
    texts = {"lessons/ours.md": students_copy(LESSON, "ours.md"), "scenarios/demo.txt": SCENARIO}
    assert added == [{**texts, "lessons/course.txt": "ours"}]
    assert result.stderr.count("Skipping") == 2


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("name", "text", "status", "problem"),
    [
        ("slides.pdf", "", 2, "course has no lessons or scenarios"),
        ("elections.md", LESSON, 2, "already uses the name elections"),
        ("off.md", LESSON, 2, "already uses the name off"),
        ("split-vote.txt", SCENARIO, 2, "already uses the name split-vote"),
        ("Week 1.md", LESSON, 2, "Week 1.md: the name becomes part of a link"),
        ("ours.MD", LESSON, 2, "ours.MD: the name becomes part of a link"),
        ("ours.md", LESSON.replace("= 1", "= 99"), 2, "ours.md, line 4"),
        (
            "ours.md",
            LESSON.replace("id =", 'scene = ["expect leader == 7"]\nid ='),
            1,
            "ours.md, line 7",
        ),
        ("demo.txt", SCENARIO + "kil 1", 2, "demo.txt:3:1"),
        ("demo.txt", SCENARIO + "expect leader == 0", 1, "line 3"),
    ],
    ids=lambda value: str(value)[:20],
)
def test_an_unusable_course_is_not_built(course, page, name, text, status, problem):
    (course / name).write_text(text)
    result, added = page()
    assert problem in result.output
    assert (result.exit_code, added, os.listdir()) == (status, [], ["course"])


def test_a_symbolic_link_is_not_published(course, page, tmp_path):
    (tmp_path / "private.md").write_text(LESSON)
    (course / "ours.md").symlink_to(tmp_path / "private.md")
    result, added = page()
    assert "ours.md: a symbolic link" in result.output
    assert not added


@pytest.mark.thorough
def test_images_and_html_get_a_warning(course, page):
    (course / "ours.md").write_text(LESSON + "![A log](log.png) <b>x</b> `![](code.png) <i>`")
    for result in (page()[0], CliRunner().invoke(main, ["lesson", "check", "course/ours.md"])):
        assert "line 7: Look: the image log.png is not shown" in result.output
        assert "the HTML <b> is shown as text" in result.output
        assert (result.exit_code, result.output.count("warning")) == (0, 2)


def test_an_assignment_of_a_teachers_challenges_has_a_link(course):
    challenge = 'par = 1\ntask = "Stop it."\ngoal = "!s1.alive"\nsolution = ["kill 1"]\nid ='
    (course / "ours.md").write_text(LESSON.replace("id =", challenge))
    result = CliRunner().invoke(main, ["quiz", "--assign", "week4", "--lesson", "course/ours.md"])
    assert "  ?homework=week4.challenges&lesson=ours\n" in result.output


@pytest.mark.thorough
def test_only_a_changed_or_failing_file_is_checked_again(course, page):
    (course / "ours.md").write_text(LESSON)
    (course / "demo.txt").write_text(SCENARIO)
    page()
    (course / "demo.txt").write_text(SCENARIO + "expect leader == 0\n")
    for _ in range(2):
        result, _ = page()
        assert result.exit_code == 1
        assert "Checking course/demo.txt" in result.stderr
        assert "Checking course/ours.md" not in result.stderr


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("demo.txt", SCENARIO + 'expect term != "2"'),
        ("ours.md", LESSON.replace("id =", "scene = ['expect term != \"2\"']\nid =")),
    ],
    ids=["script", "lesson"],
)
def test_an_impossible_comparison_only_gets_a_warning(course, page, name, text):
    (course / name).write_text(text)
    result, added = page()
    assert (result.exit_code, len(added)) == (0, 1), result.output
    (line,) = (line for line in result.output.splitlines() if "is never equal" in line)
    assert line.startswith("warning: ")
