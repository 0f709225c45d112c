"""A table in a lesson's text loses no character."""

import pytest

from raftviz.presenter.pages.typeset import typeset
from raftviz.presenter.sheet import Block, Kind

WIDTH = 36
"""That of a lesson's text at 120×30."""
CALLS = [["RPC", "Sent by", "Purpose"], ["InstallSnapshot", "leader", "repairs a slow follower"]]
VARIABLES = [["Server", "currentTerm", "commitIndex", "nextIndex", "matchIndex"], ["S1", *"1121"]]
LOG_OF_FIGURE_7 = [["Index", *map(str, range(1, 13))], ["d", *"111445566677"]]
MOST_COLUMNS = [list("abcdefghijklmnopq"), list("12345678901234567")]


def lines_of(table):
    headings, *rows = table
    markdown = "\n".join(f"| {' | '.join(row)} |" for row in (headings, "-" * len(headings), *rows))
    shown = typeset((Block(Kind.TEXT, markdown),), WIDTH)
    return ["".join(run.text for run in row.runs).rstrip() for row in shown]


def letters_of(texts):
    return sorted(filter(str.isalnum, "".join(texts)))


@pytest.mark.parametrize("table", [CALLS, VARIABLES, LOG_OF_FIGURE_7, MOST_COLUMNS])
def test_a_table_folds_what_does_not_fit(table):
    lines = lines_of(table)
    assert letters_of(lines) == letters_of(cell for row in table for cell in row)
    assert max(map(len, lines)) <= WIDTH


def test_a_table_that_fits_keeps_its_padding():
    assert lines_of([["Server", "Term"], ["S1", "2"]]) == [
        " Server  Term",
        " ────────────",
        " S1      2",
    ]
