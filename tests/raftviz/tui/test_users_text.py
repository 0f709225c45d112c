"""The command line keeps what is typed or pasted, and the screen shows it in its own cells."""

import json

import pytest
from rich.cells import cell_len
from rich.segment import Segment
from rich.style import Style
from textual.command import CommandInput

from raft.core.events import Applied, CommitAdvanced, EntriesAppended
from raft.core.messages import Entry, EntryKind, Index, Term
from raft.machine.kv import Put, encode_command
from raft.printable import printable
from raftviz.picture.cells import svg
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.content.labels import shortened
from raftviz.style.widths import cells_of, clip, width_of
from raftviz.style.wrapping import wrap
from raftviz.tui.output.ascii import to_ascii
from raftviz.tui.output.mirror import Mirror
from raftviz.tui.widgets.caption import _rows
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.keyboard.test_keyboard import send
from tests.raftviz.tui.output.test_cells import terminal  # noqa: F401 - a fixture
from tests.raftviz.tui.scenes import replication
from tests.raftviz.tui.test_hostile import assert_clean
from tests.support.texts import FAMILY, TEXTS, each_text

LEFT, RIGHT, HOME, DELETE, BACKSPACE = "\x1b[D", "\x1b[C", "\x1b[H", "\x1b[3~", "\x7f"
UNSAFE = "a\u202eb\u200bc\u200dd"


def pasted(text):
    return f"\x1b[200~{text}\x1b[201~"


def last_row(pilot):
    return text_of(pilot).splitlines()[-2].rstrip()


@pytest.mark.parametrize("as_input", [str, pasted], ids=["typed", "pasted"])
async def test_the_lab_gets_the_line_as_it_was_given(as_input):
    lab = lab_of(replication())
    line = f'put w "{" ".join(TEXTS.values())} {UNSAFE}"'
    async with explorer(lab, WIDE) as pilot:
        await send(pilot, ":", as_input(line))
        await show(pilot)
        assert last_row(pilot).endswith(line.replace(UNSAFE, r"a\u202eb\u200bc\u200dd"))
        await send(pilot, "\r")
        await show(pilot)
    assert lab.commands == [line]


async def test_pasted_controls_and_blanks_stay_in_the_line_and_are_shown_escaped():
    text = 'put w "\x1b[2J\t\x9b '
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await send(pilot, pasted(text))
        await show(pilot)
        assert pilot.app.panels.line.value == text
        assert last_row(pilot).startswith(r': put w "\x1b[2J\t\x9b ')
        assert_clean(pilot)


async def test_the_cursor_and_the_deleting_keys_take_a_grapheme_or_an_escape_at_a_time():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        line = pilot.app.panels.line
        await send(pilot, pasted(f"{FAMILY}\u202eकि❤\ufe0f"), HOME)
        columns = []
        for _ in range(3):
            await send(pilot, RIGHT)
            columns.append(line.cursor_screen_offset.x - line.content_region.x)
        assert columns == [2, 8, 10]
        await pilot.click(line, offset=(line.gutter.left + 5, 0))
        assert line.cursor_position == len(FAMILY)
        await send(pilot, BACKSPACE, DELETE, RIGHT, RIGHT, LEFT)
        assert (line.value, line.cursor_position) == ("कि❤\ufe0f", 2)


async def test_a_long_line_scrolls_to_its_end():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await send(pilot, pasted("put w " + "\u202e漢" * 30), "end")
        await show(pilot)
        assert last_row(pilot).endswith(r"\u202e漢end")
        assert_clean(pilot)


@pytest.mark.thorough
async def test_the_palette_keeps_its_query_too():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await send(pilot, "\x10")
        await send(pilot, f"put w {TEXTS['Persian']}", pasted("\x1b[2J"))
        field = pilot.app.screen.query_one(CommandInput)
        assert field.value == f"put w {TEXTS['Persian']}\x1b[2J"
        assert rf"{TEXTS['Persian']}\x1b[2J" in field.render_line(0).text


@pytest.mark.thorough
async def test_columns_stay_in_place_on_a_terminal_that_joins_nothing(terminal):  # noqa: F811
    lab = lab_of(replication())
    async with explorer(lab, WIDE) as pilot:
        for index, text in enumerate(TEXTS.values(), 9):
            entry = Entry(Term(3), EntryKind.COMMAND, encode_command(Put(b"w", text.encode())))
            lab.feed(
                (2, EntriesAppended(Index(index), (entry,))),
                (2, CommitAdvanced(Index(index))),
                (2, Applied(Index(index))),
            )
            await show(pilot)
            await pilot.pause()
            screen = text_of(pilot)
            assert f"w={text}" in screen
            assert "\\u" not in screen.lower()
            for y, row in enumerate(screen.splitlines()):
                assert cell_len(row) == WIDE[0]
                for x, cell in enumerate(cells_of(row)):
                    drawn, _ = terminal.rows[y][x]
                    assert drawn[:1] == cell[:1] or not cell, (text, x, y)


@each_text
def test_the_canvas_and_rich_agree_and_a_cut_shows_no_escape(text):
    assert "".join(cells_of(text)) == text
    assert width_of(text) == cell_len(text) == len(to_ascii(text))
    for width in range(width_of(text)):
        assert text.startswith("".join(cells_of(clip(text, width))).removesuffix("…"))


def test_a_spacing_mark_has_a_cell_and_a_flag_is_one_grapheme():
    assert cells_of("किताब") == ("कि", "", "ता", "", "ब")
    assert cells_of("🇸🇪🇯🇵") == ("🇸🇪", "", "🇯🇵", "")


@each_text
def test_wrapping_counts_cells_and_splits_no_grapheme(text):
    words = text.replace(" ", "") * 3
    for width in range(4, 20):
        rows = wrap(f"S1 stores {words} now", width, subsequent_indent="  ")
        assert max(map(width_of, rows)) <= width
        assert "".join(map(printable, rows)).replace(" ", "").replace("◌", "") == (
            f"S1stores{words}now"
        )


def test_a_caption_in_japanese_loses_nothing():
    rows = _rows("S1 commits w=" + "日本語" * 8 + " on a majority", 40, 3)
    assert max(map(width_of, rows)) <= 40


def test_labels_that_differ_inside_an_emoji_show_all_of_it():
    texts = [f"x={'a' * 20}👩\u200d{tool}zzzz" for tool in "💻🔧"]
    assert sorted(shortened(texts, 6).values()) == ["x=…👩\u200d💻…", "x=…👩\u200d🔧…"]


@each_text
def test_a_guest_gets_the_same_cells(text):
    picture = Canvas(30, 1, Style())
    end = picture.text(0, 0, text, Style(color="#ff0000", bgcolor="#000000"))
    mirror = Mirror(30, 0, Style(bgcolor="#ffffff"), annex=1)
    mirror.next([mirror.paste("logs", picture, 0)])
    _, _, _, cells = json.loads(mirror.whole())["runs"][:4]
    assert tuple(cells)[:end] == cells_of(text)


def test_a_screenshot_draws_each_grapheme_or_phrase_as_one_text():
    parts = [FAMILY, TEXTS["Persian"], "1\ufe0f\u20e3", TEXTS["Hindi"], "e\u0301"]
    image = svg.encode([[Segment("".join(parts))]], "#000000")
    assert [part for part in parts if f">{part}</text>" not in image] == []
