"""Back is the inverse of next: a place always has the same text over the same picture."""

import random

import pytest

from raftviz.lesson import load
from raftviz.model.text.logs import status_text
from tests.journeys.audience import audience_of_lesson, audience_of_walkthrough
from tests.journeys.test_next_in_lessons import CORE, part_of, without_pids
from tests.support.cases import each_once, slow, some_steps

CLASSROOM = 120, 30
SHARE_OF_BACK = 0.3


def is_at_rest(audience):
    explorer = audience.recorder.explorer
    panel = explorer.panels.lesson_panel
    is_working = any(worker.node is panel for worker in explorer.workers)
    return not (is_working or audience.state.lesson.is_setting_up)


def settle(audience):
    audience.wait_until(lambda: is_at_rest(audience))


def press(audience, *keys):
    audience.skip(*keys, until=lambda: is_at_rest(audience))


def seen(audience):
    """Return the text and the cluster on the screen."""
    sheet = audience.lesson.sheet
    view = audience.state.view
    flights = sorted(repr(flight.message) for flight in view.flights.values())
    return (
        sheet.step,
        sheet.title,
        sheet.text,
        round(view.time, 6),
        without_pids(status_text(view)),
        flights,
    )


def walk(audience, seed, is_over, onward_key=lambda: "n", kept=lambda: None):
    """Press next and back at random. Return the number of times that a place was compared."""
    rng = random.Random(seed)
    audience.state.animation.enabled = False
    settle(audience)
    places = {}
    position = returns = 0
    while not is_over():
        here = seen(audience)
        is_running = audience.state.past is None and not audience.state.frozen
        if position in places and not is_running:
            assert here == places[position], audience.picture.text
            returns += 1
        places[position] = here
        if position > 0 and rng.random() < SHARE_OF_BACK:
            before = kept()
            press(audience, "N")
            assert kept() == before
            position -= 1
        else:
            press(audience, onward_key())
            position += 1
    return returns


@pytest.mark.thorough
@pytest.mark.parametrize(("name", "in_class"), each_once(CORE, [False, True]))
@some_steps
def test_a_random_walk_finds_each_place_as_it_left_it(name, in_class, steps):
    def onward_key():
        return "a" if audience.picture.shows(r"a-\w answer") and not in_class else "n"

    def progress():
        return dict(audience.run.answers), set(audience.run.done)

    with audience_of_lesson(CLASSROOM, part_of(name, steps), in_class=in_class) as audience:
        assert walk(audience, 1, lambda: audience.lesson.is_finished, onward_key, progress) > 10


@pytest.mark.thorough
@some_steps
def test_a_random_walk_through_the_tour(steps):
    with audience_of_lesson(CLASSROOM, part_of("tour", steps)) as audience:
        assert walk(audience, 1, lambda: audience.lesson.is_finished) > 3


@pytest.mark.thorough
@pytest.mark.parametrize("name", [slow("figure-8"), "split-vote"])
def test_a_random_walk_through_a_walkthrough(name):
    with audience_of_walkthrough(CLASSROOM, name) as audience:
        press(audience, "n")
        assert walk(audience, 4, lambda: audience.picture.shows("start over")) > 0


def test_a_remote_repairs_one_press_too_many_and_repeats_the_experiment():
    with audience_of_lesson(CLASSROOM, load("figure-8"), in_class=True) as audience:
        press(audience, "Right", "Down")
        before_vote = audience.state.view.sequence
        press(audience, ".")
        assert audience.state.view.sequence == before_vote, "a blank screen gives nothing away"
        press(audience, "b", "PgDn", "PgDn")
        result = seen(audience), audience.picture.caption
        press(audience, "PgDn", "PgDn")
        explanation = seen(audience)
        audience.press("PgDn", "Left")
        settle(audience)
        assert seen(audience) == explanation
        press(audience, "Up", "PgUp", "PgUp", "PgUp", "a")
        assert audience.picture.shows("► B")
        assert audience.lesson.poll.is_closed
        assert audience.lesson.poll.answer is None
        press(audience, "PgDn")
        audience.press("PgDn")
        assert audience.picture.shows("replay")
        settle(audience)
        assert (seen(audience), audience.picture.caption) == result
        press(audience, "Esc")
        assert audience.picture.shows("2/8")


@pytest.mark.thorough
def test_after_a_jump_back_rebuilds_the_step_and_only_a_reset_reopens_its_vote():
    with audience_of_lesson(CLASSROOM, load("figure-8"), in_class=True) as audience:
        press(audience, *"nnnnn")
        audience.pause(1)
        at_goal = audience.state.view.sequence
        press(audience, ".")
        assert audience.state.view.sequence > at_goal, "from the verdict on, the key steps"
        press(audience, "j", "2", "Enter", "N", "n", "n")
        assert (audience.run.index, audience.state.past) == (0, None)
        assert not audience.lesson.poll.takes_votes
        press(audience, "s")
        assert audience.lesson.poll.takes_votes


@pytest.mark.thorough
def test_a_reset_in_a_revisit_reopens_the_step_on_the_screen():
    with audience_of_lesson(CLASSROOM, load("figure-8")) as audience:
        press(audience, *"annnn", "N", "s")
        assert (audience.run.index, audience.state.past) == (0, None)
        assert audience.run.asks


@pytest.mark.thorough
@pytest.mark.parametrize(("in_class", "keys"), [(False, "nnNs"), (True, "nnannNNsnn")])
def test_a_reset_reopens_a_question_that_one_press_too_many_has_closed(in_class, keys):
    with audience_of_lesson(CLASSROOM, load("elections"), in_class=in_class) as audience:
        press(audience, *keys)
        assert audience.lesson.poll.takes_votes


@pytest.mark.thorough
def test_back_reopens_a_vote_only_before_its_experiment():
    closed = "The vote is closed. s repeats"
    with audience_of_lesson(CLASSROOM, load("figure-8"), in_class=True) as audience:
        sharing = audience.state.sharing
        sharing.guests = 2
        press(audience, *"nnnN")
        assert audience.lesson.poll.takes_votes
        audience.wait_for("0 of 2 have voted", "n task")
        sharing.votes = 1, 0, 0
        audience.wait_for("1 of 2 have voted")
        assert audience.picture.shows("n votes")
        press(audience, *"nnNN")
        sharing.votes = 1, 1, 0
        audience.wait_for("2 of 2 have voted", "n votes")
        press(audience, *"nnnNN")
        assert audience.picture.shows(closed)
        assert not audience.lesson.poll.takes_votes
        press(audience, "Esc", "n", "j", "1", "Enter", "n", "n")
        assert audience.picture.shows(closed)
        press(audience, "s")
        assert audience.picture.shows("2 of 2 have voted")
