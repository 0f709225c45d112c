"""A lesson's language, its steps that are only text, and its passages for the explorer."""

from dataclasses import replace

import pytest

from raftviz.lesson import LessonError
from raftviz.lesson.lesson import SlideTexts
from raftviz.lesson.parsing.parser import parse, step_texts
from raftviz.lesson.quiz.questions import compose, eligible
from raftviz.lesson.rehearsal import unsupported_markup
from raftviz.lesson.students_copy import students_copy

TASK = 'goal = "!s1.alive"\ntask = "Kill S1."\nsolution = ["kill 1"]'
QUESTION = '[question]\ntext = "Q"\nchoices = ["a", "b"]\nanswer = 1\nwhy = "W"'
TEXT_ONLY = 'layout = "text"'


def tagged(text):
    return text.replace("«", "<explorer>").replace("»", "</explorer>")


def source(text="Text.", keys="", front="format = 9"):
    """Return a lesson. With one line of ``front``, its keys begin on line 8, and its text on 10."""
    return tagged(f'+++\ntitle = "T"\n{front}\n+++\n## A\n```toml\nid = "a"\n{keys}\n```\n{text}\n')


def lesson_of(*parts, **named):
    return parse("t", source(*parts, **named), "t.md")


def step_of(*parts, **named):
    return lesson_of(*parts, **named).steps[0]


@pytest.mark.parametrize(
    ("text", "on_slides"),
    [
        ("It waits. «Type `:kill 1` and\nresume time.» It answers.", "It waits. It answers."),
        ("«Press `.` to step.» S1 leads (§5.2).", "S1 leads (§5.2)."),
        ("It is safe«: press `r`». But not up.", "It is safe. But not up."),
        ("It ends. «`?` lists all keys.»\n\nNext.", "It ends.\n\nNext."),
        ("One.\n«Two.»\nThree.", "One.\nThree."),
        ("- One\n- Two. «Press `k` now»\n- Three", "- One\n- Two.\n- Three"),
        ("1. One.\n2. «Press `n` twice.»\n3. Three.", "1. One.\n3. Three."),
        ("> «Press `n`.»\n> S1 leads.", "> S1 leads."),
        ("«One.\n\n```sh\nraftviz\n```\n\nTwo.»\n\nThree.", "Three."),
        ("安全です。«`r` を押します。»以上。", "安全です。以上。"),
        ("A lone ` is text. «Press k.»", "A lone ` is text."),
        ("- A lone ` is text.\n- «Press k.» `x` is 1.", "- A lone ` is text.\n- `x` is 1."),
        ("S4 learns «(marked `○`)», and waits «for `n`».", "S4 learns, and waits."),
        ("It waits. **«Press `n`.»** It answers.", "It waits. It answers."),
        ("It takes «.5 s or» little time.", "It takes little time."),
        ("### «Keys»\n\nText.", "Text."),
        ("- One\n- «Press `n`.»\n  Two\n- Three", "- One\n- Two\n- Three"),
        ("«All of it.»", ""),
    ],
)
def test_the_explorer_shows_a_passage_and_a_slide_omits_it(text, on_slides):
    step = step_of(text)
    assert step.narrative == text.replace("«", "").replace("»", "")
    assert step.on_slides.narrative == on_slides


def test_tags_on_lines_of_their_own_leave_no_line():
    step = step_of("One.\n<Explorer>\nTwo.\n</Explorer>\nThree.")
    assert (step.narrative, step.on_slides.narrative) == ("One.\nTwo.\nThree.", "One.\nThree.")


@pytest.mark.parametrize(
    "text",
    [
        "Press `n`. Time is frozen.",
        "Write `«` or `` ` » ``.",
        "Write:\n\n```html\n«\n\n```\n\n~~~\n»\n~~~",
        "Text. <!-- « -->",
        "A \\« is text.",
    ],
)
def test_other_text_stays_as_it_is_written(text):
    step = step_of(text)
    assert (step.narrative, step.on_slides) == (tagged(text), None)


def test_the_explanation_the_task_and_the_reason_can_have_passages():
    keys = f"{TASK}\n{QUESTION}".replace("Kill S1.", "Kill S1«: `k`».").replace('"W"', '"W«!»"')
    step = step_of("Text.\n\n---\n\nSo. «See.»", keys)
    assert (step.explanation, step.task, step.question.why) == ("So. See.", "Kill S1: `k`.", "W!")
    assert step.on_slides == SlideTexts("Text.", explanation="So.", task="Kill S1.", why="W")


def test_the_search_reads_a_passage_without_its_tags():
    (step,) = step_texts(source("One. «Two.»"), "t.md")
    assert step.narrative == "One. Two."


def test_an_earlier_format_shows_the_tags_and_is_told_why():
    step = step_of("One. «Two.»", front="format = 7")
    assert (step.narrative, step.on_slides) == (tagged("One. «Two.»"), None)
    assert "it needs lesson format 9" in next(unsupported_markup(step))


@pytest.mark.parametrize(
    ("parts", "problem"),
    [
        ({"text": "One.\nTwo. «Three."}, "line 11: <explorer> has no end; write </explorer>"),
        ({"text": "«One.\n«Two.»"}, "line 10: <explorer> has no end"),
        ({"text": "«One.\n---\nTwo.»", "keys": QUESTION}, "line 14: <explorer> has no end"),
        ({"text": "<explore>One.»"}, "line 10: </explorer> has no beginning"),
        ({"text": "«»"}, "a step without text"),
        ({"keys": 'hints = ["«k»"]'}, "line 8: <explorer> has no effect here"),
        ({"keys": QUESTION.replace('"b"', '"«b»"')}, "line 10: <explorer> has no effect here"),
        ({"front": 'format = 9\nsummary = ["A. «B.»"]'}, "line 4: summary: <explorer> has no"),
        ({"front": 'format = 9\nreading = "«§5»"'}, "line 4: reading: <explorer> has no effect"),
        ({"keys": f"{TEXT_ONLY}\n{TASK}"}, "line 9: goal: needs a cluster"),
        ({"keys": f"{TEXT_ONLY}\nplay = []"}, "line 9: play: needs a cluster"),
        ({"keys": TEXT_ONLY, "front": "format = 7"}, '"text" needs lesson format 9'),
        ({"front": f"format = 8\n{TEXT_ONLY}"}, '"text" needs lesson format 9'),
        ({"front": 'format = 7\nlanguage = "he"'}, "language: needs lesson format 9"),
        ({"front": 'format = 9\nlanguage = "Hebrew"'}, "`Hebrew` is not a language tag"),
        ({"front": 'format = 9\nlanguage = "pt_BR"'}, 'such as "he", "pt-BR"'),
    ],
)
def test_a_mistake_is_named_with_its_line(parts, problem):
    with pytest.raises(LessonError) as error:
        lesson_of(**parts)
    assert problem in str(error.value)


def test_a_quiz_has_the_language_that_all_its_questions_share():
    hebrew = lesson_of(keys=f"{TASK}\n{QUESTION}", front='format = 9\nlanguage = "he"')
    assert compose(eligible([hebrew])).language == "he"
    assert compose(eligible([hebrew, replace(hebrew, language="")])).language == ""


def test_a_quiz_does_not_ask_a_question_without_a_cluster():
    assert not eligible([lesson_of(keys=f"{TEXT_ONLY}\n{QUESTION}")])


def test_a_students_copy_keeps_all_three_in_a_format_that_has_them():
    original = source("One. «Two.»", TEXT_ONLY, 'format = 9\nlanguage = "zh-Hant"')
    text = students_copy(original, "t.md")
    copy = parse("t", text, "t.md")
    assert "\nformat = 9\n" in text
    assert (copy.language, copy.steps) == ("zh-Hant", parse("t", original, "t.md").steps)
    assert "\nformat = 8\n" in students_copy(source(front="format = 7"), "t.md")
