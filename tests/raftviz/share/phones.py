"""A class in one Chromium: phones with their own cookies, their tabs, and an unreliable network."""

from __future__ import annotations

import asyncio
import re
import time
from contextlib import ExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, field, replace

from raft.transport import parse_address
from tests.raftviz.web.browser import browser
from tests.support.deadline import DEADLINE

UPRIGHT, SIDEWAYS = (390, 800), (844, 390)
QUICK_RECONNECTS = """
    const later = setTimeout;
    globalThis.setTimeout = (run, delay) => later(run, delay >= 1000 && delay < 3000 ? 50 : delay);
"""
BUTTONS = "[...document.querySelectorAll('#choices button')]"


@dataclass
class _Line:
    """A tab's WebSocket connection. Its data waits in the network until ``is_passable`` is set."""

    tab: str
    to_browser: asyncio.StreamWriter
    is_passable: asyncio.Event = field(default_factory=asyncio.Event)


class Wifi:
    """Relays the tabs' connections, which it tells apart by their user agents."""

    def __init__(self, destination):
        self._destination = parse_address(destination)
        self._lines = []
        self._cut_off = set()

    async def relay(self, reader, writer):
        with suppress(OSError, asyncio.IncompleteReadError):
            request = await reader.readuntil(b"\r\n\r\n")
            line = _Line(re.search(rb"User-Agent: (\S+)", request)[1].decode(), writer)
            line.is_passable.set()
            if b"Upgrade: websocket" in request:
                if line.tab in self._cut_off:
                    raise ConnectionRefusedError
                self._lines.append(line)
            far_reader, far_writer = await asyncio.open_connection(*self._destination)
            far_writer.write(request)
            await asyncio.gather(
                self._pump(reader, far_writer, line), self._pump(far_reader, writer, line)
            )
        writer.close()

    async def _pump(self, reader, writer, line):
        with suppress(OSError):
            while data := await reader.read(1 << 16):
                await line.is_passable.wait()
                if not writer.is_closing():
                    writer.write(data)
        await line.is_passable.wait()
        writer.close()

    def cut_off(self, tab):
        """Hold a tab's data without a sign, and refuse its new connections."""
        self._cut_off.add(tab.name)
        for line in self._lines:
            if line.tab == tab.name:
                line.is_passable.clear()

    def reconnect(self, tab):
        """Make a tab connect anew. What it has sent meanwhile stays in the network."""
        self._cut_off.discard(tab.name)
        for line in self._lines:
            if line.tab == tab.name:
                line.to_browser.close()

    def deliver_held_data(self):
        """End all outages, and deliver what they have held."""
        self._cut_off.clear()
        for line in self._lines:
            line.is_passable.set()


class Tab:
    def __init__(self, room, name, session):
        self._room = room
        self.name = name
        self._session = session

    async def ask(self, method, **parameters):
        return await self._room.ask(self._session, method, **parameters)

    async def evaluate(self, expression):
        """Return an expression's value; None while the tab is between two pages."""
        with suppress(AssertionError):
            answer = await self.ask("Runtime.evaluate", expression=expression, returnByValue=True)
            return answer["result"].get("value")

    async def until(self, condition):
        try:
            await self._room.until(lambda: self.evaluate(f"Boolean({condition})"))
        except TimeoutError:
            raise TimeoutError(f"{condition}\n{await self.text()}") from None

    async def text(self):
        return await self.evaluate("document.body.innerText")

    async def until_shows(self, words):
        await self.until(f"document.body.innerText.includes({words!r})")

    async def open(self, address):
        await self._leave(self.ask("Page.navigate", url=address))

    async def reload(self):
        await self._leave(self.ask("Page.reload"))

    async def leave_and_go_back(self):
        await self.open("about:blank")
        await self.evaluate("history.back()")
        await self.until("document.querySelector('#ask') && document.readyState === 'complete'")

    async def _leave(self, navigation):
        await self.evaluate("globalThis.isLeft = true")
        await navigation
        await self.until("!globalThis.isLeft && document.readyState === 'complete'")

    async def resize(self, width, height):
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": True}
        await self.ask("Emulation.setDeviceMetricsOverride", **size)

    async def until_asked(self):
        await self.until(f"{BUTTONS}[0]?.checkVisibility()")

    async def tap(self, choice):
        """Tap a choice. Return False if the tab does not offer it."""
        button = f"{BUTTONS}[{choice}]"
        return bool(await self.evaluate(f"{button}?.checkVisibility() && !{button}.click()"))

    async def touch(self, choice, at):
        """Press and release a choice at a Unix time, with all the events that a pointer causes."""
        box = await self.evaluate(f"{BUTTONS}[{choice}].getBoundingClientRect().toJSON()")
        place = {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2}
        place["timestamp"] = at
        for kind in ("mousePressed", "mouseReleased"):
            await self.ask(
                "Input.dispatchMouseEvent", type=kind, button="left", clickCount=1, **place
            )

    async def counted(self):
        """Return the choice that is marked as counted, or None."""
        index = await self.evaluate(f"{BUTTONS}.findIndex((one) => one.ariaPressed === 'true')")
        return None if index == -1 else index

    async def until_counted(self, choice):
        await self.until(f"{BUTTONS}[{choice}]?.ariaPressed === 'true'")


class Classroom:
    """A teacher's explorer, which draws while the test waits, and the browser of its guests."""

    def __init__(self, app, page, wifi):
        self._app = app
        self._page = page
        self.wifi = wifi
        self.server = app.sharing.server
        self._tabs = 0

    async def ask(self, session, method, **parameters):
        self._page._session = session
        return await asyncio.to_thread(self._page.ask, method, **parameters)

    async def until(self, holds):
        """Draw until a function, which may be a coroutine function, returns something true."""
        deadline = time.monotonic() + DEADLINE  # a cancelled request would garble the next answer
        while time.monotonic() < deadline:
            self._app.frame()
            result = holds()
            if await result if asyncio.iscoroutine(result) else result:
                return
            await asyncio.sleep(0.02)
        raise TimeoutError

    async def new_phone(self):
        return (await self.ask({}, "Target.createBrowserContext"))["browserContextId"]

    async def new_tab(self, phone, *, joins=True):
        target = await self.ask(
            {}, "Target.createTarget", url="about:blank", browserContextId=phone
        )
        attached = await self.ask({}, "Target.attachToTarget", **target, flatten=True)
        self._tabs += 1
        tab = Tab(self, f"tab-{self._tabs}", {"sessionId": attached["sessionId"]})
        await tab.ask("Page.enable")
        await tab.ask("Page.addScriptToEvaluateOnNewDocument", source=QUICK_RECONNECTS)
        await tab.ask("Emulation.setUserAgentOverride", userAgent=tab.name)
        await tab.ask("Emulation.setFocusEmulationEnabled", enabled=True)
        await tab.resize(*UPRIGHT)
        if joins:
            await tab.open(self.server.endpoint.link)
            await tab.until("document.querySelector('canvas')")
        return tab


@asynccontextmanager
async def classroom(app, profile):
    """Share an explorer's screen through a ``Wifi``, and start the guests' browser."""
    server = await app.sharing.start("127.0.0.1")
    wifi = Wifi(server.endpoint.address)
    relay = await asyncio.start_server(wifi.relay, "127.0.0.1", 0)
    address = f"127.0.0.1:{relay.sockets[0].getsockname()[1]}"
    server.endpoint = replace(server.endpoint, address=address)
    stack = ExitStack()
    try:
        yield Classroom(app, await asyncio.to_thread(stack.enter_context, browser(profile)), wifi)
    finally:
        wifi.deliver_held_data()
        await asyncio.to_thread(stack.close)
        relay.close()
