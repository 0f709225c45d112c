"""One text of logs means the same in the shell, after ``:logs``, in a script and in a lesson."""

import asyncio
import json
from contextlib import asynccontextmanager
from typing import NamedTuple

import pytest
from click.testing import CliRunner
from textual.events import Paste

from raftviz import scenarios
from raftviz.api.options import LabOptions
from raftviz.cli.main import main
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lesson.parsing.parser import parse
from raftviz.script.failure import walkthrough_to_failure
from raftviz.script.loader import load_script
from raftviz.script.logs import logs_walkthrough
from raftviz.tui.explorer import Explorer
from raftviz.web import address
from tests.gallery.stage import settle
from tests.raftviz.cli.test_logs import lesson_with
from tests.raftviz.tui.harness import promise, text_of


class Case(NamedTuple):
    text: str
    labels: list
    logs: list
    first_index: int = 1
    leader: int = 0
    down: tuple = ()

    @property
    def condition(self):
        terms = f"s.log.filter(e, e.index >= {self.first_index}).map(e, e.term)"
        return (
            f"servers.map(s, {terms}) == {self.logs} && leader == {self.leader}"
            f" && servers.filter(s, !s.alive).map(s, s.id) == {list(self.down)}"
        )

    def check_names(self, example):
        assert [example.name(server) for server in (1, 2, 3)] == self.labels
        assert example.first_index == self.first_index


CASES = {
    "notes": Case(
        "    10 11 12  <- entry #\nS1:  2\nS2:  2  2  3\nS3:  2  2  4\n; leader S3; term 5",
        ["S1", "S2", "S3"],
        [[2], [2, 2, 3], [2, 2, 4]],
        first_index=10,
        leader=3,
    ),
    "spreadsheet": Case(
        "\t4\t5\r\nA\t1\t2\r\nB\t1\t\r\nC\t1\t2", ["A", "B", "C"], [[1, 2], [1], [1, 2]], 4
    ),
    "marks": Case(
        "east (crashed): 1 1  # a\\note\n\n# the others\nwest: 1\nnorth: -",
        ["east", "west", "north"],
        [[1, 1], [1], []],
        down=(1,),
    ),
}


def raftviz(*words):
    result = CliRunner().invoke(main, list(map(str, words)))
    assert result.exit_code == 0, result.output
    return result.stdout


def in_the_shell(case, file):
    read = json.loads(raftviz("logs", case.text, "--json"))
    names = read["labels"], read["logs"], read["first_index"]
    assert Case(case.text, *names, read["leader"] or 0, tuple(read["down"])) == case


@asynccontextmanager
async def explorer():
    lab = await EmbeddedLab().start(LabOptions(seed=1, in_process=True, rate=0.0))
    try:
        async with Explorer(promise(lab)).run_test(size=(120, 40)) as pilot:
            await settle(pilot)
            yield lab, pilot
    finally:
        await lab.close()


async def pasted(case, file):
    async with explorer() as (lab, pilot):
        app = pilot.app
        app.open_line("logs ")
        app.post_message(Paste(case.text))
        await pilot.press("enter")
        await settle(pilot)
        assert ("is the leader" if case.leader else "With these logs") in text_of(pilot)
        case.check_names(app.state.lesson.example)
        assert (await lab.command(f"expect {case.condition}\n")).ok


def in_a_script(case, file):
    file.write_text(f"# Before.\nlogs\n{case.text}\n\n# After.\nexpect {case.condition}\n")
    raftviz("run", file, "--in-process")
    script = load_script(str(file), {})
    walkthrough = script.walkthrough()
    assert list(walkthrough.lines) == script.lines
    assert [scene.caption for scene in walkthrough.scenes] == ["Before.", "After."]
    assert walkthrough.stops == [0, *walkthrough.ends]
    for scene in walkthrough.scenes:
        case.check_names(scene.example)


def alone_in_a_script(case, file):
    file.write_text(f"logs {case.text}\n")
    walkthrough = load_script(str(file), {}).walkthrough()
    opened = logs_walkthrough(case.text)
    assert (walkthrough.logs, walkthrough.opens_at) == (opened.logs, opened.opens_at)
    assert walkthrough.ends == opened.ends


def in_a_lesson(case, file):
    text = lesson_with(f"scene = ['''logs\n{case.text}\n''', 'expect {case.condition}']", 5)
    file.write_text(text)
    raftviz("lesson", "check", file, "--seeds", "0", "--in-process")
    case.check_names(parse("mine", file.read_text(), "mine.md").steps[0].example)


def after_the_colon(case, file):
    asyncio.run(pasted(case, file))


@pytest.mark.thorough_variants
@pytest.mark.parametrize("name", CASES)
@pytest.mark.parametrize(
    "way",
    [
        in_the_shell,
        pytest.param(after_the_colon, marks=pytest.mark.thorough),
        in_a_script,
        alone_in_a_script,
        in_a_lesson,
    ],
)
def test_a_text_of_logs_means_the_same_everywhere(way, name, tmp_path):
    way(CASES[name], tmp_path / "mine.md")


@pytest.mark.parametrize(
    ("script", "message"),
    [
        ("freeze\nlogs\nA: 1\nB: x", ":2:1: in these logs, line 3: expected a term"),
        ("logs\nA: 1\nB: 1\nkil 1", "found 'kil'"),
        ("logs\nA: 1\nB: 1\nkill 3", ":4:6: there is no S3 in a cluster of 2"),
        ("logs S0: 1 | S1: 1\nkill S1", "S1 is the label of server 2"),
    ],
)
def test_a_mistake_in_or_after_a_scripts_table_is_located(script, message):
    result = CliRunner().invoke(main, ["run", "-"], input=script)
    assert result.exit_code == 2
    assert message in result.stderr


@pytest.mark.thorough
@pytest.mark.parametrize("kind", ["lesson", "script"])
async def test_the_screen_has_the_labels_of_a_prepared_file(kind, tmp_path):
    logs = "logs index 17 | east: 1 | S1: 1 | west: 1"
    file = tmp_path / "mine.txt"
    file.write_text(f"# @scene A\n{logs}\nkill 3\n")
    lesson = parse("mine", lesson_with(f'scene = ["{logs}", "kill 3"]', 5), "mine.md")
    async with explorer() as (_, pilot):
        app = pilot.app
        if kind == "lesson":
            app.open_lesson(lesson)
        else:
            app.open_lesson(load_script(str(file), {}).walkthrough())
            await settle(pilot)
            await pilot.press("n")
        await settle(pilot)
        assert [server.process.alive for server in app.state.view.servers.values()] == [
            True,
            True,
            False,
        ]
        assert "east" in text_of(pilot)
        assert app.state.lesson.example.first_index == 17
        app.actions.run("kill S1")
        assert "S1 is the label of server 2" in app.state.prompt.last_command.answer.text


def test_lesson_format_4_keeps_only_the_terms_unless_the_logs_have_clauses():
    def step(logs):
        return parse("mine", lesson_with(f"scene = ['''logs {logs}''']", 4), "mine.md").steps[0]

    assert step("index 7 | A (down): 1\n1 | B: 1") == step("1 1 | 1")
    assert step("alice: 2 3 | bob: 1 | carol: -") == step("2 3 | 1 | -")
    assert step("A: 1 | B: 1; leader A").example.name(1) == "A"


def script_of(text, tmp_path):
    file = tmp_path / "mine.txt"
    file.write_text(text)
    return load_script(str(file), {})


@pytest.mark.thorough_variants
@pytest.mark.parametrize("own", ["", "put x 1 @1\nkill 1\n"])
def test_the_verdict_counts_only_a_scripts_own_operations(own, tmp_path):
    file = tmp_path / "mine.txt"
    file.write_text(f"logs 1 2 | 1 2 | 1 1; leader S1\n{own}" if own else "logs 1 2 | 1 | 1")
    verdict = raftviz("run", file, "--in-process").splitlines()[-1]
    assert ("but no client operation succeeded (1 " if own else "passed ·") in verdict


def test_a_script_of_logs_alone_opens_with_its_own_comment(tmp_path, monkeypatch):
    text = "# Week 3\n\n# @scene Quiz\n# @subject S2\n# @layout x\n# Who wins?\nlogs 1 | 1 | -"
    played = script_of(text, tmp_path).walkthrough()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(scenarios, "names", lambda: ["mine.txt"])
    _, linked = address._walkthrough("mine.txt", {})
    for walkthrough in (played, linked):
        scene = walkthrough.scenes[walkthrough.ends.index(walkthrough.opens_at)]
        assert (walkthrough.title, scene.title, scene.caption) == ("Week 3", "Quiz", "Who wins?")
        assert scene.subject.servers == {2}
        assert "@layout is ignored" in walkthrough.problems[0]


REMARKED = "logs A (asleep): 1 2 | B: 1 | C: 1"
NOTE = "Ignored the remark 'asleep' on A."


@pytest.mark.thorough_variants
@pytest.mark.parametrize("text", [REMARKED, f"{REMARKED}\nkill 1"])
def test_a_script_shows_the_readers_notes_once(text, tmp_path):
    scenes = script_of(text, tmp_path).walkthrough().scenes
    assert sum(scene.annotated_caption.count(NOTE) for scene in scenes) == 1
    assert not any(NOTE in scene.caption for scene in scenes)
    assert raftviz("run", tmp_path / "mine.txt", "--in-process").count(NOTE) == 1


@pytest.mark.thorough
async def test_the_screen_shows_the_readers_notes():
    async with explorer() as (_, pilot):
        await pilot.resize_terminal(80, 24)
        pilot.app.actions.run(REMARKED)
        await settle(pilot)
        assert NOTE in text_of(pilot)


@pytest.mark.thorough
async def test_the_scene_of_a_failure_keeps_the_labels(tmp_path):
    script = script_of("logs A: 1 | B: 1\nexpect leader == 1", tmp_path)
    lab = await EmbeddedLab().start(LabOptions(seed=1, in_process=True, rate=0.0))
    try:
        walkthrough = await walkthrough_to_failure(lab, script.text, script.lines)
    finally:
        await lab.close()
    assert walkthrough.scenes[-1].example.name(1) == "A"
