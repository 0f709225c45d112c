"""Prints a sheet for ``raftviz quiz``, or its key. Only the teacher learns the seed."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from textwrap import fill

import click

from raftviz.cli.console import fail, print_error
from raftviz.exam import sheet_list
from raftviz.exam.questions import GENERATOR_VERSION, ExamQuestion
from raftviz.exam.sheet import answer_key, question_sheet

MIN_SECRET_SEED = 10**12
"""A student can try all smaller seeds, until one gives the sheet's questions."""


@dataclass(frozen=True, slots=True)
class ExamSheet:
    """The questions of a sheet, and the flags that chose them."""

    questions: Sequence[ExamQuestion]
    seed: int
    lessons: tuple[str, ...] | None
    kinds: tuple[str, ...] | None

    @property
    def key_command(self) -> str:
        flags = f"--seed {self.seed} --questions {len(self.questions)}"
        if self.lessons is not None:
            flags += f" --about {','.join(self.lessons)}"
        if self.kinds:
            flags += f" --kinds {','.join(self.kinds)}"
        return f"raftviz quiz {flags} --key"

    def title(self, *, states_seed: bool) -> str:
        title = sheet_list.sheet_name(self.key_command)
        if states_seed:
            title += f", seed {self.seed}"
        title += f", generator v{GENERATOR_VERSION}"
        if self.lessons is not None:
            title += "\n" + fill(f"About {', '.join(self.lessons)}")
        if self.kinds:
            title += f"\nKinds: {', '.join(self.kinds)}"
        return title


def print_key(sheet: ExamSheet) -> None:
    """Print the answers, for the teacher."""
    click.echo("\n".join(answer_key(sheet.questions, sheet.title(states_seed=True))))


def print_sheet(sheet: ExamSheet) -> None:
    """Print the questions, and give the teacher the command for the key."""
    remarks = _remember(sheet)
    if sheet.seed < MIN_SECRET_SEED:
        remarks.append("warning: students can guess so short a seed; for an exam, omit --seed")
    remarks.append(f"for the answers (keep this from the students): {sheet.key_command}")
    click.echo("\n".join(question_sheet(sheet.questions, sheet.title(states_seed=False))))
    if not _errors_go_into_sheet():
        for remark in remarks:
            print_error(remark)


def _remember(sheet: ExamSheet) -> list[str]:
    """Add a sheet to the teacher's list, and return any warning. Exit if its key would be lost."""
    try:
        sheet_list.remember(sheet.key_command)
    except OSError as error:
        problem = f"cannot add the sheet to {sheet_list.list_path()}: {error.strerror}"
        if _errors_go_into_sheet():
            fail(f"{problem}; omit 2>&1 to see the command for its key")
        return [f"warning: {problem}; write down the command for its key"]
    return []


def _errors_go_into_sheet() -> bool:
    """Return whether standard error is the file or the pipe of the sheet, as after ``2>&1``."""
    try:
        return not sys.stdout.isatty() and os.path.sameopenfile(
            sys.stdout.fileno(), sys.stderr.fileno()
        )
    except OSError:  # a stream is no file
        return False
