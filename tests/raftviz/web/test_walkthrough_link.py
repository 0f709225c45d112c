"""A link that is copied in a walkthrough opens the run that was on screen."""

import pytest

from raftviz.script.shipped import scenario_walkthrough
from tests.raftviz.web.test_reload import tab as tab

LINES = 2


def run_on_screen(tab, lines):
    """Wait for a walkthrough's first lines, and return what determines its run."""
    tab._recorder.wait_until(lambda: tab.guide.position[1] >= lines)
    settings = tab.page.explorer.state.live.view.settings
    return settings.seed, settings.simulation, settings.delay


def open_scenario(tab, scenario):
    lessons = tab.page.explorer.actions.lessons
    tab._recorder.call(lambda: lessons._open_lesson(scenario_walkthrough(scenario, scene=2)))
    tab._recorder.wait_until(lambda: getattr(tab.guide, "scenario", ""))


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("address", "scenario"),
    [
        (f"?play=split-vote&step={LINES}", ""),
        (f"?play=split-vote&simulation=1&delay=20ms&step={LINES}", ""),
        (f"?logs=1 1 2|1 1|1&step={LINES}", ""),
        ("?lesson=elections", "figure-8"),
    ],
)
def test_a_copied_link_opens_the_same_run(tab, address, scenario):
    tab.open(address)
    if scenario:
        open_scenario(tab, scenario)
    shown = run_on_screen(tab, LINES)
    link = tab.page.address()
    tab.files.clear()  # the link goes to another browser
    tab.open(link)
    assert run_on_screen(tab, lines=1) == shown
