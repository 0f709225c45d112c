"""The header says "safe" only if every safety property was checked."""

from dataclasses import replace

import pytest

from raft.core.events import CommitAdvanced, EntriesAppended, Role, RoleChanged, RoleReason
from raft.wire.frames import ObservationsLost
from raftviz.model.events import (
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
    RoleGuessed,
)
from raftviz.model.view import ClusterView
from raftviz.tui.bars.header import Header
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.bars.drawing import drawn, words
from tests.support.fake_lab import FakeLab, cluster, entries

LEADS = 1, RoleChanged(Role.LEADER, 1, RoleReason.REPORTED)
LEADS_WITHOUT_TERM = 1, RoleChanged(Role.LEADER, 0, RoleReason.REPORTED)
APPENDS = 1, EntriesAppended(1, entries(1))
COMMITS = 1, CommitAdvanced(1)
GUESSED = 1, RoleGuessed(Role.LEADER, 1)
ASKED = OperationInvoked(1, OperationKind.PUT, b"1", b"1", 0)
ANSWERED = OperationReturned(1, Outcome.OK, False, b"", "")


def state_after(*reports, maelstrom=True):
    started, *rest = cluster(3)
    state = ScreenState()
    state.fold(FakeLab(replace(started, maelstrom=maelstrom), *rest, *reports).emitted, 0.0)
    return state


@pytest.mark.parametrize(
    ("reports", "verdict"),
    [
        ([], "? no election to check"),
        ([LEADS_WITHOUT_TERM], "? no terms to check"),
        ([LEADS], "✓ election, no logs to check"),
        ([LEADS, APPENDS], "✓ logs, no commit to check"),
        ([LEADS, APPENDS, COMMITS], "✓ safe"),
        ([GUESSED, ASKED], "? no state or answer to check"),
        ([GUESSED, ASKED, ANSWERED], "✓ linearizable, Raft unchecked"),
    ],
)
def test_the_verdict_on_a_program_covers_only_what_it_has_reported(reports, verdict):
    assert verdict in words(drawn(Header, state_after(*reports), 160))


def test_built_in_servers_are_safe_from_the_start():
    assert "✓ safe" in words(drawn(Header, state_after(maelstrom=False), 80))


def test_lost_events_are_named_also_to_a_viewer_that_attaches_later():
    state = state_after((2, ObservationsLost(7)), maelstrom=False)
    assert "? lost events are unchecked" in words(drawn(Header, state, 160))
    late = ClusterView()
    for event in state.view.as_events():
        late.apply(event)
    assert late.lost_events == {2: 7}
