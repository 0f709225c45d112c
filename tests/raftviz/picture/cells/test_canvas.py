"""The canvas: clipping, wide characters, and the changes between two frames."""

from hypothesis import example, given
from hypothesis import strategies as st
from rich.cells import cell_len
from rich.style import Style

from raft.printable import printable
from raftviz.picture.cells.canvas import Canvas, Span
from raftviz.style.widths import clip, width_of

GROUND, INK = Style(color="#ffffff"), Style(color="#ff0000")


def canvas_text(canvas: Canvas) -> list[str]:
    return [canvas.strip(y).text for y in range(canvas.height)]


@given(st.text(), st.integers(-30, 30), st.integers(-2, 4))
@example("🏻", 0, 0)  # a colour of skin without a face
def test_any_text_anywhere_keeps_the_canvas_whole(text: str, x: int, y: int) -> None:
    canvas = Canvas(20, 3, GROUND)
    canvas.text(2, 1, "漢字 wide 漢字", INK)
    canvas.text(x, y, text, INK)
    for row in range(3):
        strip = canvas.strip(row)
        assert cell_len(strip.text) == 20
        assert printable(strip.text) == strip.text


@given(st.text(), st.integers(0, 30))
def test_clipped_text_fits_its_width(text: str, width: int) -> None:
    assert width_of(clip(text, width)) <= width
    assert clip(text, width_of(text)) == text


def test_half_of_a_wide_character_is_never_left() -> None:
    canvas = Canvas(6, 1, GROUND)
    canvas.text(0, 0, "漢字", INK)
    canvas.text(1, 0, "x", INK)
    assert canvas_text(canvas) == [" x字  "]
    canvas.text(2, 0, "y", INK)
    assert canvas_text(canvas) == [" xy   "]


def test_only_cells_that_look_different_are_changes() -> None:
    first, second = Canvas(60, 2, GROUND), Canvas(60, 2, GROUND)
    second.text(3, 1, "ab", INK)
    second.text(5, 1, "c", GROUND)
    second.text(40, 1, "漢", INK)
    assert second.changes(first) == [
        Span(3, 1, "ab", INK),
        Span(5, 1, "c", GROUND),
        Span(40, 1, "漢", INK),
    ]
    assert second.copy().changes(second) == []
    third = second.copy()
    third.text(40, 1, "漢", GROUND)
    third.text(50, 1, " ", INK)
    assert third.changes(second) == [Span(40, 1, "漢", GROUND)], "a blank shows no foreground"
    third.text(42, 1, "ab", GROUND)
    marked = third.copy()
    marked.paint(1, 41, 43, INK)  # begins in the middle of a wide character
    assert marked.changes(third) == [Span(42, 1, "a", INK)]
