"""Verdicts on the rules of Figure 2, each on both sides of its boundary."""

from dataclasses import replace

import pytest

from raft.core import events as core
from raft.core import messages as msg
from raft.core.events import Role, RoleReason
from raftviz.model import events as ev
from raftviz.model.checkers import protocol
from raftviz.model.faults import DiskDamaged, ServerClockChanged
from tests.raftviz.diagnosis.test_checker import verdicts
from tests.support.fake_lab import cluster, entries, server_state, spawned


def found(*emitted):
    return [verdict.text for verdict in verdicts(*emitted)]


def delivered(message):
    return ev.MessageSent(1, message, 0.0), ev.MessageDelivered(1)


def votes(voter, candidate, term):
    return delivered(msg.RequestVoteReply(voter, candidate, term, msg.Granted()))


def acknowledges(follower, index):
    """Return the events in which a follower acknowledges entries to S1, the leader of term 1."""
    return delivered(msg.AppendEntriesReply(follower, 1, 1, msg.Appended(index)))


def configures(index, voters, outgoing=()):
    return 1, core.ConfigurationChanged(index, voters, outgoing, ())


def restarts(server, *damage, **state):
    exits = ev.ServerExited(server, 80 + server, "killed", True, status=-9)
    return exits, *damage, spawned(server), (server, server_state(server, **state))


MAJORITIES = pytest.mark.parametrize(
    ("voters", "outgoing", "supporters", "tally"),
    [
        ((1, 2, 3, 4), (), [2, 3], None),
        ((1, 2, 3, 4), (), [2], "2 of 4"),
        ((1, 2, 3, 4), (), [2, 5], "2 of 4"),
        ((1, 2, 3), (1, 4, 5), [2, 4], None),
        ((1, 2, 3), (1, 4, 5), [2, 3], "1 of 3"),
        ((1, 2, 3), (1, 4, 5), [4, 5], "1 of 3"),
    ],
    ids=["majority", "half", "non-voter", "both-sets", "only-new-voters", "only-old-voters"],
)


@MAJORITIES
def test_an_election_needs_a_majority_of_each_set_of_voters(voters, outgoing, supporters, tally):
    assert found(
        *cluster(5, term=1),
        configures(0, voters, outgoing),
        *(event for voter in supporters for event in votes(voter, 1, term=1)),
        (1, core.RoleChanged(Role.LEADER, 1, RoleReason.WON_ELECTION)),
    ) == ([f"S1 leads term 1 with the votes of {tally} voters"] if tally else [])


@MAJORITIES
def test_a_commit_needs_a_majority_of_each_set_of_voters(voters, outgoing, supporters, tally):
    assert found(
        *cluster(5, leader=1, term=1, log=entries(1), commit=0),
        configures(0, voters, outgoing),
        *(event for follower in supporters for event in acknowledges(follower, 1)),
        (1, core.CommitAdvanced(1)),
    ) == ([f"S1 commits entry 1 when it is stored on only {tally} voters"] if tally else [])


@pytest.mark.parametrize(
    ("index", "term", "is_up_to_date"),
    [(3, 2, True), (4, 2, True), (1, 3, True), (2, 2, False), (9, 1, False)],
    ids=["equal", "longer", "shorter-with-later-term", "shorter", "longer-with-earlier-term"],
)
def test_logs_are_compared_by_last_term_and_then_by_length(index, term, is_up_to_date):
    def verdicts_on(outcome):
        return found(
            *cluster(3, term=4, log=entries(1, 2, 2), commit=0),
            *delivered(msg.RequestVote(1, 2, 4, index, term)),
            (2, core.VoteCast(4, 1, outcome)),
        )

    wrong_vote = (
        f"S2 votes for S1, whose log ends at {index} of term {term}, its own at 3 of term 2"
    )
    wrong_refusal = "S2 refuses S1, whose log is up to date"
    assert verdicts_on(msg.Granted()) == ([] if is_up_to_date else [wrong_vote])
    assert verdicts_on(msg.LogBehind(3, 2)) == ([wrong_refusal] if is_up_to_date else [])


@pytest.mark.parametrize(
    ("kept", "damage", "expected"),
    [
        (2, (), []),
        (1, (), ["S2 restarts without entry 2, which it acknowledged"]),
        (1, (DiskDamaged(2, "wiped"),), []),
    ],
    ids=["kept", "lost", "lost-with-the-disk"],
)
def test_a_restart_must_keep_the_last_acknowledged_entry(kept, damage, expected):
    log = entries(1, 1)
    before = *cluster(3, leader=1, term=1, log=log, commit=0), *acknowledges(2, 2)
    assert found(*before, *restarts(2, *damage, term=1, log=log[:kept])) == expected


@pytest.mark.parametrize(("term", "expected"), [(1, []), (2, ["S3 votes for S1 and S2 in term 2"])])
def test_a_lost_disk_excuses_a_second_vote_only_up_to_the_term_of_the_loss(term, expected):
    wiped = *cluster(3, term=1), *votes(3, 1, term=1), *restarts(3, DiskDamaged(3, "wiped"))
    assert found(*wiped, *votes(3, 1, term), *votes(3, 2, term)) == expected


@pytest.mark.parametrize(
    ("voters", "outgoing", "is_safe"),
    [
        ((1, 2, 3, 4), (), True),
        ((1, 2), (), True),
        ((1, 2, 4), (1, 2, 3), True),
        ((1, 2, 4), (), False),
        ((1, 2, 3, 4, 5), (), False),
    ],
    ids=["add-one", "remove-one", "replace-jointly", "replace-at-once", "add-two-at-once"],
)
def test_a_change_of_two_voters_needs_joint_consensus(voters, outgoing, is_safe):
    before = *cluster(5, leader=1, term=1, log=entries(1)), configures(0, (1, 2, 3))
    unsafe = "S1 changes the configuration so that old and new majorities need not overlap"
    assert found(*before, configures(2, voters, outgoing)) == ([] if is_safe else [unsafe])


def cases(table):
    """Parametrize a test by a table of names, each with events and the verdict on them, if any."""
    rows = [(emitted, [text] if text else []) for emitted, text in table.values()]
    return pytest.mark.parametrize(("emitted", "expected"), rows, ids=table)


def with_settings(emitted, **settings):
    return replace(emitted[0], **settings), *emitted[1:]


def becomes(server, role, term):
    return server, core.RoleChanged(role, term, RoleReason.ASKED)


def enters(server, term):
    return server, core.TermChanged(term)


def asks(candidate, voter, term, **fields):
    return delivered(msg.RequestVote(candidate, voter, term, 0, 0, **fields))


def casts(voter, candidate, term, outcome=None):
    return voter, core.VoteCast(term, candidate, outcome or msg.Granted())


def appends(server, index, *terms):
    return server, core.EntriesAppended(index, entries(*terms))


LOST_VOTE = "S2 restarts without the vote that it cast in term 1"
DENIAL = delivered(msg.RequestVoteReply(2, 1, 1, msg.StaleTerm()))


@cases(
    {
        "keeps-vote": ([*votes(2, 1, 1), *restarts(2, term=1, voted_for=1)], None),
        "later-term": ([*votes(2, 1, 1), *restarts(2, term=2)], None),
        "loses-vote": ([*votes(2, 1, 1), *restarts(2, term=1)], LOST_VOTE),
        "loses-term": ([*votes(2, 1, 1), *restarts(2, voted_for=1)], LOST_VOTE),
        "loses-own-vote": ([*asks(2, 1, 1), *restarts(2, term=1)], LOST_VOTE),
        "denial-is-no-vote": ([*DENIAL, *votes(2, 3, 1)], None),
        "repeats-vote": ([*votes(2, 1, 1), *votes(2, 1, 1)], None),
        "votes-in-each-term": ([*votes(2, 1, 1), *votes(2, 3, 2)], None),
        "candidate-votes": ([*asks(2, 3, 1), *votes(2, 1, 1)], "S2 votes for S2 and S1 in term 1"),
        "denies-another": ([*asks(1, 2, 1), casts(2, 1, 1, msg.AlreadyVoted(3))], None),
        "denies-own-choice": (
            [*asks(1, 2, 1), casts(2, 1, 1, msg.AlreadyVoted(1))],
            "S2 refuses S1, although it voted for S1",
        ),
        "request-of-another-term": ([*asks(1, 2, 2), casts(2, 1, 1, msg.AlreadyVoted(1))], None),
        "unseen-request": ([casts(2, 1, 1, msg.AlreadyVoted(1))], None),
        "request-to-unknown-server": ([*asks(1, 9, 1), ev.MessageDelivered(7)], None),
        "event-of-unknown-server": ([enters(9, 0)], None),
        "vote-for-a-rival": (
            [configures(0, (1, 2, 3)), *votes(2, 3, 1), becomes(1, Role.LEADER, 1)],
            "S1 leads term 1 with the votes of 1 of 3 voters",
        ),
        "enters-term-twice": ([enters(2, 2), enters(2, 2)], "S2 enters term 2 twice"),
        "enters-term-after-restart": ([enters(2, 2), *restarts(2, term=2), enters(2, 2)], None),
    }
)
def test_a_server_votes_once_per_term_and_keeps_its_vote(emitted, expected):
    assert found(*cluster(3, term=1), *emitted) == expected


@pytest.mark.parametrize("winner", [1, 3])
def test_a_double_vote_is_reported_once_and_counts_for_each_candidate(winner):
    voters = winner, core.ConfigurationChanged(0, (1, 2, 3), (), ())
    twice = *votes(2, 1, 1), *votes(2, 3, 1), *votes(2, 1, 1)
    texts = found(*cluster(3, term=1), voters, *twice, becomes(winner, Role.LEADER, 1))
    assert texts == ["S2 votes for S1 and S3 in term 1"]


@pytest.mark.parametrize(("later_term", "is_checked"), [(2, True), (3, False)])
def test_old_terms_are_forgotten_and_then_not_checked(later_term, is_checked, monkeypatch):
    monkeypatch.setattr(protocol, "KEPT_VOTE_TERMS", 2)
    start = *cluster(3, term=1, log=entries(1), commit=0), configures(0, (1, 2, 3))
    alone = enters(2, later_term), becomes(1, Role.LEADER, 1), (1, core.CommitAdvanced(1))
    assert len(found(*start, *alone)) == (2 if is_checked else 0)
    each_term = [event for term in range(1, later_term + 1) for event in votes(2, 1, term)]
    assert bool(found(*start, *each_term, *votes(2, 3, 1))) == is_checked
    assert found(*start, *each_term, *votes(2, 3, later_term))


def heartbeat(term=1):
    return delivered(msg.AppendEntries(1, 2, term, 0, 0, (), 0))


def pre_votes(candidate=3, outcome=None):
    return 2, core.PreVoteCast(2, candidate, outcome or msg.Granted())


DISTURBED = "S2 supports S3, 100 ms after hearing its leader"


@cases(
    {
        "pre-vote": ([*heartbeat(), 0.1, pre_votes()], DISTURBED),
        "vote": ([*heartbeat(), 0.1, *asks(3, 2, 2), enters(2, 2), casts(2, 3, 2)], DISTURBED),
        "later-heartbeat": ([5.0, *heartbeat(), 5.1, pre_votes()], DISTURBED),
        "transfer": ([*heartbeat(), 0.1, *asks(3, 2, 2, transfer=True), casts(2, 3, 2)], None),
        "denied": ([*heartbeat(), 0.1, pre_votes(outcome=msg.LeaderAlive(1))], None),
        "for-the-leader": ([*heartbeat(), 0.1, pre_votes(candidate=1)], None),
        "same-instant": ([*heartbeat(), pre_votes()], None),
        "end-of-the-instant": ([*heartbeat(), protocol._MARGIN, pre_votes()], None),
        "after-the-instant": ([*heartbeat(), 0.001, pre_votes()], DISTURBED.replace("100", "1")),
        "before-the-timeout": ([*heartbeat(), 0.149, pre_votes()], DISTURBED.replace("100", "149")),
        "timeout-but-for-rounding": ([*heartbeat(), 0.15 - protocol._MARGIN, pre_votes()], None),
        "after-the-timeout": ([*heartbeat(), 0.15, pre_votes()], None),
        "fast-clock": ([ServerClockChanged(2, 2.0), *heartbeat(), 0.1, pre_votes()], None),
        "changed-clock": ([*heartbeat(), ServerClockChanged(2, 0.5), 0.1, pre_votes()], None),
        "stale-heartbeat": ([*heartbeat(term=0), 0.1, pre_votes()], None),
        "paused": ([ev.ServerPaused(2), *heartbeat(), 0.1, pre_votes()], None),
        "restarted": ([*heartbeat(), *restarts(2, term=1), 0.1, pre_votes()], None),
        "new-leader": ([(2, core.LeaderChanged(1, 1)), 0.1, pre_votes()], DISTURBED),
        "no-leader": ([(2, core.LeaderChanged(1, None)), 0.1, pre_votes()], None),
        "own-leader": ([(2, core.LeaderChanged(1, 2)), 0.1, pre_votes()], None),
        "follows": ([*heartbeat(), becomes(2, Role.FOLLOWER, 1), 0.1, pre_votes()], DISTURBED),
        "campaigns": ([*heartbeat(), becomes(2, Role.PRE_CANDIDATE, 1), 0.1, pre_votes()], None),
        "heartbeat-too-late": (
            [5.0, *heartbeat(), enters(2, 2), 5.1, *asks(3, 2, 2), casts(2, 3, 2)],
            None,
        ),
        "term-of-a-candidate": ([becomes(3, Role.CANDIDATE, 2), enters(2, 2), pre_votes()], None),
        "term-of-a-pre-vote": (
            [becomes(3, Role.PRE_CANDIDATE, 2), enters(2, 2), pre_votes()],
            "S2 entered term 2 on a mere pre-vote request",
        ),
    }
)
def test_a_server_that_hears_its_leader_supports_no_candidate(emitted, expected):
    assert found(*with_settings(cluster(3, term=1), check_quorum=True), *emitted) == expected


def test_without_check_quorum_a_vote_may_disturb_the_leader():
    assert found(*cluster(3, term=1), *heartbeat(), 0.1, *asks(3, 2, 2), casts(2, 3, 2)) == []


def test_no_term_is_entered_before_the_first_election():
    texts = found(*cluster(3), enters(2, 1), pre_votes())
    assert texts == ["S2 entered term 1 on a mere pre-vote request"]


def test_in_real_time_only_the_order_of_indexes_is_checked():
    wrong = enters(2, 0), (2, core.Applied(1))
    texts = found(*with_settings(cluster(3, term=1), real_time=True), *wrong)
    assert texts == ["S2 applies entry 1, but its commitIndex is 0"]


def replies(index, term=1, dst=1, **fields):
    return delivered(msg.AppendEntriesReply(2, dst, term, msg.Appended(index), **fields))


def installs(index, installed):
    return delivered(msg.InstallSnapshotReply(2, 1, 1, index, 0, installed))


def uses(index, voters):
    return 2, core.ConfigurationChanged(index, voters, (), ())


def hands_over(match_index, target=2):
    progress = 1, core.ProgressChanged(2, match_index + 1, match_index)
    return progress, (1, core.TransferChanged(target)), *delivered(msg.TimeoutNow(1, 2, 1))


COMMIT = 1, core.CommitAdvanced(2)
ALONE = "S1 commits entry 2 when it is stored on only 1 of 3 voters"
MISMATCH = "S2 reports to S1 that their logs match up to index 3, but they do not"
LOST_ENTRY = "S2 restarts without entry {}, which it acknowledged"
ONE_ENTRY = restarts(2, term=1, log=entries(1))
GROWS = configures(2, (1, 2, 3, 4))


@cases(
    {
        "acknowledged": ([*replies(2), COMMIT], None),
        "commit-repeated": ([*replies(2), COMMIT, COMMIT], None),
        "earlier-entry": ([*replies(1), COMMIT], ALONE),
        "reordered-replies": ([*replies(2), *replies(1), COMMIT], None),
        "earlier-term": ([*replies(2, term=0), COMMIT], ALONE),
        "recovering": ([*replies(2, recovery=7), COMMIT], ALONE),
        "rejection": (
            [*delivered(msg.AppendEntriesReply(2, 1, 1, msg.StaleTerm())), COMMIT],
            ALONE,
        ),
        "whole-snapshot": ([*installs(2, True), COMMIT], None),
        "partial-snapshot": ([*installs(2, False), COMMIT], ALONE),
        "follower-lacks-entry": ([appends(1, 3, 1), *replies(3)], MISMATCH),
        "leader-lacks-entry": ([appends(2, 3, 1), *replies(3)], MISMATCH),
        "entries-differ": ([appends(1, 3, 1), appends(2, 3, 2), *replies(3)], MISMATCH),
        "entry-in-snapshot": ([(2, core.SnapshotInstalled(2, 1, False)), *replies(1)], None),
        "delayed-reply": ([enters(2, 2), *replies(3)], None),
        "reply-to-a-follower": (replies(3, dst=3), None),
        "reply-to-unknown-server": (replies(3, dst=9), None),
        "reply-to-a-later-leader": ([enters(1, 2), *replies(3)], None),
        "repeated-reply": ([*replies(2), (2, core.EntriesTruncated(2)), *replies(2)], None),
        "recovering-reply": (replies(3, recovery=7), None),
        "loses-highest": (
            [*replies(1), *replies(2), *replies(1), *ONE_ENTRY],
            LOST_ENTRY.format(2),
        ),
        "deleted-entry": ([*replies(2), (2, core.EntriesTruncated(2)), *ONE_ENTRY], None),
        "deletion-of-later-entry": (
            [*replies(1), (2, core.EntriesTruncated(2)), *restarts(2, term=1)],
            LOST_ENTRY.format(1),
        ),
        "deletion-without-reply": ([(2, core.EntriesTruncated(2)), *restarts(2, term=1)], None),
        "deletion-after-unacknowledged-entry": (
            [*replies(1), appends(2, 3, 1), (2, core.EntriesTruncated(3)), *ONE_ENTRY],
            None,
        ),
        "entry-before-deletion": (
            [*replies(2), (2, core.EntriesTruncated(2)), *restarts(2, term=1)],
            LOST_ENTRY.format(1),
        ),
        "entry-in-stored-snapshot": ([*replies(2), *restarts(2, term=1, behind=(2, 1))], None),
        "replaced-by-snapshot": (
            [*replies(2), (2, core.SnapshotInstalled(1, 1, False)), *ONE_ENTRY],
            None,
        ),
        "state-out-of-order": (
            restarts(2, term=1, log=entries(1), commit=2),
            "S2 has commitIndex 2, but its log ends at 1",
        ),
        "same-voters": ([GROWS, uses(2, (1, 2, 3, 4)), *replies(2)], None),
        "other-voters": (
            [GROWS, *replies(2)],
            "S2 has the log of S1, but uses another configuration",
        ),
        "configuration-unsent": ([appends(1, 3, 1), configures(3, (1, 2)), *replies(2)], None),
        "longer-log": ([GROWS, appends(2, 3, 1), *replies(2)], None),
        "second-change": (
            [GROWS, configures(3, (1, 2, 3))],
            "S1 changes the configuration before the configuration at index 2 is committed",
        ),
        "change-undone": ([GROWS, configures(2, (1,))], None),
        "follower-changes": ([uses(2, (7, 8, 9))], None),
        "leaves-joint": (
            [configures(2, (1, 2), (1, 2, 3)), *replies(2, dst=3), COMMIT, configures(3, (4, 5))],
            None,
        ),
        "prepared-transfer": (hands_over(match_index=1), None),
        "early-transfer": (
            hands_over(match_index=0),
            "S1 transfers leadership before it knows that S2 has entry 1",
        ),
        "abandoned-transfer": (hands_over(match_index=0, target=None), None),
    }
)
def test_a_leader_and_its_follower_are_checked_against_each_other(emitted, expected):
    start = cluster(3, leader=1, term=1, log=entries(1, 1), commit=1)
    assert found(*start, configures(0, (1, 2, 3)), *emitted) == expected


EARLY_CHANGE = "S1 changes the configuration before it has committed an entry of its own term"


@cases(
    {
        "old-entry": (
            [*replies(2, term=2), (1, core.CommitAdvanced(1))],
            "S1 leads term 2 and commits entry 1 of term 1 by counting replicas",
        ),
        "change-without-commit": ([configures(3, (1,))], EARLY_CHANGE),
        "change-after-old-commit": (
            [(1, server_state(1, role=Role.LEADER, term=2, log=entries(1, 2), commit=1)), GROWS],
            EARLY_CHANGE,
        ),
        "change-after-own-commit": ([COMMIT, configures(3, (1,))], None),
    }
)
def test_a_new_leader_must_first_commit_an_entry_of_its_term(emitted, expected):
    assert found(*cluster(3, leader=1, term=2, log=entries(1, 2), commit=0), *emitted) == expected
