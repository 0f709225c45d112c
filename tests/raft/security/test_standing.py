"""What a peer is: examples, and the properties that hold for every combination of the inputs."""

from dataclasses import replace
from itertools import product

import pytest

from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Granted,
    RequestPreVote,
    RequestVote,
    RequestVoteReply,
    StaleTerm,
    TimeoutNow,
)
from raft.security.standing import (
    Peer,
    Record,
    Standing,
    dials_logged_address,
    is_heard,
    knows_our_disks,
    outdates_first_disk,
    standing_of,
    supersedes_disk,
)
from raft.wire.frames import HistoryClaim

NO_ID = HistoryClaim()
PROPOSED, COMMITTED = HistoryClaim(0xA, 3), HistoryClaim(0xA, 3, committed=True)
OTHER_PROPOSED, OTHER_COMMITTED = HistoryClaim(0xB, 3), HistoryClaim(0xB, 3, committed=True)
OMITTED = None
LOGGED, ELSEWHERE = "host:1", "host:2"

MEMBER = Peer(COMMITTED, process=7, generation=5, address=LOGGED)
RECORD = Record(COMMITTED, is_member=True, generation=5, address=LOGGED)
SECOND = replace(MEMBER, process=8, address=ELSEWHERE)
OLDEST = Peer(OMITTED, process=0, generation=OMITTED, address=LOGGED)
RELOCATED = replace(SECOND, generation=9, claims_relocation=True)

PEERS = [
    Peer(*facts)
    for facts in product(
        (OMITTED, NO_ID, PROPOSED, COMMITTED, OTHER_PROPOSED, OTHER_COMMITTED),
        (0, 7, 8),
        (OMITTED, 0, 5, 9),
        ("", LOGGED, ELSEWHERE),
        (False, True),
        (False, True),
    )
] + [RELOCATED]
RECORDS = [
    Record(*facts)
    for facts in product(
        (NO_ID, PROPOSED, COMMITTED),
        (False, True),
        (0, 5),
        ("", LOGGED),
        (None, MEMBER, SECOND, OLDEST),
        (False, True),
        (False, True),
    )
]


@pytest.mark.parametrize(
    ("peer", "record", "standing"),
    [
        (MEMBER, RECORD, Standing.MEMBER),
        (OLDEST, RECORD, Standing.MEMBER),
        (replace(MEMBER, history=PROPOSED), RECORD, Standing.MEMBER),
        (replace(MEMBER, history=NO_ID), RECORD, Standing.WITHOUT_HISTORY),
        (replace(MEMBER, history=OTHER_PROPOSED), RECORD, Standing.WITHOUT_HISTORY),
        (replace(MEMBER, history=OTHER_COMMITTED), RECORD, Standing.ANOTHER_HISTORY),
        (MEMBER, replace(RECORD, history=OTHER_PROPOSED), Standing.MEMBER),
        (replace(MEMBER, generation=0), RECORD, Standing.REPLACED_DISK),
        (replace(MEMBER, generation=9), RECORD, Standing.MEMBER),
        (replace(MEMBER, history=NO_ID, reports_disk_loss=True), RECORD, Standing.WITHOUT_HISTORY),
        (replace(OLDEST, reports_disk_loss=True), RECORD, Standing.MEMBER),
        (
            replace(OLDEST, reports_disk_loss=True),
            replace(RECORD, is_member=False),
            Standing.UNCONFIRMED_REPORT,
        ),
        (
            replace(MEMBER, reports_disk_loss=True),
            replace(RECORD, history=OTHER_PROPOSED),
            Standing.UNCONFIRMED_REPORT,
        ),
        (MEMBER, replace(RECORD, connected=MEMBER), Standing.MEMBER),
        (SECOND, replace(RECORD, connected=MEMBER), Standing.DUPLICATE),
        (replace(SECOND, was_duplicate=True), RECORD, Standing.DUPLICATE),
        (replace(MEMBER, process=8), replace(RECORD, connected=MEMBER), Standing.DUPLICATE),
        (MEMBER, replace(RECORD, connected=SECOND), Standing.MEMBER),
        (replace(SECOND, generation=9), replace(RECORD, connected=MEMBER), Standing.MEMBER),
        (OLDEST, replace(RECORD, connected=OLDEST), Standing.MEMBER),
        (replace(OLDEST, address=ELSEWHERE), replace(RECORD, connected=OLDEST), Standing.DUPLICATE),
        (SECOND, replace(RECORD, connected=OLDEST), Standing.DUPLICATE),
        (RELOCATED, replace(RECORD, connected=MEMBER), Standing.MEMBER),
        (RELOCATED, replace(RECORD, refutes_relocation=True), Standing.COPY),
        (SECOND, replace(RECORD, refutes_relocation=True), Standing.MEMBER),
    ],
)
def test_standing(peer, record, standing):
    assert standing_of(peer, record) is standing


def differ(first, second):
    """Return whether two peers are certainly two processes."""
    both_omit_it = first.process == second.process == 0
    return first.address != second.address if both_omit_it else first.process != second.process


def test_every_combination_keeps_the_invariants():
    seen = set()
    for peer, record in product(PEERS, RECORDS):
        standing = standing_of(peer, record)
        seen.add(standing)
        mine, theirs = record.history, peer.history
        is_stranger = mine == COMMITTED and theirs == OTHER_COMMITTED
        lacks_id = mine == COMMITTED and theirs in (NO_ID, OTHER_PROPOSED)
        is_older_disk = peer.generation == 0 and record.generation == 5
        has_rival = record.connected is not None and differ(record.connected, peer)
        has_rival |= peer.was_duplicate
        is_copy = peer.claims_relocation and record.refutes_relocation
        case = peer, record

        assert (standing is Standing.ANOTHER_HISTORY) == is_stranger, case
        if lacks_id or is_older_disk:
            assert standing is not Standing.MEMBER, case
        if is_stranger or lacks_id:
            assert not knows_our_disks(peer, record), case
            assert not supersedes_disk(peer, record), case
        if record.has_entries or theirs not in (COMMITTED, OTHER_COMMITTED):
            assert not outdates_first_disk(peer, record), case
        if standing is Standing.DUPLICATE:
            assert has_rival, case
        if is_copy:
            assert standing is Standing.COPY, case
            assert not supersedes_disk(peer, record), case
        is_suspect = is_stranger or lacks_id or is_older_disk or has_rival or is_copy
        if not (is_suspect or peer.reports_disk_loss):
            assert standing is Standing.MEMBER, case
        if peer.generation is OMITTED:
            assert standing is not Standing.REPLACED_DISK, case
            assert not supersedes_disk(peer, record), case
    assert seen == set(Standing)


def test_two_processes_never_displace_each_other():
    processes = [peer for peer in PEERS if peer.history == COMMITTED]
    for first, second in product(processes, repeat=2):
        if differ(first, second):
            standings = {
                standing_of(second, replace(RECORD, connected=first)),
                standing_of(first, replace(RECORD, connected=second)),
            }
            assert Standing.DUPLICATE in standings, (first, second)


TERM = 3
MESSAGES = {
    "RequestVote": RequestVote(2, 1, TERM, 9, 2),
    "RequestPreVote": RequestPreVote(2, 1, TERM, 9, 2),
    "TimeoutNow": TimeoutNow(2, 1, TERM),
    "leads": AppendEntries(2, 1, TERM, 0, 0, (), 0),
    "was deposed": AppendEntries(2, 1, TERM - 1, 0, 0, (), 0),
    "votes": RequestVoteReply(2, 1, TERM, Granted()),
    "acknowledges": AppendEntriesReply(2, 1, TERM, Appended(4)),
    "recovers": AppendEntriesReply(2, 1, TERM, Appended(4), recovery=99),
    "deposes": AppendEntriesReply(2, 1, TERM + 1, StaleTerm()),
}
HEARD = {
    Standing.MEMBER: set(MESSAGES),
    Standing.REPLACED_DISK: {"recovers", "deposes"},
    Standing.WITHOUT_HISTORY: {"was deposed", "votes", "acknowledges", "recovers", "deposes"},
    Standing.UNCONFIRMED_REPORT: {"leads"},
    Standing.ANOTHER_HISTORY: set(),
    Standing.COPY: set(),
    Standing.DUPLICATE: set(),
}


@pytest.mark.parametrize("standing", Standing)
def test_which_messages_are_heard(standing):
    heard = {name for name, message in MESSAGES.items() if is_heard(standing, message, TERM)}
    assert heard == HEARD[standing]


@pytest.mark.parametrize("given", ["", LOGGED, ELSEWHERE])
@pytest.mark.parametrize("is_in_place", [False, True])
@pytest.mark.parametrize("has_left", [False, True])
def test_only_a_possible_copy_ignores_the_logged_address(given, is_in_place, has_left):
    may_be_copy = (given, is_in_place, has_left) == (ELSEWHERE, False, False)
    is_dialed = dials_logged_address(given, LOGGED, is_in_place=is_in_place, has_left=has_left)
    assert is_dialed != may_be_copy
