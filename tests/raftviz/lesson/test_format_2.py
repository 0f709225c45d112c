"""The keys that lesson format 2 adds, and the errors that they can cause."""

import pytest

from raftviz.lesson import LessonError
from raftviz.lesson.ids import derive_ids
from raftviz.lesson.parsing.outline import outline
from raftviz.lesson.parsing.parser import parse
from raftviz.script.subject import Subject, resolve_subject

TASK = 'goal = "!s1.alive"\ntask = "Kill S1."\nsolution = ["kill 1"]'
QUESTION = '[question]\ntext = "Q"\nchoices = ["a", "b"]\nanswer = 1\nwhy = "W"'


def text_with(keys, front="format = 2"):
    """Return a lesson whose front matter begins on line 3. Its keys follow three lines after it."""
    return f'+++\ntitle = "T"\n{front}\n+++\n## A crash\n```toml\n{keys}\n```\nText.\n'


def test_every_key_is_read():
    keys = f"""id = "crash"\n{TASK}
subject = "leader, S3 index 4-6"
moves = ["kill 1"]
allow = ["get"]
holds = "alive < start.alive"
premise = "term == start.term"
conceal = true
{QUESTION}
quiz = false"""
    text = text_with(keys, 'format = 2\nsummary = ["One.", "Two."]\nreading = "§5.2"')
    lesson = parse("t", text, "t.md")
    (step,) = lesson.steps
    assert (lesson.format, lesson.summary, lesson.reading) == (2, ("One.", "Two."), "§5.2")
    assert (step.id, step.subject) == ("crash", "leader, S3 index 4-6")
    assert (step.moves, step.allow) == (("kill 1",), ("get",))
    assert (step.holds, step.premise) == ("alive < start.alive", "term == start.term")
    assert (step.conceal, step.question.quiz) == (True, False)
    assert outline("t", text, "t.md").ids == ("crash",)


@pytest.mark.parametrize(("keys", "moves"), [("", None), ("moves = []", ())])
def test_no_moves_differ_from_the_default_moves(keys, moves):
    (step,) = parse("t", text_with(f'id = "a"\n{keys}\n{TASK}'), "t.md").steps
    assert step.moves == moves


@pytest.mark.parametrize(
    ("front", "keys", "error"),
    [
        ("format = 99\nnovel = 1", "", "line 3: format: 99 is a newer lesson format; this release"),
        ('summary = ["A"]', "", "line 3: summary: needs lesson format 2; write format = 2"),
        ("", 'id = "a"', "line 7: id: needs lesson format 2"),
        ("", f"{QUESTION}\nquiz = false", "line 12: quiz: needs lesson format 2"),
        ('format = 2\nsummary = [" "]', "", "line 4: summary: a line of 0 characters"),
        (f"format = 2\nsummary = {['A'] * 6}", "", "line 4: summary: 6 lines; write at most 5"),
        ("format = 2", "", 'line 5: a step without an id; write id = "a-crash"'),
        ("format = 2", 'id = "A b"', "line 7: id: `A b` is not a valid id"),
        ("format = 2", 'id = "3"', "line 7: id: `3` is not a valid id"),
    ],
)
def test_an_invalid_format_or_id_is_reported(front, keys, error):
    with pytest.raises(LessonError) as caught:
        parse("t", text_with(keys, front), "t.md")
    assert error in str(caught.value)


@pytest.mark.parametrize(
    ("keys", "error"),
    [
        ('subject = "entry 2"', "subject: `entry 2` is not a subject; write a list such as"),
        ('subject = "S1 -> S7"', "subject: `S1 -> S7` names server 7"),
        ('conceal = "yes"', "conceal: 'yes' is of the wrong kind; write true or false"),
        ("conceal = true", "conceal: has no effect without a goal"),
        ('moves = ["kill 1"]', "moves: has no effect without a goal"),
        ('holds = "leeder == 1"', "holds: `leeder == 1`"),
        ('premise = "leader =="', "premise: `leader ==`"),
    ],
)
def test_an_invalid_step_key_is_reported_on_its_line(keys, error):
    with pytest.raises(LessonError) as caught:
        parse("t", text_with(f'id = "a"\n{keys}'), "t.md")
    assert (caught.value.line, error in str(caught.value)) == (8, True), caught.value


def test_a_repeated_id_is_reported():
    text = text_with('id = "a"') + '## Another\n```toml\nid = "a"\n```\nText.'
    with pytest.raises(LessonError, match="line 12: id: the step on line 5 is also `a`"):
        parse("t", text, "t.md")


def test_derived_ids_are_distinct_and_never_numbers():
    titles = ["S1's vote", "Why", "Why?", "Why 2", "8", "…", "Wahl für S1"]
    ids = ["s1-s-vote", "why", "why-2", "why-2-2", "step-8", "step", "wahl-für-s1"]
    assert derive_ids(titles) == ids


def test_a_subject_follows_the_leader():
    text = "leader, Leader index 2, leader -> all, S5"
    assert resolve_subject(text, 3) == Subject({3, 5}, {(3, 2)}, {(3, None)})
    assert resolve_subject(text, None) == Subject({5}, set(), set())
