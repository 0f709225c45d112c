"""Output where characters are missing: everything is drawn with plain ones, in its place."""

import ast
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from raft.system.streams import PLAIN, PLAIN_CELLS
from tests.repository.test_borders import nodes
from tests.support.paths import ROOT

TABLES_OF_INPUT = {"printable.py", "typography.py", "shortcuts.py", "graphemes.py", "alignment.py"}
TABLE_OF_WIDTHS = ROOT / "raftviz" / "picture" / "figure" / "metrics.py"
ONLY_IN_INPUT = set("¡¿Ú′\ufffd\ufeff\xa0\uf0e0≠⩽⩾µμ’∅➔➜⟶🡪⋯✔✘＋－＝＠\ufe0f²³\u0391ω‘“”\ufdd0")
"""Characters that the readers of commands and files recognize, and that nothing draws."""
ONLY_IN_IMAGES = set("⌊⌋\U000dfffd")
"""Characters of users' texts that exported images can draw, and the probe for a missing glyph."""
ONLY_IN_PDFS = {"\u200b", "\u200e"}
"""Where Typst may break a long word, and the mark that keeps code from left to right."""
ONLY_IN_HTML = {"\u2060"}
"""The word joiner, which question banks use and no terminal receives."""
MAYBE_NOT_ASCII = re.compile(rb"[\x80-\xff]|\\[xuUN0-7]")
"""A byte or an escape that can put another character than ASCII into a string."""


def texts(path: Path) -> str:
    """Return a module's strings except for docstrings, and the whole text of another file."""
    if path.suffix != ".py":
        return path.read_text(encoding="utf-8")
    docstrings = {id(node.value) for node in nodes(path) if isinstance(node, ast.Expr)}
    strings = (node for node in nodes(path) if isinstance(node, ast.Constant))
    return "".join(
        node.value for node in strings if isinstance(node.value, str) and id(node) not in docstrings
    )


@pytest.mark.thorough
def test_all_that_we_draw_with_has_a_plain_form():
    files = [*(ROOT / "raft").rglob("*.py"), *(ROOT / "raftviz").rglob("*.py")]
    files += (ROOT / "lessons").glob("*.md")
    files = [path for path in files if path.name not in TABLES_OF_INPUT]
    files.remove(TABLE_OF_WIDTHS)
    files = [path for path in files if MAYBE_NOT_ASCII.search(path.read_bytes())]
    drawn = {character for path in files for character in texts(path) if not character.isascii()}
    drawn -= ONLY_IN_INPUT | ONLY_IN_PDFS | ONLY_IN_HTML | ONLY_IN_IMAGES
    assert drawn > set("→★")
    assert not {character for character in drawn if b"?" in character.encode("ascii", PLAIN_CELLS)}


def test_a_frame_keeps_its_columns_and_a_text_its_content():
    text = "╭─│⣿⠉⣀⠀█ → é 猫e\u0301"
    assert text.encode("ascii", PLAIN_CELLS) == b"+-|:'. # > ? ??e"
    assert text.encode("ascii", PLAIN) == rb"+-|:'. # > \xe9 \u732be\u0301"
    assert "→ é".encode("latin-1", PLAIN) == b"> \xe9"


@pytest.mark.thorough
@pytest.mark.parametrize("program", ["raft", "raftviz"])
def test_a_program_starts_whatever_became_of_its_streams(program):
    command = f'"{sys.executable}" -m {program} --help >&- <&-'
    ended = subprocess.run(["sh", "-c", command], capture_output=True, text=True, cwd=ROOT)
    assert (ended.returncode, ended.stderr) == (0, "")


@pytest.mark.thorough
@pytest.mark.skipif(not os.path.exists("/dev/full"), reason="this system has no disk that is full")
@pytest.mark.parametrize("command", ["commands", "run --json --in-process -"])
def test_a_full_disk_behind_the_output_is_reported(command):
    shell = f'echo wait 1s | "{sys.executable}" -m raftviz {command} >/dev/full'
    ended = subprocess.run(["sh", "-c", shell], capture_output=True, text=True, cwd=ROOT)
    assert ended.returncode == 1
    assert ended.stderr == "raftviz: standard output: No space left on device\n"
