"""The simulated student finds flawed steps, and none in the shipped lessons."""

from dataclasses import replace

import pytest
from click.testing import CliRunner

from raftviz.cli.lessons import lesson as lesson_command
from raftviz.lesson import Lesson, Step, load, names
from raftviz.lesson.mistakes.student import Flaw, make_mistakes

CRASH = Step(
    "Crash", "Text", "Why", leader=1, goal="leader == 0 && alive == 2", solution=("kill 1",)
)


def findings(lesson, **how):
    found = []
    make_mistakes(lesson, found.append, **how)
    return found


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("keys", "flaw"),
    [
        ({"premise": "time < start.time + 0.1"}, Flaw.FALSE_ALARM),
        (
            {"moves": (), "allow": ("kill",), "goal": "alive == 2 || time > start.time + 0.1"},
            Flaw.UNEARNED_GOAL,
        ),
        (
            {"goal": "alive == 2", "moves": ("kill *",), "explanation": "S1 is down."},
            Flaw.CONTRADICTION,
        ),
        pytest.param(
            {"moves": (), "allow": ("kill",), "goal": "alive == 2 && time < start.time + 0.1"},
            Flaw.DEAD_END,
            marks=pytest.mark.slow,
        ),
    ],
)
def test_a_flawed_step_is_found(keys, flaw):
    step = replace(CRASH, scene=("freeze",) if flaw is Flaw.CONTRADICTION else (), **keys)
    lesson = Lesson("test", "Test", 3, 0.01, (step,), is_strict=True)
    assert flaw in {finding.flaw for finding in findings(lesson, seeds=1)}


def test_check_warns_without_failing(tmp_path):
    file = tmp_path / "mine.md"
    file.write_text(
        '+++\ntitle = "Mine"\nservers = 1\n+++\n\n## Write\n\n```toml\ntask = "Write."\n'
        'goal = "commit == 2 || time > start.time + 0.5"\nsolution = ["put x 1"]\n```\n\nText\n'
    )
    result = CliRunner().invoke(lesson_command, ["check", str(file)])
    assert result.exit_code == 0
    assert "warning: line 6: Write: the goal is reached without `put x 1`" in result.output
    assert "  moves: wait " in result.output
    assert "  remedy: set `format = 2`, then name" in result.output


@pytest.mark.thorough
@pytest.mark.parametrize(("name", "step"), [("figure-8", 1), ("elections", 3)])
def test_a_sample_of_the_shipped_steps_withstands_mistakes(name, step):
    lesson = load(name)
    assert findings(replace(lesson, steps=(lesson.steps[step],)), seeds=1) == []


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_every_shipped_step_withstands_mistakes(name):
    assert findings(load(name), seeds=2) == []
