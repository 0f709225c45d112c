"""``raftviz export``."""

from __future__ import annotations

import asyncio
import shutil
import sys
from collections.abc import Callable, Iterable, Iterator
from itertools import chain
from pathlib import Path
from tempfile import TemporaryFile, gettempdir

import click

from raftviz.api.flags import ValueType
from raftviz.api.lab import LabError, RecordingError
from raftviz.cli.console import failing_on, naming_file, print_error, printable_lines, progress_bar
from raftviz.cli.page import build_page
from raftviz.cli.usage import subcommand
from raftviz.commands.settings import DURATION_SYNTAX
from raftviz.environment.exit_status import UNUSABLE
from raftviz.model.events import Event, LabStarted
from raftviz.model.text.events import clock_text


def _json(file: Path) -> Iterator[str]:
    from raftviz.model.text.json import event_json
    from raftviz.model.view import ClusterView
    from raftviz.recording.chapters import open_recording, recorded_events

    view = ClusterView()
    for event in recorded_events(open_recording(file)):
        view.apply(event)
        yield event_json(event, view.broken)


def last_cluster_events(file: Path) -> Iterator[Event]:
    from raftviz.recording.chapters import last_cluster, open_recording, recorded_events

    return recorded_events(last_cluster(open_recording(file)))


def _shiviz(file: Path) -> Iterator[str]:
    from raftviz.export.shiviz import shiviz_log

    return shiviz_log(last_cluster_events(file))


def _perfetto(file: Path) -> Iterator[str]:
    from raftviz.export.perfetto import perfetto_trace

    return perfetto_trace(last_cluster_events(file))


def _scenario(file: Path) -> Iterator[str]:
    from raftviz.export.scenario import scenario

    yield from scenario(last_cluster_events(file))
    try:
        _verify(last_cluster_events(file))
    except LabError as error:  # the commands are still worth having
        print_error(f"warning: the scenario gives another run: {error}")


def _verify(events: Iterable[Event]) -> None:
    """Check that a recorded cluster replays exactly, before it is exported as something to run.

    Raises LabError if the replay diverges. A run that used ``--program`` is not checked.
    """
    from raftviz.lab.launch.batch import verify
    from raftviz.recording.replay_plan import ReplayPlan

    events = iter(events)
    first = next(events, None)
    if first is None or not isinstance(first.what, LabStarted) or first.what.programs:
        return  # a recording never starts a program
    plan = ReplayPlan.of(chain([first], events))
    with progress_bar("checking the replay") as show:
        asyncio.run(verify(plan, show))


_WHOLE_RUN: dict[str, Callable[[Path], Iterator[str]]] = {
    "json": _json,
    "shiviz": _shiviz,
    "perfetto": _perfetto,
    "scenario": _scenario,
}
"""The text formats that cover the whole run, each with the function that yields its lines."""
_ONE_MOMENT = ("svg", "png", "lesson")
_PAGE = "page"


@subcommand(
    "Convert a recording to JSON, a trace, a script or an image.",
    ("raftviz export a.raftviz --to scenario > a.txt", "a script"),
    ("raftviz export a.raftviz --to svg --at 2s > a.svg", "a screenshot"),
)
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option(
    "--to",
    "target",
    type=click.Choice([*_WHOLE_RUN, *_ONE_MOMENT, _PAGE]),
    metavar="FORMAT",
    required=True,
    help="One of the formats above.",
)
@click.option(
    "--at",
    type=ValueType(DURATION_SYNTAX),
    metavar="TIME",
    help="For svg, png and lesson: the moment in simulated time.  [default: the end]",
)
@click.option(
    "--output",
    type=click.Path(writable=True, path_type=Path),
    metavar="FILE",
    help="Where to write the result.  [default: standard output]",
)
def export(file: Path, target: str, at: float | None, output: Path | None) -> None:
    """Convert a recording to another format.

    FILE was written by --record. If it holds several clusters, json covers all of them and the
    other formats cover the last one.

    \b
      json      one line per event
      shiviz    a log with vector clocks, for ShiViz
      perfetto  a trace for Perfetto
      scenario  a script for `raftviz run` that repeats the run
      svg, png  a screenshot
      lesson    a lesson that opens at one moment of the run
      page      a website that shows the run; needs --output DIR
    """  # noqa: D301 - click needs a real backspace character to keep the line breaks
    if at is not None and target not in _ONE_MOMENT:
        raise click.UsageError(f"--at applies to svg, png and lesson, not to {target}")
    if target == _PAGE:
        if output is None or output.is_file():
            raise click.UsageError(f"--to {_PAGE} needs a folder: --output DIR")
        _page(file, output)
        return
    if output is not None and output.is_dir():
        raise click.UsageError(f"--output {output} is a folder")
    if output is not None and output.exists() and output.samefile(file):
        raise click.UsageError("--output is the recording itself")
    with failing_on(LabError, RecordingError):
        if target == "png":
            _write_bytes(_png(_screenshot(file, at)), output)
        elif target == "svg":
            _write([_screenshot(file, at)], output)
        else:
            _write(_lesson(file, at) if target == "lesson" else _WHOLE_RUN[target](file), output)


def _png(svg: str) -> bytes:
    """Render a screenshot as PNG, or say how to install the extra for that and exit."""
    from raftviz.environment.extras import missing_extra
    from raftviz.tui.output.screenshot import ScreenshotError, png_of

    try:
        return png_of(svg)
    except ScreenshotError:
        click.echo(printable_lines(missing_extra("png", "Exporting a PNG")), err=True)
        raise click.exceptions.Exit(UNUSABLE) from None


def _page(file: Path, folder: Path) -> None:
    from raftviz.recording.chapters import open_recording

    with failing_on(LabError, OSError):
        open_recording(file)  # refuse a damaged recording before the slow build
    build_page(folder, file, UNUSABLE)


def _lesson(file: Path, at: float | None) -> Iterator[str]:
    from raftviz.export.lesson import lesson

    events = list(last_cluster_events(file))
    end = events[-1].virtual_time
    if at is not None and at > end:
        raise RecordingError(f"it ends at {clock_text(end)}")
    scene = [event for event in events if at is None or event.virtual_time <= at]
    lines = list(lesson(scene))
    _verify(scene)
    return iter(lines)


def _screenshot(file: Path, at: float | None) -> str:
    from raftviz.recording.chapters import open_recording, past_at
    from raftviz.tui.app import draw

    return asyncio.run(draw(*past_at(open_recording(file), at)))


def _write(lines: Iterable[str], output: Path | None) -> None:
    if output is None:
        sys.stdout.writelines(f"{line}\n" for line in lines)
        return
    # Producing the lines can fail midway, and then the output file must keep its content.
    with naming_file(gettempdir()), TemporaryFile("w+", encoding="utf-8", newline="\n") as staged:
        staged.writelines(f"{line}\n" for line in lines)
        staged.seek(0)
        with naming_file(output), output.open("w", encoding="utf-8", newline="\n") as file:
            shutil.copyfileobj(staged, file)


def _write_bytes(data: bytes, output: Path | None) -> None:
    if output is not None:
        with naming_file(output):
            output.write_bytes(data)
    elif sys.stdout.isatty():
        raise click.UsageError("refusing to write an image to a terminal; use --output FILE")
    else:
        sys.stdout.buffer.write(data)
