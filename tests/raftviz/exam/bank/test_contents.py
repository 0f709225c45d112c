"""Which questions a bank holds."""

from collections import Counter

import pytest

from raftviz.cli.bank import MAX_VARIANTS
from raftviz.exam.bank import contents
from raftviz.exam.bank.contents import draw_items
from raftviz.exam.questions import KINDS


def test_a_question_that_is_drawn_twice_is_kept_once(monkeypatch):
    seeds = iter(digit * 16 for digit in "1121")
    monkeypatch.setattr(contents, "digest", lambda *parts: next(seeds))
    items = list(draw_items("seed", "possible", 2))
    assert [(item.number, item.code.seed) for item in items] == [(1, "1" * 16), (2, "2" * 16)]


def test_a_larger_bank_starts_with_the_questions_of_a_smaller_one():
    assert list(draw_items("seed", "commit", 4))[:2] == list(draw_items("seed", "commit", 2))


def test_the_seeds_of_questions_differ_between_kinds_and_banks():
    drawn = [draw_items(seed, kind, 2) for seed in "ab" for kind in ("possible", "commit")]
    assert len({item.code.seed for items in drawn for item in items}) == 8


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_the_largest_category_has_distinct_questions_and_no_favourite_answer(kind):
    questions = [item.question for item in draw_items("seed", kind, MAX_VARIANTS)]
    assert len({(question.logs, question.text) for question in questions}) == MAX_VARIANTS
    answers = Counter(question.answer for question in questions)
    assert max(answers.values()) < 0.42 * MAX_VARIANTS
