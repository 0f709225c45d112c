"""A crashed server shows the commits that it knew of, and learns of no others."""

import pytest

from raft.core.events import CommitAdvanced
from raftviz.model.events import ServerExited, ServerSpawned
from raftviz.model.screen_parts import PictureOption
from raftviz.viewer.moment import Moment
from tests.raftviz.tui.bars.drawing import state_of
from tests.raftviz.tui.scenes import COMMITTED, replication
from tests.raftviz.viewer.presenting import present

CRASH_THEN_COMMIT = (
    ServerExited(1, 81, "killed", True, status=-9),
    (2, CommitAdvanced(COMMITTED + 1)),
)


def filled_entries(state):
    server = state.view.servers[1]
    entries = enumerate(server.log.entries, start=1)
    return sum(state.shows_as_committed(server, index, entry.term) for index, entry in entries)


def test_a_crashed_server_does_not_learn_of_a_commit():
    assert filled_entries(state_of(replication(), *CRASH_THEN_COMMIT)) == COMMITTED


def test_a_restated_view_keeps_what_a_crashed_server_knew():
    state = state_of(replication(), *CRASH_THEN_COMMIT)
    state.past = Moment.after(state.view.as_events())
    assert filled_entries(state) == COMMITTED
    assert state.view.servers[1].commit_index == 0


@pytest.mark.parametrize(("options", "filled"), [((), 0), ([PictureOption.PLAIN_LOGS], COMMITTED)])
def test_a_restarted_server_keeps_its_marks_only_in_plain_logs(options, filled):
    state = state_of(replication(), *CRASH_THEN_COMMIT, ServerSpawned(1, 91, "s1"))
    present(state, options=frozenset(options))
    assert filled_entries(state) == filled
