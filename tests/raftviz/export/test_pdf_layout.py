"""A deck's pages show every text as it is written, large enough, and beside a steady picture."""

import re
from html import escape
from itertools import combinations

import pytest

from raftviz.export.fonts.symbols import OUTLINES
from raftviz.picture.figure.drawer import DrawnFigure
from raftviz.picture.figure.metrics import FONT_SIZE
from raftviz.presenter.sheet import Block, ChoiceMark, Kind
from raftviz.slides.clips import SlidesError
from raftviz.slides.deck import Deck, Picture, Slide
from tests.support.paths import ROOT
from tests.support.pdf import bookmarks, descriptions, needs_poppler, page_pieces, page_texts

typesetter = pytest.importorskip("raftviz.slides.pdf.typesetter")
pytestmark = needs_poppler

WIDTH, HEIGHT = 960, 540
LETTER_WIDTH, LINE_HEIGHT = 0.6 * FONT_SIZE, 1.2 * FONT_SIZE
CORNER_COLOUR = "#123456"
MARKUP = r"""2*3*4 #panic() $x$ @a <b> a_b_c "q" it's -- ... // ~ /* ] } fi"""


def figure(width, height, *texts):
    """Return a figure with texts, each after its x and its baseline."""
    elements = "".join(f'<text x="{x}" y="{y}">{escape(text)}</text>' for x, y, text in texts)
    svg = (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
        f'font-family="Liberation Sans" font-size="{FONT_SIZE}" fill="{CORNER_COLOUR}">'
        f"{elements}</svg>"
    )
    return DrawnFigure(svg, width, height)


def picture(columns=86, rows=16):
    """Return a picture of so many letters and lines, with a letter in each corner."""
    width, height = round(columns * LETTER_WIDTH), round(rows * LINE_HEIGHT)
    letters = ((x, y, "o") for y in (FONT_SIZE, height - 5) for x in (0, width - LETTER_WIDTH))
    return Picture(figure(width, height, *letters), "Four corners")


def markdown(text):
    return Block(Kind.TEXT, text)


def sentences(count):
    return " ".join(f"Sentence {number} says what the servers do next." for number in range(count))


def choices(count, right=""):
    return tuple(
        Block(
            Kind.CHOICE,
            f"Choice {letter}",
            letter,
            ChoiceMark.RIGHT if letter == right else ChoiceMark.OPEN,
        )
        for letter in "ABCDEFGH"[:count]
    )


def corners(page):
    return [piece for piece in page if piece.colour == CORNER_COLOUR]


@pytest.fixture
def typeset(tmp_path):
    def write(*slides):
        pdf = typesetter.pdf_of(Deck("A deck", slides), "light")
        assert not pdf.missing
        path = tmp_path / "deck.pdf"
        path.write_bytes(pdf.data)
        return path

    return write


def test_markup_of_typst_is_text_everywhere(typeset):
    drawing = Picture(figure(800, 24, (0, FONT_SIZE, MARKUP)), MARKUP)
    slides = [Slide(MARKUP), Slide("", strip=(MARKUP,)), Slide("", drawing, bookmark=MARKUP)]
    slides += [Slide("", body=(text,)) for text in (MARKUP, markdown(f"```\n{MARKUP}\n```"))]
    slides += [Slide("", body=(Block(kind, MARKUP),)) for kind in Kind]
    pdf = typeset(*slides)
    assert [MARKUP in text for text in page_texts(pdf)] == [True] * len(slides)
    assert bookmarks(pdf) == [(MARKUP, 3)]
    assert descriptions(pdf) == [MARKUP]


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("`a` and `b`", "`a` and `b`"),
        (Block(Kind.TASK, "`a` and *b*"), "a and *b*"),
        (Block(Kind.TASK, "a ` b"), "a ` b"),
        (markdown("**a** *b* ~~c~~ `d`\ne"), "a b c d e"),
        (markdown("3. a\n4. b"), "3. a 4. b"),
        ("a\x1b[31m", r"a\x1b[31m"),
    ],
)
def test_a_text_has_only_the_markup_of_its_kind(typeset, text, shown):
    assert page_texts(typeset(Slide("", body=(text,)))) == [f"{shown} 1"]


def test_an_image_or_a_link_reads_no_file(typeset, tmp_path):
    secret = tmp_path / "secret.svg"
    secret.write_text('<svg xmlns="http://www.w3.org/2000/svg"><text y="20">secret</text></svg>')
    text = f"![a]({secret.as_posix()}) [b]({secret.name}) [c](https://example.org/c)"
    pdf = typeset(Slide("", body=(markdown(text),)))
    assert page_texts(pdf) == ["a b c 1"]
    assert re.findall(rb"/URI ?\((.*?)\)", pdf.read_bytes()) == [b"https://example.org/c"]


def test_the_templates_evaluate_nothing_and_import_no_package():
    source = "".join(path.read_text("utf-8") for path in ROOT.glob("raftviz/slides/pdf/*.typ"))
    assert set(re.findall(r"\b(?:import|include) (\S+?):?\s", source)) == {'"text.typ"'}
    loaders = r"\b(?:eval|read|plugin|json|image|csv|xml|yaml|toml|cbor)\(\s*(\w*)"
    assert set(re.findall(loaders, source)) == {"bytes"}


def test_the_symbols_of_the_screen_need_no_font_of_the_host(typeset):
    symbols = "".join(OUTLINES)
    (text,) = page_texts(typeset(Slide("", body=(symbols, Block(Kind.QUESTION, symbols)))))
    assert {symbol: text.count(symbol) for symbol in symbols} == dict.fromkeys(symbols, 2)


def test_a_picture_keeps_its_place_and_size_in_its_group(typeset):
    pdf = typeset(
        Slide("Short", picture(), ("A line.",), group=1),
        Slide("A title of two lines. " * 6, picture(), choices(6), group=1),
        Slide("Notes", body=("No picture.",), group=1),
        Slide("Long", picture(), (sentences(5),), strip=("Step 1", "0.412 s"), group=1),
        Slide("Short", picture(), ("A line.",), group=2),
    )
    first, second, _, third, of_other_group = map(corners, page_pieces(pdf))
    assert first == second == third
    assert first[0].size < of_other_group[0].size == 18


def test_a_short_text_keeps_clear_of_a_picture_that_a_long_one_crowds(typeset):
    pdf = typeset(
        Slide("Question", picture(), choices(6), group=1),
        Slide("Answer", picture(), ("A line.",), group=1),
    )
    _, answer = page_pieces(pdf)
    (line,) = (piece for piece in answer if piece.text == "A line.")
    assert line.top - corners(answer)[-1].bottom >= line.size


def test_a_long_text_continues_after_a_sentence_below_the_same_picture(typeset):
    pdf = typeset(Slide("Long", picture(), (markdown(sentences(25)),), bookmark="Long"))
    pages = page_pieces(pdf)
    assert len(pages) == 3
    bodies = [[piece for piece in page if piece.top > corners(page)[-1].bottom] for page in pages]
    texts = ["".join(piece.text for piece in body if piece.size == 20).strip() for body in bodies]
    assert " ".join(texts) == sentences(25)
    assert all(text.endswith(".") for text in texts)
    assert all(corners(page) == corners(pages[0]) for page in pages)
    assert corners(pages[0])[0].size == 18
    assert bookmarks(pdf) == [("Long", 1)]


def test_choices_share_a_page_and_the_verdict_moves_none(typeset):
    pdf = typeset(
        Slide("Question", picture(), choices(8)),
        Slide("Verdict", picture(), choices(8, right="B")),
    )
    question, verdict = page_texts(pdf)
    assert "✓" not in question
    assert "Choice B ✓" in verdict
    before, after = (
        [(piece.left, piece.top) for piece in page if "Choice" in piece.text]
        for page in page_pieces(pdf)
    )
    assert len(before) == 8
    assert before == after


def test_long_choices_stay_with_their_question_on_a_page_without_the_picture(typeset):
    question = Block(Kind.QUESTION, "Which?")
    long_choices = (Block(Kind.CHOICE, sentences(6), letter) for letter in "ABCD")
    slide = Slide("Handout", picture(), ("The scene.", question, *long_choices), bookmark="One")
    pdf = typeset(slide)
    scene, asked = page_texts(pdf)
    assert "The scene." in scene
    assert "Which?" in asked
    assert asked.count("Sentence 5") == 4
    assert [bool(corners(page)) for page in page_pieces(pdf)] == [True, False]
    assert bookmarks(pdf) == [("One", 1)]


def test_choices_after_a_long_text_continue_together(typeset):
    code = markdown("```\n" + "step()\n" * 16 + "```")
    _, asked = page_texts(typeset(Slide("Which?", body=(code, *choices(8)))))
    assert asked.count("Choice") == 8


def test_long_code_is_whole_and_its_introduction_keeps_the_picture(typeset):
    text = markdown("S1 does this:\n\n```\n" + "step()\n" * 12 + "```")
    pdf = typeset(Slide("Code", picture(), (text,)))
    introduction, code = page_texts(pdf)
    assert "S1 does this:" in introduction
    assert corners(page_pieces(pdf)[0])
    assert code.count("step()") == 12


def test_hebrew_runs_from_right_to_left(typeset):
    text = "S1 שלום עולם S2 שלום עולם"
    bodies = text, markdown(text), markdown(f"- {text}"), Block(Kind.CHOICE, text, "A")
    slides = [Slide(text), *(Slide("", body=(body,)) for body in bodies)]
    for page in page_pieces(typeset(*slides)):
        from_left = "".join(piece.text for piece in sorted(page, key=lambda piece: piece.left))
        assert from_left.index("S2") < from_left.index("S1")
        assert min(piece.left for piece in page) > WIDTH / 2


def test_a_text_stands_beside_a_tall_picture(typeset):
    (page,) = page_pieces(typeset(Slide("Tall", picture(40, 20), (sentences(6),))))
    text = next(piece for piece in page if "Sentence 0" in piece.text)
    assert text.left > max(corner.right for corner in corners(page))
    assert corners(page)[0].size >= 18


@pytest.mark.thorough_variants
@pytest.mark.parametrize("drawing", [picture(), picture(40, 20), picture(104, 30), None])
def test_nothing_is_cut_off_or_overlaps(typeset, drawing):
    word = "Z" * 150
    bodies = [
        (word,),
        ("Z " * 900,),
        (Block(Kind.CHOICE, word, "A", ChoiceMark.RIGHT),),
        (markdown(f"> - `{word}`\n>   1. {word}"),),
        (markdown(f"```\n{word}\n" + "Z\n" * 30 + "```"),),
        (markdown(f"| a | b | c |\n|-|-|-|\n| {word} | {word} | Z |\n" + "| Z | | |\n" * 30),),
    ]
    slides = [Slide(word, drawing, body, strip=("q " * 60,), group=body) for body in bodies]
    pages = page_pieces(typeset(*slides))
    for page in pages:
        assert all(0 < piece.left < piece.right < WIDTH for piece in page)
        assert all(0 < piece.top < piece.bottom < HEIGHT for piece in page)
        assert not [pair for pair in combinations(page, 2) if pair[0].overlaps(pair[1])]
    in_titles = len(word) * len(pages)
    shown = sum(piece.text.count("Z") for page in pages for piece in page)
    assert shown == in_titles + repr(bodies).count("Z")


@pytest.mark.parametrize("is_cover", [False, True])
def test_a_title_that_would_fill_the_page_is_refused(typeset, is_cover):
    with pytest.raises(SlidesError, match=r"^the title 'Why\? .*…' is too long for a slide"):
        typeset(Slide("Why? " * 300, is_cover=is_cover))
