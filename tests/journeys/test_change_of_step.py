"""In every frame, a step's text stands beside its own cluster, or beside none."""

import re
from dataclasses import replace

from raftviz.lesson import load
from raftviz.lesson.parsing.parser import parse
from raftviz.tui.output.screenshot import rows_of
from tests.journeys.audience import audience_of_lesson

SIZE = 120, 30
STEP = """
## {name}

```toml
id = "{name}"
leader = 1
layout = "{layout}"
scene = ["put k {name}", "kill 3", "wait 50ms", "restart 3", "wait settled", "freeze"]
```

This is about {name}.
"""
LAYOUTS = {"ant": "cluster", "bee": "logs", "cat": "cluster"}


def keep_frames(explorer, monkeypatch):
    """Return a list that receives the screen's text at each write to the terminal."""
    frames = []

    def keep(*_):
        rows = ("".join(segment.text for segment in row) for row in rows_of(explorer))
        frames.append("\n".join(rows))

    monkeypatch.setattr(explorer, "_display", keep)
    return frames


def test_no_frame_shows_another_step_or_a_set_up(monkeypatch):
    steps = (STEP.format(name=name, layout=layout) for name, layout in LAYOUTS.items())
    text = '+++\nformat = 6\ntitle = "T"\nservers = 3\n+++\n' + "".join(steps)
    lesson = parse("steps", text, "steps.md")
    moves = [("n", "bee"), ("n", "cat"), ("N", "bee"), ("s", "bee"), ("j 1 Enter", "ant")]
    with audience_of_lesson(SIZE, lesson) as audience:
        audience.use_full_frame_rate()
        frames = keep_frames(audience.recorder.explorer, monkeypatch)
        for keys, name in moves:
            audience.press(*keys.split())
            audience.wait_for(f"about {name}", f"k={name}")
    assert frames
    for frame in frames:
        if described := re.findall(r"about (\w{3})\.", frame):
            assert set(re.findall(r"k=(\w{3})", frame)) <= set(described), frame
        assert not re.search("no leader|term 0|crashed|2 of 3 up", frame), frame


def test_a_step_opens_without_the_messages_that_its_set_up_has_ended():
    lesson = load("figure-8")
    steps = tuple(step for step in lesson.steps if step.id == "without-the-rule")
    with audience_of_lesson(SIZE, replace(lesson, steps=steps)) as audience:
        assert audience.state.shown.traffic.ended == []
        audience.press("a", "n")
        audience.wait_until(lambda: audience.run.goal_met)
        while audience.state.revisited is None or audience.state.lesson.holds_goal:
            audience.press("N")
        assert audience.state.past.traffic.ended == []
