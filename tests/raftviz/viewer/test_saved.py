"""Where the viewer makes its copies of the present."""

from __future__ import annotations

from raft.core.events import TermChanged
from raft.core.messages import Term
from raftviz.viewer.screen import ScreenState
from tests.support.fake_lab import Stream, cluster


def test_a_copy_waits_for_the_late_events_of_its_frame():
    stream = Stream()
    state = ScreenState()
    state.fold(stream.events(*cluster(servers=5)), 0.0)
    times = [0.002, 0.003, 0.001, 0.004]
    frame = [
        stream.event((server, TermChanged(Term(1))), at) for server, at in enumerate(times, start=1)
    ]

    state.fold(frame, 0.0)

    assert [line.at for line in state.live.history.everything][-4:] == sorted(times)
    assert [saved.sequence for saved in state.saved.all] == [frame[-2].sequence]
