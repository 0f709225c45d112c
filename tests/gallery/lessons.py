"""Plays a lesson to its end by keys and prints it: ``python -m tests.gallery.lessons NAME``."""

import argparse
import asyncio
import sys
from pathlib import Path
from string import ascii_uppercase

from raftviz.lesson import LessonError, load
from raftviz.tui.output.screenshot import png_of, svg_of
from raftviz.tui.widgets.caption import CaptionLine
from tests.gallery.student import student_of


def arguments():
    parser = argparse.ArgumentParser(prog="python -m tests.gallery.lessons")
    add = parser.add_argument
    add("name", help="a built-in lesson, or a file that ends in .md")
    add("--size", default="80x24", help="default: 80x24")
    add("--step", type=int, action="append", help="play only this step; may be repeated")
    add("--png", type=Path, metavar="DIR", help="also save each whole screen as a picture")
    add("--full", action="store_true", help="print the whole screen on every page")
    add("--wrong", action="store_true", help="give wrong answers, which take more room")
    add("--blind", action="store_true", help="print only each question and its last picture")
    return parser


class Transcript:
    """Prints what the student sees, and collects the problems."""

    def __init__(self, student, given):
        self.student, self.given = student, given
        self.problems = []

    async def play_step(self, number):
        student = self.student
        step = student.run.step
        print(f"\n{'=' * 12} step {number}: {step.title}")
        if (question := step.question) is not None:
            await self.read(f"{number}-question", whole=-1)
            await student.answer(int(not question.answer) if self.given.wrong else question.answer)
            if student.run.asks:
                self.problems.append(f"step {number}: its letter did not answer the question")
        if step.goal is not None:
            await self.read(f"{number}-task", whole=None if question else -1)
            print(f"--- typed: {' · '.join(step.solution)}")
            if not await student.solve(after_line=self.print_caption):
                self.problems.append(f"step {number}: the solution did not reach the goal")
                await self.read(f"{number}-STUCK", whole=-1)
                await student.press("n")
        await student.reveal()
        if step.has_prediction:
            await self.read(f"{number}-verdict", whole=0)
            if not step.explanation:
                return
            await student.press("n")
        await self.read(f"{number}-explanation", whole=None if step.has_prediction else 0)

    def print_caption(self, line):
        """Print the caption that the student reads on the way to the goal."""
        if not self.student.is_decided:
            print(f"--- caption after `{line}`: {self.caption()}")

    def caption(self):
        panel = self.student.app.screen.query_one(CaptionLine)
        return self.student.text(panel.region).strip() if panel.display else ""

    async def read(self, name, whole):
        """Print each page of the box. The page with index ``whole`` has the whole screen."""
        student = self.student
        pages = [
            (box, student.text(), self.given.png and svg_of(student.app))
            async for box in student.pages()
        ]
        self.check_caption(name)
        for index, (box, screen, svg) in enumerate(pages):
            is_whole = self.given.full or whole in (index, index - len(pages))
            print(f"--- {name}, page {index + 1} of {len(pages)}")
            print(screen if is_whole else box)
            if svg and is_whole:
                stem = f"{Path(self.given.name).stem}-{self.given.size}-{name}-{index + 1}"
                (self.given.png / f"{stem}.png").write_bytes(png_of(svg, 1))

    def check_caption(self, name):
        """Note a problem if the caption on the screen is not a whole sentence."""
        caption = self.caption()
        if caption and ("…" in caption or not caption.endswith(".")):
            self.problems.append(f"{name}: the caption is cut off: {caption}")


class BlindTranscript(Transcript):
    """Prints each question with the picture at its goal, and nothing that names the answer."""

    async def play_step(self, number):
        student = self.student
        step = student.run.step
        if step.question is not None:
            await self.read(f"{number}-question", whole=None)
            await student.answer(0)
        if step.goal is not None and not await student.solve():
            self.problems.append(f"step {number}: the solution did not reach the goal")
        if step.question is not None:
            order = "prediction" if step.has_prediction else "verdict at once"
            print(f"\n{'=' * 12} {student.run.lesson.name} {number} ({order})")
            print(step.narrative, step.question.text, sep="\n")
            for letter, choice in zip(ascii_uppercase, step.question.choices, strict=False):
                print(f"  {letter}  {choice}")
            print(self.picture())
        while not student.navigator.guide.flow.view(student.run).is_last:
            await student.press("n")
        await self.read(f"{number}-explanation", whole=None)

    def picture(self):
        """Return the screen without the lesson's box and the footer."""
        box = self.student.panel.region
        rows = self.student.text().splitlines()
        beside = [row[box.right :] for row in rows[box.y : box.bottom] if row[box.right :]]
        return "\n".join([*rows[: box.y], *beside, *rows[box.bottom : -1]])

    async def read(self, name, whole):
        async for _ in self.student.pages():
            pass


async def play(given):
    """Play the lesson, and return its problems."""
    lesson = load(given.name)
    if given.png:
        given.png.mkdir(parents=True, exist_ok=True)
    async with student_of(lesson, tuple(map(int, given.size.split("x")))) as student:
        student.app.state.animation.enabled = False
        transcript = (BlindTranscript if given.blind else Transcript)(student, given)
        for number in given.step or range(1, len(lesson.steps) + 1):
            if given.step:
                await student.press("j", *str(number), "enter")
            assert student.run.index + 1 == number, f"step {number} did not open:\n{student.text()}"
            await transcript.play_step(number)
            await student.press("n")
        if not given.step:
            await transcript.read("end", whole=None)
        return transcript.problems


if __name__ == "__main__":
    try:
        sys.exit("\n".join(asyncio.run(play(arguments().parse_args()))) or None)
    except LessonError as error:
        sys.exit(str(error))
