"""The audit of snapshots accepts the screen, and notices each fault that is planted in it."""

import pytest

from raft.machine.sessions import SessionProgress
from raftviz.model.key_value import KnownMachine
from raftviz.model.snapshots import snapshot_of
from raftviz.picture.cells.logs import bars, drawing
from tests.truth.audit import audit
from tests.truth.of_bars import BAR
from tests.truth.of_snapshots import SNAPSHOT

OVERTAKEN = (
    "timeout 1; wait settled; put x a once; wait 100ms; snapshot 2; "
    "cut client -> 1; put x b once &; wait 20ms; heal; put x c once; snapshot 1; wait 1ms"
)
"""S2 takes a snapshot after the serial number 1, and S1 after 1 and 3."""


def snapshot_of_s2(server, view):
    return snapshot_of(view.servers[2], view)


def sessions_without_gaps(machine):
    sessions = machine._sessions.progress.items()
    return {session: SessionProgress(progress.latest, gaps=()) for session, progress in sessions}


FAULTS = {
    "indexes": (BAR, bars, "snapshot_names", lambda last_index: [f"snapshot 1–{last_index + 1}"]),
    "state": (BAR, bars, "state_wordings", lambda state: ["x=a"]),
    "holder": (BAR, bars, "snapshot_of", snapshot_of_s2),
    "no bar": (BAR, drawing, "bar_of", lambda state, table, server: None),
    "serial numbers": (SNAPSHOT, KnownMachine, "sessions", property(sessions_without_gaps)),
}
"""The check that must fail, and the attribute to replace."""


def test_a_snapshot_with_a_gap_in_its_session_is_shown_as_it_is():
    findings = audit(OVERTAKEN, servers=3)
    assert findings.examples == {}
    assert findings.checked[BAR]


@pytest.mark.parametrize("fault", FAULTS)
def test_a_planted_fault_is_noticed(fault, monkeypatch):
    check, owner, attribute, replacement = FAULTS[fault]
    monkeypatch.setattr(owner, attribute, replacement)
    assert set(audit(OVERTAKEN, servers=3).false) == {check}
