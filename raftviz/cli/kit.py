"""``raftviz kit``."""

from __future__ import annotations

import os
from importlib.resources import files
from pathlib import Path

import click

from raft.printable import printable
from raft.system.shell import python_command, quote_path
from raftviz.cli.console import fail
from raftviz.cli.usage import subcommand
from raftviz.commands.syntax.reader import MAX_ECHO
from raftviz.environment.outputs import create_all

_EXPLORE = "raftviz --servers 3 --maelstrom --program"

NEXT_COMMANDS = {
    "python": (f'{_EXPLORE} "all={python_command()} server.py"',),
    "go": ("go build -o server .", f"{_EXPLORE} all=./server"),
}
"""For each folder of ``raftviz/kits/``, the commands that run its skeleton."""


@subcommand(
    "Write a starter kit for your own Raft server.",
    ("raftviz kit python my-raft", "start a server in Python"),
    ("raftviz kit go my-raft", "start one in Go"),
)
@click.argument("language", type=click.Choice(list(NEXT_COMMANDS)), metavar="LANGUAGE")
@click.argument("folder", type=click.Path(file_okay=False, path_type=Path), metavar="DIR")
def kit(language: str, folder: Path) -> None:
    """Write a starter kit, and a skeleton of a server that uses it, into DIR.

    LANGUAGE is python or go. A kit is one file without dependencies. It provides messages, timers,
    seeded randomness, durable storage and state reports, so that you write only Raft. The server
    runs in raftviz and under Maelstrom. No existing file is replaced.
    """
    contents = {folder / name: content for name, content in kit_files(language).items()}
    for path in contents:
        if os.path.lexists(path):
            fail(f"{_shown(path)} already exists; move it, or name another directory")
    try:
        folder.mkdir(parents=True, exist_ok=True)
        create_all(contents)
        for path, content in contents.items():
            if content.startswith(b"#!"):  # Maelstrom's --bin takes an executable, not a command
                mode = path.stat().st_mode
                path.chmod(mode | (mode & 0o444) >> 2)
            click.echo(f"wrote {_shown(path)}")
    except OSError as error:
        fail(f"{_shown(error.filename or folder)}: {error.strerror or error}")
    click.echo("to run it:")
    if not folder.samefile("."):
        click.echo(f"  cd {printable(quote_path(str(folder)))}")
    for command in NEXT_COMMANDS[language]:
        click.echo(f"  {command}")


def kit_files(language: str) -> dict[str, bytes]:
    """Return the contents of a kit's files, by the names under which they are written."""
    found = sorted((files("raftviz.kits") / language).iterdir(), key=lambda file: file.name)
    return {file.name.removesuffix(".in"): file.read_bytes() for file in found if file.is_file()}


def _shown(path: Path | str) -> str:
    return printable(str(path), MAX_ECHO)
