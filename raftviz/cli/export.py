"""``raftviz export`` and ``raftviz compare``."""

from __future__ import annotations

import shlex
import shutil
import sys
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from itertools import chain
from pathlib import Path
from tempfile import TemporaryDirectory, TemporaryFile

import click

from raft.printable import printable
from raft.process.signals import interruptible
from raftviz.api.exit_status import FAILED, UNUSABLE
from raftviz.api.flags import parsed_with, program_option
from raftviz.api.lab import LabError, RecordingError
from raftviz.api.trust import Trusted
from raftviz.cli.console import progress_bar
from raftviz.commands.syntax.reader import DURATION, read_duration
from raftviz.model.events import Event, Program
from raftviz.model.text.events import clock_text

_file = click.Path(exists=True, dir_okay=False, path_type=Path)


def _json(file: Path) -> Iterator[str]:
    from raftviz.model.text.json import event_json
    from raftviz.model.view import ClusterView
    from raftviz.recording.chapters import open_recording, recorded_events

    view = ClusterView()
    for event in recorded_events(open_recording(file)):
        view.apply(event)
        yield event_json(event, view.broken)


def _last(file: Path) -> Iterator[Event]:
    from raftviz.recording.chapters import last_cluster, open_recording, recorded_events

    return recorded_events(last_cluster(open_recording(file)))


def _shiviz(file: Path) -> Iterator[str]:
    from raftviz.export.shiviz import shiviz_log

    return shiviz_log(_last(file))


def _perfetto(file: Path) -> Iterator[str]:
    from raftviz.export.perfetto import perfetto_trace

    return perfetto_trace(_last(file))


def _scenario(file: Path) -> Iterator[str]:
    from raftviz.export.scenario import scenario

    yield from scenario(_last(file))
    try:
        _verify(_last(file))
    except LabError as error:  # the commands are still worth having
        click.echo(f"warning: the scenario gives another run: {printable(str(error))}", err=True)


def _verify(events: Iterable[Event]) -> None:
    """Replay a cluster that an export will run again. Raises LabError if the replay diverges."""
    import asyncio

    from raftviz.lab.launch.batch import verify
    from raftviz.model.events import LabStarted
    from raftviz.recording.replay_plan import ReplayPlan

    events = iter(events)
    first = next(events, None)
    if first is None or not isinstance(first.what, LabStarted) or first.what.programs:
        return  # a recording never starts a program
    past = ReplayPlan.of(chain([first], events))
    with progress_bar("checking the replay") as show:
        asyncio.run(verify(past, show))


FORMS: dict[str, Callable[[Path], Iterator[str]]] = {
    "json": _json,
    "shiviz": _shiviz,
    "perfetto": _perfetto,
    "scenario": _scenario,
}
PICTURES = ("svg", "png")
OF_A_MOMENT = (*PICTURES, "lesson")
PAGE = "page"


@click.command()
@click.argument("file", type=_file)
@click.option(
    "--to",
    "form",
    type=click.Choice([*FORMS, *OF_A_MOMENT, PAGE]),
    required=True,
    help="json: every event as a line. shiviz, perfetto: for these programs. scenario: a script "
    "for `raftviz run`. svg, png: a picture. lesson: a lesson that opens at that moment. "
    "page: a web page that shows the run; --output is its folder.",
)
@click.option(
    "--at",
    callback=parsed_with(DURATION, read_duration),
    metavar="TIME",
    help="The moment of the picture or the lesson, in the cluster's time (the end).",
)
@click.option(
    "--output",
    type=click.Path(writable=True, path_type=Path),
    metavar="FILE",
    help="Where to write it (standard output).",
)
@click.pass_context
def export(
    context: click.Context, file: Path, form: str, at: float | None, output: Path | None
) -> None:
    """Hand a recording on to other programs.

    FILE is what `--record FILE` has written. If several clusters followed each other in it, only
    json tells of all; else the last one counts.
    """
    if at is not None and form not in OF_A_MOMENT:
        raise click.UsageError(f"--at is the moment of a picture or a lesson, not of {form}")
    if form == PAGE:
        if output is None or output.is_file():
            raise click.UsageError(f"--to {PAGE} needs a folder: --output DIR")
        context.exit(_page(file, output))
    if output is not None and output.is_dir():
        raise click.UsageError(f"--output {printable(str(output))} is a folder")
    from raftviz.tui.output.screenshot import ScreenshotError, png_of

    if output is not None and output.exists() and output.samefile(file):
        raise click.UsageError("--output is the recording itself")
    try:
        if form == "png":
            _write_bytes(png_of(_picture(file, at)), output)
        elif form == "svg":
            _write([_picture(file, at)], output)
        else:
            _write(_lesson(file, at) if form == "lesson" else FORMS[form](file), output)
    except (LabError, RecordingError, ScreenshotError) as error:
        click.echo(printable(str(error)), err=True)
        context.exit(UNUSABLE)


def _page(file: Path, folder: Path) -> int:
    """Write a web page that opens with the run; return the exit status."""
    from raftviz.recording.chapters import open_recording
    from raftviz.web.build import BuildError, build

    try:
        open_recording(file)
        build(folder, file)
    except (LabError, BuildError, OSError) as error:
        click.echo(printable(str(error)), err=True)
        return UNUSABLE
    click.echo(f"to look at it: python3 -m http.server --directory {shlex.quote(str(folder))}")
    return 0


def _lesson(file: Path, at: float | None) -> Iterator[str]:
    from raftviz.export.lesson import lesson

    events = list(_last(file))
    end = events[-1].virtual_time
    if at is not None and at > end:
        raise RecordingError(f"it ends at {clock_text(end)}")
    scene = [event for event in events if at is None or event.virtual_time <= at]
    lines = list(lesson(scene))
    _verify(scene)
    return iter(lines)


def _picture(file: Path, at: float | None) -> str:
    import asyncio

    from raftviz.recording.chapters import open_recording, past_at
    from raftviz.tui.app import draw

    return asyncio.run(draw(*past_at(open_recording(file), at)))


@click.command()
@click.argument("one", type=_file, metavar="A")
@click.argument("other", type=_file, metavar="[B]", required=False)
@click.option(
    "--if",
    "change",
    metavar="CHANGE",
    help="In place of B: what A would have been if one thing had been otherwise. Like "
    "'without kill leader', 'plus 1.5s kill 2', 'with pre-vote' or 'with broken vote-twice'.",
)
@click.option(
    "--record",
    type=click.Path(dir_okay=False, writable=True, path_type=Path),
    metavar="FILE",
    help="Keep that run, for `raftviz replay`.",
)
@program_option
@click.pass_context
def compare(
    context: click.Context,
    one: Path,
    other: Path | None,
    change: str | None,
    record: Path | None,
    programs: Trusted[tuple[Program, ...]] | None,
) -> None:
    """Say where two runs part, and what came of each.

    A and B are recordings, or what `raftviz run --comparable` has printed. The exit status is 0
    if both tell the same as far as they go, 1 if not, 2 if one of them cannot be read,
    or if --if cannot reproduce A.
    """
    if (other is None) == (change is None):
        raise click.UsageError("compare A with another run B, or with itself: --if CHANGE")
    if record is not None and (change is None or (record.exists() and record.samefile(one))):
        raise click.UsageError("--record is for what --if leads to, in a file of its own")
    if programs is not None and change is None:
        raise click.UsageError("--program is for the run that --if makes")
    interruptible()  # or Ctrl-C would leave the folder behind
    with TemporaryDirectory(prefix="raftviz-compare-") as scratch:
        name = one.name
        if change is not None:
            # Both sides are replays by this release, so that they differ only by the change.
            recording, one = one, Path(scratch) / "unchanged"
            other = record or Path(scratch) / "changed"
            try:
                _change(recording, change, Trusted(other), Trusted(one), programs)
            except (LabError, RecordingError, ValueError) as error:
                click.echo(printable(str(error)), err=True)
                context.exit(UNUSABLE)
            except OSError as error:  # status 1 would say that the runs differ
                click.echo(printable(f"{error.filename or other}: {error.strerror}"), err=True)
                context.exit(UNUSABLE)
        assert other is not None
        _compare(context, one, other, (name, other.name if change is None else change))


def _change(
    file: Path,
    change: str,
    result: Trusted[Path],
    unchanged: Trusted[Path],
    programs: Trusted[tuple[Program, ...]] | None,
) -> None:
    """Replay a recorded run into ``unchanged``, and then with a change into ``result``.

    Raises LabError (also if the first replay diverges), RecordingError and ValueError.
    """
    import asyncio

    from raftviz.commands.language import CommandError, Fork, parse
    from raftviz.lab.launch.batch import run_batch, verify
    from raftviz.recording.replay_plan import ReplayPlan

    try:
        fork = parse(f"fork now {change}")
    except CommandError as error:
        raise ValueError(f"--if: {error.reason}") from None
    if not isinstance(fork, Fork) or not fork.change:
        raise ValueError("--if: say what is otherwise, as in 'without kill leader'")
    recorded = ReplayPlan.of(_events(file))
    if recorded.programs and programs is None:
        raise RecordingError(
            f"{file} was recorded with --program, and a file never starts a program: "
            "name it with --program SERVER=COMMAND"
        )
    options = replace(recorded.options, in_process=programs is None, programs=programs)
    past = replace(recorded, options=options).changed(fork)
    options = replace(past.options, record=result)
    with progress_bar("the unchanged run") as show:
        asyncio.run(verify(past.baseline or past, show, unchanged))
    with progress_bar("the changed run") as show:
        asyncio.run(run_batch(options, _nothing, past=past, progress=show))


async def _nothing(lab: object) -> None:
    """Do nothing more with it."""


def _compare(context: click.Context, one: Path, other: Path, names: tuple[str, str]) -> None:
    from raftviz.export.comparison import ComparedRun
    from raftviz.export.comparison import compare as compared

    names = ("A", "B") if names[0] == names[1] else names
    try:
        runs = [
            ComparedRun(printable(name), _events(file))
            for name, file in zip(names, (one, other), strict=True)
        ]
        is_same, lines = compared(*runs)
    except (LabError, RecordingError) as error:
        click.echo(printable(str(error)), err=True)
        context.exit(UNUSABLE)
    for line in lines:
        click.echo(line)
    context.exit(0 if is_same else FAILED)


def _events(file: Path) -> Iterator[Event]:
    """Yield what happened in the last cluster of a recording, or of lines of JSON."""
    from raftviz.export.json_events import is_json_events, open_json_events

    return open_json_events(file) if is_json_events(file) else _last(file)


def _write(lines: Iterable[str], output: Path | None) -> None:
    if output is None:
        sys.stdout.writelines(f"{line}\n" for line in lines)
        return
    # The file stays as it was if the recording turns out to be of no use.
    with TemporaryFile("w+", encoding="utf-8") as made:
        made.writelines(f"{line}\n" for line in lines)
        made.seek(0)
        with output.open("w", encoding="utf-8") as file:
            shutil.copyfileobj(made, file)


def _write_bytes(data: bytes, output: Path | None) -> None:
    if output is not None:
        output.write_bytes(data)
    elif sys.stdout.isatty():
        raise click.UsageError("a terminal cannot show that: --output FILE")
    else:
        sys.stdout.buffer.write(data)
