"""What a view calls synced is exactly what a server finds on its disk after a power cut."""

import random

import pytest

from raft.wire.frames import DiskSynced
from raftviz.model.events import ServerExited
from raftviz.model.faults import PowerCut
from raftviz.model.text.events import describe
from raftviz.model.view import ClusterView
from raftviz.viewer.concealment import concealed
from tests.support.cases import slow

ELECT = "timeout 1; advance 60ms"
WRITE = "put x 1; advance 30ms"
NOT_COMMITTED = "entry 2 was not committed, which takes a majority of synced copies"
ON_MAJORITY = "a majority still has entry 2 on disk"
UNKNOWN_LOSS = "its unsynced writes are lost"


async def play(lab, commands):
    for command in commands.split("; "):
        await lab.do(command)


def folded(events):
    view = ClusterView()
    for event in events:
        view.apply(event)
    return view


def last_sentence(lab, kind):
    """Describe the last event of a kind, as a viewer that attached just before it does."""
    position = max(n for n, event in enumerate(lab.events) if isinstance(event.what, kind))
    return describe(lab.events[position], folded(folded(lab.events[:position]).as_events()))


async def restart_and_compare(lab, server_id):
    """Check that a server without power restarts with the state that the view calls synced."""
    server = lab.view.servers[server_id]
    assert folded(lab.view.as_events()).servers[server_id] == server
    stored = server.disk.synced or server
    hard_state, index = (stored.term, stored.voted_for), server.synced_index
    last_synced, first_lost = server.log.known_entry(index), server.log.entry(index + 1)
    await lab.do(f"restart {server_id}")
    assert (server.term, server.voted_for) == hard_state
    assert server.log.last_index >= index
    if server.log.has(index):
        assert server.log.entry(index) == last_synced
    assert first_lost is None or server.log.known_entry(index + 1) != first_lost
    assert not server.unsynced
    assert not server.disk.lost_power


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("commands", "detail"),
    [
        (
            f"{ELECT}; disk 2,3 slow 1s; {WRITE}; power 2",
            f"it loses entry 2, not yet synced; {NOT_COMMITTED}",
        ),
        (
            f"{ELECT}; disk 2 slow 1s; {WRITE}; power 2",
            f"it loses entry 2, not yet synced; {ON_MAJORITY}",
        ),
        (
            f"{ELECT}; disk 2 slow 1s; {WRITE}; kill 1,3; power 2",
            f"it loses entry 2, not yet synced; {ON_MAJORITY}",
        ),
        (
            f"{ELECT}; disk 2 slow 1s; {WRITE}; kill 1,3; disk 3 wipe; power 2",
            "it loses entry 2, not yet synced; only synced copies count toward a commit",
        ),
        (
            f"{ELECT}; disk 2 slow 5ms; {WRITE}; power 2",
            "it had synced its term, its vote and all of its entries",
        ),
        (
            "disk 2 slow 1s; timeout 1; advance 15ms; power 2",
            "it loses term 1 and its vote for S1, not yet synced; "
            "a vote counts only once it is synced",
        ),
        (
            f"break fsync-skipped; {ELECT}; {WRITE}; power 2",
            "it loses entries 1–2, not yet synced; "
            "entries 1–2 were committed without a majority of synced copies",
        ),
        ("disk 2 tear; timeout 1; advance 15ms", UNKNOWN_LOSS),
        (f"break vote-forgotten; {ELECT}; power 2", "it loses its vote for S1, not yet synced"),
        (f"{ELECT}; isolate 3; disk 2 tear; {WRITE}", UNKNOWN_LOSS),
        (
            f"{ELECT}; disk 2 slow 100ms; {WRITE}; {WRITE}; disk 2 tear; advance 100ms",
            "it loses entry 3, not yet synced; a majority still has entry 3 on disk",
        ),
    ],
)
async def test_a_power_cut_says_what_it_took(start_lab, commands, detail):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await play(lab, commands)
    assert last_sentence(lab, PowerCut) == f"S2 loses power: {detail}"
    await restart_and_compare(lab, 2)


async def test_a_kill_keeps_a_written_entry_that_is_not_synced(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await play(lab, f"{ELECT}; disk 2 slow 1s; {WRITE}; kill 2")
    assert "not synced entry 2, but its host keeps" in last_sentence(lab, ServerExited)
    await lab.do("restart 2")
    assert lab.view.servers[2].synced_index == 2


async def test_an_entry_whose_sync_fails_stays_unsynced(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await play(lab, f"{ELECT}; disk 2 failsync; {WRITE}")
    assert not lab.view.servers[2].process.alive
    assert list(lab.view.servers[2].unsynced) == [2]


@pytest.mark.thorough
async def test_an_entry_that_a_full_disk_refuses_leaves_the_log(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await play(lab, f"{ELECT}; disk 2 full; {WRITE}")
    assert not lab.view.servers[2].process.alive
    assert [lab.view.servers[server].log.last_index for server in (1, 2)] == [2, 1]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("fault", ["disk 2 slow 1s", "disk 2 failsync", "break fsync-skipped in 2"])
async def test_a_concealed_fault_marks_no_entry_as_unsynced(start_lab, fault):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await play(lab, f"{ELECT}; {fault}; {WRITE}")
    masked = folded(filter(None, map(concealed, lab.events)))
    assert lab.view.servers[2].unsynced
    assert not masked.servers[2].unsynced


async def test_healthy_disks_report_nothing(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await play(lab, f"{ELECT}; {WRITE}; power 2; restart 2; {WRITE}")
    assert not lab.events_of(DiskSynced)
    await play(lab, f"disk 2 slow 1s; {WRITE}; disk 2 ok; advance 1ms")
    assert lab.view.servers[2].disk.synced is None


@pytest.mark.thorough
@pytest.mark.parametrize(
    "seed", [*map(slow, range(5, 8)), pytest.param(0, marks=pytest.mark.processes)]
)
async def test_synced_state_survives_amid_elections_truncations_and_snapshots(start_lab, seed):
    rng = random.Random(seed)
    lab = await start_lab(seed=seed, servers=3, rate=0, snapshot_entries=8)
    await play(lab, f"{ELECT}; load 100/s")
    losses = 0
    for _ in range(10):
        victim, other = rng.sample([1, 2, 3], 2)
        await lab.do(f"disk {victim} slow {rng.choice([5, 20, 60])}ms")
        await play(lab, f"isolate {rng.choice([victim, other])}; advance {rng.randint(1, 500)}ms")
        await play(lab, f"heal; advance {rng.randint(1, 200)}ms; power {victim}")
        losses += len(lab.view.servers[victim].unsynced)
        await restart_and_compare(lab, victim)
        await play(lab, "disk all ok; advance 300ms")
    assert losses
