"""The drawing of a proof that a history is not linearizable."""

import pytest

from raftviz.model.checkers import history
from raftviz.model.checkers.history import ClientOperation, KeyHistory
from raftviz.model.checkers.timeline import AXIS, MAX_ROWS, WIDTH, draw_proof
from raftviz.model.events import Mismatch
from tests.raftviz.model.checkers.test_history import OK, checked, get, mismatch, put, rows


def drawn(values, culprit):
    """Draw consecutive puts of these values as the proof, with the one at ``culprit`` marked."""
    known = KeyHistory()
    for number, value in enumerate(values):
        request, _ = put(value)
        one = ClientOperation(request, 2 * number + 1, 0.0, b"=" + value, None, outcome=OK)
        one.returned = 2 * number + 2
        known.operations.append(one)
    known.proof = lambda _: known.operations
    return draw_proof(known, known.operations[culprit]).lines


@pytest.mark.parametrize(
    ("failed", "result"),
    [
        (mismatch(b"2", b"3"), "found 3"),
        (mismatch(b"2"), "found no key"),
        (mismatch(b"1", b"1"), "not 1"),
        (mismatch(b"1", how=Mismatch.UNREPORTED), "not 1"),
        (get(b"0123456789"), "0123456789"),
        (get(b"01234567890"), "012345678…"),
    ],
)
def test_a_row_says_what_the_operation_observed(failed, result):
    assert rows(*put(b"1"), *failed)[-1].endswith(f" -> {result}")


@pytest.mark.parametrize(
    ("count", "label_width", "bar"),
    [
        (5, 23, "[==]"),
        (6, 23, "[=]"),
        (8, 23, "[=]"),
        (9, 23, "[]"),
        (17, 23, "[]"),
        (18, 21, "[]"),
    ],
)
def test_more_operations_narrow_the_bars_and_then_the_labels(count, label_width, bar):
    lines = drawn([b"1"] * count, culprit=-1)[:-1]
    bars = [line for line in lines if AXIS in line]
    assert bars[0][label_width:] == AXIS + bar
    assert len(lines) == (count if label_width == len("00:00.000 put x=1 -> ok") else 2 * count)
    assert max(map(len, lines)) <= WIDTH


@pytest.mark.parametrize(("count", "is_cut"), [(28, False), (29, True)])
def test_a_long_proof_shows_its_culprit_and_its_latest_operations(count, is_cut):
    lines = drawn([b"%d" % number for number in range(count)], culprit=0)
    values = [line.split("=")[1].split()[0] for line in lines if "put" in line]
    assert values == ["0", *map(str, range(count - MAX_ROWS + 1, count))]
    assert lines[1].endswith("[] !!")
    assert lines[-1].startswith("the violation involves more") == is_cut


def test_without_a_proof_the_six_latest_operations_are_shown(monkeypatch):
    monkeypatch.setattr(history, "STEPS", 0)
    puts = [event for number in range(9) for event in put(b"%d" % number)]
    proof = checked(*puts, *get(b"x")).proof
    assert [line.split()[2] for line in proof[:-2]] == ["x=4", "x=5", "x=6", "x=7", "x=8", "x"]
    assert proof[-1] == "the violation involves more operations than are shown"
