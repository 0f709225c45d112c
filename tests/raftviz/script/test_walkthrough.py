"""Walkthroughs: a script played line by line, forwards and backwards."""

import asyncio
import io

import pytest

from raftviz import scenarios
from raftviz.api.options import LabOptions
from raftviz.environment.exit_status import PASSED
from raftviz.lab.launch.batch import run_batch
from raftviz.model.view import ClusterView
from raftviz.script.parser import read_script
from raftviz.script.runner import ScriptRunner, Transcript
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


def walkthrough_of(text):
    return parse_walkthrough(text, read_script(text.encode(), 5))


def test_comments_are_captions():
    walkthrough = walkthrough_of(TEXT)
    assert walkthrough.title == "What it shows."
    assert [(scene.caption, len(scene.lines)) for scene in walkthrough.scenes] == [
        ("What it shows.", 1),
        ("Votes arrive.", 1),
        ("About one line alone.", 2),
    ]
    assert walkthrough.stops == [0, 1, 2, 4], "an assertion is played with the command before it"


def test_directives_stage_a_scene():
    walkthrough = walkthrough_of(
        "# Title.\n# @layout logs\n\nkill 1\n"
        "# @scene Second\n# @subject S1, index 2, s3 INDEX 4-5, S1 -> all\n# Text,\n# @here too.\n"
        "kill 2\nkill 3\n"
    )
    first, second = walkthrough.scenes
    assert (first.caption, first.layout, second.layout) == ("Title.", "logs", "logs")
    assert (second.title, second.caption) == ("Second", "Text, @here too.")
    assert (second.subject.servers, second.subject.messages) == ({1}, {(1, None)})
    assert second.subject.entries == {(None, 2), (3, 4), (3, 5)}
    assert walkthrough.stops == [0, 1, 3]


def test_a_scene_has_only_its_own_marks():
    walkthrough = walkthrough_of(
        "# @marks Votes, state\n# @marks timers\nkill 1\n# @marks\nkill 2\n# Text.\nkill 3\n"
    )
    marks = [scene.marks for scene in walkthrough.scenes]
    assert marks == [{"votes", "state", "timers"}, set(), None]


def test_an_unknown_mark_is_named():
    (problem,) = walkthrough_of("# @marks votes, timer\nkill 1\n").problems
    assert problem.endswith('found "timer"')


@pytest.mark.parametrize(
    "directive", ["@layout log", "@scene", "@subject the leader", "@marks timer"]
)
def test_a_script_with_an_invalid_directive_still_plays(directive):
    walkthrough = walkthrough_of(f"# Title.\n# {directive}\nkill 1\n")
    assert walkthrough.stops == [0, 1]
    (problem,) = walkthrough.problems
    assert problem.startswith(f"line 2: {directive.split()[0]} is ignored: expected ")


@pytest.mark.parametrize("line", ["@mark votes", "@Scene Two", "@scene: Two", "@note for me"])
def test_an_unknown_directive_is_reported_and_is_no_caption(line):
    walkthrough = walkthrough_of(f"# @scene One\n# {line}\n# Text.\n# {line}\nkill 1\n")
    assert walkthrough.scenes[0].caption == "Text."
    expected = "expected the directive @layout, @example, @scene, @subject or @marks"
    name = line.split()[0]
    assert walkthrough.problems == tuple(
        f"line {at}: {name} is ignored: {expected}" for at in (2, 4)
    )


def test_a_misspelt_directive_is_reported_even_after_an_unfinished_sentence():
    walkthrough = walkthrough_of("# A write goes to\n# @leader\n# @mark votes\nkill 1\n")
    assert walkthrough.scenes[0].caption == "A write goes to @leader"
    (problem,) = walkthrough.problems
    assert problem.startswith("line 3: @mark is ignored")


def test_back_is_where_one_was():
    walkthrough = walkthrough_of(TEXT)

    async def main(lab):
        view = ClusterView()
        run = WalkthroughRun(walkthrough, lab)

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
        await run.seek(2)
        assert await told() == before
        assert run.position == 2
        await run.next()
        assert run.over
        assert not run.failed

    asyncio.run(run_batch(LabOptions(seed=3, rate=0.0, in_process=True), main))


@pytest.mark.thorough
@pytest.mark.parametrize(
    "text",
    [
        "freeze\nwait 100ms\nexpect rate == 0.0",
        "freeze\nkill 1\nwait until 2s\nexpect alive == 2",
        "kill 1\nbegin\nkill 2\nexpect s1.alive && !s2.alive",
        "wait 50ms\nkill 1\nfork 20ms\nexpect alive == 3\nkill 2",
    ],
)
def test_a_script_that_passes_in_run_plays_forwards_and_backwards(text):
    options = LabOptions(servers=3, seed=3, in_process=True)
    walkthrough = walkthrough_of(text)

    def run(lab):
        return ScriptRunner(lab, list(walkthrough.lines), Transcript(io.StringIO())).play()

    async def play(lab):
        playback = WalkthroughRun(walkthrough, lab)
        while not playback.over:
            await playback.next()
            assert not playback.failed, playback.answer.text
        for stop in reversed(walkthrough.stops):
            await playback.seek(stop)
            assert not playback.failed, playback.answer.text
        await playback.seek(len(walkthrough.lines))
        assert not playback.failed, playback.answer.text

    assert asyncio.run(run_batch(options, run)) == PASSED
    asyncio.run(run_batch(options, play))


@pytest.mark.parametrize("name", scenarios.names())
def test_every_scenario_is_a_walkthrough(name):
    raw = scenarios.path(name).read_bytes()
    walkthrough = parse_walkthrough(raw.decode(), read_script(raw, 25))
    assert walkthrough.title == scenarios.title(name)
    assert all(scene.caption and scene.title for scene in walkthrough.scenes)
    assert not walkthrough.problems
