"""At a step's goal, the caption and the events are about the experiment."""

import pytest

from raftviz.model.events import ClockChanged, CommandBegun, CommandGiven, StepTaught
from tests.raftviz.presenter.test_core_path_pictures import answer, open_step, studying
from tests.raftviz.tui.harness import NARROW


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lesson", "step_id", "texts"),
    [
        ("replication", "match-index", ["▌ S1 learns that S2 stores index 2"]),
        ("replication", "overwritten", ["deleted their entries from index 1"]),
        ("snapshots", "compaction", ["took a snapshot"]),
        ("log-repair", "extra-entries", ["▌ S5 keeps its log up to index 12: the leader has no"]),
        ("figure-8", "without-the-rule", ["▌ get x returned no value", "│ not found"]),
    ],
)
async def test_the_last_picture_says_what_the_verdict_does(lesson, step_id, texts):
    async with studying(lesson, NARROW) as student:
        await open_step(student, step_id)
        await answer(student)
        assert await student.solve()
        for text in texts:
            assert text in student.text()


async def test_the_events_list_the_solutions_actions_but_not_the_lessons_script():
    async with studying("figure-8", NARROW) as student:
        student.app.state.display.verbose = True
        await answer(student)
        await student.have_shown()
        events = [line.what for line in student.app.panels.feed._lines()]
    commands = {event.text for event in events if isinstance(event, CommandBegun | CommandGiven)}
    assert commands == {"timeout 5"}
    assert not any(isinstance(event, ClockChanged | StepTaught) for event in events)
