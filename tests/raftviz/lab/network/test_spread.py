"""With a spread, each link has a fixed delay of its own, which is no fault."""

import math
from collections import defaultdict

import pytest

from raftviz.api.options import LabOptions
from raftviz.lab.network.link import offset_of
from raftviz.model.active_faults import active_faults
from raftviz.model.active_faults.links import network_remedies
from raftviz.model.events import MessageSent
from raftviz.picture.content.link_faults import faults_of

SPREAD = 0.003
SETTLE = "wait settled\nfreeze"


@pytest.fixture
async def lab(start_lab):
    lab = await start_lab(seed=7, delay_spread=SPREAD, rate=math.inf)
    await lab.do(f"begin\ntimeout 1\n{SETTLE}")
    return lab


@pytest.fixture
async def young_lab(start_lab):
    """A frozen lab of two servers, whose first election has just begun."""
    lab = await start_lab(seed=7, servers=2, delay_spread=SPREAD, rate=0)
    await lab.do("timeout 1\nadvance 5ms")
    return lab


async def leaders_delays(lab):
    """Return the milliseconds that two rounds of messages take between leader and followers."""
    lab.events.clear()
    await lab.do("advance 100ms")
    delays = defaultdict(set)
    for event in lab.events:
        if isinstance(sent := event.what, MessageSent):
            ends = frozenset((sent.message.src, sent.message.dst))
            delays[ends].add(round(1000 * (sent.due - event.virtual_time), 3))
    assert all(len(seen) == 1 for seen in delays.values()), "one delay, in both directions"
    return sorted(delay for (delay,) in delays.values())


async def remove_all_faults(lab):
    await lab.do("\n".join(network_remedies(lab.view)))
    assert list(active_faults(lab.view)) == []


@pytest.mark.parametrize("founders", [1, 2, 3, 4, 5, 8, 25])
@pytest.mark.parametrize("seed", [0, 7, 2**63 - 1])
def test_no_two_links_of_a_server_are_equal_also_after_others_join(founders, seed):
    servers = range(1, founders + 21)
    for server in servers:
        offsets = [offset_of((server, peer), founders, seed) for peer in servers if peer != server]
        assert len({round(offset, 4) for offset in offsets}) == len(offsets)
        assert all(-1 <= offset <= 1 for offset in offsets)


async def test_founders_have_evenly_spaced_delays_and_added_servers_get_others(lab):
    before = await leaders_delays(lab)
    assert len(set(before)) == 4
    assert set(before) < {7, 8.5, 10, 11.5, 13}
    assert list(active_faults(lab.view)) == []

    await lab.do(f"thaw\nadd 6\nadd 7\n{SETTLE}")
    after = await leaders_delays(lab)
    assert len(set(after)) == 6
    assert set(before) < set(after)
    assert all(7 <= delay <= 13 for delay in after)
    assert list(active_faults(lab.view)) == []


async def test_the_plain_delay_makes_the_links_equal_and_is_no_fault_to_remove(lab):
    await lab.do("delay 10ms")
    assert await leaders_delays(lab) == [10] * 4
    assert list(active_faults(lab.view)) == []
    assert faults_of(lab.view) == ((), ())

    await lab.do("delay 1 2 20ms")
    await remove_all_faults(lab)
    assert await leaders_delays(lab) == [10] * 4


async def test_removing_a_fault_restores_the_spread(lab):
    before = await leaders_delays(lab)
    for fault in "delay 1 2 10ms", "cut 1 2", "delay leader 20ms", "delay 20ms":
        await lab.do(fault)
        (active,) = active_faults(lab.view)
        await lab.do("\n".join(active.remedies))
        assert await leaders_delays(lab) == before, fault
        await lab.do(fault)
        await remove_all_faults(lab)
        assert await leaders_delays(lab) == before, fault


async def test_heal_restores_the_spread(lab):
    before = await leaders_delays(lab)
    await lab.do("delay leader 20ms\nheal")
    assert await leaders_delays(lab) == before


async def test_a_slow_link_is_not_labelled_with_jitter(lab):
    await lab.do("delay 1 2 100ms")
    (link,) = faults_of(lab.view).links
    assert link.descriptions[0] == "slow 100 ms"


@pytest.mark.parametrize(
    ("command", "spread"),
    [
        ("begin", SPREAD),
        ("begin servers 3", SPREAD),
        ("begin seed 7", 0),
        ("begin delay 2ms", 0),
        ("begin delay-spread 0s", 0),
        ("begin seed 7 delay-spread 2ms", 0.002),
        ("fork now", SPREAD),
        ("fork now with pre-vote", SPREAD),
        ("fork now with seed 8", SPREAD),
        ("fork now with delay 2ms", 0),
        ("fork now with delay-spread 1ms", 0.001),
    ],
)
async def test_the_spread_of_a_new_cluster(young_lab, command, spread):
    await young_lab.do(command)
    assert young_lab.view.settings.delay_spread == spread
    assert {link.spread for link in young_lab.view.links.values()} == {spread}


@pytest.mark.parametrize("command", ["begin delay-spread 10ms", "fork now with delay-spread 10ms"])
async def test_a_spread_as_long_as_the_delay_is_refused(young_lab, command):
    reason = await young_lab.refused(command)
    assert reason == "the delay spread must be shorter than the delay of 10 ms, not 10 ms"


@pytest.mark.parametrize("spread", [-0.001, math.nan, math.inf])
def test_a_recorded_spread_must_be_a_duration(spread):
    with pytest.raises(ValueError, match="delay spread"):
        LabOptions(delay_spread=spread)
