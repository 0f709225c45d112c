"""A link that is copied in a walkthrough opens the run that was on screen."""

from multiprocessing import get_context

import pytest

from raftviz.script.shipped import scenario_walkthrough
from tests.raftviz.web.test_phone import Phone

LINES = 2


def run_on_screen(phone, lines):
    """Wait for a walkthrough's first lines, and return what determines its run."""

    def has_arrived():
        explorer = phone.page.explorer
        guide = explorer and explorer.panels.lesson
        return guide and explorer.state.live.view.servers and guide.position[1] >= lines

    phone.until(has_arrived)
    settings = phone.page.explorer.state.live.view.settings
    return settings.seed, settings.simulation, settings.delay


def copy_and_open(address, scenario):
    teacher = Phone(address)
    if scenario:
        run_on_screen(teacher, lines=0)
        explorer, walkthrough = teacher.page.explorer, scenario_walkthrough(scenario, scene=2)
        open_it = explorer.actions.lessons._open_lesson
        teacher.page.loop.call_soon(explorer.call_later, open_it, walkthrough)
        teacher.until(lambda: getattr(explorer.panels.lesson, "scenario", ""))
    shown = run_on_screen(teacher, LINES)
    return shown, run_on_screen(Phone(teacher.page.address()), lines=1)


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
def test_a_copied_link_opens_the_same_run(address, scenario):
    with get_context("spawn").Pool(1) as pool:  # a page never stops its lab
        shown, opened = pool.apply(copy_and_open, (address, scenario))
    assert opened == shown
