"""A built-in scenario plays in a lab that was started with other settings."""

import pytest

from raftviz import scenarios
from raftviz.api.options import LabOptions
from raftviz.lab.launch.batch import run_batch
from raftviz.script.shipped import scenario_walkthrough
from raftviz.script.walkthrough import WalkthroughRun

OTHER = LabOptions(servers=2, seed=7, in_process=True, pre_vote=True, textbook=True, delay=0.04)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("name", scenarios.names())
async def test_a_scenario_meets_its_expectations_in_another_lab(name):
    walkthrough = scenario_walkthrough(name)

    async def play(lab):
        run = WalkthroughRun(walkthrough, lab)
        await run.seek(walkthrough.opens_at)
        while not (run.over or run.failed):
            await run.next()
        return run

    run = await run_batch(OTHER, play)
    assert not run.failed, run.answer
