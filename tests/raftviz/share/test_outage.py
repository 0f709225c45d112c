"""A guest's page in a real browser, on a network that drops everything without closing anything.

The test moves the clock of the page's long timers, so no result depends on the host's speed.
"""

import asyncio
from contextlib import ExitStack, asynccontextmanager, suppress
from dataclasses import replace

import pytest

from raft.transport import parse_address
from raftviz.share import server
from raftviz.share.endpoint import listen
from raftviz.share.server import ShareServer
from tests.raftviz.share.test_page import POLL, RED
from tests.raftviz.share.test_server import until
from tests.raftviz.web.browser import CHROMIUM, browser

pytestmark = [pytest.mark.thorough, pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")]

HEARTBEAT_SECONDS = 5
STALL_SECONDS = 10
NOTICE_SECONDS = 30
RECONNECT_SECONDS = 3
SLEEP_SECONDS = 600
HAS_NOTICE = "document.body.innerText.includes('No connection')"
INSTRUMENTS = """
    const probe = globalThis.probe = { now: 0, timers: new Set(), connections: 0, messages: 0 };
    const realSet = setTimeout, realClear = clearTimeout;
    globalThis.setTimeout = (run, delay, ...rest) => {
        if (!(delay >= 1000)) return realSet(run, delay, ...rest);
        const timer = { run: () => run(...rest), due: probe.now + delay };
        probe.timers.add(timer);
        return timer;
    };
    globalThis.clearTimeout = (timer) => probe.timers.delete(timer) || realClear(timer);
    probe.jump = (seconds) => {
        probe.now += 1000 * seconds;
        for (const timer of [...probe.timers]) {
            if (timer.due <= probe.now && probe.timers.delete(timer)) timer.run();
        }
    };
    probe.advance = (seconds) => {
        for (let second = 0; second < seconds; second++) probe.jump(1);
    };
    globalThis.WebSocket = class extends WebSocket {
        constructor(address) {
            super(address);
            probe.connections++;
            this.addEventListener("message", () => probe.messages++);
        }
    };
"""


class Network:
    """Relays connections to a room. An outage holds all data of those that are open."""

    def __init__(self, destination):
        self._destination = parse_address(destination)
        self._gates = []
        self._pumps = []

    async def relay(self, reader, writer):
        far_reader, far_writer = await asyncio.open_connection(*self._destination)
        gate = asyncio.Event()
        gate.set()
        self._gates.append(gate)
        self._pumps.append(asyncio.create_task(self._pump(reader, far_writer, gate)))
        self._pumps.append(asyncio.create_task(self._pump(far_reader, writer, gate)))

    async def _pump(self, reader, writer, gate):
        with suppress(OSError):
            while data := await reader.read(1 << 16):
                await gate.wait()
                writer.write(data)
        await gate.wait()
        writer.close()

    def silence_open_connections(self):
        for gate in self._gates:
            gate.clear()

    def deliver_held_data(self):
        for gate in self._gates:
            gate.set()

    async def close(self):
        self.deliver_held_data()
        await asyncio.gather(*self._pumps)


class Phone:
    """The page, driven from another thread, so that the room keeps running."""

    def __init__(self, page, room):
        self._page = page
        self._room = room

    async def evaluate(self, expression):
        return await asyncio.to_thread(self._page.evaluate, expression)

    async def until(self, condition):
        await asyncio.to_thread(self._page.until, condition)

    async def advance_clock(self, seconds):
        await self.evaluate(f"probe.advance({seconds})")

    async def sleep(self, seconds):
        """Run the timers only after this time, and before any message, as on waking up."""
        await self.evaluate(f"probe.jump({seconds})")

    async def choose(self, choice):
        await self.evaluate(f"document.querySelectorAll('button')[{choice}].click()")

    async def receive_idle_frame(self):
        """Send a frame of a screen that has not changed, and wait until the page has it."""
        messages = await self.evaluate("probe.messages")
        self._room.send_screen(lambda: RED, "")
        await self.until(f"probe.messages > {messages}")


@asynccontextmanager
async def classroom(profile):
    """Yield a room with an open vote, its network, and a phone that shows the choices."""
    endpoint = listen("127.0.0.1")
    network = Network(endpoint.address)
    relay = await asyncio.start_server(network.relay, "127.0.0.1", 0)
    address = f"127.0.0.1:{relay.sockets[0].getsockname()[1]}"
    room = await ShareServer.open(replace(endpoint, address=address))
    room.ballot.ask(POLL)
    stack = ExitStack()
    try:
        page = await asyncio.to_thread(stack.enter_context, browser(profile))
        page.ask("Page.addScriptToEvaluateOnNewDocument", source=INSTRUMENTS)
        await asyncio.to_thread(page.open, room.endpoint.link)
        await until(lambda: room.guests == 1)
        phone = Phone(page, room)
        await phone.receive_idle_frame()
        await phone.until("document.querySelectorAll('button').length === 3")
        yield room, network, phone
    finally:
        await asyncio.to_thread(stack.close)
        await room.close()
        relay.close()
        await network.close()


async def test_an_idle_screen_and_a_stall_keep_the_connection(tmp_path, monkeypatch):
    assert server.HEARTBEAT_SECONDS == HEARTBEAT_SECONDS
    monkeypatch.setattr(server, "HEARTBEAT_SECONDS", 0.0)
    gaps = [HEARTBEAT_SECONDS] * 12 + [HEARTBEAT_SECONDS + STALL_SECONDS]
    async with classroom(tmp_path) as (_, _, phone):
        await phone.until("size[0]")
        await phone.evaluate("void (updateText = () => probe.redraws++, probe.redraws = 0)")
        for gap in gaps:
            await phone.advance_clock(gap)
            assert not await phone.evaluate(HAS_NOTICE)
            await phone.receive_idle_frame()
        assert await phone.evaluate("probe.connections") == 1
        assert await phone.evaluate("probe.redraws") == 0, "a redraw would clear selected text"


async def test_a_page_that_wakes_drops_only_a_dead_connection(tmp_path, monkeypatch):
    monkeypatch.setattr(server, "HEARTBEAT_SECONDS", 0.0)
    async with classroom(tmp_path) as (_, network, phone):
        await phone.sleep(SLEEP_SECONDS)
        assert not await phone.evaluate(HAS_NOTICE)
        await phone.receive_idle_frame()
        await phone.advance_clock(HEARTBEAT_SECONDS)
        assert not await phone.evaluate(HAS_NOTICE)
        assert await phone.evaluate("probe.connections") == 1

        network.silence_open_connections()
        await phone.sleep(SLEEP_SECONDS)
        await phone.advance_clock(HEARTBEAT_SECONDS)
        assert await phone.evaluate(HAS_NOTICE)


async def test_the_page_reconnects_after_an_outage_and_its_last_choice_counts(tmp_path):
    async with classroom(tmp_path) as (room, network, phone):
        (abandoned,) = room.screen_audience
        network.silence_open_connections()
        await phone.choose(0)  # this vote stays in the network
        await phone.advance_clock(NOTICE_SECONDS)
        assert await phone.evaluate(HAS_NOTICE)
        await phone.choose(1)

        await phone.advance_clock(RECONNECT_SECONDS)
        await until(lambda: any(guest is not abandoned for guest in room.screen_audience))
        await phone.receive_idle_frame()
        await phone.until(f"!{HAS_NOTICE}")
        await until(lambda: room.ballot.votes == (0, 1, 0))

        network.deliver_held_data()
        await until(lambda: room.guests == 1)
        assert room.ballot.votes == (0, 1, 0)
