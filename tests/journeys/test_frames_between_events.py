"""A frame without an event reuses earlier work, and still shows what a full redraw would."""

from unittest.mock import patch

import pytest

from raftviz.tui.widgets import cluster
from tests.journeys.audience import TICK, audience_of

STORY = [], ["w", "Enter"], ["k"], ["r"], ["%"], ["Enter"], ["Tab"], ["h"], ["Ctrl-U"], ["Space"]
FRAMES_PER_ACTION = 100


@pytest.mark.thorough
@pytest.mark.parametrize("size", [(80, 24), (120, 30)], ids=str)
def test_the_cluster_is_never_older_than_a_full_redraw(size):
    with audience_of(size, seed=5) as audience:
        audience.use_full_frame_rate()
        panel = audience.recorder.explorer.panels.cluster
        for keys in STORY:
            audience.press(*keys)
            for _ in range(FRAMES_PER_ACTION):
                audience.recorder.advance(TICK)
                audience.recorder.explorer.draw()
                assert panel.changes() == [], (keys, audience.now)


def test_an_idle_cluster_derives_its_cards_in_few_frames():
    with audience_of((80, 24), seed=5) as audience:
        audience.skip_to_caption("sends heartbeats")
        audience.use_full_frame_rate()
        with (
            patch.object(cluster, "faces_of", wraps=cluster.faces_of) as derived,
            patch.object(cluster, "draw_wires", wraps=cluster.draw_wires) as drawn,
        ):
            audience.look_after(5)
        assert 0 < 2 * derived.call_count < drawn.call_count
