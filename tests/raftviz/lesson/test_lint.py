"""``raftviz lesson check`` warns of a step that has become text, and of commands that fail."""

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.lesson import LessonError, load
from raftviz.lesson.library import find, names
from raftviz.lesson.lint import lost_steps, unusable_commands
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.rehearsal import why_unchecked

FRONT = '+++\ntitle = "T"\nservers = 3\n+++\n'
FIRST = f"{FRONT}## First\n\nSome text.\n\n"
"""A lesson of eight lines, whose step begins on line 5."""
SECOND = 'id = "second"\n[question]\ntext = "Why?"\nchoices = ["a", "b"]\nanswer = 2\nwhy = "So."'
LOST_TOML = "the TOML from line 11 on is shown as text, and has no effect; expected one "


def check(folder, text):
    (folder / "mine.md").write_text(text, encoding="utf-8")
    result = CliRunner().invoke(main, ["lesson", "check", str(folder / "mine.md"), "--seeds", "0"])
    return result.exit_code, result.stdout.splitlines()


def with_block(block, text="Some text."):
    return f"{FRONT}## First\n```toml\n{block}\n```\n{text}\n"


def command_warnings(block, text="Some text."):
    [step] = parse("mine", with_block(block, text), "mine.md").steps
    return list(unusable_commands(step))


def test_check_warns_of_a_step_under_a_subheading(tmp_path):
    status, (mark, warning) = check(tmp_path, f"{FIRST}### Second\n```toml\n{SECOND}\n```\nMore.")
    assert (status, mark) == (0, "✓ line 5: First")
    assert warning.startswith(f"warning: line 5: First: {LOST_TOML}")


@pytest.mark.parametrize(
    ("rest", "warning"),
    [
        (f"# Second\n```toml\n{SECOND}\n```", LOST_TOML),
        (f"**Second**\n~~~toml\n{SECOND}\n~~~", LOST_TOML),
        ('A block after the text:\n```\nscene = ["kill 1"]\n```', LOST_TOML),
        ('### Second\n```toml\nid = "second"\nleader = 1\n```', LOST_TOML),
        ("##Second\n\nMore.", "line 9 starts no step; expected `## Title`"),
        (" ## Second\n\nMore.", "line 9 starts no step; expected `## Title`"),
        ("```text\nx\n\n## Second\n\nMore.", "a code block on or after line 9 has no end"),
    ],
)
def test_a_lost_step_is_found(rest, warning):
    [[found]] = lost_steps(FIRST + rest, "mine.md").values()
    assert found.startswith(warning)


@pytest.mark.parametrize(
    "rest",
    [
        "### A subheading\n\nMore.",
        '### Configuration\n```toml\nid = "n1"\nlisten = "127.0.0.1:7001"\n```',
        "```sh\n##comment\n  ## another\n```",
        "```python\ntask = start()\n```",
    ],
)
def test_subheadings_and_examples_are_no_lost_steps(rest):
    assert lost_steps(FIRST + rest, "mine.md") == {5: []}


def test_check_warns_of_a_task_without_a_real_command(tmp_path):
    block = 'task = "Type `:kil 1`."\ngoal = "!s1.alive"\nsolution = ["kill 1"]'
    status, (_, warning) = check(tmp_path, with_block(block))
    problem = 'the task names `:kil 1`: expected a command, found "kil"; perhaps `:kill 1`'
    assert (status, warning) == (0, f"warning: line 5: First: {problem}")


@pytest.mark.parametrize(
    ("block", "warning"),
    [
        ('task = "Use `:explode`."', "the task names `:explode`: expected a command"),
        ('task = "Type `explode 1`."', "the task names `:explode 1`: expected a command"),
        ('task = "Type :explode 1."', "the task names `:explode`: expected a command"),
        ('task = "Type `:explode SERVER`."', "the task names `:explode SERVER`: expected a "),
        ('task = "Type `:delay soon`."', "the task names `:delay soon`: expected "),
        ('task = "Type `:wait 1s`."', "the task names `:wait 1s`: only a scene or a solution"),
        ('hints = ["`:kill 4`"]', "a hint names `:kill 4`: there is no server 4; this step has S1"),
        ('task = "Write `7`."', "the task names `7`, whose button on the web page fails: there "),
        ('hints = ["`:save a.txt`"]', "a hint names `:save a.txt`, whose button on the web page "),
    ],
)
def test_an_unusable_command_is_found(block, warning):
    [found] = command_warnings(block)
    assert found.startswith(warning)


def test_an_unusable_command_in_the_text_is_found():
    [found] = command_warnings("", "Jepsen says `:ok` or `:type :info`. Try `:kil 1`.")
    assert found.startswith("the text names `:kil 1`: ")


@pytest.mark.parametrize(
    "task",
    [
        "Press `:`, and type `kill 1`.",
        "Use `:kill`, `:kill SERVER` or `:put <key> …`.",
        "Type `:add 4`, and then `:kill 4`, or press `4` and `k`.",
        "Type `:begin servers 5`, and then `:kill 5`.",
        "Press `w`, and type `x 1` or type `lock B`.",
        "Run `raftviz do status` in another terminal :-)",
    ],
)
def test_a_usable_instruction_gets_no_warning(task):
    assert command_warnings(f'task = "{task}"\nsolution = ["put lock B"]') == []


@pytest.mark.parametrize("solution", ["", 'solution = ["put x 1"]'])
def test_a_task_without_a_goal_gets_no_check_mark(tmp_path, solution):
    status, [line] = check(tmp_path, with_block(f'task = "Make S2 the leader."\n{solution}'))
    assert status == 0
    assert line.startswith("? line 5: First: its task has no goal")


@pytest.mark.parametrize("name", names())
def test_a_built_in_lesson_gets_no_warning(name):
    found = find(name)
    assert not any(lost_steps(found.text, found.file).values())
    for step in load(name).steps:
        assert list(unusable_commands(step)) == []
        assert why_unchecked(step) is None


@pytest.mark.parametrize("version", [3, 6])
def test_an_error_cell_in_the_logs_of_a_scene_is_refused(version):
    text = with_block('id = "a"\nscene = ["logs 1 1 #REF! 2 | 1"]')
    with pytest.raises(LessonError, match="spreadsheet error '#REF!'"):
        parse("mine", text.replace("servers = 3", f"format = {version}"), "mine.md")
