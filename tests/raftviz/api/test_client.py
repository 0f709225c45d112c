"""The way between a viewer and a lab: attaching, watching, leaving, and abusing it."""

import asyncio
import io
import json
import math
import socket
import subprocess
import sys
from dataclasses import fields, replace
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest

from raft.clock import VirtualClock
from raft.deterministic.loop import simulate
from raft.wire.encoding import FrameSplitter
from raftviz.api import client as api
from raftviz.api.client import LabClient
from raftviz.api.frames import (
    Attach,
    CommandAnswer,
    CommandRequest,
    MachineClock,
    decode_frame,
    encode_frame,
)
from raftviz.api.holds import RestAtGoal
from raftviz.api.lab import Answer, LabError
from raftviz.api.options import LabOptions, started_event
from raftviz.api.subprocess import StderrTail
from raftviz.api.trust import Trusted
from raftviz.commands.syntax.reader import MAX_LENGTH
from raftviz.lab.backends.base import ServerStartError
from raftviz.lab.backends.in_process import InProcessBackend
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.laboratory import LabHandle
from raftviz.lab.launch import viewers as viewers_module
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lab.launch.viewers import Lag, Viewers
from raftviz.lab.run import ClusterRun
from raftviz.model.events import (
    ClockChanged,
    CommandGiven,
    Event,
    LabStarted,
    Program,
    Warned,
)
from raftviz.model.view import ClusterView
from tests.support.deadline import DEADLINE
from tests.support.systems import needs_zygote

pytestmark = pytest.mark.processes

# --- Real labs -----------------------------------------------------------------------


@pytest.mark.thorough
async def test_spawn_returns_with_all_servers_up_and_close_leaves_none(start_lab):
    lab = await start_lab(servers=3)
    await lab.until(lambda view: view.sequence > 0)
    assert [server.process.alive for server in lab.view.servers.values()] == [True] * 3
    processes = [lab.process, *lab.process.children(recursive=True)]
    directory = lab.client.socket.parent
    await lab.close()
    assert not any(process.is_running() for process in processes)
    assert not directory.exists()
    assert await lab.client.next_events() == []
    assert await lab.client.command("kill 1") == Answer(
        False, "the lab ended: the connection to it was closed"
    )


@pytest.mark.thorough
async def test_a_viewer_that_comes_late_sees_the_same_and_may_leave_again(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.leader()
    await lab.do("put x 1")
    await lab.do("cut 1 2")
    await lab.do("freeze")
    second = await LabClient.attach(lab.client.socket)
    answer = await second.command("pause 3")
    assert answer.ok
    view = ClusterView()
    for event in await second.next_events():
        view.apply(event)
    await lab.until(lambda view: view.sequence >= answer.sequence)
    for seen in (view, lab.view):
        assert seen.servers[3].process.paused
    assert view.servers == lab.view.servers
    assert view.links == lab.view.links
    assert view.flights == lab.view.flights
    assert view.operations == lab.view.operations
    await second.close()
    await lab.do("resume 3")


async def test_another_viewer_gets_the_state_to_which_the_owners_replay_has_led(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    second = await LabClient.attach(lab.client.socket)
    await lab.do("begin\ntimeout 1\nadvance 50ms\n")
    answer = await second.command("pause 3")
    events = []
    while not events or events[-1].sequence < answer.sequence:
        events += await second.next_events()
    *_, last_start = (event for event in events if isinstance(event.what, LabStarted))
    assert last_start.virtual_time == pytest.approx(0.05)
    await second.close()


@pytest.mark.thorough
async def test_a_rest_at_a_goal_ends_when_its_viewer_leaves(start_lab):
    lab = await start_lab(seed=1, servers=3)
    student = await LabClient.attach(lab.client.socket)
    assert (await student.command(str(RestAtGoal(("true",), {}, 0, needs_command=False)))).ok
    await student.close()
    await lab.leader()
    await lab.do("put x 1")


@pytest.mark.thorough
async def test_after_the_initial_state_events_are_numbered_without_a_gap(start_lab):
    lab = await start_lab(seed=2, servers=3)
    await lab.leader()
    await lab.do("kill all")
    numbers = [event.sequence for event in lab.events]
    story_so_far = numbers.count(numbers[0])
    live = numbers[story_so_far - 1 :]
    assert live == list(range(live[0], live[0] + len(live)))
    assert isinstance(lab.events[-1].what, CommandGiven)
    assert (await lab.client.recall(-1)).events[0].sequence == 1


@pytest.mark.thorough
async def test_kept_data_serves_the_next_lab(start_lab, tmp_path):
    first = await start_lab(servers=1, directory=Trusted(tmp_path / "data"))
    await first.do("put x 1")
    await first.close()
    second = await start_lab(servers=1, directory=Trusted(tmp_path / "data"))
    assert await second.do("get x") == "x is 1"


@pytest.mark.thorough
async def test_a_lab_that_cannot_start_says_why(tmp_path):
    (tmp_path / "data").write_text("in the way")
    before = set(psutil.Process().children())  # other tests keep some to start servers from
    with pytest.raises(LabError, match=r"did not start: .*data"):
        await LabClient.spawn(LabOptions(directory=Trusted(tmp_path / "data")))
    assert [
        c for c in set(psutil.Process().children()) - before if c.status() != psutil.STATUS_ZOMBIE
    ] == []


async def test_attaching_to_a_missing_lab_fails(tmp_path):
    with pytest.raises(LabError, match="no lab answers at"):
        await LabClient.attach(tmp_path / "nothing")


@pytest.mark.thorough
async def test_a_viewer_learns_that_its_lab_was_killed(start_lab):
    lab = await start_lab(servers=1)
    asking = asyncio.ensure_future(lab.client.command("wait"))
    await asking
    waiting = asyncio.ensure_future(lab.client.command("get x @1"))
    lab.process.kill()
    assert not (await waiting).ok
    assert (await lab.client.command("kill 1")).text.startswith(
        "the lab ended: its process was killed"
    )


def test_stopping_a_dead_lab_waits_until_its_children_have_closed_its_standard_error():
    async def is_closed_after_stop():
        stderr = asyncio.StreamReader()
        process = SimpleNamespace(stdin=io.BytesIO(), stderr=stderr, wait=lambda: asyncio.sleep(0))
        lab = api._LabProcess(process, StderrTail(process))
        asyncio.get_running_loop().call_later(api.STOP_SECONDS / 10, stderr.feed_eof)
        await lab.stop()
        return stderr.at_eof()

    assert simulate(is_closed_after_stop())


def test_options_survive_their_way_to_the_lab():
    own = (Program(2, "./server --fast"),)
    options = LabOptions(
        3, 0.5, 0.02, (0.2, 0.4), 0.1, 7, Trusted(Path("/tmp/x")), programs=Trusted(own)
    )
    assert LabOptions.from_json(options.to_json()) == options
    assert "\n" not in options.to_json()


OTHERWISE = {
    "servers": 3,
    "rate": 0.5,
    "delay": 0.02,
    "election_timeout": (0.2, 0.3),
    "heartbeat": 0.04,
    "seed": 2,
    "delay_spread": 0.003,
    "pre_vote": True,
    "auto_rate": True,
    "check_quorum": True,
    "one_entry": True,
    "textbook": True,
    "exact": True,
    "in_process": True,
    "snapshot_entries": 20,
    "broken": ("vote-twice",),
    "programs": Trusted((Program(3, "./server"),)),
    "machine": Trusted("seats.py:Seats"),
}


def test_different_options_give_different_first_events():
    plain = LabOptions(seed=1)
    told = {name: started_event(replace(plain, **{name: it})) for name, it in OTHERWISE.items()}
    own = {"programs": OTHERWISE["programs"]}
    told["real_time"] = started_event(replace(plain, **own, real_time=True))
    for_all = Trusted((Program(0, "raft"),))
    told["for all"] = started_event(replace(plain, programs=for_all))
    told["maelstrom"] = started_event(replace(plain, programs=for_all, maelstrom=True))
    assert len({started_event(plain), *told.values()}) == len(told) + 1
    untold = {field.name for field in fields(LabOptions)} - told.keys()
    harmless = {"directory", "record", "overwrite", "simulation", "program_flags", "awaits_frame"}
    assert untold == harmless, "none changes what happens"


@pytest.mark.parametrize(
    "wrong",
    [
        {"servers": 0},
        {"servers": 26},
        {"rate": -1},
        {"rate": 11},
        {"delay": -0.1},
        {"delay": float("nan")},
        {"election_timeout": (0.3, 0.2)},
        {"election_timeout": (0.04, 0.2)},
        {"heartbeat": 0},
    ],
)
def test_options_that_cannot_work_are_refused_with_a_reason(wrong):
    with pytest.raises(ValueError, match=r"not -?\d|must be finite|do not fit"):
        LabOptions(**wrong)


@pytest.mark.parametrize("line", ["", "{", "[]", "{}", '{"servers": 5}', "7"])
def test_malformed_options_are_refused(line):
    with pytest.raises(ValueError, match=r"invalid lab options|Expecting"):
        LabOptions.from_json(line)


@pytest.mark.thorough
async def test_unusable_options_are_no_traceback():
    process = await asyncio.create_subprocess_exec(
        *LabClient.COMMAND,
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
    )
    process.stdin.write(b"[]\n")
    out, err = await process.stdout.read(), await process.stderr.read()
    assert (await process.wait(), out) == (2, b"")
    assert err.startswith(b"unusable options: ")
    assert err.count(b"\n") == 1


@pytest.mark.thorough
@needs_zygote
async def test_a_lab_without_viewers_exits_when_its_stdin_closes():
    process = await asyncio.create_subprocess_exec(
        *LabClient.COMMAND, stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE
    )
    process.stdin.write(LabOptions(servers=1).to_json().encode() + b"\n")
    assert Path(json.loads(await process.stdout.readline())["socket"]).is_socket()
    [fork_server, server] = psutil.Process(process.pid).children(recursive=True)
    process.stdin.close()
    async with asyncio.timeout(DEADLINE):
        assert await process.wait() == 0
    assert not fork_server.is_running()
    assert not server.is_running()


# --- The viewers' socket, without servers ----------------------------------------------------


CLOCK = MachineClock(3.0, 1.0, 0.5)


class Room:
    """The viewers of a lab in which nothing happens but what a test tells."""

    def __init__(self, tasks, path):
        self.stream = Stream(VirtualClock(rate=0.0))
        self.stream.emit(LabStarted("c", (1, 2, 3), 0.15, 0.3, 0.05, 1))
        self.abandoned = asyncio.Event()
        self.gate = asyncio.Event()
        self.path = path
        self.times_late = 0
        self.viewers = Viewers(self.abandoned.set)
        handle = LabHandle(self.carry_out, self.stream, tasks, self.late)
        self.viewers.switch_to(handle, tasks, lambda: CLOCK)

    def late(self):
        self.times_late += 1

    async def carry_out(self, text):
        if text == "wait":
            await self.gate.wait()
        self.stream.emit(Warned(f"did {text}"))
        return Answer(True, text.upper())


class Guest(asyncio.Protocol):
    """A viewer byte by byte."""

    def __init__(self):
        self.frames = asyncio.Queue()
        self.splitter = FrameSplitter(1 << 26)

    @classmethod
    async def enter(cls, room, *frames):
        loop = asyncio.get_running_loop()
        _, guest = await loop.create_unix_connection(cls, str(room.path))
        guest.say(*frames)
        return guest

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        for raw in self.splitter.feed(data):
            self.frames.put_nowait(decode_frame(raw))

    def connection_lost(self, exc):
        self.frames.put_nowait(None)

    def say(self, *frames):
        self.transport.write(b"".join(map(encode_frame, frames)))

    async def take(self):
        async with asyncio.timeout(DEADLINE):
            return await self.frames.get()

    async def until(self, kind):
        while not isinstance(frame := await self.take(), kind):
            assert frame is not None
        return frame


@pytest.fixture
async def room(tmp_path):
    async with asyncio.TaskGroup() as tasks:
        room = Room(tasks, tmp_path / "s")
        await room.viewers.open(room.path)
        yield room
        room.gate.set()
        room.viewers.close()


async def test_an_answer_comes_after_what_its_command_caused(room):
    guest = await Guest.enter(room, Attach(True), CommandRequest(7, "dance"))
    frames = [await guest.take() for _ in range(len(room.stream.view.as_events()) + 3)]
    assert frames.pop(0) == CLOCK
    assert frames[-1] == CommandAnswer(7, True, "DANCE")
    assert frames[-2].what == Warned("did dance")
    assert isinstance(frames[0].what, LabStarted)


async def test_a_command_that_cannot_be_sent_is_refused_and_the_next_one_is_not(room):
    client = await LabClient.attach(room.path)
    refused = await client.command("put x \udcff")  # what the shell makes of the byte 0xff
    assert not refused.ok
    assert refused.text.startswith("column 7: this is not UTF-8")
    long = await client.command("x" * 2_000_000)
    assert long.text == "X" * (MAX_LENGTH + 1), "enough to be refused"
    assert (await client.command("dance")).ok
    await client.close()


@pytest.mark.parametrize(
    "told",
    [
        MachineClock(3.0, 1.0, math.inf),
        Event(1, 0.0, 0.0, 0, ClockChanged(1.0, 2.0, math.inf)),
        Event(1, 0.0, 0.0, 0, LabStarted("c", (1, 2, 3), 0.15, 0.3, 0.05, 1, rate=math.inf)),
    ],
    ids=lambda told: type(getattr(told, "what", told)).__name__,
)
def test_a_viewer_learns_that_time_runs_as_fast_as_possible(told):
    assert decode_frame(encode_frame(told)) == told


async def test_a_slow_command_does_not_hold_up_another(room):
    guest = await Guest.enter(
        room, Attach(True), CommandRequest(1, "wait"), CommandRequest(2, "go")
    )
    assert (await guest.until(CommandAnswer)).id == 2
    room.gate.set()
    assert (await guest.until(CommandAnswer)).id == 1


async def test_commands_of_one_viewer_are_bounded(room):
    requests = [CommandRequest(n, "wait") for n in range(viewers_module.MAX_COMMANDS + 1)]
    guest = await Guest.enter(room, Attach(True), *requests)
    answer = await guest.until(CommandAnswer)
    assert (answer.id, answer.ok) == (viewers_module.MAX_COMMANDS, False)


async def test_the_lab_is_abandoned_when_its_last_owner_has_gone(room):
    owners = [await Guest.enter(room, Attach(True)) for _ in range(2)]
    spectator = await Guest.enter(room, Attach(False))
    for guest in (*owners, spectator):
        await guest.until(Event)
    spectator.transport.close()
    owners[0].transport.close()
    await owners[1].until(Event)
    assert not room.abandoned.is_set()
    owners[1].transport.close()
    async with asyncio.timeout(DEADLINE):
        await room.abandoned.wait()


async def test_a_viewer_that_does_not_read_is_disconnected_and_blocks_nothing(room, monkeypatch):
    monkeypatch.setattr(viewers_module, "MAX_UNSENT", 100_000)
    deaf, good = await Guest.enter(room, Attach(False)), await Guest.enter(room, Attach(True))
    for guest in (deaf, good):
        await guest.until(Event)
    deaf.transport.pause_reading()
    for _ in range(100):
        room.stream.emit(Warned("x" * 10_000))
        await good.until(Event)
    assert len(room.viewers._attached) == 1
    deaf.transport.resume_reading()
    while await deaf.take() is not None:
        pass


async def test_a_viewer_that_falls_behind_is_reported_once_until_it_has_caught_up(
    room, monkeypatch
):
    monkeypatch.setattr(viewers_module, "LATE_SECONDS", 0.0)
    slow, good = await Guest.enter(room, Attach(False)), await Guest.enter(room, Attach(True))
    for guest in (slow, good):
        await guest.until(Event)
    assert room.times_late == 0
    for times in (1, 2):
        slow.transport.pause_reading()
        for _ in range(100):
            room.stream.emit(Warned("x" * 10_000))
            await good.until(Event)
        assert room.times_late == times
        slow.transport.resume_reading()
        room.stream.emit(Warned(f"last {times}"))
        while (await slow.until(Event)).what != Warned(f"last {times}"):
            pass
        room.stream.emit(Warned("it has caught up"))
        await slow.until(Event)


def test_the_lag_is_the_age_of_the_oldest_byte_that_waits():
    lag = Lag()
    assert lag.record_write(100, unsent=0, now=1.0) == 0.0
    assert lag.record_write(100, unsent=50, now=2.0) == 0.0
    assert lag.record_write(100, unsent=150, now=5.0) == 3.0
    assert lag.record_write(100, unsent=150, now=6.0) == 1.0, "the write of 2 s has left"
    assert lag.record_write(100, unsent=0, now=9.0) == 0.0


async def test_a_viewer_that_is_behind_brings_fast_time_back_to_real_time():
    paces = []
    stream = Stream(VirtualClock())
    lab = ClusterRun(LabOptions(servers=1, seed=1), SimpleNamespace(), stream, paces.append, print)
    told = []
    stream.listener = lambda event: told.append(event.what)
    lab.time.run(10.0)
    lab.slow_down()
    assert paces == [10.0, 1.0]
    lab.slow_down()
    slowed, warned = told
    assert slowed.text.endswith("the cluster; time runs no faster than ×1 from now on")
    assert warned == Warned("a viewer is seconds behind the cluster")
    paces.clear()
    lab.time.run(0.5)
    with lab.time.full_speed():
        lab.slow_down()
        lab.slow_down()
    assert paces == [0.5, math.inf, 0.5, 0.5]
    assert told[2:] == [slowed, warned]


@pytest.mark.thorough
async def test_a_client_pauses_reading_while_its_events_are_unread(room, monkeypatch):
    monkeypatch.setattr(api, "MAX_UNREAD_EVENTS", 10)
    client = await LabClient.attach(room.path)
    await client.command("a command waits for its answer, however much lies before it")
    total = 2000
    for _ in range(total):
        room.stream.emit(Warned("x" * 1000))
        await asyncio.sleep(0)
    assert len(client._connection.events) < total / 2
    seen = 0
    while seen < total:
        seen += sum(e.what == Warned("x" * 1000) for e in await client.next_events())
    await client.close()


@pytest.mark.parametrize(
    "raw",
    [
        pytest.param(b"\xff" * 64, id="no frame"),
        pytest.param(encode_frame(CommandRequest(1, "kill all")), id="not attached"),
        pytest.param(encode_frame(Attach(True)) * 2, id="attached twice"),
        pytest.param(encode_frame(CommandAnswer(1, True, "")), id="an answer"),
    ],
)
async def test_a_malformed_viewer_is_let_go_and_the_others_learn_it(room, raw):
    good = await Guest.enter(room, Attach(True))
    bad = await Guest.enter(room)
    bad.transport.write(raw)
    while await bad.take() is not None:
        pass
    while not isinstance((await good.until(Event)).what, Warned):
        pass
    assert not room.abandoned.is_set()


# --- The cluster's time ----------------------------------------------------------------------


async def test_waiting_for_a_moment_follows_the_clock_however_it_is_set():
    time = ClusterTime(VirtualClock(rate=0.0), lambda rate: None)
    reached = asyncio.ensure_future(time.until(100.0))
    await asyncio.sleep(0)
    time.run(10.0)
    await asyncio.sleep(0)
    time.run(0.0)
    await time.until_frozen()
    assert not reached.done()
    time.advance(99.0)
    await asyncio.sleep(0)
    assert not reached.done()
    time.advance(100.0)
    await reached
    time.advance(50.0)
    assert time.clock.now() == 100.0, "never back"


# --- A lab that does not start ----------------------------------------------------------


async def test_a_lab_whose_process_cannot_be_started_says_why(monkeypatch):
    monkeypatch.setattr(LabClient, "COMMAND", ("/nowhere",))
    with pytest.raises(LabError, match="the lab did not start: No such file"):
        await LabClient.spawn(LabOptions())


async def test_a_lab_in_one_process_whose_server_does_not_start_says_why(monkeypatch):
    async def fail(self, server, *_):
        raise ServerStartError(server, "no room")

    monkeypatch.setattr(InProcessBackend, "start", fail)
    with pytest.raises(LabError, match="S1 did not start: no room"):
        await EmbeddedLab().start(LabOptions(servers=1))


@pytest.mark.thorough
@pytest.mark.processes
async def test_events_emitted_between_two_turns_have_the_time_of_the_lab(start_lab):
    lab = await start_lab(seed=1, servers=1, rate=0)
    guest = socket.socket(socket.AF_UNIX)
    guest.connect(str(lab.client.socket))
    with guest:
        guest.sendall(b"nonsense" * 9)
        await lab.until(lambda view: lab.events_of(Warned))
    times = [event.monotonic_time for event in lab.events]
    assert max(times) <= lab.client.now()
    assert lab.view.time == 0


@pytest.mark.thorough
@needs_zygote
def test_a_forked_lab_starts_while_its_viewer_is_busy() -> None:
    """The explorer loads its screen meanwhile, and looks at nothing else."""
    viewer = """if True:
        import asyncio, os, psutil, time
        from raftviz.lab.__main__ import run_forked
        from raftviz.api.client import LabClient
        from raftviz.api.options import LabOptions

        async def main():
            start = asyncio.create_task(LabClient.spawn(LabOptions(), forked=run_forked))
            await asyncio.sleep(0)
            [lab] = psutil.Process().children()
            while len(lab.children(recursive=True)) < 6:
                time.sleep(0.01)  # and not in the loop
            os._exit(0)

        asyncio.run(main())
    """
    subprocess.run([sys.executable, "-c", viewer], check=True)
