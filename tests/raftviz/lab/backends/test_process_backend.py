"""Server processes one by one, as a lab starts and ends them."""

import asyncio
import os
import signal
import sys
from asyncio.subprocess import PIPE
from contextlib import suppress

import psutil
import pytest

from raft.deterministic.loop import DeterministicLoop
from raft.system.children.fork import Zygote
from raft.transport import Identity, connect
from raft.wire.frames import Caller, Campaign, CutPower, SetDisk
from raftviz.api.options import CLUSTER, LabOptions
from raftviz.api.subprocess import StderrTail
from raftviz.lab.backends import process as held_process
from raftviz.lab.backends.base import Seeds, ServerStartError
from raftviz.lab.backends.launcher import start_launcher
from raftviz.lab.backends.process_backend import ProcessBackend
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.clock.scheduler import Scheduler
from tests.support.deadline import DEADLINE
from tests.support.systems import needs_zygote

PEERS = {1: "127.0.0.1:1", 2: "127.0.0.1:2", 3: "127.0.0.1:3"}


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    run = RunDirectory()
    yield run
    run.remove()


class Place:
    """Where server 2 of three is started, with nobody else there."""

    def __init__(self, run):
        self.run = run
        self.scheduler = Scheduler(DeterministicLoop(), paced=False)
        options = LabOptions(servers=3, seed=1)
        self.servers = ProcessBackend(options, run, self.scheduler, start_launcher())
        self.started = []

    async def start(self, *broken):
        server = await self.scheduler.call(self.servers.start(2, PEERS, broken))
        self.started.append(server)
        return server

    async def ended(self, server):
        async with asyncio.timeout(DEADLINE):
            return (await self.scheduler.call(server.ended())).text

    async def send(self, server, *controls):
        """Let an observer ask a server for something."""

        async def ask():
            me = Identity(CLUSTER, None, self.run.secret)
            there = server.address, me, Caller.OBSERVER, 2, lambda frame: None, lambda why: None
            connection = await connect(*there)
            for control in controls:
                connection.send(control)

        await self.scheduler.call(ask())

    async def close(self):
        for server in self.started:
            server.kill()
            await self.ended(server)
        self.servers.launcher.close()
        self.scheduler.close()
        self.scheduler.inner_loop.shutdown()


@pytest.fixture
async def place(run):
    place = Place(run)
    yield place
    await place.close()


@pytest.mark.thorough
async def test_a_server_leads_a_group_of_its_own_in_our_session(place):
    server = await place.start()
    assert os.getpgid(server.pid) == server.pid
    assert os.getsid(server.pid) == os.getsid(0), "or its orphaned group would get no SIGHUP"


@pytest.mark.thorough
async def test_a_server_gets_its_secret_by_file_and_nothing_of_our_environment(
    place, run, monkeypatch
):
    monkeypatch.setenv("A_TOKEN_OF_OURS", "token")
    process = psutil.Process((await place.start()).pid)
    assert "A_TOKEN_OF_OURS" not in process.environ()
    assert run.secret.decode() not in " ".join(process.cmdline())


@pytest.mark.thorough
async def test_a_killed_server_is_reported_as_killed(place):
    server = await place.start()
    server.kill()
    assert await place.ended(server) == "killed (SIGKILL)"


@pytest.mark.thorough
@needs_zygote
async def test_servers_end_with_the_process_that_they_were_forked_from_and_others_can_start(place):
    server = await place.start()
    process = psutil.Process(server.pid)
    process.parent().kill()
    assert await place.ended(server) == "killed (SIGKILL)"
    async with asyncio.timeout(DEADLINE):
        with suppress(psutil.NoSuchProcess):  # it may be reaped at any moment
            while process.status() != psutil.STATUS_ZOMBIE:
                await asyncio.sleep(0)
    assert psutil.pid_exists((await place.start()).pid)


async def test_how_a_process_ended_is_reported_with_its_stderr_tail():
    said = r"so long \x1b[2J\n2026-11-24 12:02:25,705 WARNING dropped 58 bytes\n"
    code = f"import sys; sys.stderr.write('x' * 100_000 + '\\n{said}'); sys.exit(3)"
    process = await asyncio.create_subprocess_exec(sys.executable, "-c", code, stderr=PIPE)
    assert await StderrTail(process).ended() == r"exit status 3: so long \x1b[2J"


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("headline", "rest"),
    [
        ("panic: nil map", "\ngoroutine 1 [running]:\n" + "main.f()\n\tserver.go:9 +0x5\n" * 200),
        ("fatal error: stack overflow", "main.f()\n\tserver.go:9 +0x5\nexit status 2"),
        ("thread 'main' panicked at main.rs:2:5:\nno leader", "note: run with `RUST_BACKTRACE=1`"),
        ('Exception in thread "main" java.lang.Error', "\tat Raft.main(Raft.java:3)"),
        ("TypeError: log is not iterable", "    at main (raft.js:3:9)\n\nNode.js v20.1.0"),
        ("the last line, since no stack trace follows", ""),
    ],
    ids=["go", "go-run", "rust", "java", "node", "plain"],
)
async def test_the_reason_for_a_crash_is_the_headline_of_its_stack_trace(headline, rest):
    said = f"Error: an earlier print\n{headline}\n{rest}\n"
    code = "import sys; sys.stderr.buffer.write(sys.stdin.buffer.read())"
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-Sc", code, stdin=PIPE, stderr=PIPE
    )
    tail = StderrTail(process)
    process.stdin.write(said.encode())
    process.stdin.close()
    await process.wait()
    assert await tail.reason() == headline.replace("\n", " ")


@pytest.mark.thorough
async def test_a_server_that_cannot_start_says_why(place, run):
    (run.server_directory(2) / "data").write_text("not a directory")
    with pytest.raises(ServerStartError, match=r"S2 did not start: exit status 3: .*data"):
        await place.start()


@pytest.mark.thorough
@needs_zygote
async def test_a_server_that_says_nothing_when_it_starts_is_killed(place, monkeypatch):
    fork = Zygote.spawn

    async def stopped(self, *arguments):
        process = await fork(self, *arguments)
        os.kill(process.pid, signal.SIGSTOP)
        return process

    monkeypatch.setattr(Zygote, "spawn", stopped)
    monkeypatch.setattr(held_process, "START_SECONDS", 0.1)
    with pytest.raises(ServerStartError, match=r"S2 did not start: no response in 0\.1 s"):
        await place.start()


@pytest.mark.thorough
async def test_a_disk_that_fails_ends_a_server_with_the_reason(place):
    server = await place.start()
    await place.send(server, SetDisk(0.0, full=False, fail_sync=True, tear=False), Campaign())
    how = await place.ended(server)
    assert how.startswith("exit status 3: ")
    assert "Input/output error" in how


@pytest.mark.thorough
async def test_the_power_of_a_server_can_be_cut(place):
    server = await place.start()
    await place.send(server, CutPower())
    assert await place.ended(server) == "killed (SIGKILL)"


@pytest.mark.thorough
async def test_a_server_breaks_the_rules_that_it_is_given(place):
    assert (await place.start("vote-twice")).pid
    with pytest.raises(ServerStartError, match=r"exit status 2: .*no rule 'gravity'"):
        await place.start("gravity")


@pytest.mark.thorough
@needs_zygote
async def test_a_server_that_is_killed_while_it_starts_is_gone(place):
    before = set(psutil.Process().children(recursive=True))
    starting = place.scheduler.spawn(place.servers.start(2, PEERS))
    while not set(psutil.Process().children(recursive=True)) - before:
        await asyncio.sleep(0)
    starting.cancel()
    await starting.finished
    async with asyncio.timeout(DEADLINE):
        while set(psutil.Process().children(recursive=True)) != before:
            await asyncio.sleep(0)


def test_each_process_of_a_server_draws_other_timeouts_and_the_same_in_every_run():
    first, again = (Seeds(LabOptions(servers=3, seed=1)) for _ in range(2))
    drawn = [first.draw(2), first.draw(2), first.draw(3)]
    assert drawn == [again.draw(2), again.draw(2), again.draw(3)]
    assert len(set(drawn)) == 3
