"""A lesson hides the parts of the screen that it has not yet introduced."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from raft.core.messages import Entry, EntryKind, Term
from raftviz.lesson import Step, load
from raftviz.lesson.lesson import PARTS
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, text_of
from tests.raftviz.tui.teaching.test_lesson_panel import LESSON, press, settle
from tests.support.cases import slow
from tests.support.fake_lab import FakeLab, cluster

SIGNS = {
    "roles": r"LEADER|follower|★",
    "terms": r"term 1|\bt1\b",
    "logs": r"Logs|index",
    "commit": r"commit|safe",
}


def revealing(hidden, **task):
    second = Step("Two", "Read.", **task)
    return replace(LESSON, steps=(replace(second, title="One", hidden=frozenset(hidden)), second))


def lab():
    return FakeLab(*cluster(5, leader=1, term=1, log=(Entry(Term(1), EntryKind.NOOP),)))


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", [NARROW, slow(WIDE)])
@pytest.mark.parametrize("part", SIGNS)
async def test_a_part_is_absent_until_it_is_revealed(part, size):
    async with explorer(lab(), size, revealing([part, "captions"])) as pilot:
        await settle(pilot)
        assert not re.search(SIGNS[part], text_of(pilot))
        await press(pilot, "n")
        assert re.search(SIGNS[part], text_of(pilot))


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("hidden", "move", "is_named"),
    [([], "put x 1", True), (["keys"], "put x 1", False), ([], "kill 1", False)],
)
async def test_the_write_key_is_named_if_revealed_and_needed(hidden, move, is_named):
    lesson = revealing(hidden, task=f"Type `:{move}`.", goal="term == 2", solution=(move,))
    async with explorer(lab(), NARROW, lesson) as pilot:
        await settle(pilot)
        assert ("w writes" in text_of(pilot)) == is_named


@pytest.mark.thorough
async def test_the_cluster_has_the_room_of_the_logs_until_they_appear():
    async with explorer(lab(), NARROW, revealing(PARTS)) as pilot:
        await settle(pilot)
        before = pilot.app.panels.cluster.region
        assert not re.search("|".join(SIGNS.values()), text_of(pilot))
        await press(pilot, "n")
        panels = pilot.app.panels
        assert panels.cluster.region.width + panels.logs.region.width == before.width


def test_a_steps_hidden_parts_equal_their_names():
    step = load("tour").steps[0]
    names = {"roles", "terms", "timers", "logs", "commit", "rpcs", "captions", "keys"}
    assert step.hidden == names
    assert replace(step, hidden=frozenset(names)) == step
    assert {f"{part}" for part in step.hidden} == names
