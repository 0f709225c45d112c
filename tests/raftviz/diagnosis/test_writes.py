"""A wrong answer is blamed on a write with two copies, or none, only if that write explains it."""

import pytest

from raft.core import events as core
from raftviz.model import events as ev
from raftviz.model.maelstrom import reported_entry
from raftviz.script.runner import Failure
from raftviz.seeds.report import lesson_for
from tests.raftviz.diagnosis.test_reports import Programs


def log_of(values):
    writes = ({"type": "write", "key": "x", "value": value} for value in values)
    return tuple(reported_entry(1, write) for write in writes)


def verdict_after(written, committed, read, deleted=()):
    """Return the verdict on a server's answer, given the values of one key."""
    programs = Programs(servers=2 if deleted else 1, real_time=bool(deleted))
    programs.elect(1, 1)
    for number, value in enumerate(written, 1):
        programs.stream.time += 1
        programs.emit(ev.OperationInvoked(number, ev.OperationKind.PUT, b"x", b"%d" % value, 1))
        programs.emit(ev.OperationReturned(number, ev.Outcome.OK, False, b"", ""))
    if deleted:
        programs.report(2, core.EntriesAppended(1, log_of(deleted)), core.EntriesTruncated(1))
    log = log_of(committed)
    programs.report(1, core.EntriesAppended(1, log), core.CommitAdvanced(len(log)))
    programs.stream.time += 1
    programs.emit(ev.OperationInvoked(0, ev.OperationKind.GET, b"x", b"", 1))
    programs.emit(ev.OperationReturned(0, ev.Outcome.OK, True, b"%d" % read, ""))
    return programs.verdicts[-1]


def lesson_of(verdict):
    failure = Failure(verdict.promise, verdict.text, 0.0, about=verdict.about)
    return lesson_for(failure)


def test_a_write_that_takes_effect_twice_is_named_with_both_entries():
    verdict = verdict_after(written=[7, 8], committed=[7, 8, 7], read=7)
    assert "the write x=7 was committed as entry 1, and again as entry 3" in verdict.text
    assert lesson_of(verdict) == "unknown-outcome"


@pytest.mark.parametrize(
    ("written", "committed"),
    [
        pytest.param([7, 8], [7, 8], id="no copy"),
        pytest.param([7, 8, 9], [7, 8, 9, 8], id="a copy of another write"),
        pytest.param([7, 7, 8], [7, 8, 7], id="two equal writes"),
        pytest.param([7, 8], [7, 7, 8], id="a copy that changes nothing"),
        pytest.param([7, 8, 9], [7, 8, 7, 9], id="a copy that was overwritten"),
    ],
)
def test_a_stale_read_is_not_blamed_on_a_write(written, committed):
    verdict = verdict_after(written, committed, read=7)
    assert verdict.text.endswith("explains their answers")
    assert lesson_of(verdict) == "reads"


@pytest.mark.parametrize(
    ("written", "committed", "is_lost"),
    [
        pytest.param([7, 8], [7, 9], True, id="replaced"),
        pytest.param([7, 8], [7, 9, 8], False, id="committed at another index"),
        pytest.param([7, 8], [7], False, id="its commit may be unreported"),
        pytest.param([7, 8, 9], [7, 9], False, id="a later write is the missing one"),
    ],
)
def test_a_success_for_an_entry_that_was_replaced_is_the_wrong_act(written, committed, is_lost):
    verdict = verdict_after(written, committed, read=7, deleted=[7, 8])
    assert verdict.text.startswith("the write x=8 was answered as a success") == is_lost
    assert lesson_of(verdict) == ("partitions" if is_lost else "reads")
