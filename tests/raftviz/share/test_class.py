"""A whole class before one lab: 200 scripted guests, and two browsers."""

from __future__ import annotations

import asyncio
import re
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path
from typing import Any

import pytest

from raftviz.lesson import load
from raftviz.share.endpoint import ShareEndpoint
from tests.raftviz.share.guest import Guest, guest
from tests.raftviz.share.test_server import GARBAGE, send
from tests.raftviz.web.browser import CHROMIUM, browser
from tests.raftviz.web.firefox import FIREFOX, firefox
from tests.support import sample
from tests.support.terminal import Explorer

QUESTION = load("elections").steps[0].question
GUESTS = 200
LOOKS = 4_000
"""The number of polls before a timeout, at twenty per second."""
NEXT = "\x1b[6~"  # Page Down
VERDICT = "document.querySelector('#ask p').textContent"


@asynccontextmanager
async def teacher(*arguments: str) -> AsyncIterator[Explorer]:
    """Run the explorer on a terminal whose output is read."""
    explorer = Explorer(*arguments)
    looks = True

    def look() -> None:
        while looks:
            explorer.read(0.1)

    looking = asyncio.create_task(asyncio.to_thread(look))
    try:
        yield explorer
    finally:
        looks = False
        await looking
        await asyncio.to_thread(explorer.close)


async def until(holds: Callable[[], object]) -> None:
    async with asyncio.timeout(LOOKS / 20):
        while not holds():
            await asyncio.sleep(0.05)


def when(condition: str, then: str) -> str:
    """Return what a page is asked for as soon as a condition holds in it, or after a while."""
    return f"""new Promise((done) => {{
        let left = {LOOKS};
        const look = () => {condition} || !left-- ? done({then}) : setTimeout(look, 50);
        look();
    }})"""


def take_part(page: Any) -> tuple[str, list[str]]:
    """Vote for the right answer; return what the page says in the end, and all errors."""
    buttons = "document.querySelectorAll('button')"
    page.evaluate(when(f"{buttons}.length", f"{buttons}[{QUESTION.answer}].click()"))
    return page.evaluate(when(f"{VERDICT}.includes('right answer')", VERDICT)), page.errors


def in_chromium(link: str, profile: Path) -> tuple[str, list[str]]:
    with browser(profile) as page:
        page.ask("Page.navigate", url=link)
        return take_part(page)


def in_firefox(link: str, profile: Path) -> tuple[str, list[str]]:
    with firefox(profile) as page:
        page.open(link)
        return take_part(page)


async def listen(student: Guest) -> None:
    while True:
        await student.hear()


@pytest.mark.slow
@pytest.mark.skipif(None in (CHROMIUM, FIREFOX), reason="needs Chromium and Firefox")
async def test_a_class_votes_on_a_cluster_of_five_processes(tmp_path: Path) -> None:
    profiles = tmp_path / "chromium", tmp_path / "firefox"
    profiles[1].mkdir()
    async with (
        teacher("lesson", "elections", "--class", "--share", "127.0.0.1") as explorer,
        AsyncExitStack() as stack,
        asyncio.TaskGroup() as tasks,
    ):
        await until(lambda: "http://" in explorer.shown)
        link = re.search(r"http://(\S+)/(\w+)", explorer.shown)
        assert link
        place = ShareEndpoint((), link[1], link[2])
        pages = [
            tasks.create_task(asyncio.to_thread(visit, link[0], profile))
            for visit, profile in zip((in_chromium, in_firefox), profiles, strict=True)
        ]
        guests = [await stack.enter_async_context(guest(place)) for _ in range(GUESTS)]
        listening = [tasks.create_task(listen(student)) for student in guests]
        explorer.press("q")
        await until(lambda: f"{GUESTS + 2} watching" in explorer.shown)

        explorer.press(NEXT)
        await until(lambda: QUESTION.text[:20] in guests[0].text)
        explorer.press(NEXT)
        await until(lambda: all(student.ask for student in guests))
        wrong = (QUESTION.answer + 1) % len(QUESTION.choices)
        for number, voter in enumerate(guests):
            await voter.vote(QUESTION.answer if number % 2 else wrong)
        await until(lambda: f"{GUESTS + 2} of {GUESTS + 2} have voted" in explorer.shown)
        assert "answer" not in guests[0].ask
        explorer.press(NEXT)
        await until(lambda: "██" in guests[0].text)
        explorer.press(NEXT)
        await until(lambda: all("votes" in student.ask for student in guests))
        assert "answer" not in guests[0].ask, "the experiment comes first"
        explorer.press(NEXT)
        await until(lambda: "goal reached" in explorer.shown)
        assert "answer" not in guests[0].ask, "the deciding picture comes first"
        explorer.press(NEXT)
        await until(lambda: all("answer" in student.ask for student in guests))
        assert guests[0].ask["answer"] == QUESTION.answer
        votes = {wrong: GUESTS // 2, QUESTION.answer: GUESTS // 2 + 2}
        assert guests[0].ask["votes"] == [votes.get(n, 0) for n in range(len(QUESTION.choices))]
        for page in pages:
            said, errors = await page
            right = f"{GUESTS // 2 + 2} of {GUESTS + 2} chose the right answer."
            assert said.endswith(f"You were right.\n{right}")
            assert errors == []
        explorer.press("k")  # and then the cluster shows it
        await until(lambda: re.search("no leader +4 of 5 up", guests[0].text))
        for task in listening:
            task.cancel()


@pytest.mark.slow
async def test_the_cluster_keeps_running_under_a_flood_of_garbage() -> None:
    async with teacher("share", "--rate", "1", "--seed", "1") as explorer:
        await until(lambda: "http://" in explorer.shown)
        link = re.search(r"http://(\S+)/(\w+)", explorer.shown)
        assert link
        place = ShareEndpoint((), link[1], link[2])
        async with guest(place) as watching:
            listening = asyncio.create_task(listen(watching))
            explorer.press("q")
            for _ in range(sample.size(100_000) // len(GARBAGE) + 1):
                await asyncio.gather(*(send(place, garbage) for garbage in GARBAGE))
            assert re.search("term 1 +★.*5 of 5 up", watching.text)
            explorer.press("k")
            await until(lambda: re.search("term [2-9] +★.*4 of 5 up", watching.text))
            listening.cancel()
