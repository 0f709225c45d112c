"""The lab accepts the remedies of active faults, and they remove those faults."""

import random

import pytest

from raftviz.model.active_faults import active_faults, remedies_for_all

FAULTS = {
    "kill 1": "S1 is down",
    "pause 2": "S2 is paused",
    "disk 2 slow 50ms": "S2: disk +50ms",
    "clock 3 x2": "S3: clock ×2",
    "break vote-twice in 2 3": "vote-twice in S2 S3",
    "chaos on seed 1": "chaos is on",
    "partition 1 2": "partition S1 S2 | S3 S4",
    "delay 400ms": "every link: delay 400 ms",
    "delay 1 3 50ms ±5ms": "S1 ↔ S3: delay 50 ms ± 5 ms",
    "loss all 10%": "every link: loss 10 %",
    "cut 3 -> 4": "S3 → S4: cut",
    "stall AppendEntries 2 3": "S2 ↔ S3: AppendEntries stalled",
    "hold 1 -> 4": "S1 → S4: held",
    "reset 2 4": "S2 ↔ S4: reset",
    "cut client 1": "client ↔ S1: cut",
    "duplicate 1 -> 3 20%": "S1 → S3: duplicate 20 %",
    "reorder 4 5%": "S4 ↔ S1 S2 S3: reorder 5 %",
    "bandwidth 1 3 10kB/s": "S1 ↔ S3: at most 10 kB/s",
}


@pytest.fixture
async def lab(start_lab):
    return await start_lab(seed=1, servers=4, rate=0, in_process=True)


def texts(lab):
    return {fault.text for fault in active_faults(lab.view)}


async def run_all(lab, commands):
    for command in commands:
        await lab.do(command)


def random_faults(rng):
    """Pausing comes last, because a paused server refuses other faults."""
    return sorted(rng.sample(list(FAULTS), 10), key=lambda command: command == "pause 2")


@pytest.mark.thorough
async def test_each_command_causes_one_fault(lab):
    for command, text in FAULTS.items():
        await lab.do(command)
        assert texts(lab) == {text}
        await run_all(lab, active_faults(lab.view)[0].remedies)
    assert remedies_for_all(lab.view) == []


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", range(5))
async def test_a_remedy_removes_its_fault_and_no_other(lab, seed):
    rng = random.Random(seed)
    await run_all(lab, random_faults(rng))
    while before := texts(lab):
        fault = rng.choice(active_faults(lab.view))
        await run_all(lab, fault.remedies)
        assert texts(lab) == before - {fault.text}


@pytest.mark.thorough
@pytest.mark.parametrize("seed", range(5))
async def test_all_faults_are_removed_at_once(lab, seed):
    await run_all(lab, ["timeout 4", "hold sent 4 -> 3"])
    assert len(texts(lab)) == 1
    await run_all(lab, ["disk 2 full", *random_faults(random.Random(seed)), "advance 3s"])
    await run_all(lab, remedies_for_all(lab.view))
    assert texts(lab) == set()


@pytest.mark.thorough
async def test_heal_names_what_it_leaves_except_broken_rules(lab):
    await run_all(lab, ["delay 400ms", "break vote-twice", "kill 1", "cut 2 3"])
    assert await lab.do("heal") == (
        "healed the links; still active: every link: delay 400 ms, S1 is down"
    )


async def test_a_heal_of_one_message_type_does_not_claim_that_every_link_works(lab):
    await run_all(lab, ["cut RequestVote all", "cut 2 3"])
    await lab.do('teach Elections "step 1" "Ask first."')  # a lesson hides what is left
    assert (await lab.do("heal RequestVote all")).startswith("healed: ")


SLOW_BUT_FOR_ONE_LINK = ("delay 400ms", "delay 1 2 10ms", "cut 1 2")


async def test_all_faults_include_a_latency_that_one_link_lacks(lab):
    await run_all(lab, SLOW_BUT_FOR_ONE_LINK)
    await run_all(lab, remedies_for_all(lab.view))
    assert await lab.do("links") == "every link: 10 ms"


@pytest.mark.parametrize("position", [0, -1])
async def test_a_remedy_does_not_bring_back_the_latency_of_the_network(lab, position):
    await run_all(lab, SLOW_BUT_FOR_ONE_LINK)
    while faults := active_faults(lab.view):
        await run_all(lab, faults[position].remedies)
        assert lab.view.links[1, 2].delay == lab.view.settings.delay
    assert await lab.do("links") == "every link: 10 ms"
