"""``raftviz``: the explorer, its lessons, and scripts without a screen.

What takes long to load is imported by the command that needs it.
"""

from __future__ import annotations

import asyncio
import os
import shlex
import signal
import sys
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
from click.shell_completion import CompletionItem, get_completion_class

from raft.printable import printable
from raft.process.signals import ended_by
from raftviz import __version__
from raftviz.api.client import LabClient
from raftviz.api.exit_status import ENDED_BY_SIGNAL, FAILED, UNUSABLE
from raftviz.api.flags import lab_options, on_command_line, page_option, resolve_options
from raftviz.api.lab import LabError
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.cli.attach import attach, do, watch
from raftviz.cli.console import has_terminal, print_error, printable_lines
from raftviz.cli.export import compare, export
from raftviz.commands.syntax.reader import MAX_ECHO
from raftviz.model.simulation import SIMULATION_VERSION, version_notice

if TYPE_CHECKING:
    from raftviz.lab.backends.zygote import Zygote
    from raftviz.lesson import Lesson
    from raftviz.script.loader import Script
    from raftviz.script.parser import Line
    from raftviz.script.runner import Transcript
    from raftviz.script.walkthrough import Walkthrough


def _show_version(context: click.Context, parameter: click.Parameter, wanted: bool) -> None:
    if wanted:
        click.echo(f"raftviz {__version__} (simulation {SIMULATION_VERSION})")
        context.exit()


class _Brief(click.Group):
    """Shortens its error messages: they repeat what somebody typed."""

    def make_context(self, *arguments: Any, **options: Any) -> click.Context:
        with _shortened():
            return super().make_context(*arguments, **options)

    def invoke(self, context: click.Context) -> Any:
        with _shortened():
            return super().invoke(context)


@contextmanager
def _shortened() -> Iterator[None]:
    try:
        yield
    except click.UsageError as error:
        raise click.UsageError(printable(error.format_message(), MAX_ECHO), error.ctx) from None


@click.group(
    cls=_Brief,
    invoke_without_command=True,
    context_settings={"help_option_names": ["-h", "--help"]},
)
@click.option(
    "--version",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=_show_version,
    help="Show the version and leave.",
)
@lab_options
@click.pass_context
def main(context: click.Context, /, **given: Any) -> None:
    """See Raft and break it: without a command, a live cluster opens on this terminal.

    All durations are in the cluster's time, which --rate can slow down.
    """
    if context.invoked_subcommand is None:
        context.exit(_explore(resolve_options(on_command_line(context, given), on_screen=True)))


def _complete_lesson(
    context: click.Context, parameter: click.Parameter, begun: str
) -> list[CompletionItem]:
    from raftviz.lesson import names

    return [CompletionItem(name) for name in names() if name.startswith(begun)]


@main.command()
@click.argument("words", nargs=-1, metavar="[new | check] [NAME]", shell_complete=_complete_lesson)
@click.option(
    "--class",
    "in_class",
    is_flag=True,
    help="For a projector: one thing at a time, and no answer before you go on. On another screen "
    "`raftviz attach` shows your notes.",
)
@click.option(
    "--share",
    "address",
    metavar="ADDRESS",
    help="Let a room watch and vote on their own screens, as `raftviz share` does.",
)
@page_option
@lab_options
@click.pass_context
def lesson(
    context: click.Context,
    /,
    words: tuple[str, ...],
    in_class: bool,
    address: str | None,
    page: str | None,
    **given: Any,
) -> None:
    """Open the lesson NAME, or list the lessons.

    It stands beside a live cluster. A NAME that ends in .md is a file of your own: `new mine.md`
    writes one to begin with, and `check mine.md` plays a lesson without you, and says what is wrong
    with it.
    """
    from raftviz.cli.lessons import ON_FILES, print_path
    from raftviz.lesson import LessonError
    from raftviz.lesson.options import with_lesson

    if len(words) == 2 and words[0] in ON_FILES:
        context.exit(ON_FILES[words[0]](words[1]))
    if len(words) > 1:
        raise click.UsageError("one lesson at a time; or new, or check, and a file")
    for name in words:
        settings = on_command_line(context, given)
        options = resolve_options(settings)
        _protect(name, options)
        if options.real_time:
            raise click.UsageError("a lesson lets time stand still, and --real-time does not")
        first = None if address is None else _share(address, page)
        try:
            options, found = with_lesson(options, name, settings.get("rate"))
        except LessonError as error:
            print_error(str(error))
            context.exit(UNUSABLE)
        context.exit(_explore(options, found, in_class=in_class, first=first))
    if address is not None:
        raise click.UsageError("--share wants an address, and then the name of a lesson")
    print_path()


@main.command()
def lessons() -> None:
    """List the lessons in the order to read them, with what you have done of each."""
    from raftviz.cli.lessons import print_path

    print_path()


def _complete_topic(
    context: click.Context, parameter: click.Parameter, begun: str
) -> list[CompletionItem]:
    from raftviz.commands.language import complete_word

    typed = context.params.get(parameter.name or "") or ()
    return [] if typed else [CompletionItem(word) for word in complete_word(["help"], begun)]


@main.command()
@click.argument("topic", nargs=-1, shell_complete=_complete_topic)
@click.option("--markdown", "as_markdown", is_flag=True, help="Print the list as Markdown.")
def commands(topic: tuple[str, ...], as_markdown: bool) -> None:
    """List all commands, or explain one.

    TOPIC is the name of a command, "conditions", or "rules" for those that can be broken.
    """
    from raftviz.commands.language import help_text, is_topic, markdown

    if as_markdown:
        if topic:
            raise click.UsageError("--markdown is for the whole list, without a topic")
        click.echo(markdown())
        return
    wanted = " ".join(topic).lower()
    if not is_topic(wanted):
        raise click.UsageError(help_text(wanted))
    click.echo(help_text(wanted))


@main.command()
@click.argument("shell", type=click.Choice(["bash", "zsh", "fish"]))
def completion(shell: str) -> None:
    """Print what makes a shell complete raftviz.

    Put into its start-up file: in ~/.bashrc  eval "$(raftviz completion bash)", in ~/.zshrc the
    same with zsh, in ~/.config/fish/config.fish  raftviz completion fish | source.
    """
    kind = get_completion_class(shell)
    assert kind is not None
    click.echo(kind(main, {}, "raftviz", "_RAFTVIZ_COMPLETE").source())


def _complete_file(
    context: click.Context, parameter: click.Parameter, begun: str
) -> list[CompletionItem]:
    from raftviz.scenarios import names

    found = [CompletionItem(name) for name in names() if name.startswith(begun)]
    return [*found, CompletionItem(begun, type="file")]


@main.command()
@click.argument("file", required=False, shell_complete=_complete_file)
@click.option(
    "--json",
    "as_json",
    is_flag=True,
    help="Print every event as one line of JSON, and the rest to standard error.",
)
@click.option(
    "--comparable",
    is_flag=True,
    help="As --json, but without process ids and the like: equal for equal --seed, so use diff.",
)
@lab_options
@click.pass_context
def run(
    context: click.Context,
    /,
    file: str | None,
    as_json: bool,
    comparable: bool,
    **given: Any,
) -> None:
    """Play a file of commands, without a screen, or list the scenarios that ship.

    The commands are carried out on real servers. A line of FILE (- is standard input) is a
    command, or `wait` or `expect` with a condition; # begins a comment. Its first line may say
    how it is run, as `#!/usr/bin/env -S raftviz run --servers 7`; options given here go before
    those. FILE may also be the name of a scenario. The exit status is 0 when all expectations
    held, 1 when one did not or a command was refused, 2 when FILE cannot be used.
    """
    from raftviz.script.runner import Transcript

    if file is None:
        _list_scenarios()
        return
    if as_json or comparable:
        transcript = Transcript(sys.stderr, sys.stdout, comparable)
    else:
        transcript = Transcript(sys.stdout)
    context.exit(_run(context, given, file, transcript))


@main.command()
@click.argument("file", required=False, shell_complete=_complete_file)
@lab_options
@click.pass_context
def play(context: click.Context, /, file: str | None, **given: Any) -> None:
    """Tell a script as a story in the explorer, one key a line, or list the scenarios that ship.

    The comments in FILE are captions. All else is as with `raftviz run`.
    """
    if file is None:
        _list_scenarios()
        return
    script = _load_script(context, given, file, on_screen=True)
    from raftviz.script.walkthrough import parse_walkthrough

    context.exit(_explore(script.options, parse_walkthrough(script.text, script.lines)))


@main.command()
@click.argument("folder", type=click.Path(file_okay=False, path_type=Path), metavar="DIR")
@click.pass_context
def page(context: click.Context, /, folder: Path) -> None:
    """Write a web page with the explorer, all lessons and all stories.

    Whoever opens it needs a browser, and nothing else: any static host can serve DIR. To make it
    takes the extra `page`, which fetches Python for browsers once. An address may say what to open,
    as ?lesson=figure-8, ?play=split-vote or ?seed=7&servers=3.
    """
    from raftviz.web.build import BuildError, build

    try:
        build(folder)
    except OSError as error:
        print_error(f"{printable(str(error.filename or folder), MAX_ECHO)}: {error.strerror}")
        context.exit(FAILED)
    except BuildError as error:
        click.echo(printable_lines(str(error)), err=True)
        context.exit(FAILED)
    click.echo(f"to look at it: python3 -m http.server --directory {shlex.quote(str(folder))}")


def _read_seeds(context: click.Context, parameter: click.Parameter, text: str) -> range:
    from argparse import ArgumentTypeError

    from raft.cli.sim import read_seeds

    try:
        return read_seeds(text)
    except ArgumentTypeError as error:
        raise click.BadParameter(str(error), context, parameter) from None


def _read_rule(context: click.Context, parameter: click.Parameter, text: str | None) -> str | None:
    from raftviz.commands.rules import rule_names

    if text is None or text in rule_names():
        return text
    reason = f"there is no rule {text!r}; `raftviz commands rules` lists them"
    raise click.BadParameter(reason, context, parameter)


@main.command()
@click.argument("seeds", default="1..100", callback=_read_seeds)
@click.option("--jobs", type=click.IntRange(1), default=1, metavar="NUMBER", help="Processes (1).")
@click.option(
    "--break",
    "broken",
    callback=_read_rule,
    metavar="RULE",
    help="Let all servers break a rule of Raft, to see it caught.",
)
@click.pass_context
def seeds(context: click.Context, /, seeds: range, jobs: int, broken: str | None) -> None:
    """Run whole clusters under random faults and load, and judge them.

    Each of SEEDS (17, or 1..1000) stands for the servers' settings, the clients and all faults.
    When the faults are over, the cluster must recover. The promises of Raft are checked after
    every event, and in the end whether the answers that clients got are linearizable. A seed that
    fails is shrunk, and printed as a scenario that `raftviz run` plays. All else goes to standard
    error. The exit status is 0 when nothing is wrong, 1 when a seed failed, 3 when not all seeds
    were judged.
    """
    from raftviz.cli.seeds import run_seeds

    context.exit(run_seeds(seeds, jobs, broken))


@main.command()
@click.argument("name", required=False)
@click.option("--trials", type=click.IntRange(1), metavar="NUMBER", help="Trials of each point.")
@click.option(
    "--jobs", type=click.IntRange(1), metavar="NUMBER", help="Processes (one for each core)."
)
@click.option(
    "--line", type=click.IntRange(1), metavar="NUMBER", help="Only this line of the figure."
)
@click.option("--processes", is_flag=True, help="Give each server a process, which takes longer.")
@click.option(
    "--csv",
    "table_file",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Keep every trial in this file; the same command then goes on where it ended.",
)
@click.option(
    "--svg",
    "picture",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Draw the curves into this file.",
)
@click.pass_context
def experiment(context: click.Context, /, name: str | None, **given: Any) -> None:
    """Measure something over many trials, or list what can be measured.

    Each trial is a cluster of its own, in one process and in its own time. NAME may be a file of
    your own: the README says how to write one.
    """
    from raftviz.cli import experiments

    if name is None:
        experiments.show_experiments()
    else:
        context.exit(experiments.experiment(name, **given))


@main.command()
@click.argument("address", default="")
@page_option
@lab_options
@click.pass_context
def share(context: click.Context, /, address: str, page: str | None, **given: Any) -> None:
    """Open the explorer, and show it to a room.

    Whoever opens the link, or scans its code, sees your screen on their own, and votes when a
    lesson asks something. ADDRESS is where others find this machine, for example 192.168.1.20, and
    a port if you like: 192.168.1.20:8000. Without it, only this machine can open the link.
    """
    options = resolve_options(on_command_line(context, given), on_screen=True)
    context.exit(_explore(options, first=_share(address, page)))


def _share(address: str, page: str | None) -> Trusted[str]:
    """Return the command that shows the screen to a room."""
    from raftviz.commands.language import Share

    return Trusted(str(Share(address, os.fsencode(page or ""))))


@main.command()
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option(
    "--in-process",
    is_flag=True,
    help="When you begin again from a moment, run all servers in one process.",
)
@click.pass_context
def replay(context: click.Context, /, file: Path, in_process: bool) -> None:
    """Look at what `--record FILE` has written: any moment of it, forwards and backwards."""
    if not has_terminal():
        print_error("raftviz draws on a terminal, and there is none")
        context.exit(UNUSABLE)
    from raftviz.lab.launch.playback import RecordedLab
    from raftviz.tui import app

    context.exit(app.show(RecordedLab.open(file, in_process=in_process)))


for _command in (export, compare, attach, watch, do):
    main.add_command(_command)


def _list_scenarios() -> None:
    from raftviz.scenarios import names, title

    for known in names():
        click.echo(f"{known:<28} {title(known)}")


def _explore(
    options: LabOptions,
    lesson: Lesson | Walkthrough | None = None,
    *,
    in_class: bool = False,
    first: Trusted[str] | None = None,
) -> int:
    if not has_terminal():
        print_error("raftviz draws on a terminal, and there is none; without it: raftviz run FILE")
        return UNUSABLE
    from raftviz.tui import app

    if options.in_process:
        from raftviz.lab.launch.embedded import EmbeddedLab

        return app.run(options, lesson, EmbeddedLab().start, in_class=in_class, first=first)
    try:
        from raftviz.lab.__main__ import run_forked

        start = partial(LabClient.spawn, forked=run_forked)
        return app.run(options, lesson, start, in_class=in_class, first=first)
    finally:
        _remove_what_is_left()


def _remove_what_is_left() -> None:
    """Remove the files of a laboratory that was killed. The next one may be long in coming."""
    from raftviz.lab.backends.run_directory import remove_stale

    remove_stale()


def _run(context: click.Context, given: dict[str, Any], file: str, transcript: Transcript) -> int:
    script = _load_script(context, given, file)
    if notice := version_notice(script.options.simulation, "this script"):
        print_error(notice)
    try:
        return _play(script.options, script.lines, transcript)
    except LabError as error:
        print_error(str(error))
        return FAILED
    finally:
        _remove_what_is_left()


def _load_script(
    context: click.Context, given: dict[str, Any], file: str, *, on_screen: bool = False
) -> Script:
    """Load a script, or report why it cannot be used and exit."""
    from raftviz.script.loader import load_script
    from raftviz.script.parser import ScriptError

    try:
        script = load_script(file, on_command_line(context, given), on_screen=on_screen)
    except OSError as error:
        print_error(f"{printable(file, MAX_ECHO)}: {error.strerror}")
        context.exit(UNUSABLE)
    except ScriptError as error:
        click.echo(error.format("standard input" if file == "-" else file), err=True)
        context.exit(UNUSABLE)
    _protect(file, script.options)
    return script


def _protect(file: str, options: LabOptions) -> None:
    """Refuse to record into the script or lesson that is about to be played."""
    with suppress(OSError):
        if options.record is not None and options.record.value.samefile(file):
            raise click.UsageError(f"--record would overwrite {file}; name another file")


def _play(options: LabOptions, lines: list[Line], transcript: Transcript) -> int:
    if options.in_process:
        return asyncio.run(_play_here(options, lines, transcript))
    from raftviz.lab.backends.zygote import Zygote

    with closing(Zygote.start()) as forks:  # before there is an event loop
        return asyncio.run(_play_here(options, lines, transcript, forks))


async def _play_here(
    options: LabOptions,
    lines: list[Line],
    transcript: Transcript,
    forks: Zygote | None = None,
) -> int:
    """Play a script and return the exit status; after a signal everything is in order, too."""
    from raftviz.lab.launch.batch import run_batch
    from raftviz.script.runner import ScriptRunner

    play = asyncio.create_task(
        run_batch(options, lambda lab: ScriptRunner(lab, lines, transcript).play(), forks)
    )
    heard: list[signal.Signals] = []

    def end(number: signal.Signals) -> None:
        heard.append(number)
        if len(heard) == 1:  # a second time would disturb the cleaning up
            play.cancel()

    with ExitStack() as signals:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signals.enter_context(ended_by([number], partial(end, number)))
        await asyncio.wait({play})
    return ENDED_BY_SIGNAL + heard[0] if play.cancelled() else play.result()
