"""A walkthrough that opens at the first failure of a script."""

import asyncio

import pytest

from raftviz.api.options import LabOptions
from raftviz.lab.launch.batch import run_batch
from raftviz.model.view import ClusterView
from raftviz.script.failure import walkthrough_to_failure
from raftviz.script.parser import read_script
from raftviz.script.walkthrough import WalkthroughRun
from tests.programs import python_program
from tests.raftviz.lab.maelstrom.driver import options_for

OPTIONS = LabOptions(servers=3, seed=1, in_process=True, broken=("vote-twice",))


def find(text, options=OPTIONS):
    lines = read_script(text.encode(), options.servers)
    return asyncio.run(run_batch(options, lambda lab: walkthrough_to_failure(lab, text, lines)))


def opened(walkthrough, options=OPTIONS):
    """Return the cluster as the explorer shows it when the walkthrough has opened."""

    async def play(lab):
        run, view = WalkthroughRun(walkthrough, lab), ClusterView()
        await run.seek(walkthrough.opens_at)
        assert not run.failed, run.answer
        while view.sequence < run.answer.sequence:
            for event in await lab.next_events():
                view.apply(event)
        return view

    return asyncio.run(run_batch(options, play))


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "waiting", ["wait 1s", "expect term == 9 within 1s", "run until term == 9"]
)
def test_it_opens_frozen_at_the_violation_and_plays_nothing_later(waiting):
    walkthrough = find(f"restart 3\ntimeout 1 2\n{waiting}\nkill 3\n")
    assert walkthrough.scenes[-1].caption.startswith("One Vote a Term is violated")
    view = opened(walkthrough)
    assert view.clock.rate == 0
    assert view.time == view.verdicts["One Vote a Term"][0] == pytest.approx(OPTIONS.delay)
    assert view.servers[3].process.alive
    assert walkthrough.shows_failure(view)
    assert not walkthrough.shows_failure(ClusterView())


def test_it_opens_where_an_expectation_gave_up():
    walkthrough = find("# @scene Alone\nkill 2 3\nexpect leader != 0 within 400ms\nrestart 2\n")
    assert [scene.title for scene in walkthrough.scenes] == ["Alone", "Failure"]
    view = opened(walkthrough)
    assert (view.clock.rate, view.time) == (0, pytest.approx(0.4))


def test_a_script_that_passes_has_no_failure():
    assert find("timeout 1\nexpect leader == 1 within 1s\n") is None


WARNING_PROGRAM = """
import json, sys
for line in sys.stdin:
    body = json.loads(line)["body"]
    answers = {
        "init": ("c0", {"type": "init_ok", "in_reply_to": 1, "lockstep": True}),
        "tick": ("lab", {"type": "idle", "next": None}),
        "timeout": ("lab", {"type": "warning", "text": "is doubtful"}),
    }
    dest, answer = answers[body["type"]]
    print(json.dumps({"dest": dest, "body": answer}), flush=True)
"""


@pytest.mark.thorough
def test_a_script_that_passes_opens_at_its_last_new_warning(tmp_path):
    (tmp_path / "warns.py").write_text(WARNING_PROGRAM)
    options = options_for(python_program(tmp_path / "warns.py"))
    walkthrough = find("wait 1s\ntimeout 1\nwait 1s\ntimeout 2\nkill 2\n", options)
    assert walkthrough.scenes[-1].caption == "Warning: S1 is doubtful"
    view = opened(walkthrough, options)
    assert (view.clock.rate, view.time) == (0, pytest.approx(1))
    assert view.servers[2].process.alive
