"""The explorer is left at any moment, in any way: nothing stays, and nothing is complained of."""

from __future__ import annotations

import os
import pty
import signal
import termios
import threading
import tty
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import pytest

from raftviz.tui.output import terminal
from raftviz.tui.output.terminal import Output
from tests.support.cases import few, slow
from tests.support.deadline import DEADLINE
from tests.support.processes import assert_all_exit
from tests.support.systems import linux_only
from tests.support.terminal import Explorer

needs_lasting_terminal = linux_only("a terminal keeps its output and settings after its program")

LEAVES_ITS_SCREEN = b"\x1b[?1049l"
MOMENTS: dict[str, Callable[[Explorer], object]] = {
    "while it loads": lambda explorer: "click" in explorer.shown,
    "while its servers start": lambda explorer: explorer.processes()["lab"],
    "while all runs": lambda explorer: "1 of 1 up" in explorer.shown,
}


def press(keys: bytes) -> Callable[[Explorer], object]:
    return lambda explorer: os.write(explorer.terminal, keys)


def send(*numbers: signal.Signals) -> Callable[[Explorer], object]:
    return lambda explorer: [explorer.process.send_signal(number) for number in numbers]


WAYS = {"q": press(b"q"), "noise, Ctrl-C": press(b"\xe9\xff\x03"), "SIGINT": send(signal.SIGINT)}
WAYS["SIGTERM"] = send(signal.SIGTERM)


def start(folder: Path, *, prints_imports: bool = False) -> Explorer:
    """Start an explorer of one server."""
    variables = {"PYTHONPROFILEIMPORTTIME": "1"} if prints_imports else {}
    return Explorer("--servers", "1", TMPDIR=str(folder), **variables)


def is_gone(explorer: Explorer) -> bool:
    explorer.read(0.05)
    return explorer.process.poll() is not None


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("moment", "way"),
    [  # "while it loads" a key waits for the screen
        ("while it loads", "SIGINT"),
        ("while its servers start", "q"),
        slow("while its servers start", "SIGTERM"),
        ("while all runs", "noise, Ctrl-C"),
        ("while all runs", "SIGTERM"),
    ],
)
@needs_lasting_terminal
def test_nothing_is_left(tmp_path: Path, moment: str, way: str) -> None:
    explorer = start(tmp_path, prints_imports=moment == "while it loads")
    settings = termios.tcgetattr(explorer.terminal)
    explorer.until(lambda: bool(MOMENTS[moment](explorer)))
    WAYS[way](explorer)
    while not is_gone(explorer):
        pass
    assert_all_exit(tmp_path)
    assert list(tmp_path.iterdir()) == []
    assert explorer.process.returncode == 0 or moment != "while all runs"
    assert termios.tcgetattr(explorer.terminal) == settings
    assert "Traceback" not in explorer.shown
    os.close(explorer.terminal)


@pytest.mark.thorough
@pytest.mark.parametrize(
    "signals", [[], [signal.SIGHUP, signal.SIGCONT]], ids=["silently", "SIGHUP"]
)
def test_nothing_is_left_when_the_terminal_is_closed(
    tmp_path: Path, signals: list[signal.Signals]
) -> None:
    explorer = start(tmp_path)
    explorer.until(lambda: "1 of 1 up" in explorer.shown)
    os.close(explorer.terminal)
    send(*signals)(explorer)
    assert_all_exit(tmp_path)
    # The signal handler and the hang-up thread race to end the process.
    assert explorer.process.wait() in (0, terminal.HUNG_UP)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.thorough
@needs_lasting_terminal
def test_nothing_is_left_when_the_explorer_is_killed(tmp_path: Path) -> None:
    explorer = start(tmp_path)
    explorer.until(lambda: "1 of 1 up" in explorer.shown)
    explorer.process.kill()
    assert_all_exit(tmp_path)
    assert explorer.process.wait() == -signal.SIGKILL
    assert list(tmp_path.iterdir()) == []
    os.close(explorer.terminal)


@pytest.mark.thorough
@pytest.mark.parametrize("way", few(["q", "SIGTERM"], 1))
@needs_lasting_terminal
def test_a_stalled_terminal_blocks_nothing(tmp_path: Path, way: str) -> None:
    explorer = start(tmp_path)
    explorer.until(lambda: "1 of 1 up" in explorer.shown)
    explorer.fill()
    WAYS[way](explorer)
    assert_all_exit(tmp_path)
    assert explorer.process.wait() == 0
    later = b""
    with suppress(OSError):  # nobody has the other side open any more
        while True:
            later += os.read(explorer.terminal, 100_000)
    assert LEAVES_ITS_SCREEN in later
    os.close(explorer.terminal)


def test_a_stalled_terminal_is_redrawn_when_it_reads_again(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(terminal, "STALL_TIMEOUT", 0.0)
    reader, writer = pty.openpty()
    tty.setraw(writer)
    missed = threading.Event()
    output = Output(writer, missed.set, "ascii")
    for _ in range(2):  # the redraw can stall too
        missed.clear()
        termios.tcflow(writer, termios.TCOOFF)
        output.write("the last frame of a still screen")
        assert not missed.is_set()
        termios.tcflow(writer, termios.TCOON)
        assert missed.wait(DEADLINE)
    output.write("news ★")
    assert os.read(reader, 100) == b"news *"
    os.close(output.fileno())
    os.close(writer)
    os.close(reader)
