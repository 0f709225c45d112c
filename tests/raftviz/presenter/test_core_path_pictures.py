"""The pictures of the core path show what its texts refer to, at 80×24 and on a phone."""

import re
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from raftviz.lesson import load
from raftviz.model.groups import groups_of
from raftviz.model.screen_parts import ALL_MARKS
from raftviz.picture.cells.seats import seating
from raftviz.tui.layout.arrangement import Situation
from raftviz.tui.layout.regions import arrange
from raftviz.viewer.panel_names import LOGS
from tests.gallery.student import student_of
from tests.raftviz.presenter.core_path_claims import CLAIMS
from tests.raftviz.presenter.test_tour_scenes import picture_of
from tests.raftviz.tui.harness import NARROW
from tests.support.cases import each_once

PHONE = 55, 22
CORE_LESSONS = "elections", "replication", "log-repair", "figure-8"
CORE_PARTS = *CORE_LESSONS, "core-challenges"


@asynccontextmanager
async def studying(name, size):
    async with student_of(load(name), size) as student:
        student.app.panels.picture_only = size == PHONE
        student.app.state.animation.enabled = False
        yield student


async def open_step(student, step_id):
    number = [step.id for step in student.run.lesson.steps].index(step_id) + 1
    await student.press("j", *str(number), "enter")


async def answer(student):
    if student.run.asks:
        await student.answer(student.run.step.question.answer)


@pytest.mark.parametrize("name", CORE_LESSONS)
@pytest.mark.parametrize("height", [20, 22, 28])
def test_a_phone_has_a_row_for_each_log_in_every_step(name, height):
    lesson = load(name)
    for step in lesson.steps:
        for servers in (3, lesson.servers):
            situation = Situation(
                servers=servers, has_lesson=True, main_picture=step.layout, picture_only=True
            )
            placed = arrange(PHONE[0], height, situation, lambda _name, _width: 24).regions
            assert placed[LOGS].height >= servers + 2, step.id


def test_logs_that_a_lesson_still_hides_take_no_rows_from_a_phones_cluster():
    situation = Situation(has_lesson=True, hidden=frozenset({"logs"}), picture_only=True)
    assert LOGS not in arrange(*PHONE, situation, lambda _name, _width: 24).regions


@pytest.mark.parametrize("name", CORE_PARTS)
def test_every_step_has_claims(name):
    assert list(CLAIMS[name]) == [step.id for step in load(name).steps]
    assert all(claims.before and claims.after for claims in CLAIMS[name].values())


def false_claims(student, moment, claims):
    """Describe the claims that the picture does not bear out, in a list of at most one text."""
    picture = picture_of(student.pilot)
    found = {pattern: len(re.findall(pattern, picture, re.M)) for pattern in claims}
    wrong = {pattern: count for pattern, count in found.items() if count != claims[pattern]}
    return [f"{student.run.step.id}, {moment}: found {wrong}\n{picture}"] if wrong else []


def places_of(student):
    """Return the sides of the network, and where the cards and the rows of the logs are."""
    cluster, logs = student.app.panels.cluster, student.app.panels.logs
    groups = groups_of(student.app.state.view)
    places = []
    if cluster.display:
        places += [cluster.region, seating(groups, *cluster.content_size).cards]
    if logs.display:
        table, _ = logs._drawn
        places += [logs.content_region.y + row.y for row in table.rows.shown]
    return groups, places


def moves_since(student, earlier):
    """Describe what has moved, unless the servers or their partition have changed."""
    earlier_groups, earlier_places = earlier
    groups, places = places_of(student)
    if groups != earlier_groups or places == earlier_places:
        return []
    return [f"{student.run.step.id}: moved from {earlier_places} to {places}"]


@pytest.mark.thorough
@pytest.mark.parametrize(("name", "size"), each_once(CORE_PARTS, [NARROW, PHONE]), ids=str)
async def test_each_picture_shows_what_its_text_says(name, size):
    problems = []
    async with studying(name, size) as student:
        for step_id, claims in CLAIMS[name].items():
            await open_step(student, step_id)
            problems += false_claims(student, "before", claims.before)
            at_question = places_of(student)
            await answer(student)
            problems += moves_since(student, at_question)
            if claims.midway is not None:
                for command in claims.midway.commands:
                    await student.type(command)
                problems += false_claims(student, "midway", claims.midway.claims)
                await open_step(student, step_id)
                await answer(student)
            assert await student.solve(), student.text()
            problems += false_claims(student, "after", claims.after)
            problems += moves_since(student, at_question)
            if size == NARROW:
                problems += false_claims(student, "after", claims.after_on_terminal)
    assert not problems, "\n".join(problems)


@pytest.mark.thorough
async def test_a_phone_says_what_is_in_flight():
    async with studying("replication", PHONE) as student:
        await open_step(student, "applied")
        await answer(student)
        await student.type("advance 1ms")
        assert "S1 sends entries to S2 and S3" in student.text()
    async with studying("log-repair", PHONE) as student:
        await open_step(student, "prev-log-index")
        await answer(student)
        await student.type("advance 1ms")
        assert "S3's reply is in flight: the check failed at index" in student.text()


@pytest.mark.thorough
async def test_the_newest_state_is_shown():
    lesson = load("figure-8")
    steps = tuple(replace(step, marks=ALL_MARKS) for step in lesson.steps)
    async with student_of(replace(lesson, steps=steps), NARROW) as student:
        student.app.state.animation.enabled = False
        await open_step(student, "committed-indirectly")
        await answer(student)
        await student.solve()
        assert re.search("state .*z=goat.* on S1", student.text())
