"""``raftviz export --to figure`` writes the figures of slides, for the user's own deck."""

import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest
from PIL import Image

from raftviz.cli.figure import PRINT_ZOOM
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.export.test_export import STORY, record
from tests.raftviz.export.test_slides import export, script
from tests.raftviz.picture.figure.reading import words
from tests.support.pdf import descriptions, needs_poppler, needs_typst, page_texts

__all__ = ["script"]

MAX_MARGIN = 8
"""The most blank units beside a figure: its margin, and the space above and below a letter."""
ONE_SERVER = """\
#!raftviz run --servers 1
# @scene Up
freeze
# @scene Down
kill 1
"""
TWO_STEPS = "lesson:elections --scene 1,10"
"""The first step has a ring, and the other has rows."""


def written(pattern):
    return sorted(Path().glob(pattern))


def test_each_scene_gives_an_svg_without_its_title_and_caption():
    assert "Wrote a-01.svg to a-02.svg." in export("a.txt --to figure --output a.svg")
    first, second = (words(file.read_bytes()) for file in written("*.svg"))
    assert "leader" in first
    assert "crashed" not in first
    assert "crashed" in second
    assert "Failover" not in second
    assert "survivors" not in second


def test_a_single_figure_has_the_given_name_and_is_cropped_and_transparent():
    export("a.txt --to figure --scene 2 --output a.png")
    with Image.open("a.png") as image:
        opacity = image.getchannel("A")
    assert opacity.getpixel((0, 0)) == 0
    left, top, right, bottom = opacity.getbbox()
    margins = left, top, opacity.width - right, opacity.height - bottom
    assert max(margins) <= MAX_MARGIN * PRINT_ZOOM


def test_a_lessons_figures_have_one_size_and_none_is_repeated(monkeypatch):
    monkeypatch.setattr("raftviz.cli.lesson_deck.has_typst", lambda: False)
    export(f"{TWO_STEPS} --to figure --output a.svg")
    files = written("*.svg")
    assert len(files) == len({file.read_bytes() for file in files}) == 4
    roots = [ElementTree.parse(file).getroot() for file in files]
    assert len({(root.get("width"), root.get("height")) for root in roots}) == 1
    assert len({root.get("viewBox") for root in roots}) == 2  # the narrower step is centred


@needs_typst
@needs_poppler
def test_a_pdf_has_a_transparent_page_for_each_figure_with_its_text():
    export("a.txt --to figure --output a.pdf")
    export("a.txt --to figure --output a.svg")
    pdf = Path("a.pdf")
    for page, svg in zip(page_texts(pdf), written("*.svg"), strict=True):
        assert sorted(page.split()) == sorted(words(svg.read_bytes()).split())
    assert len(descriptions(pdf)) == 2
    subprocess.run(["pdftocairo", "-png", "-transp", "-r", "72", pdf, "page"], check=True)
    root = ElementTree.parse("a-01.svg").getroot()
    with Image.open("page-1.png") as page:
        assert page.size == (int(root.get("width")), int(root.get("height")))
        assert page.getchannel("A").getpixel((0, 0)) == 0


def test_a_recording_gives_a_figure_for_each_milestone_or_for_one_moment(tmp_path):
    recording = tmp_path / "a.raftviz"
    record(recording, STORY)
    export(f"{recording} --to figure --output all.svg")
    assert len(written("all-*.svg")) > 1
    export(f"{recording} --to figure --at 10ms --output one.svg")
    assert written("one*") == [Path("one.svg")]


def test_only_unchanged_figures_are_replaced(script):
    script.write_text(ONE_SERVER)
    command = "a.txt --to figure --output a.svg"
    export(command)
    export(command)
    Path("a-01.svg").unlink()
    Path("a-02.svg").write_text("mine")
    assert "a-02.svg: the file exists" in export(command, status=2)
    assert [file.read_text() for file in written("*.svg")] == ["mine"]
    export(f"{command} --overwrite")
    assert "not from this export: a-01.svg, a-02.svg" in export(f"{command} --scene 1")


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ("a.txt", "needs a name, such as --output figure.svg"),
        ("a.txt --output a.gif", "expected a name that ends in .svg, .pdf or .png"),
        ("a.txt --output a.svg --from 1s", "--from applies to gif, not to figure"),
        ("a.txt --output a.svg --stops", "--output a.svg --to figure"),
        ("a.txt --output a.pdf", "needs the extra `pdf`"),
        ("elections --output a.svg --notes", "--notes applies to pdf, not to figure"),
    ],
)
def test_a_refusal_says_what_is_wrong(monkeypatch, arguments, error):
    monkeypatch.setattr("raftviz.cli.figure.has_typst", lambda: False)
    assert error in export(f"{arguments} --to figure", status=2)
    assert written("a*") == [Path("a.txt")]


def test_a_lesson_of_text_has_no_figure():
    Path("a.md").write_text(
        '+++\nformat = 9\ntitle = "T"\n+++\n## A\n```toml\nid = "a"\nlayout = "text"\n```\nWords.\n'
    )
    assert "have no figure" in export("a.md --to figure --output a.svg", status=2)


@needs_typst
@needs_poppler
def test_typed_logs_become_a_pdf():
    assert raftviz("logs", "(a): 3 | (b): 3 4", "--figure", "a.pdf").exit_code == 0
    (page,) = page_texts(Path("a.pdf"))
    assert page.endswith("(a) 3 (b) 3 4")


def test_a_light_slide_has_white_paper():
    export("a.txt --scene 1 --output a.png")
    with Image.open("a.png") as slide:
        assert slide.getpixel((0, 0)) == (255, 255, 255)
