"""All of a teacher's text is legible on some page, or the export names what does not fit."""

import re
import subprocess
import sys
from itertools import combinations

import pytest

from raftviz.model.text.typography import visible
from raftviz.picture.figure.drawer import DrawnFigure
from raftviz.slides.clips import SlidesError
from raftviz.slides.deck import Deck, Picture, Slide
from tests.raftviz.export.test_pdf_layout import HEIGHT, WIDTH, markdown, typesetter
from tests.raftviz.export.test_pdf_layout import typeset as typeset
from tests.support.deadline import DEADLINE
from tests.support.paths import ROOT
from tests.support.pdf import needs_poppler, page_pieces, page_texts

pytestmark = needs_poppler

MIN_SIZE = 13
"""That of code, whose letters look as large as others of 14 pt."""
BLANK_FIGURE = DrawnFigure('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 9 4"/>', 900, 400)
LONG_HEADING = "servers that store the entry when the leader crashes before it replies"


def slide(text):
    return Slide("Cases", Picture(BLANK_FIGURE, ""), (markdown(text),))


def table(head, *rows, rule="---"):
    return "\n".join(f"| {' | '.join(row)} |" for row in (head, [rule] * len(head), *rows))


def nested_list(depth):
    return "".join(f"{'  ' * level}- Z\n" for level in range(depth))


def legible_letters(pdf):
    """Count the letters Z on each page, and check that no text is cut off, covered or tiny."""
    counts = []
    for page in page_pieces(pdf):
        pieces = [piece for piece in page if "Z" in piece.text]
        assert all(0 < piece.left < piece.right < WIDTH for piece in pieces)
        assert all(0 < piece.top < piece.bottom < HEIGHT for piece in pieces)
        assert all(piece.size >= MIN_SIZE for piece in pieces)
        assert not [pair for pair in combinations(pieces, 2) if pair[0].overlaps(pair[1])]
        counts.append(sum(piece.text.count("Z") for piece in pieces))
    return counts


@pytest.mark.parametrize(
    "text",
    [
        table([LONG_HEADING] * 6, *[["Z"] * 6] * 3),
        table(["a", "b"], *[["Z", "Z"]] * 6),
        table(["a", "b"], *[["Z", "Z"]] * 20),
        "- A list:\n\n  " + table(["a", "b"], *[["Z", "Z"]] * 8).replace("\n", "\n  "),
    ],
    ids=["tall header", "small", "must shrink", "in a list"],
)
def test_a_table_that_fits_one_page_is_on_one(typeset, text):
    counts = legible_letters(typeset(slide(text)))
    assert [count for count in counts if count] == [text.count("Z")]


def test_a_long_table_repeats_its_header_and_keeps_each_row_whole(typeset):
    rows = [["Z", "word " * 40 + "Z"]] * 30
    pdf = typeset(Slide("Cases", body=(markdown(table(["Heading", "b"], *rows)),)))
    counts = legible_letters(pdf)
    assert len(counts) > 1
    assert sum(counts) == 2 * len(rows)
    assert all(count % 2 == 0 for count in counts)
    assert all("Heading" in text for text in page_texts(pdf))


@pytest.mark.parametrize(
    ("rule", "edge"),
    [
        ("---", lambda piece: piece.left),
        ("--:", lambda piece: piece.right),
        (":-:", lambda piece: (piece.left + piece.right) / 2),
    ],
    ids=["left", "right", "centre"],
)
def test_a_column_has_its_alignment(typeset, rule, edge):
    (page,) = page_pieces(typeset(slide(table(["a"], ["77"], ["7777777"], rule=rule))))[-1:]
    short, long = (edge(piece) for piece in page if "77" in piece.text)
    assert short == pytest.approx(long, abs=1)


@pytest.mark.parametrize(
    "text",
    [
        f"The frame is {'Z' * 800} and then Z.",
        "**Z**Z" * 100,
        "Z&nbsp;" * 200,
        f"```\n{'Z' * 3000}\n```",
        nested_list(14),
        ">" * 30 + " Z",
        f"999999999. {'Z' * 200}",
        table(["Z " * 900, "b"], ["Z", "Z " * 1200]),
        table(["ZZZZ"] * 37, ["Z"] * 37),
    ],
    ids=["word", "styles", "nbsp", "code", "list", "quotes", "number", "tall rows", "columns"],
)
def test_no_text_is_lost(typeset, text):
    assert sum(legible_letters(typeset(slide(text)))) == text.count("Z")


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (table(["a"] * 38), "a table has too many columns"),
        ("999999999. " * 6 + "Z", "a list or a quotation is nested too deeply"),
    ],
    ids=["table", "list"],
)
def test_what_cannot_fit_is_named(text, problem):
    with pytest.raises(SlidesError, match=f"^under 'Cases', {problem}"):
        typesetter.pdf_of(Deck("A deck", (slide(text),)), "light")


@pytest.mark.thorough
@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_the_longest_words_need_little_memory():
    code = f"""
from {__name__} import Deck, slide, typesetter
slides = tuple(slide(letter * 19_000) for letter in "xyz")
typesetter.pdf_of(Deck("A deck", slides), "light")
print(open("/proc/self/status").read())
"""
    status = subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, timeout=DEADLINE)
    peak_kib = int(re.search(rb"VmHWM:\s*(\d+)", status)[1])  # ru_maxrss may be the parent's
    assert peak_kib < 500 * 1024


def test_invisible_entities_stay_invisible_and_a_soft_hyphen_may_end_a_line(typeset):
    word = "Mehrheits&shy;entscheidung"
    short, long = f"{word}&rlm;&ZeroWidthSpace; gilt", "W " * 23 + word
    whole, divided = page_texts(typeset(*(Slide("", body=(markdown(t),)) for t in (short, long))))
    assert visible(whole) == "Mehrheitsentscheidung gilt 1"
    assert re.search("Mehrheits[-\xad]+ entscheidung", divided)


def test_a_configuration_has_a_subscript_as_in_figures_but_code_stays_as_typed(typeset):
    text = page_texts(typeset(slide("It appends C_old,new and `C_new` to C_newer.")))[-1]
    assert "Cold,newandC_newtoC_newer" in "".join(text.split())
