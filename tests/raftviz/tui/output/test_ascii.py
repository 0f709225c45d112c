"""ASCII mode keeps the layout and all text, and sends no other character."""

import sys

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from rich.cells import cell_len

from raftviz.style.widths import cells_of
from raftviz.tui.output.ascii import to_ascii

SYMBOLS = "★✓×●○◇■▲▼◄►…–·─│╭┼━┃╌▀▄█▏═║╔╗╚╝◁▷△▽"


def test_every_symbol_of_the_picture_has_a_replacement():
    assert "?" not in to_ascii(SYMBOLS + "▛▜")
    assert len({*to_ascii("★✓×●○◇")}) == 6


def test_a_clients_wire_and_its_heads_stay_distinct():
    assert set(to_ascii("═║╔╗╚╝")).isdisjoint(to_ascii("─│╭━┃┏╌╎"))
    assert len({*to_ascii("◄►▲▼◁▷△▽×")}) == 9


@given(st.text())
@example("\u1b35")
@example("\u2630\U0001d300")  # wide since Unicode 16
def test_the_width_of_any_drawn_text_is_kept(text):
    drawn = "".join(cells_of(text))
    assert to_ascii(drawn).isascii()
    assert len(to_ascii(drawn)) == cell_len(drawn)


@pytest.mark.slow
def test_the_width_of_every_character_is_kept():
    characters = map(chr, range(0x80, sys.maxunicode + 1))
    assert [text for text in characters if len(to_ascii(text)) != cell_len(text)] == []
