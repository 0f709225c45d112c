"""How many minutes each built-in lesson takes, and which of its steps would hold a student up.

Run it with `python -m tests.bench.lessons [--frames DIR] [NAME...]`; a lesson takes a minute or
two, and four run at once. On server processes and 80×24 cells, at the lesson's own rate, a student
turns the pages, answers each question, types the solution's commands, steps with `.`, and otherwise
waits. The minutes are the measured time from each step's first action to its goal, plus reading at
150 words per minute, 20 s per question and 10 s per command. A run of `.` is one command.

The student makes no mistakes, reads no hints, and types without delay. A step is flagged if it
misses its goal, takes over 30 s, needs over five presses of `.`, or shows a notice or an error.
"""

import argparse
import asyncio
import time
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from textual.events import Paste

from raftviz.api.flags import resolve_options
from raftviz.commands.language import parse
from raftviz.commands.scripts import Expect, Until, Wait
from raftviz.commands.time import Freeze, Rate, RunUntil, StepCommand, StepUntil, Thaw
from raftviz.lesson import load, outlines
from raftviz.lesson.library import with_lesson
from raftviz.model.conditions.condition import Condition
from tests.bench.machine import describe
from tests.bench.watch import watched
from tests.raftviz.tui.harness import text_of

AT_ONCE = 4
WORDS_PER_MINUTE, QUESTION_SECONDS, COMMAND_SECONDS = 150, 20, 10
LONG_WAIT, MANY_PRESSES = 30, 5
MAX_WAIT, MAX_PRESSES = 90, 30
"""The real seconds, and the presses of `.`, after which the student gives a step up."""
FRAME_INTERVAL = 5
"""The real seconds between the frames that are kept of a wait."""


@dataclass
class Played:
    """What a step cost the student."""

    id: str
    seconds: float = 0.0
    commands: int = 0
    presses: int = 0
    problems: set[str] = field(default_factory=set)
    frames: list[str] = field(default_factory=list)

    @property
    def flags(self):
        slow = [f"takes {self.seconds:.0f} s"] if self.seconds > LONG_WAIT else []
        tedious = [f"needs {self.presses} presses"] if self.presses > MANY_PRESSES else []
        return [*sorted(self.problems), *slow, *tedious]


class Student:
    """Plays the step that the explorer shows."""

    def __init__(self, pilot, step):
        self.pilot, self.step, self.played = pilot, step, Played(step.id)
        self.app, self.state = pilot.app, pilot.app.state
        self.navigator = pilot.app.panels.lesson
        self.run = self.navigator.run

    async def play(self):
        await self.app.until(lambda _: self.run.step is self.step and self.is_set_up())
        await self.read("opening")
        if question := self.step.question:
            await self.pilot.press("abcdefgh"[question.answer])
            await self.read("answered")
        began = time.monotonic()
        try:
            async with asyncio.timeout(MAX_WAIT):
                await (self.watch() if self.step.plays else self.solve())
        except TimeoutError:
            self.played.problems.add("misses its goal")
        self.played.seconds = time.monotonic() - began
        await self.read("end")
        if self.run.shows_result:
            await self.pilot.press("n")
            await self.read("verdict")
        if not self.run.explains:
            self.skip_step()
            return self.played
        if self.step.has_prediction and self.step.explanation:
            await self.pilot.press("n")  # leaves the verdict
            await self.read("explanation")
        await self.pilot.press("n")
        return self.played

    def skip_step(self):
        """Open the following step, if there is one. At an open task, `n` plays the solution."""
        self.played.problems.add("is skipped")
        following = self.run.index + 1
        if following < len(self.navigator.lesson.steps):
            self.navigator.open_step(following)

    def is_set_up(self):
        return not any(
            worker.group == "scene" and not worker.is_finished for worker in self.app.workers
        )

    async def read(self, label):
        await self.turn_pages(label)
        self.note_problems()

    async def turn_pages(self, label):
        """Turn to the last page, and keep a frame of each."""
        while True:
            await asyncio.sleep(0.2)  # for the next frame
            self.keep_frame(label)
            pages, page = self.navigator.current_page(self.navigator.sheet)
            if page + 1 == len(pages.pages):
                return
            await self.pilot.press("n")

    async def watch(self):
        await self.until(lambda: all(worker.group != "play" for worker in self.app.workers))

    async def solve(self):
        awaits_reply = True
        for line, following in zip(self.step.solution, [*self.step.solution, ""][1:], strict=True):
            match parse(line):
                case Freeze():  # a solution freezes time to go on without a client's reply
                    awaits_reply = False
                case Thaw() | Rate():
                    await self.resume()
                case RunUntil(condition):
                    await self.resume()
                    await self.until_holds(condition)
                case Expect(condition):
                    await self.until_holds(condition)
                case Wait(seconds):
                    await self.until_holds(f"time >= {self.state.view.time + seconds}")
                case Until(moment):
                    await self.until_holds(f"time >= {moment}")
                case StepCommand() | StepUntil():
                    await self.step_to_goal()
                case _:
                    await self.type(line)
                    if awaits_reply and not (following and isinstance(parse(following), Until)):
                        await self.until(lambda: self.run.goal_met or self.is_answered())
        await self.until(lambda: self.run.explains or self.run.shows_result)

    async def type(self, line):
        self.played.commands += 1
        self.state.prompt.last_command = None
        self.app.post_message(Paste(f"{line}\n"))
        await self.until(lambda: self.state.prompt.last_command)

    async def resume(self):
        if self.state.frozen and not self.run.goal_met:
            self.played.commands += 1
            await self.pilot.press("space")
            await self.until(lambda: self.run.goal_met or not self.state.frozen)

    async def step_to_goal(self):
        """Press `.` until the goal is reached. No built-in solution goes on after stepping."""
        self.played.commands += not self.run.goal_met
        while not self.run.goal_met and self.played.presses < MAX_PRESSES:
            self.played.presses += 1
            self.state.prompt.last_command = None
            await self.pilot.press(".")
            await self.until(self.is_answered)

    def is_answered(self):
        """Return whether the screen shows the last command's answer and all of its events."""
        answer = self.state.prompt.last_command and self.state.prompt.last_command.answer
        return answer and self.state.view.sequence >= answer.sequence

    async def until_holds(self, text):
        condition = Condition(text)
        await self.until(lambda: self.run.goal_met or condition.holds(self.state.view))

    async def until(self, condition):
        next_frame = time.monotonic() + FRAME_INTERVAL
        while not condition():
            await asyncio.sleep(0.05)
            self.note_problems()
            if self.run.lost:
                raise TimeoutError  # no wait would be long enough
            if time.monotonic() > next_frame:
                next_frame += FRAME_INTERVAL
                self.keep_frame("waiting")

    def note_problems(self):
        notice, error = self.run.notice, self.navigator.error
        problem = f"shows {notice.kind.name}: {notice.problem}" if notice else error
        if problem and problem not in self.played.problems:
            self.played.problems.add(problem)
            self.keep_frame("problem")

    def keep_frame(self, label):
        lines = (line.rstrip() for line in text_of(self.pilot).splitlines())
        self.played.frames.append("\n".join((f"=== {self.step.id}: {label}", *lines, "")))


async def play(options, lesson):
    async with watched(options, lesson) as (app, pilot):
        await app.until(lambda _: app.panels.lesson.run and app.panels.lesson.run.ready)
        return [await Student(pilot, step).play() for step in lesson.steps]


def measure(name):
    options, lesson = with_lesson(resolve_options({}, on_screen=True), load(name))
    return lesson, asyncio.run(play(options, lesson))


def words_of(lesson):
    texts = list(lesson.summary)
    for step in lesson.steps:
        texts += step.narrative, step.task or "", step.explanation
        if question := step.question:
            texts += question.text, *question.choices, question.why
    return len(" ".join(texts).split())


def report(lesson, steps):
    parts = {
        "playing": sum(timing.seconds for timing in steps) / 60,
        "reading": words_of(lesson) / WORDS_PER_MINUTE,
        "questions": sum(bool(lesson_step.question) for lesson_step in lesson.steps)
        * QUESTION_SECONDS
        / 60,
        "commands": sum(timing.commands for timing in steps) * COMMAND_SECONDS / 60,
    }
    print(
        f"{lesson.name:16} stated {lesson.minutes:2}  measured {sum(parts.values()):4.1f} =",
        " + ".join(f"{minutes:4.1f} {name}" for name, minutes in parts.items()),
        f" longest step {max(timing.seconds for timing in steps):2.0f} s",
        flush=True,
    )
    for number, step in enumerate(steps, 1):
        for flag in step.flags:
            print(f"    step {number} ({step.id}) {flag}", flush=True)


def main():
    known = [outline.name for outline in outlines() if outline.name != "challenges"]
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("names", nargs="*", metavar="NAME", help="default: all but the challenges")
    parser.add_argument("--frames", type=Path, metavar="DIR", help="keep text frames in DIR")
    arguments = parser.parse_args()
    if unknown := [name for name in arguments.names if name not in known]:
        parser.error(f"cannot play {', '.join(unknown)}; choose from {', '.join(known)}")
    if arguments.frames:
        arguments.frames.mkdir(parents=True, exist_ok=True)
    print(describe(), flush=True)
    with ProcessPoolExecutor(AT_ONCE) as pool:
        for lesson, steps in pool.map(measure, arguments.names or known):
            report(lesson, steps)
            if arguments.frames:
                frames = "".join(frame for step in steps for frame in step.frames)
                (arguments.frames / f"{lesson.name}.txt").write_text(frames, encoding="utf-8")


if __name__ == "__main__":
    main()
