"""What ``raftviz experiment`` does."""

from __future__ import annotations

import math
import os
import signal
import sys
from dataclasses import replace
from pathlib import Path

import click

from raft.printable import printable
from raft.testing.sim.campaign import CHUNK, Ending, campaign
from raftviz.api.exit_status import ENDED_BY_SIGNAL, FAILED, UNUSABLE
from raftviz.api.lab import LabError
from raftviz.experiments.chart import Chart, svg, text_chart
from raftviz.experiments.experiment import Experiment, load, names
from raftviz.experiments.report import chart, table
from raftviz.experiments.results_file import ResultsFile
from raftviz.experiments.spreadsheet import CsvError
from raftviz.experiments.trials import Results, TrialJob
from raftviz.lesson.lesson import LessonError
from raftviz.model.simulation import version_notice

INTERRUPTED = ENDED_BY_SIGNAL + signal.SIGINT


def show_experiments() -> None:
    """List the experiments that come with the program."""
    for name in names():
        click.echo(f"{name:<16} {load(name).title}")


def experiment(
    name: str,
    trials: int | None,
    jobs: int | None,
    line: int | None,
    table_file: Path | None,
    picture: Path | None,
    processes: bool,
) -> int:
    """Make an experiment, show what came of it, and return the exit status."""
    try:
        whole = load(name)
        found = whole if line is None else _only(whole, line)
    except LessonError as error:
        click.echo(printable(str(error)), err=True)
        return UNUSABLE
    if picture is not None and any(_is_same(picture, one) for one in (table_file, Path(name))):
        click.echo(
            printable(f"--svg {picture} would overwrite an input; name another file"), err=True
        )
        return UNUSABLE
    order = TrialJob(whole, in_process=not processes)
    try:
        kept = None if table_file is None else _resume(table_file, order)
    except (OSError, CsvError) as error:
        reason = error.strerror if isinstance(error, OSError) else error
        click.echo(printable(f"{table_file}: {reason}"), err=True)
        return UNUSABLE
    order = replace(order, experiment=found, known=kept.known if kept else {})
    count = (trials or found.trials) * len(found.series)

    def tell(results: Results) -> None:
        if kept is not None:
            kept.add(results)
        if sys.stderr.isatty():
            bar = "█" * (30 * len(results.trials) // count)
            click.echo(f"\r{bar:<30} {len(results.trials)} of {count} trials", nl=False, err=True)

    jobs = jobs or min(os.cpu_count() or 1, math.ceil(count / CHUNK))
    try:
        result = campaign(order, range(count), jobs, tell)
    except (LabError, OSError) as error:
        click.echo(f"\n{printable(_in_words(error))}", err=True)
        return FAILED
    if sys.stderr.isatty():
        click.echo(err=True)
    drawn = chart(found, result.summary)
    _show(found, result.summary, drawn)
    try:
        if picture is not None:
            picture.write_text(svg(drawn), encoding="utf-8")
    except OSError as error:
        click.echo(printable(_in_words(error)), err=True)
        return FAILED
    if result.ending is not Ending.DONE:
        again = "; the same command goes on from here" if table_file else ""
        click.echo(f"not all trials were made{again}", err=True)
        return INTERRUPTED
    return 0


def _is_same(file: Path, other: Path | None) -> bool:
    """Return whether two paths name one file, which need not exist yet."""
    return other is not None and os.path.realpath(file) == os.path.realpath(other)


def _resume(file: Path, order: TrialJob) -> ResultsFile:
    """Open the CSV file, and warn of trials from another simulation version."""
    results = ResultsFile(file, order)
    for version in sorted(results.versions):
        if notice := version_notice(version, f"a trial in {file}"):
            click.echo(printable(f"{notice}; name another file to measure all anew"), err=True)
    return results


def _show(found: Experiment, results: Results, drawn: Chart) -> None:
    for row in (found.title, *table(found, results), "", *text_chart(drawn)):
        click.echo(row)
    if given_up := sum(trial.value == math.inf for trial in results.trials):
        click.echo(f"{given_up} trials were given up")
    if found.assumed:
        click.echo(click.wrap_text(f"Assumed: {found.assumed}"))


def _in_words(error: Exception) -> str:
    if isinstance(error, OSError) and error.strerror:
        return f"{error.filename or 'a file'}: {error.strerror}"
    return str(error)


def _only(found: Experiment, line: int) -> Experiment:
    """Return the experiment with one of its lines, which count from 1."""
    lines = list(dict.fromkeys(series.line for series in found.series))
    if line > len(lines):
        raise LessonError(found.name, 1, f"there is no line {line}", f"it has {len(lines)}")
    series = tuple(series for series in found.series if series.line == lines[line - 1])
    return replace(found, series=series)
