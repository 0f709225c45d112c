"""Verdicts on the states that Maelstrom programs report, and the correct programs that get none."""

from dataclasses import replace

import pytest

from raft.core import events as core
from raft.core.events import Role
from raft.core.messages import Granted
from raft.wire.frames import JsonMessage
from raftviz.diagnosis.checker import Checker, server_kind
from raftviz.diagnosis.programs.deletions import DISCARD_LOG, KEEP_ENTRY
from raftviz.diagnosis.programs.reports import ADVICE, KEEP_VOTE, NOTHING_SAVED
from raftviz.diagnosis.source_lines import SourceLines
from raftviz.model import events as ev
from raftviz.model.faults import DiskDamaged
from raftviz.model.maelstrom import reported_entry
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView
from tests.support.fake_lab import Stream, entries, server_state, spawned, started


class Programs:
    """Programs whose reports and messages a test dictates. Each report takes 1 ms."""

    def __init__(self, servers=3, **settings):
        self.stream, self.view, self.lines = Stream(), ClusterView(), SourceLines()
        self.checker = Checker(lambda settings: server_kind(settings, self.lines))
        self.verdicts = []
        self.emit(replace(started(servers), maelstrom=True, **settings))
        for server in range(1, servers + 1):
            self.emit(spawned(server), (server, server_state(server)))

    def emit(self, *emitted):
        for event in self.stream.events(*emitted):
            self.verdicts += self.checker.apply(event, self.view)
            self.view.apply(event)

    def report(self, server, *events):
        self.stream.time += 0.001
        self.emit(*((server, event) for event in events))

    def send(self, src, dst):
        number, term = self.stream.sequence, self.view.servers[src].term
        self.emit(ev.MessageSent(number, JsonMessage(src, dst, term, "any", "{}"), 0.0))
        self.emit(ev.MessageDelivered(number))

    def campaign(self, server, term):
        role = core.RoleChanged(Role.CANDIDATE, term, core.RoleReason.REPORTED)
        self.report(server, core.TermChanged(term), role, core.VoteCast(term, server, Granted()))

    def vote(self, voter, candidate):
        term = self.view.servers[candidate].term
        self.send(candidate, voter)
        follows = core.RoleChanged(Role.FOLLOWER, term, core.RoleReason.REPORTED)
        enters = (core.TermChanged(term), follows) if self.view.servers[voter].term < term else ()
        self.report(voter, *enters, core.VoteCast(term, candidate, Granted()))
        self.send(voter, candidate)

    def win(self, server):
        term = self.view.servers[server].term
        self.report(server, core.RoleChanged(Role.LEADER, term, core.RoleReason.REPORTED))

    def elect(self, server, term, *voters):
        self.campaign(server, term)
        for voter in voters:
            self.vote(voter, server)
        self.win(server)

    def append(self, leader, *followers):
        known = self.view.servers[leader]
        self.report(leader, core.EntriesAppended(known.log.last_index + 1, entries(known.term)))
        for follower in followers:
            first = self.view.servers[follower].log.last_index + 1
            self.send(leader, follower)
            self.report(
                follower, core.EntriesAppended(first, tuple(known.log.entries[first - 1 :]))
            )
            self.send(follower, leader)

    def commit(self, server, index):
        self.report(server, core.CommitAdvanced(index))

    def restart(self, server, *damage, **state):
        self.stream.time += 0.001
        self.emit(
            ev.ServerExited(server, 80 + server, "killed", True, status=-9),
            *damage,
            spawned(server),
        )
        self.emit((server, server_state(server, **state)))

    def found(self):
        return [(verdict.promise, verdict.text) for verdict in self.verdicts]


def working(servers=3, **settings):
    """Return programs that have reported an election and three commits in time."""
    programs, followers = Programs(servers, **settings), range(2, servers + 1)
    programs.elect(1, 1, *followers)
    for index in (1, 2, 3):
        programs.append(1, *followers)
        programs.commit(1, index)
    assert programs.found() == []
    return programs


@pytest.mark.parametrize("real_time", [False, True])
@pytest.mark.parametrize(
    ("event", "name", "text"),
    [
        (core.TermChanged(0), "Rising Terms", "S1 goes back from term 1 to 0"),
        (core.VoteCast(1, 3, Granted()), "One Vote a Term", "S1 votes for S1 and S3 in term 1"),
        (core.CommitAdvanced(2), "Order of Indexes", "the commitIndex of S1 falls from 3 to 2"),
    ],
)
def test_a_program_is_checked_against_its_own_reports(real_time, event, name, text):
    programs = working(real_time=real_time)
    programs.report(1, event)
    assert programs.found() == [(name, text)]
    assert len(programs.verdicts[0].proof.splitlines()) == 2


def test_the_commit_index_of_a_follower_may_fall():
    programs = working()
    programs.commit(2, 3)
    programs.commit(2, 1)  # min(leaderCommit, index of last new entry), as in Figure 2
    assert programs.found() == []


def test_a_commit_index_beyond_the_log_counts_only_at_the_end_of_a_turn():
    programs = working()
    programs.append(1)
    programs.report(2, core.CommitAdvanced(4), core.EntriesAppended(4, entries(1)))
    programs.send(1, 2)
    assert programs.found() == []
    programs.commit(3, 4)
    programs.send(1, 3)
    assert programs.found() == [("Order of Indexes", "S3 has commitIndex 4, but its log ends at 3")]
    assert programs.verdicts[0].proof.endswith("arrived: S1 → S3  any")


@pytest.mark.parametrize(
    ("state", "loss"),
    [
        ({}, "in term 0, although it had reached term 1"),
        ({"term": 1, "log": entries(1, 1, 1)}, "without its vote for S1 in term 1"),
        (
            {"term": 1, "voted_for": 1, "log": entries(1, 1)},
            "without entry 3, which it acknowledged",
        ),
    ],
)
def test_a_restart_must_keep_what_the_program_told_others_unless_its_disk_is_wiped(state, loss):
    programs, wiped = working(), working()
    programs.restart(2, **state)
    wiped.restart(2, DiskDamaged(2, "wiped"), **state)
    assert programs.found() == [("Stable Storage", f"S2 restarts {loss}: {ADVICE}")]
    assert wiped.found() == []


def test_a_restart_may_lose_the_commit_index_and_what_no_other_server_relies_on():
    programs = working()
    programs.append(1, 2, 3)
    programs.commit(1, 4)
    programs.restart(1, term=1, voted_for=1, log=entries(1, 1, 1))
    programs.campaign(3, 2)
    programs.restart(3, term=1, voted_for=1, log=entries(1, 1, 1, 1))
    programs.elect(2, 2, 3)
    assert programs.found() == []


def test_a_restart_need_not_bring_back_an_entry_that_the_program_has_deleted():
    programs = working()
    programs.append(1, 2)
    programs.report(2, core.TermChanged(2), core.EntriesTruncated(4))
    programs.restart(2, term=2, log=entries(1, 1, 1))
    assert programs.found() == []


@pytest.mark.parametrize("may_have_it", [False, True])
def test_a_leader_must_keep_an_entry_whose_commit_needed_its_own_copy(may_have_it):
    programs = working()
    programs.append(1, 2)
    if may_have_it:
        programs.send(1, 3)
    programs.commit(1, 4)
    programs.restart(1, term=1, voted_for=1, log=entries(1, 1, 1))
    loss = "without entry 4, which it committed as leader, counting its own copy"
    expected = [("Stable Storage", f"S1 restarts {loss}: {ADVICE}")]
    assert programs.found() == ([] if may_have_it else expected)


@pytest.mark.parametrize("restarts_first", [False, True])
def test_a_vote_that_was_reset_within_its_term_is_not_blamed_on_storage(restarts_first):
    programs, log = working(), entries(1, 1, 1)
    if restarts_first:
        programs.restart(2, term=1, voted_for=1, log=log)
    programs.report(2, server_state(2, term=1, log=log))
    when = clock_text(programs.stream.time)
    assert programs.found() == []
    programs.restart(2, term=1, log=log)
    text = f"S2 forgot its vote for S1 within term 1, at {when}, and restarts without it"
    assert programs.found() == [("One Vote a Term", f"{text}: {KEEP_VOTE}")]


@pytest.mark.parametrize(
    ("padding", "change"),
    [("", 'from ["",1] to ["",2]'), ("x" * 500, f'from …{"x" * 48}",1] to …{"x" * 48}",2]')],
    ids=["short", "long"],
)
def test_a_changed_entry_is_shown_with_what_changed(padding, change):
    programs = Programs()
    old, new = (reported_entry(1, [padding, number]) for number in (1, 2))
    programs.report(2, core.EntriesAppended(1, (old,)))
    programs.report(2, server_state(2, log=(new,)))
    text = f"S2 changes its entry 1 (t1) {change}: {KEEP_ENTRY}"
    assert programs.found() == [("Log Matching", text)]


def test_a_changed_entry_after_a_snapshot_has_one_index_in_the_verdict_and_its_proof():
    programs = Programs()
    programs.report(2, core.EntriesAppended(1, tuple(reported_entry(1, op) for op in "abc")))
    state = server_state(2, log=(reported_entry(1, "x"),))
    programs.report(2, replace(state, first_index=3, snapshot_term=1))
    verdict = programs.verdicts[0]
    assert verdict.text.startswith('S2 changes its entry 3 (t1) from "c" to "x"')
    assert verdict.proof.endswith("S2 changes its entry 3 (t1)")


def test_a_candidate_that_gives_up_may_reset_its_own_vote():
    programs = Programs()
    programs.campaign(3, 1)
    programs.send(3, 2)
    programs.report(3, server_state(3, term=1))
    programs.restart(3, term=1)
    assert programs.found() == []


def test_a_proof_invents_no_reason_for_a_truncation():
    programs = working()
    programs.report(1, core.EntriesTruncated(3))
    assert programs.verdicts[0].proof.endswith("S1 deletes its entries from index 3")


def test_two_leaders_of_a_term_are_reported_with_the_votes():
    programs = Programs(4)
    programs.campaign(4, 7)
    programs.campaign(3, 1)
    programs.elect(1, 1, 2)
    programs.win(3)
    votes = "the known votes in that term: S1 S2 for S1, S3 for S3"
    assert ("Election Safety", f"S1 and S3 both lead term 1; {votes}") in programs.found()


def test_a_leader_is_not_said_to_have_its_own_vote_unless_it_has_reported_that():
    programs = working()
    role = core.RoleChanged(Role.LEADER, 2, core.RoleReason.REPORTED)
    programs.report(1, core.TermChanged(2), role)
    text = "S1 leads term 2 with the votes of at most 1 of 3 servers"
    assert programs.found() == [("Majority of Votes", text)]


def test_a_program_may_store_the_winner_as_its_vote():
    programs = working()
    programs.campaign(3, 2)
    programs.elect(2, 2, 1)
    programs.vote(3, 2)
    assert programs.found() == []


def leads_alone(programs):
    programs.report(1, core.Applied(3))
    programs.elect(2, 2)


def commits_alone(programs):
    programs.append(1)
    programs.commit(1, 4)


def votes_for_a_shorter_log(programs):
    programs.append(1, 2)
    programs.campaign(3, 2)
    programs.vote(2, 3)


def commits_an_old_entry(programs):
    programs.append(1, 2)
    programs.elect(2, 2, 1)
    programs.commit(2, 4)


@pytest.mark.parametrize(
    ("bug", "name", "text"),
    [
        (leads_alone, "Majority of Votes", "S2 leads term 2 with the votes of 1 of 3 servers"),
        (
            commits_alone,
            "Majority of Copies",
            "S1 commits entry 4 when it is stored on only 1 of 3 servers",
        ),
        (
            votes_for_a_shorter_log,
            "Election Restriction",
            "S2 votes for S3, whose log ends at 3 of term 1, its own at 4 of term 1",
        ),
        (
            commits_an_old_entry,
            "Commit in Own Term",
            "S2 leads term 2 and commits entry 4 of term 1 by counting replicas",
        ),
    ],
)
def test_servers_are_compared_only_in_lockstep(bug, name, text):
    lockstep, real_time = working(), working(real_time=True)
    bug(lockstep)
    bug(real_time)
    assert lockstep.found() == [(name, text)]
    assert real_time.found() == []


@pytest.mark.parametrize(("followers", "is_majority"), [((2,), False), ((2, 3), True)])
def test_half_of_an_even_cluster_is_no_majority(followers, is_majority):
    commits, elects = working(servers=4), working(servers=4)
    commits.append(1, *followers)
    commits.commit(1, 4)
    elects.report(1, core.Applied(3))  # S1's last report is now current
    elects.elect(4, 2, *followers)
    too_few = [
        ("Majority of Copies", "S1 commits entry 4 when it is stored on only 2 of 4 servers"),
        ("Majority of Votes", "S4 leads term 2 with the votes of 2 of 4 servers"),
    ]
    assert commits.found() + elects.found() == ([] if is_majority else too_few)


@pytest.mark.parametrize(("rivals_term", "may_have_voted"), [(2, False), (3, True)])
def test_only_a_server_in_a_later_term_may_have_cast_an_unseen_vote(rivals_term, may_have_voted):
    programs = working()
    programs.campaign(3, rivals_term)
    leads_alone(programs)
    too_few = [("Majority of Votes", "S2 leads term 2 with the votes of 1 of 3 servers")]
    assert programs.found() == ([] if may_have_voted else too_few)


def test_an_old_entry_may_be_committed_if_all_have_it_or_a_new_entry_covers_it():
    everywhere, covered = working(), working()
    everywhere.append(1, 2, 3)
    everywhere.elect(2, 2, 1)
    everywhere.commit(2, 4)
    covered.append(1, 2)
    covered.elect(2, 2, 1)
    covered.append(2, 1)
    covered.report(2, core.CommitAdvanced(4), core.CommitAdvanced(5))
    assert everywhere.found() == covered.found() == []


@pytest.mark.parametrize("bug", [leads_alone, commits_alone])
def test_a_server_that_has_not_reported_since_its_last_message_may_be_in_support(bug):
    programs = working()
    programs.send(1, 3)
    bug(programs)
    assert programs.found() == []


def test_a_program_that_always_reports_one_message_late_is_not_trusted():
    programs = Programs()
    programs.elect(1, 1, 2, 3)
    for index in range(1, 8):
        programs.append(1)
        programs.send(1, 2)
        programs.report(2, core.EntriesAppended(max(index - 1, 1), entries(1)[: index - 1]))
        programs.commit(1, index)
    assert programs.found() == []


def test_a_rule_needs_the_fields_on_which_it_rests():
    programs = Programs()
    for server in (1, 2):  # they report neither terms nor logs
        programs.report(3, core.VoteCast(0, server, Granted()))
        programs.win(server)
        programs.commit(server, 5)
        programs.send(3, server)
    assert programs.found() == []


def test_guesses_decide_no_verdict():
    programs = Programs()
    for server in (1, 2):
        programs.report(server, ev.RoleGuessed(Role.LEADER, 5))
        programs.send(server, 3)
    programs.report(1, ev.RoleGuessed(Role.FOLLOWER, 2))
    programs.report(1, core.TermChanged(1))
    programs.restart(2)
    assert programs.found() == []


@pytest.mark.parametrize("exact", [False, True])
@pytest.mark.parametrize("restart", ["never", "before", "after"])
def test_a_missing_write_names_only_a_restart_that_followed_it(restart, exact):
    programs = Programs(exact=exact)
    if restart == "before":
        programs.restart(2)
    programs.stream.time += 1
    programs.emit(ev.OperationInvoked(1, ev.OperationKind.PUT, b"1", b"1", 0))
    programs.emit(ev.OperationReturned(1, ev.Outcome.OK, False, b"", ""))
    if restart == "after":
        programs.restart(2)
    programs.emit(ev.OperationInvoked(2, ev.OperationKind.GET, b"1", b"", 0))
    programs.emit(ev.OperationReturned(2, ev.Outcome.OK, False, b"", ""))
    ((name, text),) = programs.found()
    assert name == "Linearizability"
    assert ("S2 restarted after the write" in text) == (restart == "after")
    assert text.endswith(NOTHING_SAVED) == (restart == "after" and exact)


@pytest.mark.parametrize(("holders", "is_lost"), [((2,), True), ((2, 3), False)])
def test_a_committed_entry_must_stay_on_a_majority(holders, is_lost):
    programs = working()
    programs.append(1, *holders)
    programs.commit(1, 4)
    programs.report(2, core.TermChanged(2), core.EntriesTruncated(4))
    text = "S2 deletes the committed entry 4, which leaves it on only 1 of 3 servers"
    assert programs.found() == [("Majority of Copies", text)] * is_lost


@pytest.mark.parametrize(("term", "conflicts"), [(1, True), (2, False)])
def test_only_a_matching_suffix_may_follow_an_installed_snapshot(term, conflicts):
    programs = working()
    programs.elect(3, 2, 1, 2)
    programs.append(3, 1)
    programs.commit(3, 4)
    programs.append(3)
    installed = core.SnapshotInstalled(4, 2, retained=False)
    programs.report(2, installed, core.EntriesAppended(5, entries(term)))
    text = f"S2 keeps entry 5 of term 1 after a snapshot that ends in term 2: {DISCARD_LOG}"
    assert programs.found() == [("Log Matching", text)] * conflicts


def test_a_later_leader_may_delete_an_entry_after_the_last_committed_one():
    programs = working()
    programs.append(1, 2)
    programs.report(2, core.TermChanged(2), core.EntriesTruncated(4))
    assert programs.found() == []


@pytest.mark.parametrize(
    ("kind", "verdicts"), [("request_vote", 0), ("pre_vote", 1), ("pre_vote_ok", 1)]
)
def test_a_server_that_sends_a_term_before_it_reports_it_is_not_counted_against(kind, verdicts):
    programs = working()
    programs.emit(ev.MessageSent(1000, JsonMessage(2, 1, 2, kind, "{}"), 0.0))
    programs.append(1)
    programs.commit(1, 4)
    assert len(programs.found()) == verdicts
