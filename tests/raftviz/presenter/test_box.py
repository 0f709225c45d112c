"""Paging loses no text, and puts nothing outside the box."""

import pytest

from raftviz.lesson import load, names
from raftviz.picture.cells.canvas import Canvas
from raftviz.presenter.composition import SKIPPING_LEAVES_OPEN
from raftviz.presenter.pages.box import MIN_COLUMN, Box, draw_page, paginate, rows_needed
from raftviz.presenter.pages.page import BoxPage
from raftviz.presenter.pages.typeset import typeset
from raftviz.presenter.sheet import Block, Kind, LessonSheet
from raftviz.presenter.stages import Reading, Stage, closing, for_class, for_reader
from raftviz.style.palette import Palette
from raftviz.style.theme import DARK
from raftviz.style.widths import width_of
from tests.support.cases import slow

PALETTE = Palette.of(DARK)


def letters(rows):
    """Return the text without its spaces, and without the bar before each row of a quotation."""
    text = "".join(run.text for row in rows for run in row.runs)
    return text.replace(" ", "").replace("▌", "")


def sheets_of(name):
    for step in load(name).steps:
        for show in (for_reader, for_class):
            for stage in Stage:
                yield LessonSheet(step.title, **show(step, stage, Reading(0))._asdict())


@pytest.mark.thorough
@pytest.mark.parametrize("name", [name if name == "figure-8" else slow(name) for name in names()])
@pytest.mark.parametrize("box", [Box(80, 7), slow(Box(100, 9)), slow(Box(42, 26))])
def test_the_pages_show_every_block_and_the_prompt_comes_last(name, box):
    for sheet in set(sheets_of(name)):
        found = paginate(sheet, box)
        columns = [rows for page in found.pages for rows in (page.left, page.right)]
        shown = "".join(map(letters, columns))
        for block in (*sheet.folded, *sheet.premise):
            assert block.letter or letters(typeset((block,), 200)) in shown
        assert shown.endswith(letters(typeset(sheet.prompt, 200)))
        for page in found.pages:
            assert len(page.left) <= box.rows
            assert len(page.right) <= box.height
            for row in page.left:
                assert sum(width_of(run.text) for run in row.runs) <= page.left_width


def test_the_narrowest_left_column_is_used_at_80_columns():
    lines = [Block(Kind.TEXT, f"{'x' * 21} {'y' * 21}")] * 4
    sheet = LessonSheet("Title", premise=(Block(Kind.TEXT, "word"),), prompt=tuple(lines))
    (page,) = paginate(sheet, Box(80, 5)).pages
    assert page.left_width == MIN_COLUMN


def test_the_warning_about_skipping_fits_the_narrowest_column():
    sheet = LessonSheet(SKIPPING_LEAVES_OPEN, step=10, steps=12)
    canvas = Canvas(80, 2, PALETTE.text)
    draw_page(canvas, PALETTE, sheet, BoxPage((), MIN_COLUMN))
    assert SKIPPING_LEAVES_OPEN in canvas.read(0, 0, canvas.width)


def test_a_wide_box_has_the_prompt_beside_the_premise():
    premise, prompt = Block(Kind.TEXT, "word " * 50), Block(Kind.QUESTION, "why " * 50)
    sheet = LessonSheet("Title", premise=(premise,), prompt=(prompt,))
    (page,) = paginate(sheet, Box(80, rows_needed(sheet, 80))).pages
    assert (letters(page.left), letters(page.right)) == ("word" * 50, "why" * 50)


@pytest.mark.parametrize("box", [Box(1, 1), Box(9, 3), Box(80, 2), Box(30, 14)])
def test_any_markdown_can_be_drawn_in_any_box(box):
    text = "# 见\n\n> - > `x`\n\n|a|b|\n|-|-|\n|1|2|\n\n```\ncode\n```\n[a](b) &#27;[2J\n\n---"
    choice = Block(Kind.CHOICE, "[bold]x", "A", votes=3)
    sheet = LessonSheet("Title", 1, 50, premise=(Block(Kind.TEXT, text),), prompt=(choice,))
    for page in paginate(sheet, box).pages:
        canvas = Canvas(*box, PALETTE.text)
        draw_page(canvas, PALETTE, sheet, page)
        assert all(canvas.read(y, 0, box.width).isprintable() for y in range(box.height))


@pytest.mark.parametrize("kind", [Kind.TEXT, Kind.TASK])
def test_a_command_that_fits_a_row_is_not_wrapped(kind):
    for width in range(22, 40):
        rows = typeset((Block(kind, "Write to S1 with `:put x ant @1`, then wait."),), width)
        assert any(":put x ant @1" in "".join(run.text for run in row.runs) for row in rows)


@pytest.mark.parametrize("name", names())
def test_no_page_of_a_summary_ends_within_a_sentence(name):
    lesson = load(name)
    sheet = LessonSheet("Summary", premise=closing(lesson, (), None).premise)
    for page in paginate(sheet, Box(80, 7)).pages if lesson.summary else ():
        assert page.left[-1].ends_sentence, page.left[-1]
