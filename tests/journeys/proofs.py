"""Proofs, as a printer's: the pictures of the course that are kept for proofreading."""

from difflib import unified_diff
from pathlib import Path
from typing import NamedTuple

import pytest

from raftviz.picture.cells.svg import Rows

CLASSROOM = 120, 30
"""The size of the stored proofs."""
STORED = Path(__file__).parent / "pictures"
SETTLING = 1.5
"""The seconds after which the animations of a still cluster have ended."""


class Proof(NamedTuple):
    title: str
    cells: Rows
    background: str

    @property
    def text(self):
        rows = ("".join(segment.text for segment in row).rstrip() for row in self.cells)
        return "\n".join([f"=== {self.title}", *rows, ""])


def proof_of(audience, title):
    """Return the audience's latest picture."""
    background = audience.recorder.explorer.current_theme.background
    return Proof(title, audience.cells, background)


def proof_at_rest(audience, title):
    audience.look_after(SETTLING)
    return proof_of(audience, title)


def check_stored(name, proofs, config):
    """Compare proofs with their stored text, which ``--snapshot-update`` rewrites first."""
    path = STORED / f"{name}.txt"
    drawn = "".join(proof.text for proof in proofs)
    if config.getoption("--snapshot-update"):
        path.write_text(drawn, encoding="utf-8")
    stored = path.read_text(encoding="utf-8")
    if drawn != stored:
        diff = unified_diff(
            stored.splitlines(), drawn.splitlines(), path.name, "drawn", lineterm=""
        )
        pytest.fail("\n".join(diff), pytrace=False)
