"""The frame rate, garbage collection between frames, and the measured rate of time."""

import gc
import math
import weakref

import pytest

from raftviz.tui.output.frame_rate import (
    MAX_TICKS,
    FrameRate,
    ReachedRate,
    enable_young_collections,
    sweep,
)


def test_the_pace_gives_way_to_a_busy_processor_and_comes_back() -> None:
    now, spent = 0.0, 0.0
    pace = FrameRate(clock=lambda: now, cost=lambda: spent)
    assert all(pace.tick() for _ in range(10))
    assert sum(pace.tick(covered=True) for _ in range(10 * MAX_TICKS)) == 10
    assert sum(pace.tick(is_slow=True) for _ in range(10)) == 5
    for _ in range(10):
        now, spent = now + 1.1, spent + 0.9
        pace.tick()
    assert sum(pace.tick() for _ in range(10 * MAX_TICKS)) == 10
    for _ in range(10):
        now, spent = now + 1.1, spent + 0.1
        pace.tick()
    assert all(pace.tick() for _ in range(10))


@pytest.mark.thorough
def test_new_garbage_goes_at_once_and_old_garbage_in_the_end(monkeypatch) -> None:
    class Circle:
        def __init__(self) -> None:
            self.me = self

    monkeypatch.setattr("raftviz.tui.output.frame_rate.SWEEPS", 3)
    monkeypatch.setattr("raftviz.tui.output.frame_rate.FEW_OBJECTS", 0)
    gc.collect()
    kept = Circle()
    new, old = weakref.ref(Circle()), weakref.ref(kept)
    sweep()
    assert new() is None
    del kept
    monkeypatch.setattr("raftviz.tui.output.frame_rate.FEW_OBJECTS", math.inf)  # an idle screen
    for _ in range(3):
        sweep()
    assert old() is None


def test_allocating_much_starts_no_full_collection() -> None:
    generations = set()
    thresholds = gc.get_threshold()
    gc.collect()
    gc.set_threshold(1000, 10, 10)
    enable_young_collections()
    gc.callbacks.append(lambda phase, info: generations.add(info["generation"]))
    try:
        kept = [[] for _ in range(len(gc.get_objects()) + 300_000)]
    finally:
        gc.callbacks.pop()
        gc.set_threshold(*thresholds)
    del kept
    assert generations == {0, 1}


def test_a_rate_that_is_not_reached_is_shown() -> None:
    now = 10.0
    rate = ReachedRate(clock=lambda: now)
    assert rate.measure(1.0, 100.0) is None
    now += 2.0
    assert rate.measure(1.0, 101.9) is None, "nearly"
    now += 2.0
    assert rate.measure(1.0, 102.4) == 0.25
    assert rate.measure(math.inf, 102.4) is None, "not known yet"
    now += 2.0
    assert rate.measure(math.inf, 127.1) == 12.0
