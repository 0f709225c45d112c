"""What a guest sees and does, in a real browser."""

import asyncio
import json
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock

import pytest

from raftviz.model.poll import Poll
from raftviz.presenter.sheet import Block, Kind, LessonSheet
from raftviz.presenter.sheet_json import encode_sheet
from raftviz.share.server import ShareServer
from tests.raftviz.web.browser import CHROMIUM, browser

POLL = Poll("Who leads then?", ("nobody", "another", "the same"))
OPEN_VOTE = {"number": 1, "text": POLL.question, "choices": POLL.choices}
ASKED = Block(Kind.QUESTION, POLL.question)
CHOICE = Block(Kind.CHOICE, "nobody", letter="A")
HOSTILE = "<img src=x onerror=alert(1)>"
TEXT = f"{HOSTILE} [notes](https://a.example/)"
SHEET = encode_sheet(LessonSheet("A step", premise=(Block(Kind.TEXT, TEXT),)))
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
        page.until("document.querySelector('[aria-pressed=true]')?.textContent === 'Banother'")
        page.open("about:blank")
        page.open(link)  # a new entry of the history knows nothing of the vote
        page.until("document.querySelector('[aria-pressed=true]')?.textContent === 'Banother'")
        page.until("size[0]")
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


@pytest.mark.thorough
@pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")
async def test_a_browser_shows_the_screen_and_votes(room: ShareServer, tmp_path: Path) -> None:
    room.ballot.ask(POLL)
    visiting = asyncio.create_task(asyncio.to_thread(visit, room.endpoint.link, tmp_path))
    while not visiting.done():
        room.send_screen(lambda: RED, "")
        await asyncio.wait({visiting}, timeout=0.1)
    assert visiting.result() == ([[0, 0, 0], [255, 0, 0]], [])
    assert room.ballot.votes == (0, 1, 0)


def attend(link: str, profile: Path, end_class: Callable[[], object]) -> list[str]:
    """Open the page on a phone, read the lesson, and stay until the class ends."""
    with browser(profile) as page:
        page.resize(390, 844, touch=True)
        page.open(link)
        page.until(f"document.body?.innerText.includes({HOSTILE!r})")
        assert page.evaluate("document.querySelectorAll('#lesson :is(img, script)').length") == 0
        assert page.evaluate("document.querySelector('#lesson p a').href") == "https://a.example/"
        assert page.evaluate("$('command').checkVisibility()")
        page.evaluate("getSelection().selectAllChildren($('lesson'))")
        page.evaluate(f"onStatus({json.dumps({'commands': True, 'ask': None, 'sheet': SHEET})})")
        assert HOSTILE in page.evaluate("String(getSelection())")
        for ask in (OPEN_VOTE, OPEN_VOTE | {"votes": [0, 0, 0]}):
            for prompt in ((ASKED,), (ASKED, CHOICE)):
                sheet = encode_sheet(LessonSheet("Question", prompt=prompt, pinned=(ASKED,)))
                status = json.dumps({"commands": True, "ask": ask, "sheet": sheet})
                text = page.evaluate(f"onStatus({status}), document.body.innerText")
                assert text.count(POLL.question) == 1
        assert page.evaluate("getComputedStyle($('news')).webkitLineClamp") == "2"
        end_class()
        page.until("document.body.innerText.includes('The class has ended')")
        assert not page.evaluate("$('command').checkVisibility()")
        return page.errors


@pytest.mark.slow
@pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")
async def test_a_phone_shows_the_lesson_as_text_and_then_the_end_of_the_class(
    room: ShareServer, tmp_path: Path
) -> None:
    room.commands.handler = AsyncMock()
    room.sheet = SHEET
    frame = json.dumps(json.loads(RED) | {"parts": [["cluster", 0, 0, 4, 2]]})
    is_over = threading.Event()
    visiting = asyncio.create_task(
        asyncio.to_thread(attend, room.endpoint.link, tmp_path, is_over.set)
    )
    while not (is_over.is_set() or visiting.done()):
        room.send_screen(lambda: frame, "")
        await asyncio.wait({visiting}, timeout=0.1)
    await room.close()
    assert await visiting == []


@pytest.mark.slow
@pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")
async def test_a_laptop_says_why_the_screen_is_paused(room: ShareServer, tmp_path: Path) -> None:
    def look() -> list[str]:
        is_told = "document.body?.innerText.includes('The picture is paused')"
        with browser(tmp_path) as page:
            page.resize(1366, 768)
            page.open(room.endpoint.link)
            page.until(is_told)
            room.is_screen_paused = False
            page.until(f"!{is_told}")
            return page.errors

    room.is_screen_paused = True
    looking = asyncio.create_task(asyncio.to_thread(look))
    while not looking.done():
        room.send_screen(lambda: RED, "")
        await asyncio.wait({looking}, timeout=0.1)
    assert looking.result() == []
