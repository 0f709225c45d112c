"""A deck's language gives its PDF a tag, a direction and glyphs."""

import re

import pytest

from raftviz.export.fonts.truetype import truetype_font
from raftviz.picture.figure.drawer import DrawnFigure
from raftviz.picture.figure.pen import Pen
from raftviz.presenter.sheet import Block, Kind
from raftviz.slides.colours import figure_colours
from raftviz.slides.deck import Deck, Picture, Slide
from tests.raftviz.export.test_pdf_layout import WIDTH, markdown, typesetter
from tests.support.pdf import (
    declared_language,
    needs_poppler,
    on_linux,
    page_pieces,
    use_only_fonts_in,
)

HINDI = "प्रविष्टि"
TRIANGLE = [[0j, 500 + 0j, 500j]]


def pdf_of(language, *slides):
    return typesetter.pdf_of(Deck("A deck", slides, language), "light")


def text(markup):
    return Slide("", body=(markdown(markup),))


def labelled_figure(value):
    label = Pen(figure_colours("light")).text(f"x={value}").svg
    attributes = 'width="400" height="100" font-family="Liberation Sans"'
    svg = f'<svg xmlns="http://www.w3.org/2000/svg" {attributes}>{label}</svg>'
    return Slide("", Picture(DrawnFigure(svg, 400, 100), ""))


def fonts_in(pdf):
    return " ".join(re.findall(r"/BaseFont ?/\w+\+([\w#-]+)", pdf.data.decode("latin-1")))


@pytest.fixture
def install_fonts(tmp_path, monkeypatch):
    """Replace the host's fonts by some families that all have the same characters."""
    folder = tmp_path / "fonts"
    use_only_fonts_in(folder, monkeypatch)

    def install(characters, *families):
        for family in families:
            font = truetype_font(family, dict.fromkeys(characters, TRIANGLE))
            (folder / f"{family}.ttf").write_bytes(font)

    return install


@pytest.fixture
def pages_of(tmp_path):
    def read(language, *slides):
        path = tmp_path / "deck.pdf"
        path.write_bytes(pdf_of(language, *slides).data)
        return page_pieces(path)

    return read


def from_left(page):
    return "".join(piece.text for piece in sorted(page, key=lambda piece: piece.left))


@pytest.mark.parametrize(
    ("tag", "declared"),
    [
        ("", "en"),
        ("pt-BR", "pt-BR"),
        ("es-419", "es"),
        ("sr-Latn-RS", "sr-RS"),
        ("de-CH-1996", "de-CH"),
        ("zh-Hant", "zh-TW"),
        ("zh-Hant-HK", "zh-HK"),
        ("zh-Hans-HK", "zh-CN"),
    ],
)
def test_the_pdf_declares_the_language(tag, declared):
    assert declared_language(pdf_of(tag, text("`S1` leads.")).data) == declared


@needs_poppler
@pytest.mark.parametrize("tag", ["he", "yi", "jrb-Hebr"])
def test_a_right_to_left_language_outweighs_the_latin_letters_of_a_sentence(pages_of, tag):
    sentence = "S7 שולח AppendEntries"
    slides = [Slide(sentence), Slide("", body=(Block(Kind.CHOICE, sentence, "A"),))]
    slides += map(text, (sentence, f"- {sentence}", f"| {sentence} |\n|-|"))
    for page in pages_of(tag, *slides):
        assert from_left(page).index("AppendEntries") < from_left(page).index("S7")
        assert min(piece.left for piece in page) > WIDTH / 2


@needs_poppler
def test_code_and_english_keep_their_order_in_a_right_to_left_deck(pages_of):
    lines = "3 servers are up.", "שלח `:put x 1` עכשיו", "```\nstep();\n```"
    english, inline, block = map(from_left, pages_of("he", *map(text, lines)))
    assert "3 servers are up." in english
    assert ":put x 1" in inline
    assert "step();" in block


@on_linux
@pytest.mark.parametrize("page_with", [text, labelled_figure])
@pytest.mark.parametrize(
    ("tag", "region"),
    [("zh", "SC"), ("zh-Hant", "TC"), ("zh-HK", "HK"), ("ko", "KR"), ("ja", "JP"), ("", "JP")],
)
def test_han_characters_come_from_the_font_of_the_language(install_fonts, page_with, tag, region):
    install_fonts("直", *(f"Han {region}" for region in ("HK", "JP", "KR", "SC", "TC")))
    assert set(re.findall(r"Han#20(\w\w)", fonts_in(pdf_of(tag, page_with("直"))))) == {region}


@on_linux
@pytest.mark.parametrize("page_with", [text, labelled_figure, lambda word: text(f"`{word}`")])
def test_no_font_for_mathematics_sets_letters(install_fonts, page_with):
    install_fonts(HINDI, "A Math")
    assert set(pdf_of("hi", page_with(HINDI)).missing) == set(HINDI)
    install_fonts(HINDI, "Triangles")
    pdf = pdf_of("hi", page_with(HINDI))
    assert not pdf.missing
    assert "Triangles" in fonts_in(pdf)
    assert "Math" not in fonts_in(pdf)


@on_linux
def test_mathematical_symbols_need_no_font_of_the_host(install_fonts):
    assert not pdf_of("en", text("∀ 𝑥 ∈ ℕ: 𝒜 ⊨ ⟦𝑥⟧")).missing


@on_linux
def test_arabic_is_monospaced_only_if_the_host_has_no_font_for_it(install_fonts):
    word = "قائد"
    pdf = pdf_of("ar", text(word))
    assert not pdf.missing
    assert "Mono" in fonts_in(pdf)
    install_fonts(word, "Triangles")
    assert "Mono" not in fonts_in(pdf_of("ar", text(word)))


@needs_poppler
@on_linux
@pytest.mark.parametrize(("tag", "letter"), [("th", "ก"), ("ja", "ぁ")])
def test_a_long_word_of_a_script_without_spaces_is_folded(install_fonts, pages_of, tag, letter):
    install_fonts(letter, "Triangles")
    (page,) = pages_of(tag, text(letter * 300))
    assert from_left(page).count(letter) == 300
    assert all(piece.right < WIDTH for piece in page)
