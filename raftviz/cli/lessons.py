"""What ``raftviz lessons``, ``raftviz lesson new`` and ``raftviz lesson check`` do."""

from __future__ import annotations

import shutil
import sys
from collections.abc import Callable, Mapping

import click

from raft.printable import printable
from raftviz.api.exit_status import FAILED, UNUSABLE
from raftviz.lesson.lesson import LessonError, Step
from raftviz.lesson.library import SUFFIX, folder, load, outlines
from raftviz.lesson.progress import ProgressStore
from raftviz.model.simulation import version_notice


def print_path() -> None:
    """List the lessons in their order: place, name, topic, time, what is done of it, title.

    On a terminal each has one row, and the last one says how to open one.
    """
    progress, on_terminal = ProgressStore(), sys.stdout.isatty()
    width = shutil.get_terminal_size().columns if on_terminal else None
    for one in outlines():
        minutes = f"{one.minutes} min" if one.minutes else ""
        place = f"{one.place or '':>2}  {one.name:<16} {one.topic:<10} {minutes:>6}"
        row = f"{place}  {progress.load(one.name).mark(one.steps):<5} {one.title}"
        click.echo(row if width is None or len(row) <= width else f"{row[: width - 1]}…")
    if on_terminal:
        click.echo("\nraftviz lesson NAME opens one, where you left it.")


def write(name: str) -> int:
    """Write a lesson to begin with, the example of lessons/README.md; return the exit status."""
    file = name if name.endswith(SUFFIX) else name + SUFFIX
    text = (folder() / "README.md").read_text(encoding="utf-8")
    example = text.partition("````markdown\n")[2].partition("````")[0]
    try:
        with open(file, "x", encoding="utf-8") as stream:
            stream.write(example)
    except OSError as error:
        click.echo(f"{printable(file)}: {error.strerror}", err=True)
        return UNUSABLE
    shown = printable(file)
    click.echo(f"{shown} is a lesson of one step. Change it, then: raftviz lesson {shown}")
    return 0


def check(name: str) -> int:
    """Play a lesson by itself, and say what is wrong with each step.

    Returns the exit status: 0 if nothing is, 1 if something is, 2 for a file that is no lesson.
    """
    from raftviz.lesson.rehearsal import rehearse

    def hear(step: Step, problem: str | None) -> None:
        place = f"line {step.line}: {printable(step.title)}"
        click.echo(f"✗ {place}: {printable(problem)}" if problem else f"✓ {place}")

    try:
        lesson = load(name)
        if notice := version_notice(lesson.simulation, "this lesson"):
            click.echo(notice, err=True)
        return 0 if rehearse(lesson, hear) else FAILED
    except LessonError as error:
        click.echo(printable(str(error)), err=True)
        return UNUSABLE


ON_FILES: Mapping[str, Callable[[str], int]] = {"new": write, "check": check}
"""What can be done with a lesson's file instead of reading it, by its word."""
