"""The header names a stale read or a repeated write while the picture shows it."""

from dataclasses import replace

import pytest

from raftviz.explain.requests import missed_write
from raftviz.tui.bars.header import Header
from raftviz.viewer.screen import ScreenState
from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON, STEP
from tests.raftviz.tui.bars.drawing import drawn, words
from tests.raftviz.tui.harness import NARROW

IDLE = "step until size(messages) == 0"
ANSWERED = 'step until last.outcome != "pending"'
ELECTED = "timeout 1", "step until settled", "put x 0", ANSWERED, "step until settled"
STALE = "isolate 3", "put x 1 @1", ANSWERED, "get x stale @3"
LOST_REPLY = (
    *("cut 1 -> client", "put x 1", 'step until s1.kv.x == "1"', "kill 1", "heal", "timeout 3"),
    *("step until s3.applied == 4", IDLE),
)
LOST_WRITE = "isolate 1", "put x 1 @1", "kill 1", "timeout 3", "step until s3.applied == 3"
RETRY = "put x 1", ANSWERED
IN_SESSION = (
    *("put x 0 once", ANSWERED, "cut 1 -> client", "put x 1 once", 'step until s1.kv.x == "1"'),
    *("kill 1", "heal", "timeout 3", ANSWERED),
)


@pytest.fixture
def state_after(start_lab):
    async def play(*lines):
        lab = await start_lab(seed=1, servers=3, rate=0, delay=0.01)
        for line in (*ELECTED, *lines):
            await lab.do(line)
        state = ScreenState()
        state.fold(lab.events, 0.0)
        return state

    return play


@pytest.mark.parametrize(
    ("lines", "anomaly"), [(STALE, "stale read"), ((*LOST_REPLY, *RETRY), "ran twice")]
)
async def test_the_anomaly_follows_the_verdict_on_raft_at_each_width(state_after, lines, anomaly):
    state = await state_after(*lines)
    for width in (80, 90, 120, 200):
        assert f"✓ Raft is safe {anomaly}" in words(drawn(Header, state, width))
    assert anomaly in words(drawn(Header, state, 40))


async def test_a_stale_read_is_named_while_the_other_side_goes_on(state_after):
    state = await state_after(*STALE, "get x @1", ANSWERED)
    assert "stale read" in words(drawn(Header, state, 120))


async def test_a_read_is_not_called_stale_if_its_write_was_lost(state_after):
    write = "isolate 3", "put x 1 @1", ANSWERED, "kill 1", "heal"
    loss = "break log-not-compared", "timeout 3", "step until leader == 3", "get x @3", ANSWERED
    state = await state_after(*write, *loss)
    assert missed_write(state.view.operations[-1], state.view)
    assert "stale read" not in words(drawn(Header, state, 200))


@pytest.mark.parametrize(
    "lines",
    [
        ("get x stale @3",),
        (*STALE, "get x @3"),
        (*RETRY, *RETRY),
        (*LOST_REPLY, "put x 1"),
        (*LOST_WRITE, *RETRY),
        (*LOST_REPLY, *RETRY, "get x"),
        IN_SESSION,
    ],
    ids=[
        "a current answer to a read that may be stale",
        "a new request after a stale read",
        "two equal writes",
        "a retry that waits",
        "a retry of a write that never ran",
        "a new request after a retry",
        "a retry in a session",
    ],
)
async def test_nothing_is_named_unless_the_picture_shows_it(state_after, lines):
    header = words(drawn(Header, await state_after(*lines), 200))
    assert "✓ safe" in header
    assert "stale read" not in header
    assert "ran twice" not in header


@pytest.mark.thorough
@pytest.mark.parametrize("conceal", [False, True], ids=["question", "diagnosis"])
async def test_an_open_question_hides_the_anomaly(conceal):
    scene = "freeze", *ELECTED[2:], *STALE
    step = replace(STEP, scene=scene, leader=1, conceal=conceal, goal=None, task=None)
    async with student_of(replace(LESSON, steps=(step,)), NARROW) as student:
        assert "stale read" not in student.text()
        assert "Raft is safe" not in student.text()
        await student.press("b")
        assert "stale read" in student.text()
