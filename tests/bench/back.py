"""The real time from a press of back in a lesson to its picture, at 120×30.

    python -m tests.bench.back

It plays each core lesson in class to its end, and then goes back to its start. The servers run in
this process, and the explorer draws without a terminal.
"""

import time
from statistics import median

from raftviz.lesson import load
from tests.journeys.audience import audience_of_lesson
from tests.journeys.test_back_in_lessons import CLASSROOM, press
from tests.journeys.test_next_in_lessons import CORE


def real_time():
    return time.clock_gettime(time.CLOCK_MONOTONIC)  # the recorder replaces the usual clocks


def seconds_of_presses(name):
    with audience_of_lesson(CLASSROOM, load(name), in_class=True) as audience:
        audience.state.animation.enabled = False
        presses = 0
        while not audience.lesson.is_finished:
            press(audience, "n")
            presses += 1
        for _ in range(presses):
            pressed = real_time()
            audience.press("N")
            yield real_time() - pressed


if __name__ == "__main__":
    seconds = [each for name in CORE for each in seconds_of_presses(name)]
    print(f"{len(seconds)} presses: median {median(seconds):.3f} s, at most {max(seconds):.3f} s")
