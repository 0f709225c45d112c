"""Runs drawn scripts, and writes the events of each as ``raftviz run --comparable`` does.

    python -m tests.raftviz.lab.drawn_runs FOLDER in-process|processes SEED ...

The folder gets SEED.json with the events, and SEED.txt with the transcript. A script goes on after
a refused command, as in ``raftviz seeds``.
"""

import asyncio
import sys
from dataclasses import replace
from pathlib import Path

from raft.cli.command_line import load_server
from raftviz.lab.backends.launcher import start_launcher
from raftviz.lab.launch.batch import run_batch
from raftviz.script.parser import read_script
from raftviz.script.runner import ScriptRunner, Transcript
from tests.raftviz.lab.drawn_scripts import HIGHEST_SERVER, draw_script

IN_PROCESS, PROCESSES = "in-process", "processes"


def run(options, lines, transcript):
    script = read_script("\n".join(lines).encode(), HIGHEST_SERVER)

    def play(lab):
        return ScriptRunner(lab, script, transcript, searching=True).play()

    launcher = None if options.in_process else start_launcher()
    asyncio.run(run_batch(options, play, launcher))


def main(folder, backend, *seeds):
    load_server()  # once, instead of in each lab's zygote
    for seed in seeds:
        options, lines = draw_script(int(seed))
        options = replace(options, in_process=backend == IN_PROCESS)
        with (
            Path(folder, f"{seed}.txt").open("w", encoding="utf-8") as text,
            Path(folder, f"{seed}.json").open("w", encoding="utf-8") as events,
        ):
            run(options, lines, Transcript(text, events, comparable=True))


if __name__ == "__main__":
    main(*sys.argv[1:])
