"""The explorer in a real terminal with real servers: from the command to the last process gone."""

from __future__ import annotations

import re
import shlex
import shutil
import subprocess
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import psutil
import pytest

from raftviz.style.widths import width_of
from raftviz.tui.output.alignment import aligned
from tests.raftviz.tui.harness import NARROW, WIDE
from tests.support.deadline import DEADLINE
from tests.support.texts import TEXTS

pytestmark = pytest.mark.skipif(shutil.which("tmux") is None, reason="there is no tmux")

LEADER = re.compile(r"term (\d+) +★ leader S(\d)")


class Terminal:
    """A terminal of its own in which ``raftviz`` runs."""

    def __init__(
        self, size: tuple[int, int], *arguments: str, command: str = "", **environment: str
    ) -> None:
        self._socket = f"raftviz-{uuid.uuid4().hex[:8]}"
        program = Path(sys.executable).with_name("raftviz")
        variables = [f"{name}={value}" for name, value in environment.items()]
        explorer = shlex.join(["env", *variables, str(program), *arguments])
        command = command or f"{explorer}; echo status $?; sleep 600"
        self._tmux(
            "-f", "/dev/null", "new-session", "-d", "-x", str(size[0]), "-y", str(size[1]), command
        )
        self._shell = psutil.Process(int(self._tmux("display", "-p", "#{pane_pid}")))

    def _tmux(self, *arguments: str) -> str:
        done = subprocess.run(
            ["tmux", "-u", "-L", self._socket, *arguments],
            capture_output=True,
            text=True,
            check=True,
        )
        return done.stdout

    def press(self, *keys: str) -> None:
        self._tmux("send-keys", *keys)

    def resize(self, size: tuple[int, int]) -> None:
        self._tmux("resize-window", "-x", str(size[0]), "-y", str(size[1]))

    def screen(self) -> str:
        return self._tmux("capture-pane", "-p")

    def until(self, holds: Callable[[str], object]) -> str:
        """Wait until the screen is as it should be; return it."""
        end = time.monotonic() + DEADLINE
        while not holds(screen := self.screen()):
            assert time.monotonic() < end, f"not seen within {DEADLINE:g} s:\n{screen}"
            time.sleep(0.05)
        return screen

    def until_leader(self, above: int = 0) -> tuple[int, int]:
        """Wait for a leader in a term above this one; return (term, leader)."""
        shown = self.until(lambda s: (m := LEADER.search(s)) and int(m[1]) > above)
        found = LEADER.search(shown)
        assert found is not None
        return int(found[1]), int(found[2])

    def processes(self) -> list[psutil.Process]:
        """All that runs below the shell: the explorer, its lab, the servers."""
        return self._shell.children(recursive=True)

    def close(self) -> None:
        self._tmux("kill-server")


@pytest.fixture
def terminal() -> Iterator[Terminal]:
    terminal = Terminal(WIDE, "--rate", "1", "--seed", "7")
    yield terminal
    terminal.close()


def test_a_leader_is_killed_with_a_key_and_another_takes_over(terminal: Terminal) -> None:
    term, leader = terminal.until_leader()
    running = terminal.processes()
    assert len(running) >= 7, "an explorer, a lab and five servers"
    terminal.press("k")
    terminal.until(lambda screen: "4 of 5 up" in screen)
    assert terminal.until_leader(above=term)[1] != leader
    terminal.press(str(leader), "r")
    terminal.until(lambda screen: "5 of 5 up" in screen)
    terminal.press("q")
    terminal.until(lambda screen: "status 0" in screen)
    _, alive = psutil.wait_procs(running, timeout=DEADLINE)
    assert alive == []


def test_in_ascii_no_part_of_an_escape_sequence_is_shown() -> None:
    terminal = Terminal(NARROW, "--ascii", "--in-process", "--rate", "1", "--seed", "7")
    try:
        terminal.until(lambda screen: "* leader S" in screen)
        terminal.press("k")
        screen = terminal.until(lambda screen: "4 of 5 up" in screen and "crashed" in screen)
    finally:
        terminal.close()
    assert screen.isascii()
    assert re.findall(r"\d+;\d+H", screen) == []


def test_what_follows_a_text_is_in_its_column_however_tmux_measures_it(tmp_path: Path) -> None:
    output = tmp_path / "output"
    rows = (
        aligned(f"\x1b[{row};1H{text}<>") + f"\x1b[{row};{width_of(text) + 1}H|"
        for row, text in enumerate(TEXTS.values(), 1)
    )
    output.write_text("".join(rows) + "\r\nend", encoding="utf-8")
    terminal = Terminal(NARROW, command=f"cat {shlex.quote(str(output))}; sleep 600")
    try:
        lines = terminal.until(lambda screen: "end" in screen).splitlines()
    finally:
        terminal.close()
    shown = dict(zip(TEXTS, lines, strict=False))
    assert [line for line in shown.values() if not line.endswith("|>") or "<" in line] == []
    assert "किताब" in shown["Hindi"], "no vowel sign is overwritten"


def test_its_size_is_that_of_its_terminal_whatever_a_shell_exports() -> None:
    terminal = Terminal(NARROW, "--servers", "1", COLUMNS="300", LINES="10")
    try:
        terminal.until(lambda screen: "1 of 1 up" in screen)
        for size in (NARROW, WIDE):
            terminal.resize(size)
            terminal.until(partial(is_filled, size))
        terminal.press("q")
        terminal.until(lambda screen: "status 0" in screen)
    finally:
        terminal.close()


ONE_SERVER = ("--in-process", "--servers", "1")


@pytest.mark.thorough
@pytest.mark.skipif(shutil.which("bash") is None, reason="there is no bash")
def test_ctrl_z_suspends_the_whole_job_and_fg_resumes_it() -> None:
    terminal = Terminal(NARROW, command="bash --norc +o history")
    try:
        explorer = shlex.join([sys.executable, "-m", "raftviz", *ONE_SERVER])
        terminal.press(shlex.join(["sh", "-c", f"{explorer}; echo status $?"]), "Enter")
        terminal.until(lambda screen: "1 of 1 up" in screen)
        terminal.press("C-z")
        terminal.until(lambda screen: "Stopped" in screen and "1 of 1 up" not in screen)
        modes = "#{alternate_on} #{mouse_any_flag} #{cursor_flag}"
        assert terminal._tmux("display", "-p", modes) == "0 0 1\n"
        terminal.press("fg", "Enter")
        terminal.until(lambda screen: "1 of 1 up" in screen)
        terminal.press("1", "k")
        terminal.until(lambda screen: "0 of 1 up" in screen)
        terminal.press("q")
        terminal.until(lambda screen: "status 0" in screen)
    finally:
        terminal.close()


@pytest.mark.thorough
@pytest.mark.skipif(shutil.which("bash") is None, reason="there is no bash")
def test_kill_ends_a_suspended_explorer_and_its_servers() -> None:
    terminal = Terminal(NARROW, command="exec bash --norc +o history")
    try:
        terminal.press(shlex.join([sys.executable, "-m", "raftviz", "--servers", "1"]), "Enter")
        terminal.until(lambda screen: "1 of 1 up" in screen)
        running = terminal.processes()
        assert len(running) >= 3, "an explorer, a lab and a server"
        terminal.press("C-z")
        terminal.until(lambda screen: "Stopped" in screen)
        terminal.press("kill %1", "Enter")
        _, alive = psutil.wait_procs(running, timeout=DEADLINE)
        assert alive == []
    finally:
        terminal.close()


def is_filled(size: tuple[int, int], screen: str) -> bool:
    """Return whether the header ends at the right margin, and the keys are on the last line."""
    columns, rows = size
    lines = screen.removesuffix("\n").split("\n")
    return len(lines[0].rstrip()) == columns - 1 and len(lines) == rows and "help" in lines[-1]
