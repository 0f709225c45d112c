"""A program's wrong act is reported when it happens, or else with the violation that it causes."""

import json

import pytest

from raft.core import events as core
from raft.wire.frames import JsonMessage
from raftviz.model import events as ev
from tests.raftviz.diagnosis.test_reports import Programs, working
from tests.raftviz.diagnosis.test_trust import LOG, names
from tests.support.fake_lab import entries


class Exchanges(Programs):
    """Programs whose messages have Raft's types, and which have not earned any trust yet."""

    def send(self, src, dst):
        deliver(self, src, dst, "request_vote")


def deliver(programs, src, dst, kind="append_entries", **body):
    """Deliver a message at the instant of the next report."""
    if "term" not in body:
        body["term"] = programs.view.servers[src].term
    number = programs.stream.sequence
    message = JsonMessage(src, dst, body["term"], kind, json.dumps({"body": body}))
    now = programs.stream.time
    programs.emit(ev.MessageSent(number, message, 0.0))
    programs.stream.time += 0.001
    programs.emit(ev.MessageDelivered(number))
    programs.stream.time = now


def steps(programs):
    """Return the proof of the first verdict, without its times."""
    return [line.split("  ", 1)[1] for line in programs.verdicts[0].proof.splitlines()]


def elected(**settings):
    programs = Exchanges(**settings)
    programs.elect(1, 1, 2, 3)
    return programs


# --- Commits -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("kind", "body", "may_have_it"),
    [
        ("append_entries", {"prev_log_index": 0, "prev_log_term": 0, "entries": ["a"]}, False),
        ("AppendEntries", {"PrevLogIndex": 2, "Entries": None}, False),
        ("append_entries", {"prev_log_index": 0, "suffix": []}, False),
        ("request_vote", {}, False),
        ("install_snapshot", {"last_included_index": 1, "entries": ["b"]}, True),
        ("install_snapshot", {"last_included_index": 1, "tail": ["b"]}, True),
        ("append_entries", {"prev_log_index": 0, "prev_log_term": 1, "entries": ["b"]}, True),
        ("append_entries", {"prev_log_index": 0, "entries": ["b"]}, True),
        ("append_entries", {"prev_log_index": 1, "entries": [], "batch": ["b"]}, True),
        ("append_entries", {"prev_log_index": 1, "payload": "Yg=="}, True),
        ("append_entries", {"prev_log_index": 1, "entries": ["b"]}, True),
        ("append_entries", {"prev_log_index": -1, "entries": ["a", "b"]}, True),
        ("append_entries", {"after": 0, "entries": []}, True),
        ("append_entries", {"prev_log_index": 0, "entries": "YWI="}, True),
        ("append_entries", {"prev_log_index": 0, "entries": [], "term": 0}, True),
        ("packet", {}, True),
    ],
)
def test_a_first_commit_needs_a_majority_that_may_have_received_the_entry(kind, body, may_have_it):
    programs = elected()
    programs.append(1)
    programs.append(1)
    deliver(programs, 1, 2, kind, **body)
    programs.commit(1, 2)
    text = "S1 commits entry 2 when it is stored on only 1 of 3 servers"
    assert programs.found() == ([] if may_have_it else [("Majority of Copies", text)])


@pytest.mark.parametrize(
    ("requests", "is_accused"),
    [
        ([(0, 0)], True),
        ([(-1, 0)], False),
        ([(-1, 0), (0, 0)], False),
        ([(0, 0), (0, 1)], False),
        ([], False),
    ],
)
def test_a_request_may_reach_one_index_further_unless_logs_count_from_1(requests, is_accused):
    programs = Exchanges(servers=5)
    programs.elect(1, 1, 2, 3)
    for _ in range(3):
        programs.append(1)
    for index, term in requests:
        deliver(programs, 1, 4, prev_log_index=index, prev_log_term=term, entries=["a"])
    for follower in (2, 3):
        deliver(programs, 1, follower, prev_log_index=1, prev_log_term=1, entries=["b"])
    programs.commit(1, 3)
    assert names(programs) == (["Majority of Copies"] if is_accused else [])


def test_a_snapshot_of_an_earlier_term_brings_no_entry_of_a_later_one():
    programs = elected()
    deliver(programs, 1, 2, "install_snapshot")
    programs.elect(1, 2, 2, 3)
    programs.append(1)
    programs.commit(1, 1)
    assert names(programs) == ["Majority of Copies"]


def test_a_forgotten_message_may_have_brought_the_entry(monkeypatch):
    monkeypatch.setattr("raftviz.diagnosis.programs.inboxes.KEPT_ARRIVALS", 2)
    programs = elected()
    programs.append(1)
    for carried in (["a"], [], []):
        deliver(programs, 1, 2, prev=0, entries=carried)
    programs.commit(1, 1)
    assert names(programs) == []


def test_the_proof_of_a_commit_has_the_replies_that_the_leader_may_have_counted():
    programs = elected()
    programs.append(1)
    deliver(programs, 2, 1, "append_entries_ok", success=True, match=0)
    deliver(programs, 2, 1, "append_entries_ok", success=False)
    programs.report(1, core.Applied(0))
    programs.commit(1, 1)
    assert steps(programs)[1:] == [
        "arrived: S2 → S1  append_entries_ok  term=1 success=true match=0",
        "S1 commits up to 1",
    ]


def test_a_commit_that_late_reports_might_justify_is_named_once_its_entry_is_lost():
    programs = elected()
    programs.append(1)
    deliver(programs, 1, 2, prev=0, entries=["a"])
    programs.commit(1, 1)
    commit = programs.stream.sequence
    assert names(programs) == []
    programs.elect(3, 2, 2)
    assert names(programs) == ["Majority of Copies", "Leader Completeness"]
    assert programs.verdicts[0].origins[0] == commit


def test_a_follower_that_commits_past_the_request_is_named():
    programs = working()
    programs.append(1)
    programs.elect(2, 2, 3)
    programs.append(2, 3)
    programs.report(2, core.CommitAdvanced(4), core.Applied(4))
    programs.vote(1, 2)
    programs.verdicts.clear()
    programs.report(1, core.CommitAdvanced(4), core.Applied(4))
    act = "S1 commits its entry 4 of term 1, but its leader S2 has one of term 2 there; so S2"
    assert programs.verdicts[0].text.startswith(act)


def test_a_follower_that_commits_past_the_request_is_named_if_it_applies_first():
    programs = working()
    programs.append(1)
    programs.elect(2, 2, 3)
    programs.append(2, 3)
    programs.vote(1, 2)
    programs.report(1, core.CommitAdvanced(4), core.Applied(4))
    programs.verdicts.clear()
    programs.report(2, core.CommitAdvanced(4), core.Applied(4))
    act = "S1 commits its entry 4 of term 1, but its leader S2 has one of term 2 there; so S1"
    assert programs.verdicts[0].text.startswith(act)


# --- Deletions -----------------------------------------------------------------------------------


def test_the_deletion_of_an_acknowledged_entry_is_reported_with_the_request():
    programs = working()
    programs.append(1, 2)
    deliver(programs, 1, 2, prev=3, entries=[])
    programs.report(2, core.EntriesTruncated(4))
    assert names(programs) == ["True Acknowledgement"]
    assert steps(programs)[1:] == [
        "S2 → S1  any",
        "arrived: S1 → S2  append_entries  term=1 prev=3 entries=[]",
        "S2 deletes its entries from index 4",
    ]


@pytest.mark.parametrize("success", [True, False])
def test_a_success_without_a_term_is_an_acknowledgement(success):
    programs = working()
    does_not_reply(programs)
    deliver(programs, 2, 1, "append_entries_ok", term=0, success=success)
    programs.report(2, core.EntriesTruncated(4))
    assert names(programs) == (["True Acknowledgement"] if success else [])


def does_not_reply(programs):
    programs.append(1)
    programs.report(2, core.EntriesAppended(4, entries(1)))


def rejects(programs):
    does_not_reply(programs)
    deliver(programs, 2, 1, "append_entries_ok", success=False)


def replies_with_another_log(programs):
    programs.report(2, core.EntriesAppended(4, entries(1)))
    programs.send(2, 1)


def hears_of_a_later_term(programs):
    programs.append(1, 2)
    deliver(programs, 3, 2, term=2)


def hears_of_an_unknown_term(programs):
    programs.append(1, 2)
    deliver(programs, 3, 2, term=0)


def has_a_guessed_log(programs):
    programs.append(1, 2)
    programs.emit(ev.LogGuessed(2))


@pytest.mark.parametrize(
    "excuse",
    [
        does_not_reply,
        rejects,
        replies_with_another_log,
        hears_of_a_later_term,
        hears_of_an_unknown_term,
        has_a_guessed_log,
    ],
)
def test_only_an_acknowledgement_of_the_current_term_forbids_a_deletion(excuse):
    programs = working()
    excuse(programs)
    programs.report(2, core.EntriesTruncated(4))
    assert names(programs) == []


def test_a_reply_without_a_term_excuses_no_deletion():
    programs = working()
    programs.append(1, 2)
    deliver(programs, 3, 2, "request_vote_ok", term=0)
    programs.report(2, core.EntriesTruncated(4))
    assert names(programs) == ["True Acknowledgement"]


def test_the_proof_of_an_incomplete_leader_has_the_deletion_of_that_entry_only():
    programs = working(real_time=True)
    programs.report(3, core.EntriesAppended(4, entries(0)), core.EntriesTruncated(4))
    programs.append(1, 2)
    programs.commit(1, 4)
    programs.report(2, core.TermChanged(2), core.EntriesTruncated(4))
    programs.verdicts.clear()
    programs.elect(2, 3, 3)
    assert names(programs) == ["Leader Completeness"]
    assert [step for step in steps(programs) if "deletes" in step] == [
        "S2 deletes its entries from index 4"
    ]


def deposed_with_two_entries():
    """Return programs in which S1 has two entries of term 1 that conflict with S2's of term 2."""
    programs = working()
    programs.append(1)
    programs.append(1)
    programs.elect(2, 2, 3)
    programs.append(2)
    follows = core.RoleChanged(core.Role.FOLLOWER, 2, core.RoleReason.REPORTED)
    programs.report(1, core.TermChanged(2), follows)
    return programs


def test_a_follower_that_keeps_the_entries_after_a_conflict_is_named():
    programs = deposed_with_two_entries()
    programs.report(1, core.EntriesTruncated(4), core.EntriesAppended(4, entries(2, 1)))
    act = "S1 replaces entry 4, but keeps the entry 5 of term 1 that followed it"
    assert programs.verdicts[0].text.startswith(act)


def test_a_follower_that_skips_the_consistency_check_is_named():
    programs = deposed_with_two_entries()
    programs.append(2)
    programs.report(1, core.EntriesTruncated(5), core.EntriesAppended(5, entries(2)))
    act = "S1 appends entry 5 after an entry of term 1, but S2 has it after one of term 2"
    assert programs.verdicts[0].text.startswith(act)


@pytest.mark.parametrize("removed", [1, 2])
def test_an_append_is_not_examined_if_the_cluster_lacks_one_of_the_servers(removed):
    programs = deposed_with_two_entries()
    programs.append(2)
    del programs.view.servers[removed]  # as in a damaged file
    programs.report(1, core.EntriesTruncated(5), core.EntriesAppended(5, entries(2)))
    assert names(programs) == ["Log Matching"]


def test_a_server_that_keeps_its_log_after_a_snapshot_is_told_the_rule_of_figure_13():
    programs = Programs()
    programs.emit(ev.AdviceOffered("Log Matching", "hold the lock"))
    installed = core.SnapshotInstalled(3, 2, retained=False)
    programs.report(2, installed, core.EntriesAppended(4, entries(1)))
    assert steps(programs) == [
        "S2 installs a snapshot up to 3 (t2)",
        "S2 keeps its entries from index 4",
    ]
    assert programs.verdicts[0].text.endswith("has the snapshot's last entry (Figure 13)")


# --- Restarts ------------------------------------------------------------------------------------


@pytest.mark.parametrize("returns", [False, True])
def test_a_deleted_entry_must_not_return_from_the_disk(returns):
    programs = deposed_with_two_entries()
    programs.report(1, core.EntriesTruncated(4), core.EntriesAppended(4, entries(2)))
    programs.send(1, 2)
    programs.restart(1, term=2, log=LOG + (entries(2, 1) if returns else entries(2)))
    assert names(programs) == (["Stable Storage", "Log Matching"] if returns else [])
    if returns:
        assert steps(programs)[0] == "S1 deletes its entries from index 4"
        assert steps(programs)[-1] == "S1 restarts with other entries on its disk from index 5"


def test_a_deletion_that_was_not_acknowledged_may_be_undone_as_a_whole():
    programs = deposed_with_two_entries()
    programs.report(1, core.EntriesTruncated(4), core.EntriesAppended(4, entries(2)))
    programs.restart(1, term=2, log=LOG + entries(1, 1))
    assert names(programs) == []


@pytest.mark.parametrize(("kind", "is_lost"), [("request_vote", True), ("append_entries", False)])
def test_only_a_later_leader_frees_a_server_from_an_acknowledged_entry(kind, is_lost):
    programs = working()
    programs.append(1, 2)
    deliver(programs, 3, 2, kind, term=2)
    programs.restart(2, term=2, log=LOG)
    assert names(programs) == (["Stable Storage"] if is_lost else [])


def test_a_restart_is_named_once_the_committed_entry_that_it_lost_is_missed():
    programs = working()
    programs.append(1, 2)
    programs.send(1, 3)  # so the commit may not have needed S1's own copy
    programs.commit(1, 4)
    programs.restart(1, term=1, voted_for=1, log=LOG)
    assert names(programs) == []
    programs.elect(1, 2, 3)
    assert names(programs) == ["Stable Storage", "Leader Completeness"]
    assert "S1 restarts without its entries from index 4" in steps(programs)


@pytest.mark.parametrize("restarts", [False, True])
def test_a_lost_entry_is_blamed_on_a_server_that_acknowledged_it(restarts):
    programs = working()
    programs.append(1, 2)
    programs.send(1, 3)
    programs.report(3, core.EntriesAppended(4, entries(1)))  # S3 does not reply
    programs.commit(1, 4)
    deliver(programs, 1, 2, term=0)  # so S2's loss cannot be accused at once
    programs.restart(2, term=2, log=LOG)
    if restarts:
        programs.restart(3, term=1, voted_for=1, log=LOG)
    else:
        programs.send(1, 2)
        programs.report(3, core.EntriesTruncated(4))
    assert names(programs) == []
    programs.elect(3, 3, 2)
    assert programs.verdicts[0].text.startswith("S2 restarts without the committed entry 4; so S3")
    assert programs.verdicts[0].about.term == 1  # a clue states the term before the restart


# --- Votes ---------------------------------------------------------------------------------------


def test_a_vote_for_an_older_log_is_named_once_it_elects_an_incomplete_leader():
    programs = elected()
    programs.append(1, 2)
    programs.commit(1, 1)
    programs.elect(3, 2, 2)
    assert names(programs) == ["Election Restriction", "Leader Completeness"]
    assert "S2 votes for S3 in term 2" in steps(programs)


def test_no_vote_is_examined_if_the_cluster_lacks_the_incomplete_leader():
    programs = elected()
    programs.append(1, 2)
    programs.commit(1, 1)
    programs.campaign(3, 2)
    del programs.view.servers[3]  # as in a damaged file
    programs.report(3, core.RoleChanged(core.Role.LEADER, 2, core.RoleReason.REPORTED))
    assert names(programs) == ["Leader Completeness"]
