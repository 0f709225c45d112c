"""A guest by script: what the page does, without a browser."""

from __future__ import annotations

import json
import ssl
import time
import zlib
from collections import defaultdict
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from websockets.asyncio.client import ClientConnection, connect

from raftviz.share.endpoint import ShareEndpoint


class Guest:
    """Holds the picture that was sent, as the page does."""

    def __init__(self, line: ClientConnection | None = None) -> None:
        self._line = line
        self.id = ""
        self.ask: Any = None
        self.pictures = 0
        """Whole ones."""
        self.heard = 0
        """Bytes."""
        self._grid: dict[int, list[str]] = {}
        self._height = 0
        self.parts: dict[str, list[int]] = {}
        self._looks = 0
        """How many were told."""

    async def hear(self) -> None:
        """Take in what comes next, after the first message, which states the guest's id."""
        assert self._line is not None
        if not self.id:
            self.id = json.loads(await self._line.recv())["guest"]
        data = await self._line.recv()
        self.heard += len(data)
        if isinstance(data, str):
            self.ask = json.loads(data).get("ask", self.ask)
        else:
            self.take(zlib.decompress(data))

    def take(self, message: str | bytes) -> None:
        told = json.loads(message)
        if "size" in told:
            width, self._height = told["size"]
            self._grid = defaultdict(lambda: [" "] * width)
            self.parts = {name: region for name, *region in told.get("parts", ())}
            self.pictures += 1
            self._looks = 0
        assert told["known"] <= self._looks
        self._looks = max(self._looks, told["known"] + len(told["looks"]))
        runs = iter(told["runs"])
        for x, y, look, text in zip(runs, runs, runs, runs, strict=True):
            assert look < self._looks
            self._grid[y][x : x + len(text)] = text

    async def vote(self, choice: int) -> None:
        assert self._line is not None
        await self._line.send(f"{self.ask['number']} {choice} {time.monotonic_ns() // 1000}")

    @property
    def text(self) -> str:
        return "\n".join("".join(self._grid[y]) for y in range(self._height))

    def part(self, name: str) -> list[str]:
        """Return the rows of a panel as a phone shows it."""
        x, top, width, height = self.parts.get(name, (0, 0, 0, 0))
        return ["".join(self._grid[y][x : x + width]) for y in range(top, top + height)]


def line_to(
    place: ShareEndpoint,
    path: str = "",
    *,
    origin: str | None = None,
    cookie: str = "",
    **options: Any,
) -> connect:
    if place.tls is not None:  # as a guest who has clicked the browser's warning away
        options["ssl"] = ssl._create_unverified_context()
    return connect(
        f"ws{place.link.removeprefix('http')}/{path}",
        origin=origin or f"{place.scheme}://{place.address}",  # type: ignore[arg-type]
        additional_headers={"Cookie": cookie} if cookie else {},
        compression=None,
        **options,
    )


@asynccontextmanager
async def guest(place: ShareEndpoint, cookie: str = "", **options: Any) -> AsyncIterator[Guest]:
    """Let a guest in. One with a ``cookie`` is known again."""
    async with line_to(place, cookie=cookie, **options) as line:
        yield Guest(line)
        line.transport.abort()  # as one leaves who closes a telephone
