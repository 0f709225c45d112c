"""A lesson file is read whole or refused with its line, what is wrong, and what would be right."""

import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftviz import lesson
from raftviz.commands.language import TABLE, Command
from raftviz.commands.syntax.spec import CommandSpec, Scope
from raftviz.lesson import Advice, LessonError, Question
from raftviz.lesson.library import MAX_BYTES
from raftviz.lesson.parsing.commands import MAX_COMMANDS
from raftviz.lesson.parsing.parser import MAX_STEPS, parse
from raftviz.lesson.table import MAX_TABLE
from tests.support.paths import ROOT

WHOLE = """\
+++
title = "A title"
servers = 3
rate = "1/20"
settings = "pre-vote"
topic = "Elections"
minutes = 5
place = 2
seed = 9
+++

## First

```toml
leader = 2
scene = ["kill 1", "wait leader != 0 within 2s"]
goal = "alive == 3"
task = "Bring S1 back."
hints = ["Look at S1.", { when = "rate == 0.0", text = "Time is frozen." }]
lost = [{ when = "term > 5", text = "Too late." }]
notes = "Ask who disagrees."
settings = "delay 20ms"
solution = ["restart 1"]

[question]
text = "Who leads?"
choices = ["S1", "S2"]
answer = 2
why = "It was elected."
```

Some *text*.

---

```
## not a step
```

## Second

Nothing to do here.
"""

STEP = "## Step\n\n```toml\n{}\n```\n\nText.\n"
FRONT = '+++\ntitle = "T"\n+++\n'


def with_step(block: str) -> str:
    """A lesson whose only step has this block; the block's first line is line 7."""
    return FRONT + STEP.format(block)


def test_every_key_of_a_lesson_is_parsed() -> None:
    read = parse("name", WHOLE, "name.md")
    assert (read.name, read.title, read.servers, read.rate) == ("name", "A title", 3, 0.05)
    first, second = read.steps
    assert first.title == "First"
    assert first.leader == 2
    assert first.scene == ("kill 1", "wait leader != 0 within 2s")
    assert first.goal == "alive == 3"
    assert first.hints == (
        Advice("Look at S1."),
        Advice("Time is frozen.", "rate == 0.0"),
    )
    assert first.lost == (Advice("Too late.", "term > 5"),)
    assert first.notes == "Ask who disagrees."
    assert first.settings == "servers 3 pre-vote delay 20ms"
    assert (first.narrative, first.explanation) == ("Some *text*.", "```\n## not a step\n```")
    assert (read.topic, read.minutes, read.place, read.seed) == ("Elections", 5, 2, 9)
    assert first.solution == ("restart 1",)
    assert first.task == "Bring S1 back."
    assert first.question == Question("Who leads?", ("S1", "S2"), 1, "It was elected.")
    assert second.title == "Second"
    assert second.narrative == "Nothing to do here."
    assert (second.leader, second.goal, second.task, second.question) == (None,) * 4


@pytest.mark.parametrize("spec", TABLE, ids=lambda spec: spec.name)
def test_a_scene_can_have_every_command_but_those_of_the_screen(spec: CommandSpec[Command]) -> None:
    front = FRONT.replace('"T"', '"T"\nservers = 9')
    text = front + STEP.format(f"scene = {list(spec.examples)}")
    if spec.name in {"begin", "fork"}:
        with pytest.raises(LessonError, match="use the key settings instead"):
            parse("name", text, "file.md")
    elif spec.scope is Scope.VIEWER:
        reason = "needs lesson format 3" if spec.name == "logs" else "is for a viewer"
        with pytest.raises(LessonError, match=reason):
            parse("name", text, "file.md")
    else:
        assert parse("name", text, "file.md").steps[0].scene == spec.examples


def test_a_server_that_a_scene_adds_can_be_commanded() -> None:
    step = parse("name", with_step('scene = ["add 7", "cut 1 7"]'), "name.md").steps[0]
    assert step.scene == ("add 7", "cut 1 7")
    with pytest.raises(LessonError, match="names server 7"):
        parse("name", with_step('scene = ["cut 1 7", "add 7"]'), "name.md")


def test_steps_share_scenes() -> None:
    scenes = '[scenes]\none = ["kill 1"]\ntwo = ["scene one", "kill 2"]\n'
    front = FRONT.replace('"T"\n', f'"T"\n{scenes}')
    read = parse("name", front + STEP.format('scene = ["scene two", "heal"]'), "name.md")
    assert read.steps[0].scene == ("kill 1", "kill 2", "heal")


def test_a_mistake_in_a_command_has_its_column() -> None:
    with pytest.raises(LessonError, match=r"line 8, column 11: scene: `heal 1 x`"):
        parse("name", with_step('scene = [\n  "heal 1 x",\n]'), "name.md")


def test_omitted_keys_have_defaults() -> None:
    read = parse("name", FRONT + "## Step\nText.", "name.md")
    assert (read.servers, read.rate) == (5, 1.0)


BROKEN = {
    "no front": ("## Step\nText.", 1, "no front matter", "begin with +++"),
    "front without end": ('+++\ntitle = "T"\n', 1, "has no end", "close it with a line +++"),
    "empty title": (
        '+++\ntitle = ""\n+++\n## S\nT',
        2,
        "is empty",
        "write a text that is not blank",
    ),
    "no title": ("+++\n+++\n## S\nT", 2, "title is missing", 'title = "…"'),
    "title of the wrong kind": ("+++\ntitle = 3\n+++", 2, "title: 3", "a text in quotes"),
    "front not TOML": ("+++\ntitle = \n+++\n", 2, "not TOML", "manual lessons"),
    "too many servers": (
        '+++\ntitle = "T"\nservers = 12\n+++\n## S\nT',
        3,
        "servers: 12",
        "from 1 to 9",
    ),
    "true is no number": ('+++\ntitle = "T"\nservers = true\n+++\n', 3, "servers: True", "1 to 9"),
    "unknown key": ('+++\ntitle = "T"\nserver = 3\n+++\n', 3, "server: ", "did you mean servers?"),
    "bad rate": ('+++\ntitle = "T"\nrate = "fast"\n+++\n', 3, 'found "fast"', "rate"),
    "frozen": ('+++\ntitle = "T"\nrate = 0\n+++\n', 3, "time must run", "1/10"),
    "no steps": (FRONT, 3, "0 steps", "## its title"),
    "text before the first step": (FRONT + "\nHello.\n## S\nT", 5, "before the first step", "##"),
    "step without title": (FRONT + "##  \nText.", 4, "without a title", "after the ##"),
    "step without text": (FRONT + "## S\n\n## Z\nText.", 4, "without text", "there is to see"),
    "block without end": (FRONT + '## S\n```toml\ngoal = "true"\n', 5, "no end", "close it"),
    "block not TOML": (with_step('hints = ["a"]\ngoal = '), 8, "not TOML", "manual lessons"),
    "unknown key in a step": (with_step('gaol = "true"'), 7, "gaol", "did you mean goal?"),
    "unknown setting": (with_step('settings = "pre-vot"'), 7, "pre-vot", "pre-vote"),
    "a scene that begins": (with_step('scene = ["begin"]'), 7, "begin", "settings"),
    "a hint without a text": (with_step('hints = [{ when = "true" }]'), 7, "text is missing", "…"),
    "a hint of another kind": (with_step("hints = [3]"), 7, "3 is neither", "a list of texts"),
    "an explanation of nothing": (
        FRONT + "## S\nText.\n\n---\n\nMore.",
        4,
        "nothing leads to",
        "ask a question",
    ),
    "scene is no list": (with_step('scene = "kill 1"'), 7, "scene", 'scene = ["…", "…"]'),
    "scene of numbers": (with_step("scene = [1]"), 7, "1 is not a text", "a list of texts"),
    "unknown command": (with_step('scene = [\n  "heal",\n  "kil 1",\n]'), 9, "kil 1", "kill 1"),
    "a viewer's command": (with_step('scene = ["select 1"]'), 7, "for a viewer", "the cluster"),
    "unknown server": (
        with_step('scene = ["partition 1 2 | 7"]'),
        7,
        "names server 7",
        "this step has S1, S2, S3, S4 and S5",
    ),
    "unknown server to ask": (with_step('scene = ["put x 1 @9"]'), 7, "server 9", "S4 and S5"),
    "unknown server on a link": (with_step('scene = ["cut 1 9"]'), 7, "server 9", "S4 and S5"),
    "leader out of range": (with_step("leader = 6"), 7, "leader: 6", "0 to 5"),
    "bad goal": (with_step('hints = []\ngoal = "leader =="'), 8, "goal", "manual commands"),
    "unknown name in a goal": (with_step('goal = "leder == 1"'), 7, "leder", "manual commands"),
    "unknown server in a goal": (with_step('goal = "s7.alive"'), 7, "there is no s7", "s1"),
    "goal of the wrong kind": (
        with_step("goal = 'leader < \"S1\"'"),
        7,
        "column",
        "manual commands",
    ),
    "goal that is a text": (
        with_step("goal = 's1.role'"),
        7,
        "neither true nor false",
        "manual commands",
    ),
    "start where nothing starts": (
        with_step('scene = ["wait term > start.term"]'),
        7,
        "lessons only",
        "",
    ),
    "bad condition to wait for": (
        with_step('scene = ["wait leader =="]'),
        7,
        "`leader ==`: column 10",
        "manual commands",
    ),
    "goal without solution": (with_step('goal = "leader == 1"'), 7, "no solution", "solution"),
    "goal without task": (
        with_step('goal = "alive == 3"\nsolution = ["kill 1 2"]'),
        7,
        "has no task",
        'task = "…"',
    ),
    "empty goal": (with_step('goal = " "'), 7, "is empty", "leave the key out"),
    "one choice": (
        with_step('[question]\ntext = "T"\nwhy = "W"\nchoices = ["a"]'),
        10,
        "choices: 1 of them",
        "write 2 to 5",
    ),
    "question without a reason": (
        with_step('hints = []\n[question]\ntext = "T"\nchoices = ["a", "b"]\nanswer = 1'),
        8,
        "why is missing",
        'why = "…"',
    ),
    "question without an answer": (
        with_step('[question]\ntext = "T"\nwhy = "W"\nchoices = ["a", "b"]'),
        7,
        "answer: is missing",
        "from 1",
    ),
    "answer out of range": (
        with_step('[question]\ntext = "T"\nwhy = "W"\nchoices = ["a", "b"]\nanswer = 3'),
        11,
        "answer: 3",
        "from 1 to 2",
    ),
    "escape": (FRONT + "## S\nSome \x1b[31mred\x1b[0m text.", 5, r"\x1b[31m", "remove them"),
    "text turned around": (FRONT + "## S\nSome \u202etxet.", 5, r"\u202e", "remove them"),
    "too many steps": (FRONT + "## S\nT\n" * (MAX_STEPS + 1), 3, "51 steps", "1 to 50"),
    "too many commands": (
        with_step(f"scene = {['heal'] * (MAX_COMMANDS + 1)}"),
        7,
        "101 commands",
        "at most 100",
    ),
    "an unknown scene": (
        '+++\ntitle = "T"\n[scenes]\na = ["kill 1"]\nb = ["scene a", "scene c"]\n+++\n## S\nT',
        5,
        "b: `scene c`: there is no such scene",
        "known: a",
    ),
    "a number without end": (
        with_step(f"hints = []\nleader = {'9' * 5000}\nscene = []"),
        8,
        "thousands of digits or brackets",
        "manual lessons",
    ),
    "brackets without end": (
        with_step(f"hints = []\nscene = {'[' * 2000}\n"),
        8,
        "thousands of digits or brackets",
        "manual lessons",
    ),
    "a number that cannot be written out": (
        with_step(f"leader = 0x{'f' * 5000}"),
        7,
        "leader: a number of thousands of digits is out of range",
        "from 0 to 5",
    ),
    "a list of them": (
        with_step(f"scene = [0x{'f' * 5000}]"),
        7,
        "scene: a number of thousands of digits is not a text",
        "a list of texts",
    ),
    "a name that never ends": (
        with_step(f"hints = []\n{'a.' * 20_000}a = 1"),
        8,
        "a dotted name of more than 100 parts",
        "examples",
    ),
    "a block that never ends": (
        with_step(f"notes = '{'a' * MAX_TABLE}'"),
        7,
        f"more than {MAX_TABLE} characters",
        "below the block",
    ),
    "a command that is a book": (
        with_step(f"scene = ['put x {'x' * 5000}']"),
        7,
        "xxx`: expected at most 2000 characters",
        "perhaps",
    ),
}


@pytest.mark.parametrize(("text", "line", "wrong", "right"), BROKEN.values(), ids=BROKEN.keys())
def test_parser_names_an_error_with_its_line(text: str, line: int, wrong: str, right: str) -> None:
    with pytest.raises(LessonError) as caught:
        parse("name", text, "name.md")
    assert re.match(rf"name\.md, line {line}(, column \d+)?: ", str(caught.value)), caught.value
    assert wrong in str(caught.value)
    assert right in str(caught.value).partition(wrong)[2] or right in str(caught.value)
    assert caught.value.line == line
    assert len(str(caught.value)) < 700


@given(st.lists(st.sampled_from([*WHOLE.splitlines(), '"', "[", "[question]", "x = 1", ""])))
def test_any_mixture_of_lines_is_read_or_refused(lines: list[str]) -> None:
    text = "\n".join(["+++", *lines])
    try:
        parse("name", text, "name.md")
    except LessonError as error:
        line = error.line
    else:
        line = 1
    assert 1 <= line <= len(lines) + 1


@pytest.mark.thorough
@given(st.text(max_size=200))
def test_any_text_is_read_or_refused(text: str) -> None:
    with pytest.raises(LessonError):
        parse("name", FRONT + text, "name.md")


# --- Files -----------------------------------------------------------------------------------


@pytest.mark.thorough
def test_the_lessons_that_came_with_the_program_are_found() -> None:
    lessons = [lesson.load(name) for name in lesson.names()]
    assert {"elections", "replication"} <= {each.name for each in lessons}
    assert all(5 <= len(each.steps) <= 12 for each in lessons if not each.steps[0].plays)
    places = [each.place for each in lessons if each.place]
    assert len(places) == len(set(places))


def test_a_misspelt_lesson_name_gets_a_suggestion() -> None:
    with pytest.raises(LessonError, match="did you mean elections"):
        lesson.load("election")


def test_a_file_name_without_its_suffix_gets_a_suggestion(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("mine.md").write_text(WHOLE)
    with pytest.raises(LessonError, match=r"did you mean mine\.md"):
        lesson.load("mine")


@pytest.mark.parametrize("name", ["../pyproject", "/etc/passwd", "README", "", "elections/"])
def test_a_name_is_not_a_path(name: str) -> None:
    with pytest.raises(LessonError, match="no such lesson"):
        lesson.load(name)


def test_a_teachers_own_file_is_read(tmp_path: Path) -> None:
    file = tmp_path / "mine.md"
    file.write_bytes(WHOLE.replace("\n", "\r\n").encode())
    assert lesson.load(str(file)) == parse(str(file), WHOLE, "mine.md")


def test_a_file_that_begins_with_a_byte_order_mark_is_read(tmp_path: Path) -> None:
    file = tmp_path / "notepad.md"
    file.write_text(WHOLE, encoding="utf-8-sig")
    assert lesson.load(str(file)).steps == parse("notepad", WHOLE, "notepad.md").steps


def test_a_missing_file_is_reported(tmp_path: Path) -> None:
    with pytest.raises(LessonError, match=r"gone\.md, line 1: cannot be read: No such file"):
        lesson.load(str(tmp_path / "gone.md"))


def test_a_file_that_is_too_large_is_refused(tmp_path: Path) -> None:
    file = tmp_path / "large.md"
    file.write_bytes(b"x" * (MAX_BYTES + 1))
    with pytest.raises(LessonError, match="larger than 256 KiB"):
        lesson.load(str(file))


def test_a_file_that_is_not_utf_8_is_refused_with_its_line(tmp_path: Path) -> None:
    file = tmp_path / "latin.md"
    file.write_bytes(FRONT.encode() + b"## \xe9l\xe9ction\n")
    with pytest.raises(LessonError, match="line 4: not UTF-8"):
        lesson.load(str(file))


README = (ROOT / "lessons" / "README.md").read_text()


def test_the_example_of_the_readme_is_a_lesson() -> None:
    (example,) = re.findall(r"^````markdown\n(.*?)^````$", README, flags=re.M | re.S)
    read = parse("example", example, "lessons/README.md")
    assert (read.format, read.stated_rate) == (10, "auto")
    assert read.steps[0].question is not None
    assert read.steps[0].goal is not None
