"""The question generator: its seeds, its variety, and guesses that ignore the logs."""

import re
from collections import Counter
from functools import cache

import pytest

from raftviz.exam.analysis import analyse
from raftviz.exam.questions import KINDS, generate
from raftviz.exam.questions.question import CHOICES, offer
from tests.raftviz.exam.drawn_questions import questions_of

CHANCE, MARGIN = 1 / CHOICES, 0.08


@cache
def many(kind):
    """Return the first question of this kind for each of 600 seeds."""
    return [generate(str(seed), 1, kinds=[kind])[0] for seed in range(600)]


@pytest.mark.thorough
def test_a_longer_quiz_begins_with_the_shorter_one():
    questions = generate("ada", 12)
    assert generate("ada", 5) == questions[:5]
    assert Counter(question.kind for question in questions) == dict.fromkeys(KINDS, 2)
    assert not set(questions) & set(generate("adb", 12))


@pytest.mark.thorough
def test_any_text_is_a_seed():
    assert len({generate(seed, 1) for seed in ("", "Zoë", "\udcff")}) == 3


def test_an_unknown_version_is_refused():
    with pytest.raises(ValueError, match="expected questions of version 1; found 2"):
        generate("7", 1, 2)


@pytest.mark.parametrize(
    ("values", "right", "position", "expected"),
    [
        ([3, 1, 2, 1], 2, 1, (("1", "2", "3"), 'Wrong answers: "1" is low; "3" is high.')),
        ([1, 3, 4], 4, 2, (("1", "3", "4"), 'Wrong answers: "1" is low; "3" is high.')),
        pytest.param([1, 2, 3], 2, 0, None, id="right at another position"),
        pytest.param([1, 2, 2], 2, 1, None, id="too few values"),
        pytest.param([0, 1, 2, 3], 2, 2, None, id="too many values"),
        pytest.param([1, 2, 4], 2, 1, None, id="wrong value without a misconception"),
    ],
)
def test_offer_needs_a_misconception_for_each_wrong_choice(values, right, position, expected):
    mistakes = {"is zero": 0, "is low": 1, "is also low": 1, "is high": 3}
    assert offer(values, right=right, position=position, mistakes=mistakes, show=str) == expected


@pytest.mark.thorough_variants
@pytest.mark.parametrize("kind", KINDS)
def test_answers_about_logs_agree_with_the_analysis(kind):
    for (position, _, _), question in questions_of(kind).items():
        assert (question.kind, question.answer) == (kind, position)
        analysis, right = analyse(question.logs), question.choices[question.answer]
        assert len(set(question.choices)) == CHOICES
        assert analysis.possible == (question.kind != "possible" or right.startswith("Yes"))
        if question.kind == "possible":
            assert ("violate" in right) == ("Log Matching" in (analysis.obstacle or ""))
        elif question.kind == "winners":
            assert numbers(right) == [n for n in numbers(question.prompt) if n in analysis.can_win]
        elif question.kind == "safe":
            assert question.logs[numbers(question.prompt)[0] - 1] == analysis.newest
            assert sum(numbers(right)) == analysis.safe_index


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_seeds_give_different_questions(kind):
    """Logs that differ only in the order of the servers or in gaps between terms are the same."""

    def shape(question):
        terms = sorted({term for log in question.logs for term in log})
        return tuple(sorted(tuple(map(terms.index, log)) for log in question.logs))

    questions = many(kind)
    assert len({(question.logs, question.text) for question in questions}) > 0.9 * len(questions)
    shapes = Counter(map(shape, questions))
    assert len(shapes) > 0.3 * len(questions)
    assert max(shapes.values()) < 0.1 * len(questions)


def numbers(text):
    return [int(number) for number in re.findall(r"\d+", text)]


def words(text):
    return set(re.findall(r"\w+", text))


def overlap(choice, others):
    return sum(len(words(choice) & words(other)) for other in others)


MEASURES = {
    "position": lambda question, choice: question.choices.index(choice),
    "length": lambda question, choice: len(choice),
    "numbers": lambda question, choice: sum(numbers(choice)),
    "like the others": lambda question, choice: overlap(choice, set(question.choices) - {choice}),
    "like the question": lambda question, choice: overlap(choice, [question.text]),
}
FEATURES = {
    "text": lambda question, choice: [choice],
    "words": lambda question, choice: words(choice),
    "form": lambda question, choice: [re.sub(r"\d+( \d+)*", "N", choice)],
    "form of both": lambda question, choice: [re.sub(r"\d+( \d+)*", "N", question.text + choice)],
}


def score(questions, value, rank=-1):
    """Return the expected score of picking the choice whose value has this rank."""
    total = 0
    for question in questions:
        values = [value(question, choice) for choice in question.choices]
        wanted = sorted(values)[rank]
        total += (values[question.answer] == wanted) / values.count(wanted)
    return total / len(questions)


def learned(questions, features):
    """Return how often a choice's features belonged to the right choice in these questions."""
    right, seen = Counter(), Counter()
    for question in questions:
        right.update(features(question, question.choices[question.answer]))
        seen.update(
            feature for choice in question.choices for feature in features(question, choice)
        )

    def value(question, choice):
        rates = [
            (right[feature] + 1) / (seen[feature] + CHOICES)
            for feature in features(question, choice)
        ]
        return sum(sorted(rates)) / len(rates)

    return value


def strategies(questions):
    """Return the score of each strategy. One that learns is scored on the half it has not seen."""
    scores = {
        f"{name}, rank {rank}": score(questions, measure, rank)
        for name, measure in MEASURES.items()
        for rank in range(CHOICES)
    }
    halves = questions[::2], questions[1::2]
    for name, features in FEATURES.items():
        results = (score(a, learned(b, features)) for a, b in (halves, halves[::-1]))
        scores[f"learned {name}"] = sum(results) / 2
    return scores


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_position_length_and_wording_do_not_predict_the_answer(kind):
    scores = strategies(many(kind))
    assert {name: rate for name, rate in scores.items() if rate > CHANCE + MARGIN} == {}
