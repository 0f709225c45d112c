"""The links in a lesson's text, and the warnings of markup that is not rendered."""

import pytest

from raftviz.lesson import Question, Step
from raftviz.lesson.rehearsal import unsupported_markup
from raftviz.presenter.sheet import Block, Kind, LessonSheet
from raftviz.presenter.sheet_json import encode_sheet


@pytest.mark.parametrize(
    ("text", "nodes"),
    [
        ("[the *notes*](https://a.example)", [["a", "https://a.example", "the ", ["em", "notes"]]]),
        ("<http://a.example>", [["a", "http://a.example", "http://a.example"]]),
        ("[notes](notes.md)", ["notes"]),
        ("[notes](//a.example)", ["notes"]),
        ("[notes](javascript:x)", ["[notes](javascript:x)"]),
    ],
)
def test_only_a_web_address_becomes_a_link(text, nodes):
    sheet = encode_sheet(LessonSheet("title", premise=(Block(Kind.TEXT, text),)))
    assert sheet["premise"][0]["nodes"] == [["p", *nodes]]


@pytest.mark.parametrize(
    ("text", "nodes"),
    [
        ("2*3*4", ["2", "*", "3", "*", "4"]),
        ("(a)*b + 2*c", ["(a)", "*", "b + 2", "*", "c"]),
        ("*see 2**3**4*", [["em", "see 2", "**", "3", "**", "4"]]),
        ("x[1]*2*y", ["x[1]", "*", "2", "*", "y"]),
        ("λ*μ*π", ["λ", "*", "μ", "*", "π"]),
        ("n²*3*4", ["n²", "*", "3", "*", "4"]),
        ("x**2 + y**2", ["x", "**", "2 + y", "**", "2"]),
        ("pre**fix**.", ["pre", ["strong", "fix"], "."]),
        ("un*believ*able", ["un", ["em", "believ"], "able"]),
        ("the 3*rd* term", ["the 3", ["em", "rd"], " term"]),
        ("Raft**の安全性**です", ["Raft", ["strong", "の安全性"], "です"]),
        ("S1*が*S2", ["S1", ["em", "が"], "S2"]),
        ("two *vote*s", ["two ", ["em", "vote"], "s"]),
        ("これは*重要*です", ["これは", ["em", "重要"], "です"]),
    ],
)
def test_only_asterisks_between_operands_are_no_emphasis(text, nodes):
    sheet = encode_sheet(LessonSheet("title", premise=(Block(Kind.TEXT, text),)))
    assert sheet["premise"][0]["nodes"] == [["p", *nodes]]


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        (r"It is $\lfloor n/2 \rfloor + 1$.", r"the mathematics $\lfloor n/2 \rfloor + 1$ is"),
        ("$$\nn + 1\n$$", "the mathematics $$ is"),
        ("```mermaid\ngraph\n```", "the mermaid block"),
        ("As proved[^1].", "the footnote [^1]"),
        ("[notes](notes.md)", "the link to notes.md cannot be followed"),
    ],
)
def test_markup_that_is_not_rendered_gets_a_warning(text, warning):
    assert warning in next(unsupported_markup(Step("title", text)))


@pytest.mark.parametrize("text", ["From $5 to $10.", "`$x$`", "[notes](https://a.example)"])
def test_prices_code_and_web_links_get_no_warning(text):
    assert list(unsupported_markup(Step("title", text))) == []


def test_a_question_renders_neither_links_nor_mathematics():
    question = Question("See [this](https://a.example).", ("$n$", "one"), 0, "why")
    link, mathematics = unsupported_markup(Step("title", "text", question=question))
    assert "is shown as text in a question" in link
    assert "$n$" in mathematics
