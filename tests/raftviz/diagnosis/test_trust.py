"""What the reports of Maelstrom programs prove, and when the checker must not rely on them."""

import pytest

from raft.core import events as core
from raft.core.events import Role
from raft.core.messages import Granted
from raft.wire.frames import JsonMessage
from raftviz.model import events as ev
from raftviz.model.faults import DiskDamaged
from tests.raftviz.diagnosis.test_reports import (
    Programs,
    commits_alone,
    commits_an_old_entry,
    leads_alone,
    votes_for_a_shorter_log,
    working,
)
from tests.support.fake_lab import entries, server_state

LOG = entries(1, 1, 1)
"""The log of every server of ``working()``."""


def names(programs):
    return [verdict.promise for verdict in programs.verdicts]


@pytest.mark.parametrize(("commits", "is_trusted"), [(2, False), (3, True)])
def test_entries_are_counted_after_three_commits_that_were_reported_in_time(commits, is_trusted):
    programs = Programs()
    programs.elect(1, 1, 2, 3)
    for index in range(1, commits + 1):
        programs.append(1, 2, 3)
        programs.commit(1, index)
    programs.append(1)
    programs.commit(1, commits + 1)
    assert names(programs) == (["Majority of Copies"] if is_trusted else [])


def test_a_server_that_was_late_before_it_was_trusted_is_never_trusted():
    programs = Programs()
    programs.elect(1, 1, 2, 3)
    programs.append(1)
    programs.commit(1, 1)
    for index in (2, 3, 4):
        programs.append(1, 2, 3)
        programs.commit(1, index)
    programs.append(1)
    programs.commit(1, 5)
    assert names(programs) == []


def test_a_trusted_server_stays_trusted_after_one_missing_report():
    programs = working()
    programs.send(1, 3)
    commits_alone(programs)
    assert names(programs) == []
    programs.report(3, core.Applied(0))
    programs.append(1)
    programs.commit(1, 5)
    assert names(programs) == ["Majority of Copies"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("messages", "is_current"), [(0, True), (1, True), (2, False)])
def test_a_report_is_current_if_it_follows_at_most_one_message(messages, is_current):
    programs = working()
    for _ in range(messages):
        programs.send(1, 3)
    programs.report(3, core.Applied(0), core.Applied(0))
    commits_alone(programs)
    assert names(programs) == (["Majority of Copies"] if is_current else [])


@pytest.mark.parametrize(
    "event", [ev.Printed(""), ev.VariablesChanged(()), ev.AdviceOffered("Log Matching", "")]
)
def test_other_output_is_no_report(event):
    programs = working()
    programs.send(1, 3)
    programs.report(3, event)
    commits_alone(programs)
    assert names(programs) == []


@pytest.mark.parametrize(
    ("bug", "server"),
    [
        (commits_alone, 2),
        (leads_alone, 3),
        (votes_for_a_shorter_log, 2),
        (votes_for_a_shorter_log, 3),
        (commits_an_old_entry, 2),
        (commits_an_old_entry, 3),
    ],
)
def test_nothing_is_concluded_from_a_server_whose_disk_was_damaged(bug, server):
    programs = working()
    programs.emit(DiskDamaged(server, "wiped"))
    bug(programs)
    assert names(programs) == []


def test_a_server_that_broke_a_rule_is_not_counted_against_others():
    programs = working()
    programs.report(3, core.VoteCast(1, 2, Granted()))
    commits_alone(programs)
    assert names(programs) == ["One Vote a Term"]


def commits_beyond_its_log(programs):
    programs.commit(3, 4)
    programs.send(1, 3)


def loses_an_entry(programs):
    programs.restart(2, term=1, voted_for=1, log=LOG[:2])


def restarts_with_another_entry(programs):
    programs.restart(2, term=1, voted_for=1, log=entries(1, 1, 0))


def changes_an_entry(programs):
    programs.report(2, server_state(2, term=1, voted_for=1, log=entries(1, 1, 1, data=b"x")))


def leader_deletes_an_entry(programs):
    programs.append(1)
    programs.report(1, core.EntriesTruncated(4))


def leads_with_a_short_log(programs):
    programs.append(1, 2)
    programs.commit(1, 4)
    programs.send(2, 1)
    programs.elect(3, 2)


@pytest.mark.parametrize(
    ("bug", "name"),
    [
        (commits_alone, "Majority of Copies"),
        (votes_for_a_shorter_log, "Election Restriction"),
        (commits_beyond_its_log, "Order of Indexes"),
        (loses_an_entry, "Stable Storage"),
        (restarts_with_another_entry, "Stable Storage"),
        (changes_an_entry, "Log Matching"),
        (leader_deletes_an_entry, "Leader Append-Only"),
        (leads_with_a_short_log, "Leader Completeness"),
    ],
)
def test_no_rule_uses_a_log_that_is_a_guess(bug, name):
    known, guessed = working(), working()
    guessed.emit(ev.LogGuessed(3))
    bug(known)
    bug(guessed)
    assert names(known) == [name]
    assert names(guessed) == []


@pytest.mark.parametrize(
    ("kinds", "reports_term", "reports_log", "is_violated"),
    [
        (1, True, False, True),
        (2, True, False, False),
        (2, True, True, True),
        (1, False, True, False),
    ],
)
def test_a_leader_is_incomplete_only_if_its_program_reports_terms_and_logs(
    kinds, reports_term, reports_log, is_violated
):
    programs = Programs(programs=tuple(ev.Program(server, "raft") for server in range(kinds)))
    programs.report(1, core.TermChanged(1), core.EntriesAppended(1, LOG), core.CommitAdvanced(3))
    if reports_term:
        programs.report(2, server_state(2, term=2))
    if reports_log:
        programs.report(2, core.EntriesAppended(1, LOG[:1]))
    programs.report(2, core.RoleChanged(Role.LEADER, 2, core.RoleReason.REPORTED))
    assert names(programs) == (["Leader Completeness"] if is_violated else [])


def test_a_faulty_vote_is_an_origin_of_an_incomplete_leader():
    programs = working(real_time=True)
    programs.append(1, 2)
    programs.commit(1, 4)
    programs.campaign(3, 2)
    programs.vote(2, 3)
    vote = programs.stream.sequence - 2  # the reply is then sent and delivered
    programs.win(3)
    assert names(programs) == ["Leader Completeness"]
    assert vote in programs.verdicts[0].origins


def test_a_program_may_report_a_violation_and_word_the_advice():
    programs = working()
    programs.report(2, ev.ViolationReported("Log Matching", "mine"))
    programs.report(2, ev.AdviceOffered("Stable Storage", "call persist()"))
    programs.report(3, ev.AdviceOffered("Stable Storage", "this is about S3"))
    loses_an_entry(programs)
    assert [verdict.text for verdict in programs.verdicts] == [
        "mine",
        "S2 restarts without entry 3, which it acknowledged: call persist()",
    ]


@pytest.mark.parametrize(
    ("state", "is_lost"),
    [
        ({"term": 1, "voted_for": 1, "log": LOG}, False),
        ({"term": 1, "voted_for": 1, "behind": (3, 1)}, False),
        ({"term": 1, "voted_for": 1, "behind": (2, 1), "log": entries(1)}, False),
        ({"term": 1, "voted_for": 1, "behind": (2, 1), "log": entries(2)}, True),
        ({"term": 1, "voted_for": 1, "behind": (2, 1)}, True),
        ({"term": 2}, True),
    ],
    ids=["all", "in-snapshot", "after-snapshot", "replaced", "only-snapshot", "later-term"],
)
def test_an_acknowledged_entry_must_be_in_the_log_or_the_snapshot(state, is_lost):
    programs = working()
    programs.restart(2, **state)
    assert names(programs) == (["Stable Storage"] if is_lost else [])


@pytest.mark.parametrize(
    ("commit_index", "receiver", "must_keep"), [(3, 1, 3), (4, 1, 4), (9, 1, 5), (5, 3, 3)]
)
def test_a_later_message_to_the_leader_acknowledges_what_is_committed(
    commit_index, receiver, must_keep
):
    def restart_with(length):
        programs = working()
        programs.report(2, core.EntriesAppended(4, entries(1, 1)))
        programs.commit(2, commit_index)
        programs.send(2, receiver)
        programs.restart(2, term=1, voted_for=1, log=entries(1) * length)
        return "Stable Storage" in names(programs)

    assert [restart_with(must_keep), restart_with(must_keep - 1)] == [False, True]


@pytest.mark.parametrize(
    ("receiver", "message_term", "state", "is_lost"),
    [
        (1, 1, {"term": 1}, True),
        (3, 1, {"term": 1}, False),
        (3, 1, {}, True),
        (1, 0, {}, False),
        (1, 2, {}, False),
    ],
    ids=["vote-sent", "vote-unsent", "term-sent", "without-term", "other-term"],
)
def test_a_message_binds_its_sender_to_what_it_reveals(receiver, message_term, state, is_lost):
    programs = Programs()
    programs.report(2, core.TermChanged(1), core.VoteCast(1, 1, Granted()))
    programs.emit(ev.MessageSent(1, JsonMessage(2, receiver, message_term, "any", "{}"), 0.0))
    programs.restart(2, **state)
    assert names(programs) == (["Stable Storage"] if is_lost else [])


def test_a_vote_binds_only_in_its_own_term():
    programs = working()
    programs.report(2, core.TermChanged(2))
    programs.send(2, 1)
    programs.restart(2, term=2, log=LOG)
    assert names(programs) == []


@pytest.mark.parametrize(
    ("kept_vote", "next_vote", "is_second"), [(1, 3, True), (1, 1, False), (None, 3, False)]
)
def test_an_unsent_vote_counts_only_if_it_survives_a_restart(kept_vote, next_vote, is_second):
    programs = Programs()
    programs.report(2, core.TermChanged(1), core.VoteCast(1, 1, Granted()))
    programs.restart(2, term=1, voted_for=kept_vote)
    programs.report(2, core.VoteCast(1, next_vote, Granted()))
    assert names(programs) == (["One Vote a Term"] if is_second else [])


@pytest.mark.parametrize(
    ("real_time", "name"), [(True, "Stable Storage"), (False, "One Vote a Term")]
)
def test_in_real_time_the_first_state_of_a_process_may_come_late(real_time, name):
    programs = working(real_time=real_time)
    programs.emit(ev.ServerSpawned(2, 82, ""))
    programs.report(2, server_state(2, term=1, voted_for=1, log=LOG))
    programs.report(2, server_state(2, term=1, log=LOG))
    programs.restart(2, term=1, log=LOG)
    assert names(programs) == [name]


@pytest.mark.parametrize("role", [Role.CANDIDATE, Role.LEADER])
def test_a_candidate_that_carries_on_must_keep_its_own_vote(role):
    programs = Programs()
    programs.campaign(3, 1)
    programs.send(3, 2)
    programs.report(3, server_state(3, role=role, term=1))
    programs.restart(3, term=1)
    assert names(programs) == ["One Vote a Term"]


def test_a_running_program_that_reports_less_has_not_restarted():
    programs = working()
    programs.report(2, server_state(2, term=1, voted_for=1, log=LOG[:2]))
    programs.report(2, core.TermChanged(1))
    assert names(programs) == []


def test_a_commit_index_from_the_time_as_a_follower_is_not_the_leaders_commit():
    programs = working()
    programs.append(1, 2)
    programs.elect(2, 2, 1)
    programs.emit((2, core.CommitAdvanced(4)))  # at the instant of the election
    programs.commit(2, 4)
    assert names(programs) == []


@pytest.mark.parametrize(("follower_commit", "is_checked"), [(3, True), (4, False)])
def test_only_the_first_commit_of_an_entry_is_checked(follower_commit, is_checked):
    programs = working()
    programs.commit(2, follower_commit)
    programs.commit(3, 1)
    commits_alone(programs)
    assert names(programs) == (["Majority of Copies"] if is_checked else [])


@pytest.mark.parametrize(("snapshot", "is_held"), [(3, False), (4, True)])
def test_a_snapshot_counts_as_a_copy_of_the_entries_that_it_covers(snapshot, is_held):
    programs = working()
    programs.report(2, core.SnapshotInstalled(snapshot, 1, retained=False))
    commits_alone(programs)
    assert names(programs) == ([] if is_held else ["Majority of Copies"])


def test_an_old_entry_is_not_covered_by_a_new_one_on_a_minority():
    programs = working()
    programs.append(1, 2)
    programs.elect(2, 2, 1)
    programs.append(2)
    programs.report(1, core.Applied(3))  # S1's last report is now current
    programs.commit(2, 4)
    assert names(programs) == ["Commit in Own Term"]


@pytest.mark.parametrize(
    ("first_index", "terms", "conflicts"),
    [(4, (1, 2), True), (4, (0,), False), (4, (), False), (5, (1,), False)],
    ids=["older-term", "unknown-term", "no-entry", "not-adjacent"],
)
def test_only_the_entry_that_follows_a_snapshot_is_compared_with_it(first_index, terms, conflicts):
    programs = Programs()
    installed = core.SnapshotInstalled(3, 2, retained=False)
    programs.report(2, installed, core.EntriesAppended(first_index, entries(*terms)))
    assert names(programs) == (["Log Matching"] if conflicts else [])


def test_an_entry_of_unknown_term_is_not_checked_when_it_is_committed():
    programs = working()
    programs.report(1, core.EntriesAppended(4, entries(0)))
    programs.commit(1, 4)
    assert names(programs) == []


def test_a_server_may_delete_entries_before_any_is_committed():
    programs = Programs()
    programs.report(2, core.EntriesAppended(1, LOG), core.EntriesTruncated(1))
    assert names(programs) == []


def test_a_leader_may_restart_with_the_entry_that_it_committed():
    programs = working()
    programs.append(1, 2)
    programs.commit(1, 4)
    programs.restart(1, term=1, voted_for=1, log=entries(1, 1, 1, 1))
    assert names(programs) == []


def test_a_restart_explains_a_lost_write_only_if_the_program_reports_nothing():
    programs = working()
    programs.restart(2, term=1, voted_for=1, log=LOG)
    programs.emit(ev.OperationInvoked(1, ev.OperationKind.GET, b"x", b"", 0))
    programs.emit(ev.OperationReturned(1, ev.Outcome.OK, True, b"1", ""))
    assert programs.verdicts[0].text.endswith("explains their answers")
