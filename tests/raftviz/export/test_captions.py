"""A script's comments on the screen and on slides: their emphasis and code, and the title page."""

from pathlib import Path

import pytest
from markdown_it import MarkdownIt

from raftviz.exam.answers.problem import read_problem
from raftviz.presenter.pages.emphasis import as_markdown, as_styled_text, has_markup
from raftviz.presenter.walkthrough.captions import SceneCaption
from raftviz.script.logs import problem_walkthrough
from raftviz.script.walkthrough import Comment
from raftviz.slides.colours import figure_colours
from raftviz.slides.painter import SlidePainter
from raftviz.slides.shots import Shot
from tests.raftviz.export.test_slides import FAILOVER, export
from tests.raftviz.export.test_slides import script as script
from tests.raftviz.tui.harness import NARROW, explorer
from tests.raftviz.tui.teaching.test_walkthrough import press, story
from tests.support.fake_lab import FakeLab, cluster
from tests.support.pdf import needs_poppler, needs_typst, page_texts

PDF = Path("a.pdf")


@pytest.mark.parametrize(
    ("comment", "html"),
    [
        ("S1 **commits** *it*.", "S1 <strong>commits</strong> <em>it</em>."),
        ("`put *x*` or `` `a` ``", "<code>put *x*</code> or <code>`a`</code>"),
        ("1. *C_old* & 2*3*4", "1. <em>C_old</em> &amp; 2*3*4"),
        ("- *a* [b](c) <d> &lt;", "- <em>a</em> [b](c) &lt;d&gt; &amp;lt;"),
        (r"\*not\* C:\new", r"*not* C:\new"),
    ],
)
def test_a_comment_has_emphasis_and_code_and_no_other_markup(comment, html):
    assert MarkdownIt().render(as_markdown(comment)) == f"<p>{html}</p>\n"
    assert SceneCaption(Comment(comment)).block.text == as_markdown(comment)


def test_a_caption_that_no_author_wrote_keeps_its_asterisks():
    assert SceneCaption("S1 appends x=*a*.").block.text == r"**S1 appends x=\*a\*.**"
    scenes = problem_walkthrough(read_problem("_a_: 1 | _b_: 1")).scenes
    assert any("_a_" in scene.caption for scene in scenes)
    assert not any(has_markup(scene.caption) for scene in scenes)


@pytest.mark.parametrize("size", [NARROW, (200, 50)])
async def test_the_explorer_has_emphasis_and_code_in_place_of_their_marks(size):
    walkthrough = story("# @scene A\n# S1 **commits** `x=1`.\nkill 1\n")
    async with explorer(FakeLab(*cluster(5, leader=1, term=1)), size, walkthrough) as pilot:
        assert "S1 commits x=1." in await press(pilot, "n")


def test_a_bitmap_has_emphasis_in_place_of_its_marks():
    painter = SlidePainter(figure_colours("light"), zoom=0.5)
    frame = [list(as_styled_text("cells").render(None))]
    captions = Comment("**a**"), Comment("__a__"), Comment("*a*"), "a", "**a**"
    bold, also_bold, *others = (painter.paint(Shot("", frame, each)).tobytes() for each in captions)
    assert bold == also_bold
    assert len({bold, *others}) == 4


@needs_typst
@needs_poppler
def test_a_pdf_has_a_comments_emphasis_and_never_evaluates_it(script):
    script.write_text('# @scene A\n# S1 **commits** `x=1`, #read("a.txt") $x$.\nwait 1ms\n')
    export("a.txt --output a.pdf")
    (page,) = page_texts(PDF)
    assert 'S1 commits x=1, #read("a.txt") $x$.' in page


@needs_typst
@needs_poppler
@pytest.mark.parametrize(
    ("preface", "text"),
    [
        ("Failover (§5.2): what a **crash** causes.", "Failover (§5.2) What a crash causes."),
        ("Very " * 200 + "long.", "a Very Very"),
    ],
    ids=["short", "long"],
)
def test_the_opening_comment_is_the_title_page_of_a_whole_deck(script, preface, text):
    script.write_text(f"# {preface}\n\n# A caption.\n{FAILOVER}")
    export("a.txt --output a.pdf")
    title_page, *_, last = page_texts(PDF)
    assert title_page.startswith(text)
    assert last.startswith("Failover")
    export("a.txt --scene 1-2 --output a.pdf")
    assert len(page_texts(PDF)) == 2
