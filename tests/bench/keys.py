"""The time from each key to its first visible effect, in a terminal of 120×30 cells.

    python -m tests.bench.keys [SITUATION]

Every key is pressed once in free play, the tour, a lesson and a walkthrough, at the start and near
the end of each, on server processes. SITUATION selects by a part of the name, such as "tour".
It lists the keys that take over 0.1 s, with the CPU time of the explorer and the lab meanwhile.

It needs a quiet machine. It first compiles the bytecode, as an installation does.
Time is frozen and animations are off, so that only the key changes the screen. The keys that quit
or suspend are left out.
"""

from __future__ import annotations

import compileall
import contextlib
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

import psutil
import rich
import textual

import raft
import raftviz
from raftviz.lesson import load
from raftviz.script.loader import load_script
from raftviz.viewer.keys import Key, offered
from tests.bench.machine import asked, describe, spread
from tests.support.terminal import Explorer

SIZE = 120, 30
LIMIT = 0.1
STILL = 0.08
"""The seconds without a change, and almost without work, after which the screen is at rest."""
PATIENCE = 0.25
"""The same, after which a key is taken to have no effect."""
BUSY = 0.25
"""The share of a core above which the explorer and the lab are at work."""
LONGEST = 10.0
LESSON, WALKTHROUGH = "log-repair", "clients"
ESC = "\x1b[27u"
"""Esc in kitty's protocol, which unlike the plain byte cannot begin another key."""
UNBOUND = "\x1b[24~"
"""F12 stands between two letters, which would otherwise begin a command without its colon."""
SEQUENCES = {
    "1-9": "2",
    "a-e": "a",
    "Space": " ",
    "Enter": "\r",
    "Tab": "\t",
    "Esc": "\x1b",
    "Backspace": "\x7f",
    "Ctrl-P": "\x10",
    "Ctrl-U": "\x15",
    "Up": "\x1b[A",
    "Down": "\x1b[B",
    "Right": "\x1b[C",
    "Left": "\x1b[D",
}
LEFT_OUT = "quit", "copy", "suspend"
FIRST = "next", "back", "newer", "older", "read", "freeze", "answer", "hint", "steps", "again"
"""A presenter's keys come while the cluster is on its script."""
ONWARD = 3
"""The steps by which those keys lead on."""
LAST = "layout", "light", "theme", "lessons"
BEFORE = {"fork": ",", "without": ",", "leave": ":"}
"""What gives a key something to do."""
OPENING = """read steps menu partition cut cut_one_way messages replay before mark_before put get
    command palette find lessons enlarge why diagram glossary help back"""
AFTER = dict.fromkeys(OPENING.split(), ESC) | dict.fromkeys(
    ("freeze", "slower", "faster", "auto", "answer"), ":freeze\r"
)
"""What closes what a key has opened, or freezes time again."""


class Timing(NamedTuple):
    key: Key
    seconds: float
    cpu_seconds: float


class Keyboard:
    """Presses keys in one explorer."""

    def __init__(self, explorer: Explorer) -> None:
        self.explorer = explorer
        explorer.until(lambda: explorer.shows("? help") and not explorer.shows("starting"), 60)
        screen = psutil.Process(explorer.process.pid)
        self._processes = [screen, *screen.children()]
        self.rest(1.2)

    def _cpu_seconds(self) -> float:
        times = (process.cpu_times() for process in self._processes)
        return sum(each.user + each.system for each in times)

    def _is_any_runnable(self) -> bool:
        """Return whether the explorer, the lab or a server works, or waits for a processor."""
        screen, *_ = self._processes
        for process in (screen, *screen.children(recursive=True)):
            with contextlib.suppress(psutil.NoSuchProcess):
                if process.status() == psutil.STATUS_RUNNING:
                    return True
        return False

    def _await_change(self, still: float) -> bool:
        """Return True at the next change of the screen, or False once it is at rest."""
        before = self.explorer.cells
        deadline = time.monotonic() + LONGEST
        while time.monotonic() < deadline:
            cpu_seconds = self._cpu_seconds()
            with contextlib.suppress(TimeoutError):
                self.explorer.until(lambda: self.explorer.differs_from(before), within=still)
                return True
            if self._cpu_seconds() - cpu_seconds < BUSY * still and not self._is_any_runnable():
                break
        return False

    def rest(self, still: float = STILL) -> None:
        deadline = time.monotonic() + LONGEST
        while self._await_change(still) and time.monotonic() < deadline:
            pass

    def type(self, keys: str) -> None:
        self.explorer.press(keys)
        self.rest()

    def time(self, key: Key) -> Timing | None:
        """Press a key, and return when it showed an effect; None if it has none."""
        if key.name in BEFORE:
            self.type(BEFORE[key.name])
        cpu_seconds = self._cpu_seconds()
        pressed = self.explorer.press(SEQUENCES.get(key.shown, key.shown))
        has_effect = self._await_change(PATIENCE)
        timing = Timing(key, time.monotonic() - pressed, self._cpu_seconds() - cpu_seconds)
        if AFTER.get(key.name, "").startswith(":"):
            self.type(AFTER[key.name])
        elif has_effect:
            self.rest()
            if key.name in AFTER:
                self.type(AFTER[key.name])
        self.explorer.press(UNBOUND)
        return timing if has_effect else None


class Situation(NamedTuple):
    name: str
    arguments: tuple[str, ...]
    prepare: Callable[[Keyboard], None] = lambda keyboard: None


def play_for_long(keyboard: Keyboard) -> None:
    keyboard.type(":load 20/s\r")
    keyboard.explorer.press(":rate 10\r")
    keyboard.explorer.idle(3.0)
    keyboard.type(":freeze\r:load off\r")


def jump_ahead(lesson: str, keyboard: Keyboard) -> None:
    """Go to the last step from which all the presenter's keys stay within the lesson."""
    keyboard.type("j")
    keyboard.type(f"{len(load(lesson).steps) - ONWARD}\r")


def skip_scenes(keyboard: Keyboard) -> None:
    for _ in load_script(WALKTHROUGH, {}).walkthrough().scenes[ONWARD:]:
        keyboard.type("j")


def situations() -> Iterator[Situation]:
    free_play = "--rate", "0", "--seed", "1"
    yield Situation("free play, start", free_play)
    yield Situation("free play, end", free_play, play_for_long)
    for kind, name in (("tour", "tour"), ("lesson", LESSON)):
        yield Situation(f"{kind}, start", ("lesson", name))
        yield Situation(f"{kind}, end", ("lesson", name), partial(jump_ahead, name))
    yield Situation("walkthrough, start", ("play", WALKTHROUGH))
    yield Situation("walkthrough, end", ("play", WALKTHROUGH), skip_scenes)


def keys_of(situation: Situation) -> list[Key]:
    is_guided = situation.arguments[0] in ("lesson", "play")
    keys = {key.name: key for key in offered(lesson=is_guided, watching=False)}
    others = (name for name in keys if name not in (*FIRST, *LAST, *LEFT_OUT))
    return [keys[name] for name in (*FIRST, *others, *LAST) if name in keys]


def measure(situation: Situation) -> list[Timing | None]:
    with tempfile.TemporaryDirectory() as home, contextlib.chdir(home):  # for the screenshot
        variables = {"XDG_DATA_HOME": home, "XDG_CONFIG_HOME": home, "TEXTUAL_ANIMATIONS": "none"}
        with contextlib.closing(Explorer(*situation.arguments, size=SIZE, **variables)) as explorer:
            keyboard = Keyboard(explorer)
            situation.prepare(keyboard)
            return [keyboard.time(key) for key in keys_of(situation)]


def report(situation: Situation) -> None:
    measured = measure(situation)
    timings = sorted(filter(None, measured), key=lambda timing: -timing.seconds)
    print(f"{situation.name:20}{len(timings)} keys: {spread([each.seconds for each in timings])}")
    for key, seconds, cpu_seconds in timings:
        if seconds > LIMIT:
            print(f"    {key.shown:10}{key.label:14}{seconds:5.2f} s, CPU {cpu_seconds:.2f} s")
    idle = (key for key, timing in zip(keys_of(situation), measured, strict=True) if not timing)
    print("    no effect:", *(key.shown for key in idle), flush=True)


def main() -> None:
    chosen = asked(__doc__, "SITUATION", str, "")
    print(describe(), flush=True)
    for package in (raft, raftviz, rich, textual):
        compileall.compile_dir(package.__path__[0], quiet=1)
    for situation in situations():
        if chosen in situation.name:
            report(situation)


if __name__ == "__main__":
    main()
