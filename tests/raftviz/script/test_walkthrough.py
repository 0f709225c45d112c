"""Scripts as stories: a line a key, and back."""

import asyncio

import pytest

from raftviz import scenarios
from raftviz.api.options import LabOptions
from raftviz.lab.launch.batch import run_batch
from raftviz.model.view import ClusterView
from raftviz.script.parser import read_script
from raftviz.script.walkthrough import WalkthroughRun, parse_walkthrough

TEXT = """\
#!/usr/bin/env -S raftviz run --rate 0
# What it
# shows.

timeout 1

# Votes
# arrive.
deliver RequestVote all
  # About one line alone.
deliver RequestVoteReply all   # and an aside
expect leader == 1
"""


def story_of(text):
    return parse_walkthrough(text, read_script(text.encode(), 5))


def test_comments_are_captions():
    story = story_of(TEXT)
    assert story.title == "What it shows."
    assert [(scene.caption, len(scene.lines)) for scene in story.scenes] == [
        ("What it shows.", 1),
        ("Votes arrive.", 1),
        ("About one line alone.", 2),
    ]
    assert [story.scene_of(place)[1] for place in range(5)] == [0, 1, 2, 2, 2]


def test_back_is_where_one_was():
    story = story_of(TEXT)

    async def main(lab):
        view = ClusterView()
        run = WalkthroughRun(story, lab)

        async def told():
            for event in await lab.next_events():
                view.apply(event)
            return view.leader, view.term, len(view.flights), view.time

        await run.next()
        await told()
        await run.next()
        before = await told()
        await run.next()
        assert (await told())[0] == 1
        await run.back()
        assert await told() == before
        assert run.position == 2
        await run.next()
        await run.next()
        assert run.over
        assert not run.failed

    asyncio.run(run_batch(LabOptions(seed=3, rate=0.0, in_process=True), main))


@pytest.mark.parametrize("name", scenarios.names())
def test_every_scenario_is_a_story(name):
    raw = scenarios.path(name).read_bytes()
    story = parse_walkthrough(raw.decode(), read_script(raw, 25))
    assert story.title == scenarios.title(name)
    assert all(scene.caption for scene in story.scenes)
