"""In the lessons on clients, each frozen picture shows the clients' wires whole and uncovered."""

from itertools import product

import pytest

from raftviz.lesson import load
from raftviz.picture.cells.wires.traffic import traffic_of
from raftviz.tui.output.screenshot import rows_of
from raftviz.web.film import LESSON_SIZES
from tests.gallery.stage import settle
from tests.gallery.student import student_of
from tests.journeys.test_next_in_lessons import only
from tests.support.cases import slow, thorough

PAGE = tuple(LESSON_SIZES["desktop"])
SIZES = (80, 24), (120, 30), (160, 48), PAGE
LESSONS = "reads", "unknown-outcome", "partitions"
FIXED = (("reads", PAGE),)
"""The cases of ``.ci/run``."""
DOUBLE = set("═║╔╗╚╝")
HOLLOW = dict(zip("◄►▲▼", "◁▷△▽", strict=True))


class Picture:
    """The cluster on a student's screen."""

    def __init__(self, student):
        panel = student.app.panels.cluster
        rows = rows_of(student.app, panel.content_region)
        self._rows = ["".join(segment.text for segment in row) for row in rows]
        self._frame = panel._frame(panel._seating(), panel._backdrop.clients)
        self.traffic = traffic_of(self._frame)

    def __str__(self):
        return "\n".join(self._rows)

    def sign(self, x, y):
        return self._rows[y][x]

    def check_client_wire(self, wire, route):
        *line, tip = route.cells
        own = route.cells, route.cells[::-1]
        own_labels = [link.place for link in self.traffic.broken if link.route.cells in own]
        own_labels += self.traffic.refusals if wire.refusal else ()
        for cell in line:
            is_labelled = any(label.contains(*cell) for label in own_labels)
            assert is_labelled or self.sign(*cell) in DOUBLE, f"broken at {cell}\n{self}"
        head = HOLLOW[route.head] if wire.refusal else route.head
        assert self.sign(*tip) == ("×" if wire.is_lost else head), f"no head\n{self}"
        labels = [item.place for item in (*self.traffic.chips, *self.traffic.broken) if item.place]
        assert not any(label.touches(*tip) for label in labels), f"a label at its head\n{self}"

    def check_messages_of_the_step(self):
        """Check that a held or highlighted message has its label, and a tip at its receiver."""
        for chip in self.traffic.chips:
            if chip.flight.held or self._frame.lesson.subject.has_message(chip.flight.message):
                assert chip.place, f"a message has no label\n{self}"
                tip = chip.route.cells[-1]
                assert tip not in self.traffic.client_cells, f"a tip is hidden\n{self}"


def check_picture(student):
    """Return how many clients' wires the picture has."""
    if not student.app.panels.cluster.display or student.app.state.view.clock.rate:
        return 0
    picture = Picture(student)
    for wire, route in picture.traffic.client_wires:
        picture.check_client_wire(wire, route)
    if picture.traffic.client_wires:
        picture.check_messages_of_the_step()
    return len(picture.traffic.client_wires)


async def check_lesson(lesson, size):
    """Check each step's question and verdict, and return how many clients' wires they have."""
    wires = 0
    async with student_of(lesson, size) as student:
        student.app.state.animation.enabled = False
        student.app.panels.picture_only = size == PAGE
        for index, step in enumerate(lesson.steps):
            student.navigator.open_step(index)
            await settle(student.pilot)
            wires += check_picture(student)
            if step.question is not None:
                student.navigator.answer(step.question.answer)
                await settle(student.pilot)
            if step.goal is not None:
                await student.have_shown()
            wires += check_picture(student)
    return wires


async def test_a_followers_read_and_the_held_message_for_it_each_have_their_tip():
    assert await check_lesson(only("reads", "committed-not-applied"), (120, 30))


@pytest.mark.parametrize(
    ("name", "size"),
    [thorough(*case) if case in FIXED else slow(*case) for case in product(LESSONS, SIZES)],
    ids=str,
)
async def test_no_frozen_picture_has_a_broken_headless_or_covered_client_wire(name, size):
    assert await check_lesson(load(name), size)
