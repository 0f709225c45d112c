"""Which texts a lesson's deck has, and on which pages."""

import json
import re

import pytest

from raftviz.lesson.curriculum.core_path import load
from raftviz.lesson.curriculum.listing import listed_names
from raftviz.lesson.parsing.parser import parse
from raftviz.presenter.sheet import Kind
from raftviz.slides.lesson.edition import Edition
from raftviz.slides.lesson.pages import lesson_deck

FRONT = '+++\nformat = 9\nsimulation = 2\ntitle = "Mine"\nservers = 3\n+++\n'
ASKED = "Is `x` stored?"
QUESTION = f"""[question]
text = "{ASKED}"
choices = ["Yes", "No"]
answer = 1
shuffle = false
why = "It is. <explorer>Press `n`.</explorer>"
"""
TEXT_ONLY = 'layout = "text"\n'
OF_THE_EXPLORER = re.compile(
    r"""
    \b(?:press|type)\ ` | `:\w | resume\ time | time\ (?:is\ frozen|runs) | free\ play | glossary
    | caption | header | \bevents\ lists | watch\ the | \bwire\b | bracket | client's\ box
    | `[★○►?]` | `\{ | \byour\ (?:entry|write) | \bpar\b | raftviz | \bthe\ lab\b
    | lesson,?\ ` | a\ later\ step | references\ such
    """,
    re.IGNORECASE | re.VERBOSE,
)
"""An instruction, or something that only the terminal draws, or a remark for self-study."""


def pages_of(text, keys="", edition=Edition.CLASS):
    """Return the pages of a lesson's second step."""
    first = f'## First\n```toml\nid = "first"\n{TEXT_ONLY}```\nHello.\n'
    source = f'{FRONT}{first}## The answer\n```toml\nid = "second"\n{keys}\n```\n{text}\n'
    lesson = parse("mine.md", source, "mine.md")
    return lesson_deck(lesson, [1], edition, "light", lambda share: None).pages


def texts_of(page):
    return [text.text for text in page.body]


@pytest.mark.parametrize("name", listed_names())
def test_no_built_in_slide_speaks_of_the_explorer(name):
    for step in load(name).steps:
        shown = step.on_slides or step
        texts = [shown.narrative, shown.task if step.par else shown.explanation]
        if step.question is not None:
            texts += [step.question.text, (step.on_slides or step.question).why]
        assert not OF_THE_EXPLORER.findall(" ".join(" ".join(texts).split())), step.id


def test_a_teachers_slides_omit_the_passages_for_the_explorer():
    text = "S1 leads. <explorer>Look.</explorer>\n\n---\n\n<explorer>Press `j`.</explorer>"
    question, verdict = pages_of(text, QUESTION)
    assert texts_of(question) == ["S1 leads.", "Yes", "No"]
    assert texts_of(verdict) == ["Yes", "It is."]


def test_a_challenge_omits_the_passages_of_its_task():
    keys = """par = 1
        task = "Stop S1<explorer> with `k`</explorer>."
        goal = "!s1.alive"
        solution = ["kill 1"]"""
    (page,) = pages_of("S1 runs.", keys)
    par = "1 action is enough. An action is one fault, repair, timeout or request."
    assert texts_of(page) == ["S1 runs.", "Stop S1.", par]


def test_a_verdict_repeats_the_code_that_its_question_is_about():
    _, verdict = pages_of("S1 printed this:\n\n```\nstored x\n```", QUESTION)
    code, *others = texts_of(verdict)
    assert "stored x" in code
    assert others == ["Yes", "It is."]


def test_an_experiment_without_a_caption_shares_the_page_of_its_explanation():
    keys = """task = "Stop S1."
        goal = "!s1.alive"
        goal_caption = false
        solution = ["kill 1"]"""
    _, explained = pages_of("S1 runs.\n\n---\n\nNow it is down.", keys)
    assert texts_of(explained) == ["Experiment: S1 crashes.", "Now it is down."]


@pytest.mark.parametrize("edition", [Edition.CLASS, Edition.HANDOUT])
def test_a_scene_shares_a_page_with_its_question_which_is_the_title(edition):
    page, *_ = pages_of("S1 leads.", QUESTION, edition)
    assert (page.title.text, page.bookmark) == (ASKED, "Is x stored?")
    assert texts_of(page) == ["S1 leads.", "Yes", "No"]
    assert page.picture


@pytest.mark.parametrize("text", ["S1 leads. " * 150, "- S1\n" * 15, "安全です。" * 130])
def test_a_long_text_has_a_page_of_its_own_and_is_not_repeated(text):
    scene, question, _ = pages_of(text, QUESTION)
    assert scene.title.text == question.title.text == ASKED
    assert texts_of(scene) == [text.strip()]
    assert {text.kind for text in question.body} == {Kind.CHOICE}


def test_a_step_that_is_only_text_has_no_picture_and_no_clock():
    (rule,) = pages_of("A majority decides.", TEXT_ONLY)
    assert (rule.title, texts_of(rule)) == ("The answer", ["A majority decides."])
    for page in (rule, *pages_of("A majority decides.", TEXT_ONLY + QUESTION)):
        assert (page.picture, page.strip) == (None, ())


def test_a_text_that_is_all_for_the_explorer_has_no_page():
    assert pages_of("<explorer>Press `n`.</explorer>", TEXT_ONLY) == ()


@pytest.mark.parametrize(
    ("solution", "sentence"),
    [
        (["advance 20ms", "put x 1", "advance 289ms"], "a client writes `x=1`"),
        (["kill 2", "kill 3", "restart 2"], "S2 and S3 crash, and then S2 restarts"),
        (["kill 3", "advance 20ms", "kill 2"], "S3 and S2 crash one after another"),
        (["kill 3", "advance 1s", "restart 3"], "S3 crashes, and then after a second S3 restarts"),
        (["kill 3", "restart 3", "kill 3"], "S3 crashes, S3 restarts, and then S3 crashes again"),
        (["put x 1 @1", "put y 2 @1"], "a client writes `x=1` and `y=2` through S1"),
        ([f"put x {number}" for number in range(5)], "a client writes 5 values"),
        (["get x stale @3"], "a client asks S3 for a stale read of `x`"),
        (["clock all x0.5"], "the clocks of all servers run at 0.5 times the normal speed"),
        (
            ["thaw", "remove 2", "remove 3"],
            "the leader is asked to remove S2 and S3 one after another",
        ),
        (["kill 3", "advance 2s"], "S3 crashes, and then the cluster runs for 2 seconds"),
        (["advance 30ms"], "the cluster keeps running"),
    ],
)
def test_an_experiment_is_one_plain_sentence(solution, sentence):
    keys = f'leader = 1\nscene = ["freeze"]\ntask = "Try."\nsolution = {json.dumps(solution)}'
    _, result = pages_of("S1 leads.", keys)
    assert texts_of(result)[0] == f"Experiment: {sentence}."
