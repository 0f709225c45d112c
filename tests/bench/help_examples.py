"""The time of each example in `--help`. It must end within a minute, or state its minutes.

    python -m tests.bench.help_examples [TEXT] [--stated] [--go-lab DIR]

This runs the examples that contain TEXT, in order and in one folder. Those that state their minutes
run only with --stated, and those of a Go lab only with --go-lab. ./raft is a Python Raft.
"""

from __future__ import annotations

import argparse
import os
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from raft.cli import certs
from raftviz.cli.main import main as raftviz
from tests.bench.check import children_cpu_seconds
from tests.bench.machine import describe
from tests.programs import kv_raft
from tests.support.paths import ROOT

MAX_SECONDS = 60
STATED_MINUTES = re.compile(r"#.*\d min")
GO_LAB = "6.5840/src/raft1"
NEEDS_A_USER = re.compile(
    r"""
      ^raftviz\s+(\#|--|do\ |share\ |replay\ |play\ \w)
    | ^raftviz\ lesson\ (?!new|check)
    | ^raftviz\ quiz\ (?!.*--(sheet|assign))
    | --open | http\.server
    | completion\ (zsh|fish)
    """,
    re.VERBOSE,
)
"""The examples that need a terminal, a running explorer or another shell, or that serve."""

HAND_INS = shlex.quote(str(ROOT / "tests/compatibility/golden/hand-ins"))
CREATE_INPUTS = f"""
printf 'wait settled\\nkill leader\\nwait 3s\\n' > test.txt
raftviz run test.txt --seed 1 --in-process --record a.raftviz
raftviz run test.txt --seed 2 --in-process --record b.raftviz
printf '1 1 2\\n1 1\\n1 1 3\\n' > exam.txt
mkdir course
raftviz lesson new course/ours.md
cp {HAND_INS}/2/own.md x.md
cp -r {HAND_INS}/1/inbox inbox
python -m zipfile -c submissions.zip inbox
"""


def examples() -> Iterator[str]:
    """Yield the examples, except for that of `raft new-cluster`, which ends in a server."""
    context = click.Context(raftviz)
    commands = [raftviz.get_command(context, name) for name in raftviz.list_commands(context)]
    for command in (raftviz, *commands):
        if command and command.epilog:
            yield from command.epilog.splitlines()
    yield from re.findall(r"^  (raft .*)", certs.EPILOG, re.MULTILINE)


def shell(script: str, folder: str) -> int:
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    return subprocess.run(
        ["bash", "-ec", script],
        cwd=folder,
        env={**os.environ, "PATH": path, "XDG_DATA_HOME": folder},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=False,
    ).returncode


def measure(example: str, folder: str, go_lab: Path | None) -> float:
    """Run an example, print its row, and return its real time."""
    shell("rm -rf my-raft", folder)  # two examples create it
    script = example.replace("./raft", shlex.quote(kv_raft()))
    if go_lab:
        script = script.replace(GO_LAB, shlex.quote(str(go_lab.resolve())))
    began = time.monotonic()
    cpu_before = children_cpu_seconds()
    status = shell(script, folder)
    seconds = time.monotonic() - began
    cpu_seconds = children_cpu_seconds() - cpu_before
    print(f"{seconds:6.1f} s, CPU {cpu_seconds:6.1f} s, status {status}  {example}", flush=True)
    return seconds


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("text", nargs="?", default="")
    parser.add_argument("--stated", action="store_true")
    parser.add_argument("--go-lab", type=Path, metavar="DIR")
    options = parser.parse_args()
    print(describe())
    unstated = {}
    with TemporaryDirectory() as folder:
        if shell(CREATE_INPUTS, folder):
            sys.exit("the examples' input files could not be created")
        for example in examples():
            lacks_lab = GO_LAB in example and not options.go_lab
            if options.text not in example or NEEDS_A_USER.search(example) or lacks_lab:
                continue
            if not STATED_MINUTES.search(example):
                unstated[example] = measure(example, folder, options.go_lab)
            elif options.stated:
                measure(example, folder, options.go_lab)
    if unstated:
        longest = max(unstated, key=unstated.__getitem__)
        print(f"the longest that states no time, with {unstated[longest]:.0f} s: {longest}")
        if unstated[longest] > MAX_SECONDS:
            sys.exit(1)


if __name__ == "__main__":
    main()
