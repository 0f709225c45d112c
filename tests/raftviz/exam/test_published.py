"""The published answers to exam questions.

The quiz is that of the Raft user study: appendix A.1 of "Consensus: Bridging Theory and Practice"
(Stanford, 2014; github.com/ongardie/dissertation). Only questions 1 to 3 give logs.
"""

import pytest

from raftviz.exam.analysis import analyse
from raftviz.exam.logs import LogsError, voters_for
from raftviz.exam.reading import read_logs


@pytest.mark.parametrize(
    ("log", "possible"),
    [("1 1 3 2 2", False), ("1 1 2 2 2 3", True), ("1 1 3 3 5", True)],
    ids="abc",
)
def test_quiz_question_1(log, possible):
    assert analyse(read_logs(f"{log} | {log} | {log}").logs).possible is possible


def test_quiz_question_1d_has_a_hole_and_so_is_no_log():
    with pytest.raises(LogsError, match="entry 3 is missing"):
        read_logs("1 1 - 2 2 2 2 | -")


def test_quiz_question_2():
    analysis = analyse(read_logs("1 1 2 2 2 2 4 | 1 1 1 3 | 1 1 2 2 2 | 1 | 1 1 2 2 2 2").logs)
    assert (analysis.possible, analysis.safe_index, analysis.can_win) == (True, 2, (1, 2, 5))
    assert voters_for(analysis.logs[1], analysis.logs) == (2, 3, 4, 5)
    assert analysis.future[-1].leader == 2


@pytest.mark.parametrize(
    ("follower", "obstacle"),
    [
        ("1 1 2 2 3", "term 3 at index 5"),
        ("1 1 2 2 4 5", "term 5 at index 6"),
        ("1 1 6 6 6 6 6", None),
        ("1 1 3 3 2 2", "term 2 at index 5, after term 3"),
        ("1 1 1 1 1 1", None),
    ],
    ids="abcde",
)
def test_quiz_question_3(follower, obstacle):
    """Each follower is judged alone, so the other four servers get a log that hinders nothing."""
    analysis = analyse(read_logs(f"1 1 3 3 3 5 | {follower}" + " | 1 1" * 4).logs)
    assert analysis.possible is (obstacle is None)
    assert obstacle is None or obstacle in analysis.obstacle


FIGURE_7 = """
    leader: 1 1 1 4 4 5 5 6 6 6
    (a) 1 1 1 4 4 5 5 6 6
    (b) 1 1 1 4
    (c) 1 1 1 4 4 5 5 6 6 6 6
    (d) 1 1 1 4 4 5 5 6 6 6 7 7
    (e) 1 1 1 4 4 4 4
    (f) 1 1 1 2 2 2 3 3 3 3 3
"""


def test_the_analysis_finds_the_possible_winners_in_figure_7_of_the_paper():
    logs = read_logs(FIGURE_7).logs
    leader, a, b, c, d, e, f = range(1, 8)
    analysis = analyse(logs)
    assert (analysis.possible, analysis.can_win) == (True, (leader, a, c, d))
    assert voters_for(logs[a - 1], logs) == (a, b, e, f)
    assert voters_for(logs[d - 1], logs) == (leader, a, b, c, d, e, f)
    assert voters_for(logs[f - 1], logs) == (f,)
