"""What a trace contains, and how two traces are compared."""

import pytest

from raft.core.events import EntriesAppended, Role, RoleChanged, RoleReason
from raft.core.messages import Entry, EntryKind
from raftviz.model.events import Event, Warned
from raftviz.model.trace import TraceCheck, TraceEntry
from tests.support.traces import parse_change, trace_of

CANDIDATE, LEADER = TraceEntry(0.1, 1, "candidate term 1"), TraceEntry(0.2, 1, "leader term 1")


def test_a_trace_omits_wording_reasons_and_sequence_numbers():
    events = [
        Event(7, 0.1, 5.0, 0, Warned("anything")),
        Event(9, 0.1, 5.0, 1, RoleChanged(Role.CANDIDATE, 1, RoleReason.ASKED)),
    ]
    assert list(trace_of(events)) == [CANDIDATE]
    assert parse_change(str(CANDIDATE)) == CANDIDATE


def test_entries_differ_by_term_kind_and_data():
    entries = [Entry(1), Entry(2), Entry(1, EntryKind.NOOP), Entry(1, data=b"x")]
    events = [Event(1, 0.0, 0.0, 1, EntriesAppended(1, (entry, Entry(2)))) for entry in entries]
    assert len(set(trace_of(events))) == len(entries)


@pytest.mark.parametrize(
    ("replayed", "expected"),
    [
        ([CANDIDATE, LEADER._replace(time=0.2 + 1e-9)], "None"),
        ([CANDIDATE, LEADER, TraceEntry(1.0, 2, "term 2")], "None"),
        ([CANDIDATE], "at 0.200000 s: recorded `S1 leader term 1`, replayed nothing"),
        (
            [CANDIDATE, LEADER, TraceEntry(0.9, 2, "term 2")],
            "at 0.900000 s: recorded nothing, replayed `S2 term 2`",
        ),
        (
            [CANDIDATE, LEADER._replace(time=0.3)],
            "at 0.200000 s: recorded `S1 leader term 1`, replayed `S1 leader term 1` at 0.300000 s",
        ),
        (
            [CANDIDATE, LEADER._replace(server=2)],
            "at 0.200000 s: recorded `S1 leader term 1`, replayed `S2 leader term 1`",
        ),
    ],
)
def test_the_first_difference_before_the_end_is_reported(replayed, expected):
    check = TraceCheck([CANDIDATE, LEADER], end=1.0)
    for change in replayed:
        check.add(change)
    assert str(check.finish()) == expected
