"""What a guest sees and does, in a real browser."""

import asyncio
import json
from pathlib import Path
from typing import Any

import pytest

from raftviz.share.poll import Poll
from raftviz.share.server import ShareServer
from tests.raftviz.web.browser import CHROMIUM, browser

POLL = Poll("Who leads then?", ("nobody", "another", "the same"))
RED = json.dumps(
    {
        "size": [4, 2],
        "ground": ["#ffffff", "#000000"],
        "parts": [],
        "known": 0,
        "looks": [["#ff0000", "#000000", 0]],
        "runs": [1, 0, 0, "\u2588"],
    }
)


def visit(link: str, profile: Path) -> tuple[Any, list[str]]:
    """Open the page, and vote while the connection is down.

    Return the colours of the first two cells, and all errors.
    """
    with browser(profile) as page:
        page.open(link)
        page.until("document.querySelectorAll('button').length === 3")
        page.evaluate("line.close(), document.querySelectorAll('button')[1].click()")
        page.until("votedOn")
        assert page.evaluate("kept({ number: 1 })") == 1
        page.until("document.querySelector('[aria-pressed=true]')?.textContent === 'Banother'")
        colours = page.evaluate(
            """(() => {
                const { width } = document.querySelector('canvas');
                const pen = document.querySelector('canvas').getContext('2d');
                const { data } = pen.getImageData(0, 1, width, 1);
                const colour = (at) => [...data.slice(4 * Math.floor(at), 4 * Math.floor(at) + 3)];
                return [colour(width / 8), colour(3 * width / 8)];
            })()"""
        )
        return colours, page.errors


@pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")
async def test_a_browser_shows_the_screen_and_votes(room: ShareServer, tmp_path: Path) -> None:
    room.ballot.ask(POLL)
    visiting = asyncio.create_task(asyncio.to_thread(visit, room.endpoint.link, tmp_path))
    while not visiting.done():
        room.send_screen(lambda: RED, "")
        await asyncio.wait({visiting}, timeout=0.1)
    assert visiting.result() == ([[0, 0, 0], [255, 0, 0]], [])
    assert room.ballot.votes == (0, 1, 0)
