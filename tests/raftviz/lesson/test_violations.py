"""From format 10, a lesson's conditions have the variable ``violations``."""

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.lesson import LessonError
from tests.raftviz.lesson.test_format_9 import lesson_of, source

TWO_LEADERS = """leader = 0
settings = "servers 3"
scene = ["freeze", "break vote-twice"]
goal = '"Election Safety" in violations'
task = "Make S1 and S2 time out, and resume time."
solution = ["timeout 1 2", "thaw"]"""


@pytest.mark.parametrize(
    "keys",
    [
        TWO_LEADERS,
        TWO_LEADERS.replace("in violations", "in start.violations"),
        TWO_LEADERS.replace("in violations", 'in start["violations"]'),
        'scene = ["step until Violations != []"]',
    ],
    ids=["goal", "field", "index", "scene"],
)
def test_an_earlier_format_lacks_the_variable(keys):
    assert lesson_of(keys=keys, front="format = 10").steps
    with pytest.raises(LessonError, match="`violations` needs lesson format 10"):
        lesson_of(keys=keys)


def test_a_key_of_that_name_is_not_the_variable():
    assert lesson_of(keys='scene = ["expect !has(s1.kv.violations)"]').steps


@pytest.mark.thorough
def test_a_violation_can_be_a_goal(tmp_path):
    path = tmp_path / "mine.md"
    path.write_text(source(keys=TWO_LEADERS, front="format = 10"), encoding="utf-8")
    result = CliRunner().invoke(main, ["lesson", "check", str(path)])
    assert result.exit_code == 0, result.output
