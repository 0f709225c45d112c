"""Real labs for tests: started on demand, watched all the time, closed at the end."""

import asyncio

import psutil
import pytest

from raftviz.api.client import LabClient
from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.view import ClusterView
from tests.support.deadline import DEADLINE
from tests.support.forked_programs import forked_programs as forked_programs
from tests.support.forked_programs import no_zygote as no_zygote
from tests.support.parsed_lessons import pytest_configure as pytest_configure


class WatchedLab:
    """A lab, and the fold of its events."""

    def __init__(self, client):
        self.client = client
        self.view = ClusterView()
        self.events = []
        self.ended = False
        self._arrived = asyncio.Event()
        self._pump = asyncio.ensure_future(self._fold())

    async def _fold(self):
        while events := await self.client.next_events():
            for event in events:
                self.view.apply(event)
            self.events += events
            self._arrived.set()
        self.ended = True
        self._arrived.set()

    @property
    def process(self):
        return psutil.Process(self.client._process.process.pid)

    def process_of(self, server):
        """Return a server's process. Fails in an in-process lab, which invents its pids."""
        pid = self.view.servers[server].process.pid
        [process] = [child for child in self.process.children(recursive=True) if child.pid == pid]
        return process

    async def ask(self, text):
        """Give a command and return its answer once its events are folded."""
        async with asyncio.timeout(DEADLINE):
            answer = await self.client.command(text)
        await self.until(lambda view: view.sequence >= answer.sequence)
        return answer

    async def do(self, text):
        answer = await self.ask(text)
        assert answer.ok, f"{text}: {answer.text}"
        return answer.text

    async def refused(self, text):
        """Give a command that must be refused and change no member or link; return the reason."""
        servers_before = set(self.view.servers)
        links_before = dict(self.view.links)
        answer = await self.ask(text)
        assert not answer.ok, f"{text}: {answer.text}"
        assert set(self.view.servers) == servers_before
        assert self.view.chaos or self.view.links == links_before
        return answer.text

    async def until(self, condition):
        """Wait until something holds of the view."""
        async with asyncio.timeout(DEADLINE):
            while not condition(self.view):
                assert not self.ended, "the lab ended"
                self._arrived.clear()
                await self._arrived.wait()

    async def until_ended(self):
        """Wait until the lab has ended by itself."""
        async with asyncio.timeout(DEADLINE):
            await asyncio.shield(self._pump)

    async def leader(self, among=None):
        """Wait for a leader that a majority of the servers follow, and return it."""
        await self.until(lambda view: _settled(view, among))
        return self.view.leader

    def events_of(self, kind):
        """Return the payloads of all events of one type, in order."""
        return [event.what for event in self.events if isinstance(event.what, kind)]

    async def close(self):
        await self.client.close()
        await self._pump


def _settled(view, among):
    leader = view.leader
    if leader is None or (among is not None and leader not in among):
        return False
    term = view.servers[leader].term
    live = [
        server
        for server in view.servers.values()
        if server.process.alive and not server.process.paused
    ]
    return sum(s.leader == leader and s.term == term for s in live) > len(view.servers) // 2


async def _start(options, request):
    if request.node.get_closest_marker("processes"):
        return await LabClient.spawn(options.with_seed())  # drawn here, where it repeats
    return await EmbeddedLab().start(options)


@pytest.fixture
async def start_lab(request):
    """Return a function that starts a watched lab; all are closed at the end.

    Its servers run within this process, unless the test is marked ``processes``.
    """
    labs = []

    async def start(**options):
        lab = WatchedLab(await _start(LabOptions(**options), request))
        labs.append(lab)
        return lab

    yield start
    for lab in labs:
        await lab.close()


@pytest.fixture
async def running_lab(start_lab):
    """A new lab of three in which every server has committed the first leader's entry.

    Its ``events`` begin after that.
    """
    lab = await start_lab(seed=1, servers=3, rate=1, delay=0.01)
    await lab.leader()
    await lab.until(lambda view: all(server.commit_index for server in view.servers.values()))
    lab.events.clear()
    return lab
