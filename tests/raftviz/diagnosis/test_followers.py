"""A follower that commits what no leader has committed, and those that only seem to."""

import pytest

from raft.core import events as core
from raftviz.diagnosis.programs.followers import FOLLOW_LEADER_COMMIT
from raftviz.diagnosis.source_lines import ActAtIndex, LogAct
from raftviz.model import events as ev
from raftviz.model.faults import DiskDamaged
from tests.raftviz.diagnosis.test_acts import Exchanges, deliver, steps
from tests.raftviz.diagnosis.test_reports import working
from tests.raftviz.diagnosis.test_trust import names
from tests.support.fake_lab import entries


def send_entry(programs, follower, commit=0):
    deliver(programs, 1, follower, prev=0, prev_term=0, entries=[{}], leader_commit=commit)


def with_two_copies(servers=5, *, leader_reports=True, **settings):
    """Return programs of which the leader S1 and S2 have entry 1."""
    programs = Exchanges(servers, **settings)
    programs.elect(1, 1, 2, 3)
    if leader_reports:
        programs.append(1)
    send_entry(programs, 2)
    programs.report(2, core.EntriesAppended(1, entries(1)))
    return programs


def test_a_commit_on_a_minority_is_reported_with_its_request_and_its_line():
    programs = with_two_copies()
    programs.emit((2, ev.AdviceOffered("Majority of Copies", "check matchIndex")))
    programs.lines.add(ActAtIndex(2, LogAct.COMMIT, 1), "raft.go:7")
    send_entry(programs, 2)
    programs.commit(2, 1)
    text = (
        "the follower S2 commits entry 1, which no leader has committed and only 2 of 5 servers "
        f"store: {FOLLOW_LEADER_COMMIT}; S2 raised commitIndex at or before raft.go:7"
    )
    assert programs.found() == [("Majority of Copies", text)]
    assert steps(programs)[0].startswith("arrived: S1 → S2")


@pytest.mark.parametrize("kind", ["append_entries", "install_snapshot"])
def test_a_snapshot_counts_as_a_commit_unless_the_leader_has_sent_it(kind):
    programs = working(5)
    programs.append(1)
    programs.lines.add(ActAtIndex(2, LogAct.SNAPSHOT, 4), "raft.go:9")
    programs.lines.add(ActAtIndex(2, LogAct.COMMIT, 4), "raft.go:7")
    deliver(programs, 1, 2, kind)
    programs.report(2, core.SnapshotInstalled(4, 1, retained=False))
    lines = [verdict.text.split()[-1] for verdict in programs.verdicts]
    assert lines == (["raft.go:7"] if kind == "append_entries" else [])


def third_copy_is_unreported(programs):
    send_entry(programs, 3)


def third_copy_is_wiped(programs):
    send_entry(programs, 3)
    programs.report(3, core.EntriesAppended(1, entries(1)))
    programs.restart(3, DiskDamaged(3, "wiped"))


def third_copy_is_in_a_snapshot(programs):
    deliver(programs, 1, 3, "install_snapshot")


def leader_announces_the_commit(programs):
    send_entry(programs, 2, commit=1)


def log_is_guessed(programs):
    programs.report(2, ev.LogGuessed(2))


@pytest.mark.parametrize("leader_reports", [True, False])
@pytest.mark.parametrize(
    "excuse",
    [
        third_copy_is_unreported,
        third_copy_is_wiped,
        third_copy_is_in_a_snapshot,
        leader_announces_the_commit,
        log_is_guessed,
    ],
)
def test_a_follower_may_report_a_commit_before_its_leader(excuse, leader_reports):
    programs = with_two_copies(leader_reports=leader_reports)
    excuse(programs)
    programs.commit(2, 1)
    assert programs.found() == []


def test_a_leader_that_crashed_before_it_reported_the_entry_counts_as_a_copy():
    programs = with_two_copies(3, leader_reports=False)
    programs.restart(1, term=1, voted_for=1)
    programs.commit(2, 1)
    assert programs.found() == []


@pytest.mark.parametrize("settings", [{"servers": 3}, {"real_time": True}])
def test_two_copies_prove_nothing_among_three_servers_or_in_real_time(settings):
    programs = with_two_copies(**settings)
    programs.commit(2, 1)
    assert programs.found() == []


def test_a_program_may_start_with_committed_entries():
    programs = Exchanges()
    programs.report(2, core.EntriesAppended(1, entries(1)), core.CommitAdvanced(1))
    assert programs.found() == []


def test_a_commit_beyond_leader_commit_is_blamed_before_the_leader_that_lacks_the_entry():
    programs = working(5)
    programs.append(1, 2)
    programs.send(1, 3)  # this message may have brought a third copy
    deliver(programs, 1, 2, prev=4, entries=[], leader_commit=3)
    programs.commit(2, 4)
    assert programs.found() == []
    programs.elect(3, 2, 4, 5)
    assert names(programs) == ["Majority of Copies", "Leader Completeness"]
    act = "the follower S2 commits entry 4, although leaderCommit has reached only entry 3; so S3"
    assert programs.verdicts[0].text.startswith(act)
