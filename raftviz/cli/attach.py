"""``raftviz attach``, ``watch`` and ``do``: the commands for a laboratory that runs already."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable
from pathlib import Path

import click
from click.shell_completion import CompletionItem

from raft.process.signals import interruptible
from raftviz.api.client import LabClient
from raftviz.api.exit_status import FAILED, UNUSABLE
from raftviz.api.lab import NOT_FORKING, Answer, Lab, LabError
from raftviz.cli.console import has_terminal, print_error, printable_lines, progress_bar
from raftviz.model.explain.narrator import WORDS_PER_SECOND, Narrator


def _complete_lab(context: click.Context, parameter: click.Parameter, begun: str) -> list[str]:
    from raftviz.lab.backends.run_directory import running_labs

    return [name for name in running_labs() if name.startswith(begun)]


_lab_option = click.option(
    "--lab",
    metavar="NAME",
    help="The laboratory's name, if several run: its screen shows it, beside 'raftviz' or with ?.",
    shell_complete=_complete_lab,
)


@click.command()
@_lab_option
@click.pass_context
def attach(context: click.Context, lab: str | None) -> None:
    """Open a laboratory that runs already, on this terminal, too.

    Everybody who has it open sees the same, and all may give commands. It goes on when you leave.
    """
    context.exit(_open(lab, watching=False))


@click.command()
@_lab_option
@click.option(
    "--plain", is_flag=True, help="Tell it in sentences, as fast as a screen reader speaks."
)
@click.pass_context
def watch(context: click.Context, lab: str | None, plain: bool) -> None:
    """Watch a laboratory that runs already, without touching it."""
    if not plain:
        context.exit(_open(lab, watching=True))
    socket = _find(lab)
    context.exit(UNUSABLE if socket is None else asyncio.run(_tell(socket)))


async def _tell(socket: Path) -> int:

    try:
        client = await LabClient.attach(socket, watching=True)
    except LabError as error:
        print_error(str(error))
        return UNUSABLE
    try:
        await narrate(client, click.echo)
    finally:
        await client.close()
    return 0


def _complete_command(
    context: click.Context, parameter: click.Parameter, begun: str
) -> list[CompletionItem]:
    from raftviz.commands.language import complete_word

    typed = context.params.get(parameter.name or "") or ()
    return [CompletionItem(word) for word in complete_word(typed, begun)]


@click.command(context_settings={"ignore_unknown_options": True})
@click.argument("command", nargs=-1, required=True, shell_complete=_complete_command)
@_lab_option
@click.pass_context
def do(context: click.Context, command: tuple[str, ...], lab: str | None) -> None:
    """Give one command to a laboratory that runs already.

    It is one of those that `raftviz commands` lists. The exit status is 0 when it was carried
    out, 1 when it was refused, 2 when there is no laboratory to give it to.
    """
    socket = _find(lab)
    if socket is None:
        context.exit(UNUSABLE)
    answer = ask(socket, " ".join(command))
    click.echo(printable_lines(answer.text), err=not answer.ok)
    context.exit(0 if answer.ok else FAILED)


def _open(lab: str | None, *, watching: bool) -> int:
    if not has_terminal():
        print_error(
            "raftviz draws on a terminal, and there is none; without it: raftviz do COMMAND"
        )
        return UNUSABLE
    socket = _find(lab)
    if socket is None:
        return UNUSABLE
    from raftviz.tui import app

    return app.attach(socket, watching=watching)


def _find(name: str | None) -> Path | None:
    """Return the socket of the laboratory that is meant; if that is not clear, say why: None."""
    from raftviz.lab.backends.run_directory import running_labs

    labs = running_labs()
    if name is not None:
        socket = labs.get(name)
        if socket is None:
            print_error(f"there is no laboratory {name!r}; {_listed(labs)}")
        return socket
    if len(labs) != 1:
        advice = "; say which with --lab NAME" if labs else "; start one with raftviz"
        print_error(f"{_listed(labs)}{advice}")
        return None
    return next(iter(labs.values()))


def _listed(labs: Iterable[str]) -> str:
    names = ", ".join(labs)
    return f"these run: {names}" if names else "no laboratory runs"


LOOK_SECONDS = 0.1
"""How often a person hears how much is done."""


def ask(socket: Path, command: str) -> Answer:
    """Give a command and return its answer. If it begins again from the past, Ctrl-C stops that."""
    is_fork = command.lower().split()[:1] == ["fork"]
    if is_fork:
        interruptible()
    return asyncio.run(_ask(socket, command, is_fork))


async def _ask(socket: Path, command: str, is_fork: bool) -> Answer:
    try:
        client = await LabClient.attach(socket)
    except LabError as error:
        return Answer(False, str(error))
    try:
        if not is_fork:
            return await client.command(command)
        answering = asyncio.create_task(client.command(command))
        try:
            await _watch_fork(client, answering)
        except asyncio.CancelledError:  # Ctrl-C
            if not (await client.command("fork off")).ok:
                raise
        return await answering
    finally:
        await client.close()


async def _watch_fork(client: LabClient, answering: asyncio.Task[Answer]) -> None:
    """Wait for an answer; on a terminal, show how much is done of what takes long."""
    while client.forking == NOT_FORKING:
        if (await asyncio.wait({answering}, timeout=LOOK_SECONDS))[0]:
            return
    with progress_bar("what was happens once more (Ctrl-C stops it)") as show:
        while not answering.done():
            show(client.forking)
            await asyncio.wait({answering}, timeout=LOOK_SECONDS)


async def narrate(lab: Lab, say: Callable[[str], object]) -> None:
    """Tell what happens until the laboratory ends, no faster than it can be read out."""
    narrator, news = Narrator(), asyncio.Event()

    async def listen() -> None:
        while events := await lab.next_events():
            for event in events:
                narrator.on_event(event)
            news.set()

    listening = asyncio.create_task(listen())
    listening.add_done_callback(lambda _: news.set())
    try:
        while (sentence := narrator.next_sentence()) is not None or not listening.done():
            if sentence is None:
                news.clear()
                await news.wait()
            else:
                say(sentence)
                await asyncio.wait({listening}, timeout=len(sentence.split()) / WORDS_PER_SECOND)
        listening.result()
    finally:
        listening.cancel()
    say("the laboratory has ended")
