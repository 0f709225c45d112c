"""Whatever commands are given at stops, each press of next ends, and the saved script passes."""

import asyncio
import random
from types import SimpleNamespace

import pytest

from raftviz.api.holds import NextStop
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.cli.export import last_cluster_events
from raftviz.commands.language import TABLE
from raftviz.commands.syntax.spec import Scope
from raftviz.environment.exit_status import PASSED
from raftviz.export.scenario import scenario
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import Verdict
from raftviz.script.loader import load_script
from raftviz.script.runner import ScriptRunner
from tests.raftviz.lab.test_holds import trace_of
from tests.raftviz.lab.test_one_run import Driver
from tests.support import sample

NEXT = str(NextStop())
STATED_BOUND = 10.0
"""The simulated seconds within which the manual says that a press ends."""
ROUNDING = 1e-6
EXAMPLES = [text for spec in TABLE if spec.scope is not Scope.VIEWER for text in spec.examples]
LOADS = ["load 2 clients", "load 20/s", "load 2 clients sessions 2", "load 20/s sessions 2"]
SEEDS_PER_DECK = 12
"""This many consecutive seeds share one shuffle of the examples, and together give them all."""
USUAL_SEED = 4
ENDING = ["load off", "chaos off", NEXT, NEXT, "pause all", NEXT, NEXT, NEXT, NEXT]
"""Silences the cluster, because any news would end a press that waits in vain."""


def story_of(seed):
    """Return a seed's share of the table, and a load with its end, each followed by presses."""
    shuffle, share = divmod(seed, SEEDS_PER_DECK)
    deck = random.Random(shuffle).sample(EXAMPLES, len(EXAMPLES))
    commands = deck[share::SEEDS_PER_DECK]
    rng = random.Random(seed)
    start = rng.randrange(len(commands))
    commands.insert(start, LOADS[seed % len(LOADS)])
    commands.insert(start + 2, "load off")
    story = []
    for command in commands:
        story += [command, *[NEXT] * rng.randint(0, 2)]
    return [*story, *ENDING]


async def press_next(driver):
    press = asyncio.create_task(driver.do(NEXT))
    await asyncio.wait([press], timeout=STATED_BOUND + ROUNDING)
    assert press.done(), "the press did not end"
    assert driver.view.clock.rate == 0


def session_of(story, seed, recording):
    """Play a story, and return the events of its last cluster."""

    async def main(lab):
        driver = Driver(lab)
        await driver.do("timeout 1\nwait settled\nfreeze")
        for text in story:
            if text == NEXT:
                await press_next(driver)
                continue
            await driver.do(text)
            if driver.view.clock.rate:
                await press_next(driver)

    options = LabOptions(seed=seed, in_process=True, simulation=2, record=Trusted(recording))
    asyncio.run(run_batch(options, main))
    return list(last_cluster_events(recording))


def check_story(story, seed, folder):
    print(f"seed {seed}: {story}")
    session = session_of(story, seed, folder / f"{seed}.raftviz")
    path = folder / f"{seed}.txt"
    path.write_text("\n".join(scenario(session)), encoding="utf-8")
    script = load_script(str(path), {"in_process": True})
    replay = []
    transcript = SimpleNamespace(
        write_event=lambda event, view: replay.append(event), write_line=print
    )
    status = asyncio.run(
        run_batch(script.options, lambda lab: ScriptRunner(lab, script.lines, transcript).play())
    )
    verdicts = [event.what for event in session if isinstance(event.what, Verdict)]
    assert status == PASSED or any(verdict.violated for verdict in verdicts)
    assert trace_of(replay) == trace_of(session)


def seed_case(seed):
    return pytest.param(seed, marks=[] if seed == USUAL_SEED else [pytest.mark.thorough])


@pytest.mark.parametrize("seed", map(seed_case, range(SEEDS_PER_DECK)))
def test_each_press_ends_and_the_saved_script_repeats_the_run(seed, tmp_path):
    check_story(story_of(seed), seed, tmp_path)


@pytest.mark.slow
def test_further_shuffles_of_the_table(tmp_path):
    for seed in sample.seeds(range(SEEDS_PER_DECK, 8 * SEEDS_PER_DECK), one_in=12):
        check_story(story_of(seed), seed, tmp_path)


STORIES = {
    "a change is refused late": ["kill 2 3", "advance 400ms", "remove 4", "advance 1s"],
    "a refused change has had effects": ["isolate 3", "transfer 3", "put x 1", "advance 1s"],
    "a step gives up": ["advance 100ms", "step event", "put x 1", NEXT],
    "a run gives up": ["run until term == 9 within 105ms", "put x 1", NEXT],
    "a run gives up at once": ["thaw\nwait 50ms\nrun until term == 9 within 0s", "step", NEXT],
    "no timer is due within the bound": ["begin seed 1 timeouts 20s..30s", NEXT],
}


@pytest.mark.thorough_variants
@pytest.mark.parametrize("name", STORIES)
def test_a_named_story_ends_and_is_repeated(name, tmp_path):
    check_story(STORIES[name], 1, tmp_path)
