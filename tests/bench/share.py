"""What a room that watches costs: the screen's processor time with guests and without.

Run it with `python -m tests.bench.share [GUESTS]`. Five servers at 1/10 of real time, where every
message moves. The guests read in a process of their own.
"""

from __future__ import annotations

import asyncio
import multiprocessing
import re
import time
from contextlib import suppress
from typing import Any

import psutil
from websockets.exceptions import ConnectionClosed

from raftviz.share.endpoint import ShareEndpoint
from tests.bench.idle import seconds_used
from tests.bench.machine import asked, describe
from tests.raftviz.share.guest import line_to
from tests.support.terminal import Explorer

SECONDS = 15.0


def watch(address: str, secret: str, guests: int, heard: Any) -> None:
    """Let guests watch to the end, and count the bytes that they are sent."""

    async def watch_as_guest(number: int) -> None:
        await asyncio.sleep(number / 100)  # a room fills within seconds, not at once
        with suppress(ConnectionClosed):
            async with line_to(ShareEndpoint((), address, secret)) as line:
                while True:
                    data = await line.recv()
                    heard.value += len(data)

    async def all_of_them() -> None:
        await asyncio.gather(*map(watch_as_guest, range(guests)))

    asyncio.run(all_of_them())


def measure(explorer: Explorer) -> float:
    """Return the share of a core that the screen takes, in percent."""
    screen = [psutil.Process(explorer.process.pid)]
    explorer.idle(2.0)
    before, began = seconds_used(screen), time.monotonic()
    explorer.idle(SECONDS)
    return 100 * (seconds_used(screen) - before) / (time.monotonic() - began)


def main() -> None:
    guests = asked(__doc__, "GUESTS", int, 200)
    explorer = Explorer("share")
    apart = multiprocessing.get_context("spawn")
    heard = apart.Value("q", 0)
    room: Any = None
    try:
        explorer.until(lambda: "http://" in explorer.shown)
        found = re.search(r"http://(\S+)/(\w+)", explorer.shown)
        assert found
        explorer.press("q")
        explorer.until(lambda: "leader S" in explorer.shown)
        print(describe())
        print(f"nobody watches: {measure(explorer):.1f} % of a core for the screen")
        room = apart.Process(target=watch, args=(found[1], found[2], guests, heard))
        room.start()
        explorer.until(lambda: f" {guests} watching" in explorer.shown, within=60.0)
        before, began = heard.value, time.monotonic()
        share = measure(explorer)
        each = (heard.value - before) / (time.monotonic() - began) / guests
        print(f"{guests} guests: {share:.1f} %, {each / 1000:.1f} kB a second to each of them")
    finally:
        explorer.close()
        if room is not None:
            room.join()


if __name__ == "__main__":
    main()
