"""What ``raftviz lesson check`` finds that parsing a lesson does not."""

import pytest

from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.rehearsal import rehearse

WRITE = """+++
title = "Writing"
servers = 1
+++

## A write

```toml
goal = "s1.last_index == 2"
task = "Write."
solution = ["put x 1"]
```

S1 leads.
"""


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("right", "wrong", "problem"),
    [
        (
            "goal",
            'scene = ["expect leader == 0"]\ngoal',
            "`expect leader == 0` failed",
        ),
        ("goal", 'scene = ["put x 1"]\ngoal', "its goal holds before the reader has done anything"),
        ("== 2", "== 2 && leader < 'S1'", "`s1.last_index == 2 && leader < 'S1'` cannot be eval"),
        ("put x 1", "freeze", "`s1.last_index == 2` still does not hold after the solution"),
        (
            'x 1"',
            'x 1", "kill 1"',
            "its goal is reached too early, before `kill 1`",
        ),
        ("goal", 'rule = "vote-twice"\ngoal', "it ends the same without the rule that it shows"),
        (
            "goal",
            'rule = "vote-twice in 9"\ngoal',
            "`break vote-twice in 9` failed: there",
        ),
    ],
)
def test_the_problem_of_a_step_is_reported(right: str, wrong: str, problem: str) -> None:
    heard: list[str | None] = []
    lesson = parse("writing", WRITE, "writing.md")
    assert rehearse(lesson, lambda step, said: heard.append(said))
    lesson = parse("writing", WRITE.replace(right, wrong, 1), "writing.md")
    assert not rehearse(lesson, lambda step, said: heard.append(said))
    assert heard[0] is None
    assert str(heard[1]).startswith(problem)


def test_a_slow_step_does_not_pass_for_one_that_needs_its_rule() -> None:
    slow = WRITE.replace('"s1.last_index == 2"', '"time > 4.0"\nrule = "vote-twice"')
    heard: list[str | None] = []
    rehearse(parse("slow", slow, "slow.md"), lambda step, said: heard.append(said))
    assert heard == ["it ends the same without the rule that it shows, `break vote-twice`"]
