"""Reports, scripts, questions and sheets keep their texts, which ``golden/`` shows.

Other tests check that the answers are right; these notice a change in anything around them. After
an intended change, run ``python -m tests.raftviz.exam.test_golden`` and read the diff. Of a
question, only the explanation and the proof may change (``tests/compatibility/test_questions.py``).
"""

import hashlib
from functools import partial
from pathlib import Path
from unittest.mock import patch

import pytest

from raftviz.exam import reachability
from raftviz.exam.analysis import analyse
from raftviz.exam.answers.answer import solve
from raftviz.exam.answers.problem import read_problem
from raftviz.exam.answers.report import report
from raftviz.exam.answers.walkthrough import walkthrough_script
from raftviz.exam.logs import format_logs
from raftviz.exam.questions import KINDS, generate
from raftviz.exam.reading import read_logs
from raftviz.exam.script import scene_commands
from raftviz.exam.sheet import answer_key, question_sheet
from tests.raftviz.exam.drawn_questions import questions_of

GOLDEN = Path(__file__).parent / "golden"
REPORTED = {
    "empty logs": "- | -",
    "one safe entry on one server": "1 | -",
    "safe entries on a majority": "1 1 | 1 1 | -",
    "a conflict": "1 1 2 | 1 1 | 1 1 3",
    "several entries that can be lost": "- | - | 1 1",
    "a past with an idle leader": "2 | 1 | 1",
    "a past with idle leaders between two terms": "1 3 6 | 1 3 3 | 1 2 2 | 1 2 2",
    "a rival log that cannot win": "2 | 1 1 8 | 1 1 4 | 1 1 | 1 1 4 4 4 5",
    "a future of several terms": "1 2 4 | 1 2 4 | 1 5 | 3 | -",
    "many branches": "2 6 9 | 2 5 7 | 1 3 4 | 2 5 7 | 2 5 8",
    "a vanishing entry": "4 | 1 | 4 4 | 4 5 | 1 | 2",
    "a wide term": "7 7 | 7 | 7 12",
    "the widest narrow index": "1 1 1 1 1 1 1 1 1 | 1",
    "a wide index": "1 1 1 1 1 1 1 1 1 1 | 1",
    "a decreasing term": "2 1 | -",
    "an empty log without votes": "1 | 2",
    "a log without votes": "1 2 | 1 3 | 1 4",
    "a log without votes, despite idle leaders": "1 3 | 1 5 | 1 7 | 1 9 | 1",
    "a log without votes, despite a vanishing entry": "1 | 2 | 3 | 4 | 5 | 6",
    "two logs that need a third server": "1 1 3 3 3 5 | 1 1 1 1 1 1; leader S1",
    "unseen servers": "1 2 | 1 | 1 3; servers 5",
    "a leader that may commit": "1 2 2 | 1 2 | 1 1 1; servers 4; leader S1",
    "an old entry on a majority": "1 2 4 | 1 2 | 1 2 | 1 | 1 3; leader S1; term 4; down S5",
    "a leader that is down": "1 2 | 1 | 1; leader S1; down S1",
    "a leader that lacks an entry of its term": "1 2 | 1 2 2 | 1; leader S1; term 2",
    "a term that is over": "1 2 | 1 | 1; term 1",
}


def reports():
    """Yield each report with the work of its search, which decides what is undecided."""
    spend = reachability.SearchBudget.spend
    work = []

    def counted(budget, amount):
        work.append(amount)
        spend(budget, amount)

    for title, text in REPORTED.items():
        work.clear()
        with patch.object(reachability.SearchBudget, "spend", counted):
            answer = solve(read_problem(text))
        yield f"=== {title} (work: {sum(work)})"
        yield from report(answer)
    yield "=== no budget"
    with patch.object(reachability, "BUDGET", 0):
        yield from report(solve(read_problem("1 | -")))


def scripts():
    for text in ("- | -", "1 1 2 | 1 1 | 1 1 3", "3 | 1 | 1", "1 2 4 | 1 2 4 | 1 5 | 3 | -"):
        yield from walkthrough_script(solve(read_problem(text))).text.splitlines()
    yield "=== the scene of 1 2 | 1 | -"
    yield from scene_commands(analyse(read_logs("1 2 | 1 | -").logs))


def sheet():
    questions = generate("7", 7)
    yield from question_sheet(questions, "Quiz")
    yield from answer_key(questions, "Quiz")


def questions(kind):
    """Yield one question of each position and variant, and a hash of every field of all."""
    for (position, variant, sample), question in questions_of(kind).items():
        if sample == 0:
            yield f"=== position {position}, variant {variant}: {format_logs(question.logs)}"
            yield from (question.text, " / ".join(question.choices), question.why, question.goal)
    yield f"=== all: {hashlib.sha256(repr(questions_of(kind)).encode()).hexdigest()}"


TEXTS = {
    "reports": reports,
    "scripts": scripts,
    "sheet": sheet,
    **{kind: partial(questions, kind) for kind in KINDS},
}


def text_of(name):
    return "".join(f"{line}\n" for line in TEXTS[name]())


@pytest.mark.thorough_variants
@pytest.mark.parametrize("name", TEXTS)
def test_text_is_unchanged(name):
    assert text_of(name) == (GOLDEN / f"{name}.txt").read_text(encoding="utf-8")


if __name__ == "__main__":
    for name in TEXTS:
        (GOLDEN / f"{name}.txt").write_text(text_of(name), encoding="utf-8", newline="\n")
