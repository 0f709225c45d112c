"""What a student does and sees on the page, in Chromium on a phone."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.raftviz.web.browser import POLL_INTERVAL, ChromiumPage, browser
from tests.raftviz.web.test_sheet import PHONE
from tests.support.deadline import DEADLINE

STEP = "parseInt(document.querySelector('#sheet h2 small')?.textContent ?? 0)"
IS_LIVE = """(document.getElementById("loading")?.hidden
    && !document.querySelector("[inert]") && document.querySelector("#sheet h2")
    && !/setting the scene|starting the servers/.test(
        document.getElementById("sheet").textContent))"""
CHOSEN = """(document.querySelector("#sheet .choice:is(.guessed, .wrong)")
    ?? document.querySelector("#sheet .choice.right"))?.querySelector("b").textContent.at(-1)"""
"""The letter of the reader's answer. A verdict marks it as wrong, or else it is the right one."""
FILE_NAME = re.compile(r"Download requested: (\S+\.json)")


class Student:
    """Uses the site at ``address``. The browser saves its downloads in ``downloads``."""

    def __init__(self, page: ChromiumPage, address: str, downloads: Path) -> None:
        self.page = page
        self.address = address
        self.downloads = downloads

    def new_tab(self) -> str:
        tab = self.page.new_tab()
        self.page.resize(*PHONE, touch=True)
        return tab

    def open(self, link: str) -> None:
        self.page.open(self.address + link)
        self.page.until(IS_LIVE)

    def reload(self) -> None:
        self.page.reload()
        self.page.until(f"{IS_LIVE} || document.querySelector('#sign-in[open]')")

    def await_step(self, number: int) -> None:
        self.page.until(f"{IS_LIVE} && {STEP} === {number}")

    @property
    def step(self) -> int:
        return self.page.evaluate(STEP)

    @property
    def chosen(self) -> str | None:
        return self.page.evaluate(CHOSEN)

    @property
    def text(self) -> str:
        """The visible HTML, without the log for screen readers."""
        parts = "document.querySelectorAll('body > p, #touch > *, dialog')"
        visible = f"[...{parts}].filter((one) => one.checkVisibility())"
        return self.page.evaluate(f"{visible}.map((one) => one.innerText).join('\\n')")

    def choose(self, letter: str) -> None:
        self.page.click("#sheet button.choice b", letter)
        self.page.until(f"{CHOSEN} === {letter!r}")

    def confirm(self, letter: str) -> None:
        """Answer a question of homework."""
        self.choose(letter)
        self.page.click("#steps button", f"confirm {letter}")
        self.page.until("document.querySelector('#sheet .choice.right')")

    def go_to(self, number: int) -> None:
        """Choose a step from the list of steps."""
        self.page.click("#steps [name=steps]")
        self.page.click(f"#menu .rows button:nth-child({number})")
        self.await_step(number)

    def open_from_list(self, title: str) -> None:
        self.page.click("#lessons")
        self.page.click("#list a", title)

    def download(self) -> Path:
        """Press Hand-in, and return the file that the page then names."""
        self.page.click("#hand-in")
        self.page.until("document.getElementById('touch').innerText.includes('Download requested')")
        return self.named_file()

    def named_file(self) -> Path:
        """Return the file that the page says to hand in, once the browser has saved it."""
        (name,) = set(FILE_NAME.findall(self.text))
        return self.saved_file(name)

    def saved_file(self, name: str) -> Path:
        """Return a download, once the browser has saved it."""
        file = self.downloads / name
        deadline = time.monotonic() + DEADLINE
        while not (file.exists() and file.stat().st_size):
            assert time.monotonic() < deadline, list(self.downloads.iterdir())
            time.sleep(POLL_INTERVAL)
        return file


@contextmanager
def student_at(address: str, folder: Path) -> Iterator[Student]:
    """Open a browser with an empty profile in ``folder``."""
    downloads = folder / "downloads"
    downloads.mkdir()
    with browser(folder / "profile") as page:
        page.resize(*PHONE, touch=True)
        page.ask("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(downloads))
        yield Student(page, address, downloads)
        assert page.errors == []
