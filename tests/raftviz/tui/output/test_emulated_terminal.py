"""An independent terminal emulator shows exactly the explorer's own screen, in every mode."""

from __future__ import annotations

from functools import cache
from typing import NamedTuple

import pyte
import pytest
from rich.cells import cell_len
from rich.color import ColorSystem
from rich.console import COLOR_SYSTEMS
from rich.style import Style
from textual.drivers.headless_driver import HeadlessDriver
from textual.strip import Strip

from raft.core.events import Role, RoleChanged, RoleReason
from raft.core.messages import ServerId, Term
from raftviz.model.events import OperationInvoked, OperationKind
from raftviz.style.graphemes import graphemes
from raftviz.tui.explorer import Explorer
from raftviz.viewer.preferences.document import Preferences
from tests.raftviz.tui import scenes
from tests.raftviz.tui.harness import MIDDLE, lab_of, promise, show, text_of
from tests.support.texts import FAMILY

WIDE_TEXT = "日本"
USERS_TEXT = f"{WIDE_TEXT} {FAMILY} ❤\ufe0f हिन्दी"
SECONDS_PER_FRAME = 0.1


class Cell(NamedTuple):
    """What a reader sees of a cell. Terminals join the rest of a grapheme in different ways."""

    first_character: str
    foreground: str | None
    background: str


def cell_of(text: str, look: pyte.screens.Char) -> Cell:
    foreground, background = (look.bg, look.fg) if look.reverse else (look.fg, look.bg)
    return Cell(text[0], None if text == " " else foreground, background)


@cache
def look_of(style: Style, system: ColorSystem) -> pyte.screens.Char:
    """Return the emulator's attributes for a style."""
    codes = []
    if style.color:
        codes += style.color.downgrade(system).get_ansi_codes()
    if style.bgcolor:
        codes += style.bgcolor.downgrade(system).get_ansi_codes(foreground=False)
    scratch = pyte.Screen(1, 1)
    scratch.select_graphic_rendition(*map(int, codes))
    return scratch.cursor.attrs._replace(reverse=bool(style.reverse))


def own_cells(app: Explorer) -> dict[tuple[int, int], Cell]:
    """Return the cell at which each grapheme of the explorer's screen starts, by row and column."""
    system = COLOR_SYSTEMS[app.console.color_system]
    cells = {}
    for y, strip in enumerate(app.screen._compositor.render_strips()):
        x = 0
        for text, style, _ in strip:
            look = look_of(style or Style(), system)
            for grapheme in graphemes(text):
                cells[y, x] = cell_of(grapheme, look)
                x += cell_len(grapheme)
    return cells


def check_same_screen(terminal: pyte.Screen, app: Explorer) -> None:
    differences = []
    for (y, x), own in own_cells(app).items():
        look = terminal.buffer[y][x]
        shown = cell_of(look.data or " ", look)
        if shown != own:
            differences.append(f"row {y}, column {x}: {shown} instead of {own}")
    assert differences[:5] == []


@pytest.fixture
def terminal(monkeypatch: pytest.MonkeyPatch) -> pyte.Screen:
    """An emulator that gets all that Textual's driver for tests is told to write."""
    screen = pyte.Screen(*MIDDLE)
    screen.set_mode(pyte.modes.LNM)  # a terminal's driver adds a carriage return to a line feed
    stream = pyte.Stream(screen)
    monkeypatch.setattr(HeadlessDriver, "is_headless", False)
    monkeypatch.setattr(HeadlessDriver, "write", lambda _, data: stream.feed(data))
    return screen


@pytest.fixture(autouse=True)
def _styles_keep_no_sequences(monkeypatch: pytest.MonkeyPatch) -> None:
    """A style keeps its escape sequence, but these tests change the number of colours."""
    render_style = Strip.render_style

    def render_anew(style, text, color_system):
        style._ansi = None
        output = render_style(style, text, color_system)
        style._ansi = None
        return output

    monkeypatch.setattr(Strip, "render_style", staticmethod(render_anew))


@pytest.mark.parametrize(
    ("is_ascii", "colours"),
    [(False, "truecolor"), (True, "standard"), (False, "none"), (True, "none")],
)
async def test_a_terminal_shows_the_explorers_screen_throughout_a_story(
    is_ascii: bool, colours: str, terminal: pyte.Screen, monkeypatch: pytest.MonkeyPatch
) -> None:
    if colours == "none":
        monkeypatch.setenv("NO_COLOR", "1")
    system = "standard" if colours == "standard" else "truecolor"
    monkeypatch.setattr("textual.constants.COLOR_SYSTEM", system)
    now = 0.0
    lab = lab_of(scenes.replication(rate=0.1))
    overrides = Preferences(ascii=is_ascii)
    app = Explorer(promise(lab), now=lambda: now, driver=HeadlessDriver, overrides=overrides)
    async with app.run_test(size=MIDDLE) as pilot:

        async def check_next_frame() -> None:
            nonlocal now
            now += SECONDS_PER_FRAME
            await show(pilot)
            check_same_screen(terminal, app)

        await check_next_frame()
        lab.feed((1, RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)))
        await check_next_frame()
        lab.feed(OperationInvoked(2, OperationKind.PUT, b"x", USERS_TEXT.encode(), ServerId(2)))
        await check_next_frame()
        await pilot.press("colon")
        app.panels.line.value = f"put x '{USERS_TEXT}'"
        await check_next_frame()
        await pilot.press("enter")
        await check_next_frame()
        assert ("????" if is_ascii else WIDE_TEXT) in text_of(pilot)
        assert text_of(pilot).isascii() == is_ascii
        await pilot.press("3", "question_mark", "escape")
        await check_next_frame()
