"""``begin`` and ``fork``: a new cluster replaces the current one."""

import asyncio
import json
import random
from dataclasses import replace
from itertools import cycle, zip_longest

import pytest
import pytest_asyncio

from raft.core.events import Role, RoleChanged
from raft.deterministic.lockstep import ServerLoop
from raftviz.api.client import STOP_SECONDS, LabClient
from raftviz.api.lab import NOT_FORKING
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.commands.language import parse
from raftviz.export.comparison import ComparedRun, compare
from raftviz.export.from_lab import clusters_of, comparison
from raftviz.lab.backends import in_process
from raftviz.lab.clock.scheduler import Scheduler
from raftviz.lab.fork.instance import LabEnvironment
from raftviz.lab.laboratory import FORK_IN_PROGRESS, NO_FORK
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lab.run import REPLACED
from raftviz.model.events import ClockChanged, CommandBegun, CommandGiven, OperationReturned
from raftviz.model.text.json import event_json
from raftviz.model.view import ClusterView
from raftviz.recording.replay_plan import FORK_CANCELLED, ReplayPlan
from tests.support.cases import few, slow
from tests.support.deadline import DEADLINE

SCRIPT = "wait leader != 0 && settled\nput x 1\nkill leader\nwait leader != 0\nload 50/s\nwait 1s"


async def trace_of(lab, script):
    """Run a script and return its events as JSON lines."""
    answer = await lab.command(script)
    assert answer.ok, answer.text
    return [
        event_json(replace(event, sequence=0), comparable=True)
        for event in await lab.next_events()
        if event.sequence <= answer.sequence and not isinstance(event.what, CommandGiven)
    ]


@pytest.mark.thorough
@pytest.mark.parametrize("in_process", [True, slow(False)])
def test_the_same_settings_give_the_same_events(in_process):
    async def main(lab):
        await lab.next_events()
        first = await trace_of(lab, f"begin\n{SCRIPT}")
        await lab.command("chaos on\nwait 300ms\nput y 2")
        await lab.next_events()
        again = await trace_of(lab, f"# a comment\nbegin\n{SCRIPT}")
        different = (pair for pair in zip_longest(first, again) if pair[0] != pair[1])
        assert next(different, None) is None

    asyncio.run(run_batch(LabOptions(seed=5, in_process=in_process), main))


def counted_servers(monkeypatch):
    """Return the loops of all servers that are made from now on."""
    loops = []

    class Counted(ServerLoop):
        def __init__(self, *seeds):
            super().__init__(*seeds)
            loops.append(self)

    monkeypatch.setattr(in_process, "ServerLoop", Counted)
    return loops


def test_a_lab_that_ends_while_a_cluster_begins_leaves_no_server(monkeypatch):
    loops = counted_servers(monkeypatch)

    async def main(lab):
        began = [asyncio.ensure_future(lab.command("begin")) for _ in range(2)]
        await asyncio.wait(began, timeout=0)

    asyncio.run(run_batch(LabOptions(servers=3, seed=5, in_process=True), main))
    assert [loop.is_closed() for loop in loops] == [True] * 6


@pytest.mark.thorough
async def test_settings_are_chosen_anew(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.do("put x 1")
    assert await lab.do("begin servers 5 seed 9 pre-vote") == "a new cluster of 5, seed 9"
    settings = lab.view.settings
    assert (len(lab.view.servers), settings.seed, settings.pre_vote) == (5, 9, True)
    assert await lab.do("get x") == "there is no x"
    await lab.do("begin")
    assert (len(lab.view.servers), lab.view.settings) == (
        3,
        replace(settings, seed=1, pre_vote=False),
    )


async def test_an_invalid_begin_is_refused_and_the_cluster_stays(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.do("put x 1")
    assert "do not fit" in await lab.refused("begin heartbeat 1s")
    assert "has to be the first" in (await lab.ask("put y 1\nbegin")).text
    assert await lab.do("get x") == "x is 1"


async def test_a_command_in_flight_fails_when_its_cluster_is_replaced(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.do("cut client all")
    waiting = asyncio.ensure_future(lab.client.command("put x 1"))
    await lab.until(lambda view: view.operations)
    await lab.do("begin")
    assert (await waiting).text == REPLACED


CHAOS = (
    "chaos on every 300ms seed {}\nload 50/s\nwait 600ms",
    "cut 1 2",
    "wait 300ms",
    "add 6",
    "wait 2s",
)


def cluster_events(events):
    """Return the events as JSON, without those of commands, with times in whole nanoseconds."""
    lines = (
        json.loads(
            event_json(replace(event, sequence=0, monotonic_time=0.0), comparable=True),
            parse_float=lambda number: round(float(number), 9),
        )
        for event in events
        if not isinstance(event.what, CommandBegun | CommandGiven | ClockChanged)
    )
    return list(lines)


@pytest.mark.thorough
@pytest.mark.parametrize("seed", few(range(1, 201), 1))
def test_an_unchanged_fork_continues_like_the_original(seed):
    async def main(lab):
        for script in CHAOS:
            await lab.command(script.format(seed))  # may be refused: no leader, or link is cut
        events = await lab.next_events()
        moment = random.Random(seed).choice(
            [event for event in events if 1.1 < event.virtual_time < 1.5]
        )
        after = [event for event in events if event.virtual_time > moment.virtual_time]
        forked = await lab.command(f"fork event {moment.sequence}")
        assert forked.ok, forked.text
        await lab.next_events()
        await lab.command("thaw\nwait 1s")
        again = cluster_events(await lab.next_events())
        different = (
            (number, *pair)
            for number, pair in enumerate(zip(cluster_events(after), again, strict=False))
            if pair[0] != pair[1]
        )
        assert next(different, None) is None
        assert len(again) > 300

    asyncio.run(run_batch(LabOptions(seed=seed, in_process=seed != 2), main))


@pytest.mark.thorough
@pytest.mark.parametrize("_", [0, pytest.param(1, marks=[pytest.mark.processes, pytest.mark.slow])])
async def test_one_can_go_back_to_the_run_before_a_fork(start_lab, _):
    lab = await start_lab(seed=1, servers=3, rate=0.0)
    waits = "wait 10ms\n" * 20  # which are not given again, and make events
    await lab.do(f"thaw\nwait settled\n{waits}kill 2\nwait 30ms\nput x 1\nwait 100ms\nfreeze")
    (moment,) = (event for event in lab.events if isinstance(event.what, OperationReturned))
    await lab.do("fork now without kill 2")
    assert lab.view.servers[2].process.alive
    await lab.do(f"fork event {moment.sequence}")
    assert (lab.view.servers[2].process.alive, lab.view.time) == (
        False,
        pytest.approx(moment.virtual_time),
    )
    assert lab.view.servers[lab.view.leader].machine.kv == {b"x": b"1"}


@pytest.mark.thorough
@pytest.mark.parametrize("as_script", [False, True])
@pytest.mark.parametrize(("place", "left"), [(0, b"1"), (2, b"2")])
async def test_of_equal_commands_the_one_that_is_meant_is_left_out(
    start_lab, as_script, place, left
):
    lab = await start_lab(seed=1, servers=3, rate=0.0)
    await lab.do("run until settled")
    puts = ["put x 1", "put x 2", "put x 1"]
    for text in ["\n".join(puts)] if as_script else puts:
        await lab.do(text)
    await lab.do("advance 100ms")
    numbers = [begun.number for begun in lab.events_of(CommandBegun) if begun.text in puts]
    await lab.do(f"fork now without {numbers[place]}")
    assert lab.view.servers[lab.view.leader].machine.kv == {b"x": left}


@pytest.mark.thorough
async def test_a_fork_can_have_other_settings(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.do("wait 500ms")
    assert "time is frozen" in await lab.do("fork 400ms with pre-vote")
    assert (lab.view.settings.pre_vote, lab.view.clock.rate, round(lab.view.time, 3)) == (
        True,
        0,
        0.4,
    )
    assert "is not one of this cluster's" in await lab.refused("fork event 999999")
    assert "it is only" in await lab.refused("fork 99s")


def deadlines(events):
    """Return when each server's timer runs out, after these events."""
    view = ClusterView()
    for event in events:
        view.apply(event)
    return [server.timer.deadline for server in view.servers.values()]


@pytest.mark.thorough
def test_a_fork_of_a_fork_replays_the_freeze():
    async def main(lab):
        assert (await lab.command("begin\nwait 1s\nfork 1s")).ok is False
        assert (await lab.command("fork 600ms")).ok
        await asyncio.sleep(3)  # the user looks at the frozen cluster
        await lab.command("thaw\nkill leader\nwait 1s\nfreeze")
        before = deadlines(await lab.next_events())
        assert (await lab.command("fork 1600ms")).ok
        assert deadlines(await lab.next_events()) == before

    asyncio.run(run_batch(LabOptions(servers=3, seed=5, in_process=True), main))


def test_cancelling_a_replay_leaves_no_server(monkeypatch):
    loops = counted_servers(monkeypatch)
    options = LabOptions(servers=3, seed=5, in_process=True)

    async def main(lab):
        raise AssertionError("it is not there yet")

    async def leave():
        repeats = asyncio.Event()
        past = ReplayPlan(options, (), (), 60.0)
        running = asyncio.create_task(
            run_batch(options, main, past=past, progress=lambda share: repeats.set())
        )
        await repeats.wait()
        running.cancel()
        await asyncio.wait({running})

    asyncio.run(leave())
    assert [loop.is_closed() for loop in loops] == [True] * 3


@pytest.mark.thorough
def test_a_batch_lab_refuses_commands_during_a_fork_and_can_be_closed():
    async def main(lab):
        await lab.command("wait 10s")
        forked = asyncio.ensure_future(lab.command("fork 9s"))
        await asyncio.sleep(0)
        assert (await lab.command("kill all")).text == FORK_IN_PROGRESS
        await lab.close()
        assert not (await forked).ok

    asyncio.run(run_batch(LabOptions(servers=3, seed=5, in_process=True), main))


@pytest.mark.thorough
@pytest.mark.parametrize("script", ["", "\nthaw\nwait 200ms", "\nfork 300ms\nthaw\nwait 400ms"])
def test_a_batch_viewer_resumes_at_the_instant_at_which_its_fork_ends(script):
    async def main(lab):
        await lab.command("wait 1s")
        assert (await lab.command(f"fork 500ms{script}")).ok
        assert lab.now() == pytest.approx(0.7 if script else 0.5)
        await lab.command("begin")
        await asyncio.sleep(0.25)
        assert lab.now() == 0.25

    asyncio.run(run_batch(LabOptions(servers=3, seed=5, in_process=True), main))


def test_a_failed_fork_leaves_a_batch_lab_as_it_was():
    async def main(lab):
        await lab.command("wait leader != 0\nput x 1")
        assert not (await lab.command("fork now plus 1ms kill 9")).ok
        assert (await lab.command("get x")).text == "x is 1"
        assert (await lab.command("wait 10ms")).ok  # time is not frozen

    asyncio.run(run_batch(LabOptions(servers=3, seed=5, in_process=True), main))


async def paced(options):
    return await EmbeddedLab().start(options)


@pytest_asyncio.fixture(params=[pytest.param(LabClient.spawn, marks=pytest.mark.slow), paced])
async def long_lab(request):
    """A lab that has run for two seconds and is frozen."""
    lab = await request.param(LabOptions(servers=3, seed=5))
    try:
        assert (await lab.command("\nwait leader != 0\nput x 1\nwait 2s\nfreeze")).ok
        yield lab
    finally:
        await lab.close()


def end_slices_by_steps(monkeypatch):
    """Make an embedded replay yield after each step, so that it outlasts a command on any host."""
    is_over = cycle([False, True])
    monkeypatch.setattr(Scheduler, "is_slice_over", property(lambda _: next(is_over)))


async def until_forking(lab):
    async with asyncio.timeout(DEADLINE):
        while lab.forking == NOT_FORKING:
            await asyncio.sleep(0)


@pytest.mark.thorough_variants
async def test_a_fork_reports_progress_and_can_be_cancelled(long_lab, monkeypatch):
    await long_lab.command("\nthaw\nwait 8s\nfreeze")  # or it might be done before we stop it
    end_slices_by_steps(monkeypatch)
    forked = asyncio.ensure_future(long_lab.command("fork 10s"))
    await until_forking(long_lab)
    assert 0 < long_lab.forking < 1
    refused, stopped = await asyncio.gather(*map(long_lab.command, ("kill all", "fork off")))
    assert "fork off" in refused.text
    assert stopped.ok
    assert (await forked).text == FORK_CANCELLED
    assert long_lab.forking == NOT_FORKING
    assert (await long_lab.command("fork off")).text == NO_FORK
    assert (await long_lab.command("\nthaw\nwait 1s\nget x")).text == "x is 1"


@pytest.mark.thorough
async def test_a_lab_can_end_while_a_fork_is_being_stopped(monkeypatch):
    environments = []

    def new_environment(options):
        environments.append(LabEnvironment.in_process(options))
        return environments[-1]

    lab = await EmbeddedLab(new_environment).start(LabOptions(servers=3, seed=5))
    await lab.command("\nwait 2s\nfreeze")
    end_slices_by_steps(monkeypatch)
    forked = asyncio.ensure_future(lab.command("fork 2s"))
    await until_forking(lab)
    stopped = asyncio.ensure_future(lab.command("fork off"))
    await asyncio.sleep(0)
    await lab.close()
    await stopped
    assert not (await forked).ok
    assert [environment.scheduler.inner_loop.is_closed() for environment in environments] == [
        True,
        True,
    ]


@pytest.mark.thorough
async def test_a_lab_can_end_while_a_script_runs_after_a_fork(long_lab):
    forked = asyncio.ensure_future(long_lab.command("fork 1s\nthaw\nwait 100s"))
    begun = []
    while "wait 100s" not in begun:
        events = await long_lab.next_events()
        begun = [event.what.text for event in events if isinstance(event.what, CommandBegun)]
    async with asyncio.timeout(STOP_SECONDS):
        await long_lab.close()
    assert not (await forked).ok


@pytest.mark.thorough
async def test_a_fork_of_a_paced_lab_continues_like_the_original(long_lab):
    await long_lab.command("fork 1s")
    await long_lab.command("\nthaw\nwait 900ms")
    original, again = await clusters_of(long_lab)
    is_same, said = compare(ComparedRun("once", original), ComparedRun("again", again))
    assert is_same, [*said]
    assert again[-1].virtual_time > 1.8


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("change", "parted"),
    [
        ("without put x 1", "put x"),
        ("without 2", "without put x 1, the first"),
        ("plus 500ms kill 1", "S1 crashed"),
        ("with broken vote-twice", "none (before), vote-twice (now)"),
    ],
)
def test_a_run_can_be_replayed_with_one_thing_changed(tmp_path, change, parted):
    async def main(lab):
        await lab.command("wait leader != 0\nput x 1\nwait 300ms")
        answer = await lab.command(f"fork now {change}")
        assert answer.ok, answer.text
        assert parted in await comparison(lab)

    asyncio.run(
        run_batch(
            LabOptions(servers=3, seed=5, in_process=True, record=Trusted(tmp_path / "run")), main
        )
    )


def test_a_fork_can_start_at_the_first_event():
    async def main(lab):
        await lab.command("wait leader != 0")
        answer = await lab.command("fork event 1")
        assert answer.text == "forked at 00:00.000; time is frozen"

    asyncio.run(run_batch(LabOptions(servers=3, seed=5, in_process=True), main))


@pytest.mark.thorough
def test_a_server_that_led_when_a_command_named_it_can_be_called_the_leader(tmp_path):
    async def main(lab):
        await lab.command("wait leader != 0")
        [events] = await clusters_of(lab)
        for server in (1, 2, 3):
            await lab.command(f"pause {server}")
        leader = next(event.source for event in events if is_won(event.what))
        [events] = await clusters_of(lab)
        known = ReplayPlan.of(events)
        assert len(known.changed(parse("fork now without pause leader")).submissions) == 2
        answer = await lab.command("fork now without pause leader")
        assert answer.ok, answer.text
        assert f"without pause {leader}, " in await comparison(lab)

    asyncio.run(
        run_batch(
            LabOptions(servers=3, seed=5, in_process=True, record=Trusted(tmp_path / "run")), main
        )
    )


def is_won(what):
    return isinstance(what, RoleChanged) and what.role is Role.LEADER


@pytest.mark.thorough
async def test_an_impossible_change_is_refused_with_the_reason(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.do("put x 1")
    assert "after the moment of the fork" in await lab.refused("fork event 20 plus 200ms kill 2")
    assert "kill 9: there is no S9" in await lab.refused("fork now plus 1ms kill 9")
    assert "1 put x 1" in await lab.refused("fork now without kill 2")
    assert "after the moment of the fork" in await lab.refused("fork now plus 60s kill 2")
    assert "expected" in await lab.refused("fork now plus 1ms kil 2")
    assert "does nothing" in await lab.refused("fork now plus 1ms quit")
