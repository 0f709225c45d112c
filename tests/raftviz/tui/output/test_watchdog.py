"""Ctrl-C ends an explorer that hangs, and restores the terminal."""

import re
from pathlib import Path

import pytest

from tests.raftviz.tui.output.pseudo_terminal import explorer_on_pty
from tests.support.deadline import DEADLINE

PROGRAM = """
import asyncio, os, threading
from raftviz.__main__ import main
from raftviz.tui.explorer import Explorer

async def hang(self, number):
    os.write(1, b"hanging")
    {hang}

Explorer.action_point_at = hang
main()
"""
RESTORING = {"main screen": "?1049l", "cursor": "?25h", "mouse": "?1003l", "paste": "?2004l"}


@pytest.mark.thorough_variants
@pytest.mark.parametrize("hang", ["await asyncio.Event().wait()", "threading.Event().wait()"])
def test_ctrl_c_ends_a_hung_explorer_and_restores_the_terminal(hang):
    with explorer_on_pty(program=("-c", PROGRAM.format(hang=hang))) as terminal:
        terminal.read_until("1 of 1 up")
        terminal.type("1")
        terminal.read_until("hanging")
        terminal.seen.clear()
        terminal.type("\x03")
        terminal.read_until(".txt")
        assert terminal.process.wait(DEADLINE) == 1
        assert terminal.echoes
    output = terminal.seen.decode(errors="replace")
    assert [mode for mode, code in RESTORING.items() if f"\x1b[{code}" not in output] == []
    report = Path(re.search(r"bug report: (.*\.txt)", output)[1])
    assert "Stack of a thread" in report.read_text("utf-8")
