"""A dialog's first frame is its final one, so that a quick click hits what the user has seen."""

import pytest

from raftviz.tui.screens.dialog import Dialog
from tests.journeys.audience import audience_of


@pytest.mark.thorough_variants
@pytest.mark.parametrize("key", ["y", "&", "?", ";", "L"])
def test_a_dialog_opens_in_its_place(key, monkeypatch):
    with audience_of((124, 34), seed=1, rate=1.0) as audience:
        audience.wait_for("LEADER")
        audience.press(":kill 1 2 3", ":put x 3")
        audience.wait_for("stalled")
        audience.press("Space")
        audience.use_full_frame_rate()
        explorer = audience.recorder.explorer
        places = set()

        def note_place(update):
            if isinstance(explorer.screen, Dialog):
                places.add(explorer.screen.areas.get("dialog"))

        monkeypatch.setattr(explorer, "observe_update", note_place)
        audience.press(key)
        assert len(places) == 1
