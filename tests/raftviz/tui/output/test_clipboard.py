"""The screen reports a copy only if a program has confirmed it."""

import os

import pytest

from raft.system import clipboard
from tests.raftviz.tui.output.pseudo_terminal import explorer_on_pty
from tests.support.deadline import DEADLINE

DRAG_OVER_THE_HEADER = "\x1b[<0;2;1M\x1b[<32;40;1M\x1b[<32;78;1M\x1b[<0;78;1m"


@pytest.fixture
def pbcopy(tmp_path, monkeypatch):
    """Imitate Terminal.app, and return its pbcopy, which writes to pbcopy.txt."""
    program = tmp_path / "pbcopy"
    program.write_text('#!/bin/sh\ncat >"$0.txt"\n')
    program.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    monkeypatch.setenv("TERM_PROGRAM", "Apple_Terminal")
    monkeypatch.setattr(clipboard, "TIMEOUT", DEADLINE)
    return program


def test_the_explorer_copies_with_pbcopy(pbcopy):
    with explorer_on_pty() as terminal:
        terminal.read_until("1 of 1 up")
        terminal.type(DRAG_OVER_THE_HEADER)
        terminal.read_until("is selected")
        terminal.type("\x03")
        terminal.read_until("✓ copied")
    assert "1 of 1 up" in pbcopy.with_suffix(".txt").read_text("utf-8")


def test_a_failing_program_confirms_nothing(pbcopy):
    pbcopy.write_text("#!/bin/sh\nexit 1\n")
    assert not clipboard.copy("text")


def test_the_clipboard_of_a_remote_host_is_left_alone(pbcopy, monkeypatch):
    monkeypatch.setenv("SSH_TTY", "/dev/pts/1")
    assert not clipboard.copy("text")
    assert not pbcopy.with_suffix(".txt").exists()
