"""A notice or a label ends with its cause."""

from dataclasses import replace

import pytest

from raftviz.lesson import load
from tests.journeys.audience import audience_of, audience_of_lesson

SIZE = 120, 30


def test_the_present_is_not_called_the_past():
    with audience_of(SIZE, seed=7) as audience:
        audience.wait_for("n next")
        audience.next()
        audience.next("N")
        audience.press("k")
        assert audience.picture.shows("this is the past")
        audience.press("Esc")
        assert not audience.picture.shows("past")


def test_escape_withdraws_the_request_for_a_second_press():
    with audience_of_lesson(SIZE, load("challenges")) as audience:
        audience.press("n")
        assert audience.picture.shows("skip anyway")
        audience.press("Esc")
        assert not audience.picture.shows("skip anyway|n again")
        audience.press("n")
        assert audience.run.index == 0


def test_a_tour_that_starts_over_is_not_said_to_play():
    tour = load("tour")
    with audience_of_lesson(SIZE, replace(tour, steps=tour.steps[:1])) as audience:
        audience.press("n")
        audience.wait_for("The cluster is yours")
        sheets = []

        def go_back():
            audience.lesson.back()
            sheets.append(audience.lesson.sheet)

        audience.recorder.loop.call_soon(go_back)
        audience.wait_for("One copy +■ ended")
    assert [(sheet.title, sheet.is_playing) for sheet in sheets] == [("Setting the scene …", None)]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("name", "step_id", "shown", "absent"),
    [
        ("timeouts", "rejected-candidate", "× denial in flight", "vote denied"),
        ("debugging", "who-starts-it", "S4", "delay 0 ms"),
        ("pre-vote", "pre-vote-deadlock", "2/3 ●●○", "2 votes"),
        ("pre-vote", "pre-vote-deadlock", "● pre-vote received", "● vote received"),
        ("snapshots", "delayed-snapshot", "Snapshot", "held S1"),
        ("wire", "duplicates", "AppendEntries", "✓ ok"),
    ],
)
def test_a_step_opens_with_labels_that_fit_its_text(name, step_id, shown, absent):
    lesson = load(name)
    steps = tuple(step for step in lesson.steps if step.id == step_id)
    with audience_of_lesson(SIZE, replace(lesson, steps=steps)) as audience:
        assert audience.picture.shows(shown), audience.picture.text
        assert not audience.picture.shows(absent), audience.picture.text
