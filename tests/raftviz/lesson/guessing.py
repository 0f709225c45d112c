"""Strategies by which a student who knows nothing of Raft could guess the answers.

To print how each scores on some lessons, or on all::

    python -m tests.raftviz.lesson.guessing [LESSON ...]
"""

import re
import sys
from statistics import fmean, median

from raftviz.lesson import library

WORDING = {
    "an absolute": r"\b(always|never|only|all|every|any|at once|immediately|must)\b",
    "a hedge": r"\b(may|can|might|could|possibly|usually|unless|if)\b",
    "a negation": r"\b(no|not|cannot|nothing|none|nobody|neither)\b",
    "yes": r"^yes\b",
    "no": r"^no\b",
    "a reason": r"\b(because|since|so)\b|:",
    "a comma": r",",
    "a number": r"\b\d",
    "a server's name": r"\bs\d",
    "majority": r"\bmajorit",
}


def _words(text):
    return set(re.findall(r"\w{4,}|\d+", text.lower()))


def _shared(choice, text):
    return len(_words(choice) & _words(text))


def _off_median(step, choice):
    return abs(len(choice) - median(map(len, step.question.choices)))


def _like_others(step, choice):
    return sum(_shared(choice, other) for other in step.question.choices if other != choice)


FEATURES = {
    "position": lambda step, choice: step.question.choices.index(choice),
    "second position": lambda step, choice: step.question.choices.index(choice) == 1,
    "characters": lambda step, choice: len(choice),
    "words": lambda step, choice: len(choice.split()),
    "distance from the median length": _off_median,
    "words of the question": lambda step, choice: _shared(choice, step.question.text),
    "words of the text": lambda step, choice: _shared(choice, step.narrative),
    "words of the title": lambda step, choice: _shared(choice, step.title),
    "words of the other choices": _like_others,
    **{
        name: lambda step, choice, pattern=pattern: bool(re.search(pattern, choice.lower()))
        for name, pattern in WORDING.items()
    },
}
"""Each gives two strategies: pick a choice with the highest value, or one with the lowest."""


def _expected_score(step, feature, pick):
    values = [feature(step, choice) for choice in step.question.choices]
    best = pick(values)
    return (values[step.question.answer] == best) / values.count(best)


def advantages(steps):
    """Return the percentage points by which each strategy beats chance on these steps."""
    chance = fmean(1 / len(step.question.choices) for step in steps)
    return {
        f"{pick.__name__} {name}": 100
        * (fmean(_expected_score(step, feature, pick) for step in steps) - chance)
        for name, feature in FEATURES.items()
        for pick in (max, min)
    }


def steps_with_questions(names):
    return [step for name in names for step in library.load(name).steps if step.question]


if __name__ == "__main__":
    found = steps_with_questions(sys.argv[1:] or library.names())
    print(f"{len(found)} questions; points above chance:")
    for strategy, points in sorted(advantages(found).items(), key=lambda advantage: -advantage[1])[
        :12
    ]:
        print(f"{points:+6.1f}  {strategy}")
