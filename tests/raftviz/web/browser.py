"""What tests do in any browser; and headless Chromium, spoken to by its DevTools protocol."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from tests.support.deadline import DEADLINE

# Chrome first: Ubuntu's AppArmor denies an unpackaged Chromium its sandbox, and confines the snap.
CHROMIUM = shutil.which("google-chrome") or shutil.which("chromium")
QUIET = (
    *("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync"),
    *("--disable-background-networking", "--disable-component-update"),
)
CTRL, META = 2, 4
"""Modifier keys, as the DevTools protocol encodes them."""
POLL_INTERVAL = 0.05
DOUBLE_TAP = 0.2
"""The seconds between the taps of a double tap."""
Point = tuple[float, float]
KEY_CODES = {"Enter": 13, "Escape": 27, "ArrowLeft": 37, "ArrowRight": 39}
ROWS = """Array.from({ length: globalThis.terminal?.rows ?? 0 },
    (_, row) => terminal.buffer.active.getLine(terminal.buffer.active.baseY + row)
        .translateToString(false, 0, terminal.cols))"""
"""A JavaScript expression for the text of each row of the web explorer's terminal.

After a resize, xterm.js keeps the cells beyond the last column, which the page does not paint.
"""
HAS_PICTURE = """((canvas) => {
    if (!canvas?.checkVisibility() || !canvas.width) return false;
    const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext("2d");
    copy.drawImage(canvas, 0, 0); // Chromium warns of a canvas that is read more than once.
    return new Set(copy.getImageData(0, 0, canvas.width, canvas.height).data).size > 50;
})(document.querySelector("#film canvas"))"""
"""The condition that the recorded opening shows a picture."""


def drawn(words: str) -> str:
    """Return the condition that the web explorer's terminal shows these words.

    The terminal has its first text one frame before the page uncovers it and accepts keys.
    """
    is_uncovered = "!document.querySelector('#screen[inert]')"
    return f"({is_uncovered} && {ROWS}.some((row) => row.includes({json.dumps(words)})))"


class Page(ABC):
    """One page of a browser, and what went wrong in it."""

    def __init__(self) -> None:
        self.errors: list[str] = []
        self._number = 0

    def ask(self, method: str, **parameters: Any) -> Any:
        """Give an order in the browser's own protocol, and return the answer to it."""
        self._number += 1
        self._send({"id": self._number, "method": method, "params": parameters})
        while True:
            said = self._receive()
            if said.get("id") == self._number:
                assert "result" in said, said
                return said["result"]
            if self._is_error(said):
                self.errors.append(json.dumps(said["params"]))

    def until(self, condition: str, timeout: float = DEADLINE) -> None:
        """Wait until a JavaScript condition holds. Raises TimeoutError with the page's text."""
        text = self.evaluate(
            f"""new Promise((done, failed) => {{
                const deadline = performance.now() + {1000 * timeout};
                const look = () => {{
                    try {{
                        if ({condition}) done(undefined);
                        else if (performance.now() < deadline) setTimeout(look, 20);
                        else done([document.body?.innerText, ...{ROWS}].join("\\n"));
                    }} catch (error) {{
                        failed(error);
                    }}
                }};
                look();
            }})"""
        )
        if text is not None:
            raise TimeoutError(f"not true after {timeout:g} s: {condition}\n{self.errors}\n{text}")

    @abstractmethod
    def open(self, address: str) -> None:
        """Go to an address."""

    @abstractmethod
    def evaluate(self, expression: str) -> Any:
        """Return the value of an expression, which may be a promise."""

    @abstractmethod
    def press(self, key: str) -> None:
        """Press a key."""

    @abstractmethod
    def _send(self, order: dict[str, Any]) -> None: ...

    @abstractmethod
    def _receive(self) -> dict[str, Any]: ...

    @abstractmethod
    def _is_error(self, said: dict[str, Any]) -> bool: ...


class ChromiumPage(Page):
    """Spoken to over two pipes: the DevTools protocol without a WebSocket."""

    def __init__(self, to_browser: int, from_browser: int) -> None:
        super().__init__()
        self._out = os.fdopen(to_browser, "wb", buffering=0)
        self._in = os.fdopen(from_browser, "rb")
        self.prompts: list[str] = []
        """The types of the browser's own dialogs, such as "beforeunload". All are accepted."""
        self._presses = 0
        self.tab = self.new_tab()

    def new_tab(self) -> str:
        """Open an empty tab, switch to it, and return its id."""
        self._session: dict[str, str] = {}
        target = self.ask("Target.createTarget", url="about:blank")["targetId"]
        attached = self.ask("Target.attachToTarget", targetId=target, flatten=True)
        self.switch_to(attached["sessionId"])
        for domain in ("Runtime", "Log", "Page"):
            self.ask(f"{domain}.enable")
        return self.tab

    def switch_to(self, tab: str) -> None:
        """Bring a tab to the front, and direct all further orders to it."""
        self.tab = tab
        self._session = {"sessionId": tab}
        self.ask("Page.bringToFront")

    def reload(self) -> None:
        """Reload the page, and wait until the new document has replaced it."""
        self.evaluate("globalThis.isReplaced = false")
        self.ask("Page.reload")
        self.until_loaded("globalThis.isReplaced !== false")

    def until_loaded(self, condition: str) -> None:
        """Wait for a condition while the browser may replace the document."""
        deadline = time.monotonic() + DEADLINE
        while True:
            with suppress(AssertionError):  # the document has gone during the evaluation
                if self.evaluate(f"Boolean({condition})"):
                    return
            assert time.monotonic() < deadline, condition
            time.sleep(POLL_INTERVAL)

    def _send(self, order: dict[str, Any]) -> None:
        self._out.write(json.dumps({**order, **self._session}).encode() + b"\0")

    def _receive(self) -> dict[str, Any]:
        data = bytearray()
        while (byte := self._in.read(1)) != b"\0":
            assert byte, "the browser is gone"
            data += byte
        said: dict[str, Any] = json.loads(bytes(data))
        if said.get("method") == "Page.javascriptDialogOpening":
            self.prompts.append(said["params"]["type"])
            self._send(
                {"id": 0, "method": "Page.handleJavaScriptDialog", "params": {"accept": True}}
            )
        return said

    def _is_error(self, said: dict[str, Any]) -> bool:
        if said.get("method") == "Log.entryAdded":
            return said["params"]["entry"]["level"] in ("error", "warning")
        return said.get("method") == "Runtime.exceptionThrown"

    def open(self, address: str) -> None:
        self.ask("Page.navigate", url=address)

    def evaluate(self, expression: str) -> Any:
        parameters = {"expression": expression, "awaitPromise": True, "returnByValue": True}
        answer = self.ask("Runtime.evaluate", **parameters)
        assert "exceptionDetails" not in answer, answer["exceptionDetails"]
        return answer["result"].get("value")

    def press(self, key: str) -> None:
        code = KEY_CODES.get(key, ord(key[0].upper()))
        character = "\r" if key == "Enter" else key  # without it, Enter presses no button
        text = {"text": character} if len(character) == 1 else {}
        common = {"key": key, "windowsVirtualKeyCode": code}
        self.ask("Input.dispatchKeyEvent", type="keyDown", **common, **text)
        self.ask("Input.dispatchKeyEvent", type="keyUp", **common)

    def resize(self, width: int, height: int, *, touch: bool = False, scale: int = 1) -> None:
        """Set the size of the viewport, and whether the device has a touch screen."""
        size = {"width": width, "height": height, "deviceScaleFactor": scale, "mobile": touch}
        self.ask("Emulation.setDeviceMetricsOverride", **size)
        self.ask("Emulation.setTouchEmulationEnabled", enabled=touch)

    def shortcut(self, letter: str, modifier: int) -> None:
        """Press a letter while ``CTRL`` or ``META`` is held."""
        key = {"key": letter, "windowsVirtualKeyCode": ord(letter.upper()), "modifiers": modifier}
        self.ask("Input.dispatchKeyEvent", type="rawKeyDown", **key)
        self.ask("Input.dispatchKeyEvent", type="keyUp", **key)

    def mouse(self, event: str, point: Point, **details: Any) -> None:
        """Send a mouse event: "Pressed", "Moved", "Released" or "Wheel"."""
        x, y = point
        self._presses += event == "Pressed"
        where = {"x": x, "y": y, "timestamp": self._time}
        self.ask("Input.dispatchMouseEvent", type=f"mouse{event}", **where, **details)

    @property
    def _time(self) -> float:
        """The time of a mouse or touch event. Presses are a second apart, as a person's are."""
        return time.time() + self._presses

    def click_at(self, point: Point, at: float | None = None) -> float:
        """Click with the left button, and return the click's time. ``at`` dates it back."""
        self._presses += 1
        x, y = point
        timestamp = self._time if at is None else at
        click = {"x": x, "y": y, "timestamp": timestamp, "button": "left", "clickCount": 1}
        for event in ("mousePressed", "mouseReleased"):
            self.ask("Input.dispatchMouseEvent", type=event, **click)
        return timestamp

    def drag(self, start: Point, end: Point) -> None:
        """Drag with the left button."""
        self.mouse("Pressed", start, button="left", buttons=1, clickCount=1)
        self.mouse("Moved", ((start[0] + end[0]) / 2, end[1]), button="left", buttons=1)
        self.mouse("Moved", end, button="left", buttons=1)
        self.mouse("Released", end, button="left", clickCount=1)

    def tap(self, x: float, y: float) -> None:
        """Touch a point of the viewport."""
        self._presses += 1
        self._touch((x, y), self._time)

    def double_tap(self, point: Point, between: str = "true") -> None:
        """Tap twice. The second tap waits for a condition, but is dated right after the first."""
        self._presses += 1
        first = self._time
        self._touch(point, first)
        self.until(between)
        self._touch(point, first + DOUBLE_TAP)

    def _touch(self, point: Point, timestamp: float) -> None:
        x, y = point
        for event, points in (("touchStart", [{"x": x, "y": y}]), ("touchEnd", [])):
            self.ask(
                "Input.dispatchTouchEvent", type=event, touchPoints=points, timestamp=timestamp
            )

    def click(self, selector: str, words: str = "") -> None:
        """Click the first visible and enabled element that matches and contains these words."""
        found = f"""[...document.querySelectorAll({selector!r})].find((one) =>
            one.checkVisibility() && !one.disabled && one.textContent.includes({words!r}))"""
        self.until(f"((one) => (one?.click(), one))({found})")

    def close(self) -> None:
        """End the browser."""
        self._session = {}
        self.ask("Browser.close")
        self._out.close()
        self._in.close()


@contextmanager
def browser(profile: Path) -> Iterator[ChromiumPage]:
    """Open a page in a Chromium of its own."""
    assert CHROMIUM is not None
    theirs_in, ours_out = os.pipe()
    ours_in, theirs_out = os.pipe()
    # Chromium reads from descriptor 3, and writes to 4.
    shell = f'exec "$0" "$@" 3<&{theirs_in} 4>&{theirs_out}'
    sandbox = ("--no-sandbox",) if os.geteuid() == 0 else ()
    options = (*QUIET, *sandbox, f"--user-data-dir={profile}", "--remote-debugging-pipe")
    running = subprocess.Popen(
        ["bash", "-c", shell, CHROMIUM, *options],
        pass_fds=(theirs_in, theirs_out),
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    os.close(theirs_in)
    os.close(theirs_out)
    page = ChromiumPage(ours_out, ours_in)
    try:
        yield page
    finally:
        page.close()
        running.wait()
