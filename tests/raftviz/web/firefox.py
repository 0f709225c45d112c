"""Headless Firefox, spoken to by WebDriver BiDi: the standard that needs no program between."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from websockets.sync.client import ClientConnection, connect

from tests.raftviz.web.browser import Page

FIREFOX = shutil.which("firefox-esr") or shutil.which("firefox")
_LISTENS = re.compile(r"WebDriver BiDi listening on (ws://\S+)")


KEYS = {"Enter": "\ue007", "Escape": "\ue00c"}


class FirefoxPage(Page):
    """One page of the browser, and what went wrong in it."""

    def __init__(self, line: ClientConnection) -> None:
        super().__init__()
        self._line = line
        self.ask("session.new", capabilities={})
        self.ask("session.subscribe", events=["log.entryAdded"])
        (context,) = self.ask("browsingContext.getTree")["contexts"]
        self._context = context["context"]

    def _send(self, order: dict[str, Any]) -> None:
        self._line.send(json.dumps(order))

    def _receive(self) -> dict[str, Any]:
        said: dict[str, Any] = json.loads(self._line.recv())
        return said

    def _is_error(self, said: dict[str, Any]) -> bool:
        return said.get("method") == "log.entryAdded" and said["params"]["level"] == "error"

    def open(self, address: str) -> None:
        self.ask("browsingContext.navigate", context=self._context, url=address, wait="complete")

    def evaluate(self, expression: str) -> Any:
        answer = self.ask(
            "script.evaluate",
            expression=expression,
            target={"context": self._context},
            awaitPromise=True,
        )
        assert answer["type"] == "success", answer
        return answer["result"].get("value")

    def press(self, key: str) -> None:
        value = KEYS.get(key, key)
        presses = [{"type": "keyDown", "value": value}, {"type": "keyUp", "value": value}]
        keyboard = {"type": "key", "id": "keyboard", "actions": presses}
        self.ask("input.performActions", context=self._context, actions=[keyboard])

    def picture(self) -> str:
        """Return what is seen, as a PNG in Base64."""
        data: str = self.ask("browsingContext.captureScreenshot", context=self._context)["data"]
        return data


@contextmanager
def firefox(profile: Path) -> Iterator[FirefoxPage]:
    """Open a page in a browser of its own."""
    assert FIREFOX is not None
    options = ("--headless", "--no-remote", "--remote-debugging-port=0", f"--profile={profile}")
    running = subprocess.Popen(
        [FIREFOX, *options],
        stderr=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        text=True,
    )
    assert running.stderr is not None
    try:
        address = next(found[1] for line in running.stderr if (found := _LISTENS.search(line)))
        with connect(f"{address}/session", max_size=None, compression=None) as line:
            page = FirefoxPage(line)
            yield page
            page.ask("browser.close")
        running.wait()
    finally:
        running.kill()
        running.wait()
        running.stderr.close()
