"""A verdict on a deletion, a commit or a snapshot ends with the line that the program named."""

from dataclasses import replace

import pytest

from raft.core import events as core
from raft.core.messages import Granted
from raftviz.diagnosis.source_lines import ActAtIndex, LogAct
from tests.raftviz.diagnosis.test_reports import working
from tests.support.fake_lab import entries, server_state

LINE = "raft.go:7"


def only_verdict(programs):
    ((_, text),) = programs.found()
    return text


@pytest.mark.parametrize(
    ("named", "is_blamed"),
    [
        (ActAtIndex(1, LogAct.COMMIT, 4), True),
        (ActAtIndex(2, LogAct.COMMIT, 4), False),
        (ActAtIndex(1, LogAct.COMMIT, 3), False),
        (ActAtIndex(1, LogAct.DELETION, 4), False),
    ],
)
def test_a_wrong_commit_is_traced_only_to_its_own_line(named, is_blamed):
    programs = working()
    programs.append(1)
    programs.lines.add(named, LINE)
    programs.commit(1, 4)
    ending = f"; S1 raised commitIndex at or before {LINE}" if is_blamed else "1 of 3 servers"
    assert only_verdict(programs).endswith(ending)
    about = programs.verdicts[0].about
    assert (about.servers, about.term, about.index) == ((1,), 1, 4)
    assert about.location == (LINE if is_blamed else None)


def test_a_commit_beyond_the_log_keeps_its_line_until_a_delivery_reveals_it():
    programs = working()
    programs.lines.add(ActAtIndex(2, LogAct.COMMIT, 9), LINE)
    programs.commit(2, 9)
    programs.send(1, 2)
    assert only_verdict(programs).endswith(f"; S2 raised commitIndex at or before {LINE}")


def test_each_of_two_votes_in_one_turn_keeps_its_line():
    programs = working()
    programs.lines.add(ActAtIndex(2, LogAct.VOTE, 2, candidate=1), "raft.go:5")
    programs.lines.add(ActAtIndex(2, LogAct.VOTE, 2, candidate=3), LINE)
    votes = (core.VoteCast(2, candidate, Granted()) for candidate in (1, 3))
    programs.report(2, core.TermChanged(2), *votes)
    assert only_verdict(programs).endswith(f"; S2 voted at or before {LINE}")


def test_a_kept_suffix_is_traced_to_the_line_of_its_snapshot():
    programs = working()
    programs.elect(3, 2, 1, 2)
    programs.append(3, 1)
    programs.commit(3, 4)
    programs.lines.add(ActAtIndex(2, LogAct.SNAPSHOT, 4), LINE)
    installed = core.SnapshotInstalled(4, 2, retained=False)
    programs.report(2, installed, core.EntriesAppended(5, entries(1)))
    assert only_verdict(programs).endswith(f"; S2 saved the snapshot at or before {LINE}")


def return_to_older_snapshot(kept_entries):
    programs = working()
    programs.report(2, core.CommitAdvanced(3), core.LogCompacted(3, 1, 4))
    programs.lines.add(ActAtIndex(2, LogAct.SNAPSHOT, 1), LINE)
    log = {"first_index": 2, "snapshot_term": 1, "entries": kept_entries}
    programs.report(2, replace(server_state(2), term=1, voted_for=1, **log))
    return programs


def test_an_older_snapshot_that_loses_entries_is_reported_with_its_line():
    text = only_verdict(return_to_older_snapshot(()))
    assert "of index 3 by the older one of index 1, and loses the committed entry 2" in text
    assert text.endswith(LINE)


def test_an_older_snapshot_that_loses_no_entry_is_not_accused():
    assert return_to_older_snapshot(entries(1, 1)).found() == []
