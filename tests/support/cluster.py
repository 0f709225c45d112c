"""A cluster of real ``raft serve`` processes on loopback, for tests that kill them.

Wait for what should be true with ``eventually``; nothing here sleeps for a guessed time.
"""

from __future__ import annotations

import asyncio
import json
import os
import signal
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from types import TracebackType
from typing import TypeVar

import pytest

from raft.client.handle import Raft
from raft.core.events import Role
from raft.core.messages import ServerId
from raft.errors import GivenUpError, UnreachableError
from raft.machine.kv import Get, Put, Value, decode_answer, encode_command, encode_query
from raft.security.certificate import Certificate
from raft.security.secret import read_secret, write_secret
from raft.transport import format_address, parse_address
from raft.wire.frames import Status
from tests.support import warm
from tests.support.deadline import DEADLINE
from tests.support.ports import free_addresses as free_addresses
from tests.support.ports import free_ports as free_ports
from tests.support.warm import WarmProcess

NAME = "test"

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class Finished:
    """The exit status and output of a command."""

    status: int
    out: bytes
    err: str


async def run(*arguments: str | bytes, **environment: str) -> Finished:
    """Run ``raft`` and wait for it to exit."""
    with tempfile.TemporaryFile() as errors:
        process = await warm.start("raft", arguments, os.environ | environment, errors.fileno())
        async with asyncio.timeout(DEADLINE):
            out = await process.stdout.read()
            status = await process.wait()
        errors.seek(0)
        return Finished(status, out, errors.read().decode())


async def eventually(probe: Callable[[], Awaitable[T | None]], what: str) -> T:
    """Poll until the result is neither None nor False, and return it."""
    try:
        async with asyncio.timeout(DEADLINE):
            while not (answer := await probe()):
                await asyncio.sleep(0.02)
    except TimeoutError:
        raise AssertionError(f"never: {what}") from None
    return answer


class Relay:
    """A TCP relay from one server to another, which can be cut."""

    def __init__(self, destination: str) -> None:
        self._host, self._port = parse_address(destination)
        self._open: set[asyncio.StreamWriter] = set()
        self._server: asyncio.Server | None = None
        self._cut = False

    async def start(self) -> str:
        """Listen, and return the address."""
        self._server = await asyncio.start_server(self._relay, "127.0.0.1", 0)
        return format_address(*self._server.sockets[0].getsockname())

    def close(self) -> None:
        """Stop listening and close all connections."""
        assert self._server is not None
        self._server.close()
        self.cut()

    def cut(self) -> None:
        """Close all connections, and close new ones at once."""
        self._cut = True
        for end in self._open:
            end.transport.abort()

    def redirect(self, destination: str) -> None:
        """Lead new connections elsewhere."""
        self._host, self._port = parse_address(destination)

    def heal(self) -> None:
        """Let connections through again."""
        self._cut = False

    async def _relay(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            if self._cut:
                raise ConnectionAbortedError
            there, thither = await asyncio.open_connection(self._host, self._port)
        except OSError:
            writer.transport.abort()
            return
        ends = {writer, thither}
        self._open |= ends
        with suppress(OSError):
            await asyncio.gather(self._pump(reader, thither), self._pump(there, writer))
        for end in ends:
            end.transport.abort()
        self._open -= ends

    async def _pump(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while data := await reader.read(64 * 1024):
            writer.write(data)
            await writer.drain()
        writer.transport.abort()


class RealCluster:
    """Servers 1 to ``size``, each a process with its own directory and address.

    ``raft`` is a handle for the whole cluster; ``environment`` lets ``run`` find it. ``options``
    are extra options of ``raft serve``; ``program`` is run instead of ``raft``.
    """

    def __init__(
        self, directory: Path, size: int = 3, options: Sequence[str] = (), program: str = "raft"
    ) -> None:
        self.directory = directory
        self.secret_file = directory / "secret"
        write_secret(self.secret_file)
        ids = [ServerId(number) for number in range(1, size + 1)]
        self.addresses = dict(zip(ids, free_addresses(size), strict=True))
        self.founders = tuple(ids)
        self.proof: bytes | Certificate = read_secret(self.secret_file)
        self.raft = Raft(self.addresses, NAME, self.proof)
        self.environment = {
            "RAFT_CLUSTER": NAME,
            "RAFT_SECRET_FILE": str(self.secret_file),
            "RAFT_SERVERS": ",".join(f"{id}={at}" for id, at in self.addresses.items()),
        }
        self.processes: dict[ServerId, WarmProcess] = {}
        self.options = tuple(options)
        self.program = program
        self.ways: dict[tuple[ServerId, ServerId], str] = {}
        """The address at which one server dials another, if it differs from that server's own."""

    async def __aenter__(self) -> RealCluster:
        await asyncio.gather(*map(self.start, self.addresses))
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.raft.close()
        await asyncio.gather(*map(self.kill, list(self.processes)))
        for server in self.addresses:
            assert "Traceback" not in self.log(server), self.log(server)

    async def start(self, server: ServerId) -> WarmProcess:
        """Start a server and wait until it listens."""
        with self.log_file(server).open("ab") as log:
            words = [
                *("serve", "--id", str(server)),
                *("--listen", self.addresses[server], "--data", str(self.data(server))),
                *self._others(server),
                *self._own(server),
                *self.options,
            ]
            process = await self._spawn(server, words, log.fileno())
        self.processes[server] = process
        line = await asyncio.wait_for(process.stdout.readline(), DEADLINE)
        assert line, f"server {server} did not start:\n{self.log(server)}"
        assert json.loads(line) == {
            "server": server,
            "pid": process.pid,
            "address": self.addresses[server],
        }
        return process

    async def _spawn(self, server: ServerId, words: list[str], stderr: int) -> WarmProcess:
        return await warm.start(self.program, words, os.environ | self.environment, stderr)

    def _others(self, server: ServerId) -> list[str]:
        if server not in self.founders:
            return ["--join"]
        others = [other for other in self.founders if other != server]
        ways = [(other, self.ways.get((server, other), self.addresses[other])) for other in others]
        return [argument for other, at in ways for argument in ("--peer", f"{other}={at}")]

    def _own(self, server: ServerId) -> list[str]:
        """Return the options that are specific to this server."""
        return []

    async def start_new(self, server: ServerId) -> str:
        """Start a server that belongs to no cluster yet; return its address."""
        (self.addresses[server],) = free_addresses(1)
        await self.start(server)
        return self.addresses[server]

    async def stop(self, server: ServerId, how: signal.Signals = signal.SIGTERM) -> int:
        """Send a signal that ends the server; return its exit status (negative: the signal)."""
        process = self.processes.pop(server)
        process.send_signal(how)
        return await asyncio.wait_for(process.wait(), DEADLINE)

    async def kill(self, server: ServerId) -> None:
        """Kill the server (SIGKILL), paused or not."""
        await self.stop(server, signal.SIGKILL)

    def pause(self, server: ServerId) -> None:
        """Pause the process (SIGSTOP)."""
        self.processes[server].send_signal(signal.SIGSTOP)

    def resume(self, server: ServerId) -> None:
        """Resume a paused process (SIGCONT)."""
        self.processes[server].send_signal(signal.SIGCONT)

    async def statuses(self) -> dict[ServerId, Status]:
        """Return the status of every running server that answers."""
        answers = await asyncio.gather(*map(self.status, list(self.processes)))
        return {answer.server: answer for answer in answers if answer is not None}

    async def status(self, server: ServerId) -> Status | None:
        """Return the status of a server, None if it does not answer."""
        line = Raft({server: self.addresses[server]}, NAME, self.proof)
        async with line:
            try:
                return await line.status(server, timeout=1.0)
            except UnreachableError:
                return None

    async def leader(self) -> Status:
        """Wait until one server leads a majority that knows it; return the leader's status."""

        async def find() -> Status | None:
            statuses = await self.statuses()
            for status in statuses.values():
                followers = [s for s in statuses.values() if s.leader == status.server]
                majority = len(status.voters) // 2 + 1
                if status.role is Role.LEADER and len(followers) >= majority:
                    return status
            return None

        return await eventually(find, "a leader that a majority follows")

    async def put(self, key: bytes, value: bytes) -> None:
        """Store a value through the leader."""
        await self.raft.propose(encode_command(Put(key, value)), timeout=DEADLINE)

    async def get(self, key: bytes) -> bytes | None:
        """Read a key linearizably. Return None if it does not exist."""
        answer = decode_answer(await self.raft.read(encode_query(Get(key)), timeout=DEADLINE))
        assert isinstance(answer, Value)
        return answer.value if answer.found else None

    async def command(self, *arguments: str | bytes) -> Finished:
        """Run a client command of ``raft`` against this cluster."""
        return await run(*arguments, **self.environment)

    async def patient_command(self, name: str, *arguments: str) -> Finished:
        """Run a client command that gives up only at ``DEADLINE``."""
        return await self.command(name, "--timeout", f"{DEADLINE:g}s", *arguments)

    def data(self, server: ServerId) -> Path:
        """Return the directory of a server."""
        return self.directory / f"data{server}"

    def log_file(self, server: ServerId) -> Path:
        """Return where a server's standard error goes, through all its restarts."""
        return self.directory / f"log{server}"

    def log(self, server: ServerId) -> str:
        """Return what a server wrote to standard error so far."""
        path = self.log_file(server)
        return path.read_text() if path.exists() else ""


class SteadyCluster(RealCluster):
    """S2 leads, and however slow the machine is, no timeout changes that.

    Only S1 has a short election timeout, to elect the first leader. After it has handed over to S2,
    the others refuse its pre-votes for an hour.
    """

    has_short_timeout = True

    def _own(self, server: ServerId) -> list[str]:
        if server == 1 and self.has_short_timeout:
            return ["--no-check-quorum"]
        return ["--election-timeout", "3600s..7200s"]

    async def __aenter__(self) -> SteadyCluster:
        await super().__aenter__()
        while (await self.leader()).server != 2:
            with suppress(GivenUpError):
                await self.raft.transfer_leadership(ServerId(2), timeout=DEADLINE)
        return self


@pytest.fixture
async def cluster(tmp_path: Path) -> AsyncIterator[RealCluster]:
    """Three running servers. Teardown kills them and checks their logs for tracebacks."""
    async with RealCluster(tmp_path) as cluster:
        yield cluster


@pytest.fixture
async def steady(tmp_path: Path) -> AsyncIterator[RealCluster]:
    """Three servers, none of which times out: only a transfer starts an election."""
    async with SteadyCluster(tmp_path) as cluster:
        cluster.has_short_timeout = False
        await cluster.kill(ServerId(1))
        await cluster.start(ServerId(1))

        async def all_follow() -> bool:
            return [status.leader for status in (await cluster.statuses()).values()] == [2, 2, 2]

        await eventually(all_follow, "S1 follows S2 again")
        yield cluster


@pytest.fixture
async def alone(tmp_path: Path) -> AsyncIterator[RealCluster]:
    """A running cluster of one server, for tests that need no replication."""
    async with RealCluster(tmp_path, 1) as cluster:
        yield cluster
