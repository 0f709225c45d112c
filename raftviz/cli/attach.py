"""``raftviz attach``, ``watch`` and ``do``: the commands for a lab that is already running."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from raft.system.loop import run_loop
from raft.system.signals import interruptible
from raftviz.api.lab import NOT_FORKING, Answer, Lab, LabError
from raftviz.cli.console import (
    fail,
    failing_on,
    print_error,
    printable_lines,
    progress_bar,
    require_terminal,
)
from raftviz.cli.explorer import appearance_options, overrides
from raftviz.cli.usage import subcommand
from raftviz.environment import start_notice
from raftviz.environment.exit_status import FAILED, PASSED

if TYPE_CHECKING:
    from raftviz.api.client import LabClient

POLL_SECONDS = 0.1
"""Real seconds between two redraws of a fork's progress bar."""
STALL_SECONDS = 1.0
"""Real seconds between two checks for a stall while no event arrives."""
NO_LAB = "no lab accepts connections; start one with raftviz, without --in-process"


def _complete_lab(context: click.Context, parameter: click.Parameter, prefix: str) -> list[str]:
    from raftviz.lab.backends.run_directory import running_labs

    return [name for name in running_labs() if name.startswith(prefix)]


_lab_option = click.option(
    "--lab",
    metavar="NAME",
    help="The lab to use if several are running. Its explorer shows the name in the help (?).",
    shell_complete=_complete_lab,
)


@subcommand("Open the lab in this terminal as well.")
@_lab_option
@appearance_options
@click.pass_context
def attach(context: click.Context, lab: str | None) -> None:
    """Open a running lab in this terminal as well.

    All attached terminals show the same cluster, and each can send commands. The lab keeps running
    when you quit.
    """
    context.exit(_open(lab, watching=False))


@subcommand("Watch the lab read-only, on screen or as plain text.")
@_lab_option
@click.option(
    "--plain", is_flag=True, help="Print plain sentences, at the pace of a screen reader."
)
@appearance_options
@click.pass_context
def watch(context: click.Context, lab: str | None, plain: bool) -> None:
    """Watch a running lab without being able to change it."""
    if not plain:
        context.exit(_open(lab, watching=True))
    with failing_on(LabError):
        run_loop(_watch_plain(_find_socket(lab)))


def _complete_command(context: click.Context, parameter: click.Parameter, prefix: str) -> list[str]:
    from raftviz.commands.language import complete_word

    return complete_word(context.params.get("command") or (), prefix)


@subcommand(
    "Send one command to the lab.",
    ("raftviz do status", "list the roles, terms and logs"),
    ("raftviz do kill leader", "force an election"),
    ("raftviz do 'partition 1 2 | 3 4 5'", "quote | and > for the shell"),
    context_settings={"ignore_unknown_options": True},
)
@click.argument("command", nargs=-1, required=True, shell_complete=_complete_command)
@_lab_option
@click.pass_context
def do(context: click.Context, command: tuple[str, ...], lab: str | None) -> None:
    """Send one command to a running lab and print the answer.

    `raftviz commands` lists the commands.

    Exit status: 0 if the command succeeded, 1 if it was refused, 2 if no lab was found.
    """
    from raftviz.commands.language import try_parse
    from raftviz.commands.typed_conditions import impossible_comparison

    socket, text = _find_socket(lab), " ".join(command)
    if reason := impossible_comparison(try_parse(text)):
        print_error(f"warning: {reason}")
    if is_fork := text.lower().split()[:1] == ["fork"]:
        interruptible()
    answer = run_loop(_send(socket, text, is_fork))
    click.echo(printable_lines(answer.text), err=not answer.ok)
    context.exit(PASSED if answer.ok else FAILED)


def _open(lab: str | None, *, watching: bool) -> int:
    require_terminal("raftviz do COMMAND, or raftviz watch --plain")
    socket = _find_socket(lab)
    start_notice.show()
    from raftviz.api.client import LabClient
    from raftviz.tui import app

    return app.show(LabClient.attach(socket, watching=watching), overrides=overrides())


def _find_socket(name: str | None) -> Path:
    """Return the socket of the named lab, or of the only one. Exit if there is no such lab."""
    from raftviz.lab.backends.run_directory import running_labs

    labs = running_labs()
    if not labs:
        fail(NO_LAB)
    listing = f"running labs: {', '.join(labs)}"
    if name is not None:
        if name not in labs:
            fail(f"there is no lab {name!r}; {listing}")
        return labs[name]
    if len(labs) != 1:
        fail(f"{listing}; choose one with --lab NAME")
    return next(iter(labs.values()))


async def _send(socket: Path, command: str, is_fork: bool) -> Answer:
    """Send a command and return its answer. If the command is a fork, Ctrl-C cancels the fork."""
    from raftviz.api.client import LabClient

    try:
        client = await LabClient.attach(socket)
    except LabError as error:
        return Answer(False, str(error))
    try:
        if not is_fork:
            return await client.command(command)
        pending = asyncio.create_task(client.command(command))
        try:
            await _show_fork_progress(client, pending)
        except asyncio.CancelledError:  # Ctrl-C
            if not (await client.command("fork off")).ok:
                raise
        return await pending
    finally:
        await client.close()


async def _show_fork_progress(client: LabClient, pending: asyncio.Task[Answer]) -> None:
    """Wait for the answer to a fork, with a progress bar once the lab reports progress."""
    while client.forking == NOT_FORKING:
        if (await asyncio.wait({pending}, timeout=POLL_SECONDS))[0]:
            return
    with progress_bar("replaying (Ctrl-C cancels)") as show:
        while not pending.done():
            show(client.forking)
            await asyncio.wait({pending}, timeout=POLL_SECONDS)


async def _watch_plain(socket: Path) -> None:
    from raftviz.api.client import LabClient

    client = await LabClient.attach(socket, watching=True)
    try:
        await narrate(client, click.echo)
    finally:
        await client.close()


async def narrate(lab: Lab, write: Callable[[str], object]) -> None:
    """Write the lab's events as sentences until it ends, no faster than they can be read aloud."""
    from raftviz.diagnosis.stalls.announcer import StallAnnouncer
    from raftviz.diagnosis.stalls.detector import StallDetector
    from raftviz.explain.narrator import WORDS_PER_SECOND, Narrator

    narrator, arrived = Narrator(), asyncio.Event()
    detector, announcer = StallDetector(), StallAnnouncer()
    view = narrator.view

    def next_sentence() -> str | None:
        if not reading.done():
            stall = detector.stall(view, view.clock.now(lab.now()))
            if news := announcer.news(stall, view):
                narrator.interject(news)
        return narrator.next_sentence()

    async def read_events() -> None:
        while events := await lab.next_events():
            for event in events:
                detector.apply(event, view)
                narrator.on_event(event)
            arrived.set()

    reading = asyncio.create_task(read_events())
    reading.add_done_callback(lambda _: arrived.set())
    try:
        while (sentence := next_sentence()) is not None or not reading.done():
            if sentence is None:
                arrived.clear()
                with suppress(TimeoutError):
                    await asyncio.wait_for(arrived.wait(), STALL_SECONDS)
            else:
                write(sentence)
                await asyncio.wait({reading}, timeout=len(sentence.split()) / WORDS_PER_SECOND)
        reading.result()
    finally:
        reading.cancel()
    write("the lab has ended")
