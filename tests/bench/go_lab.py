"""The processor time of saved scripts of a Go lab, as a ratio to another checkout.

    python -m tests.bench.go_lab DIR CHECKOUT [--scripts 10] [--rounds 3]

DIR is the folder of a finished raft.go. The scripts are the whole runs of the first seeds, as
CHECKOUT draws them. Each checkout plays them as `raftviz seeds` does, without a transcript. The
time includes the servers, but neither the build nor the start of Python. The checkouts run at the
same time, so that whatever else the machine does hits both. An untimed round compares their events.
"""

from __future__ import annotations

import argparse
import gc
import hashlib
import io
import json
import os
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from raft.core.messages import ServerId
from raft.system import shell
from raftviz.api.trust import Trusted
from raftviz.golab.build import build_lab
from raftviz.model.events import Program
from raftviz.model.text.json import event_json
from raftviz.script.parser import read_script
from raftviz.script.runner import Transcript
from raftviz.seeds.run import SeedJob, play
from tests.bench.machine import describe

HERE = Path(__file__).parents[2]
UNCOMPARED_FIELDS = {
    "LabStarted": ("programs", "version"),
    "CommandGiven": ("answer",),
    "OperationReturned": ("detail",),
}
"""For a type of event, the fields that name the binary or the release, or are mere wording."""


@dataclass(frozen=True)
class EventTexts(Transcript):
    """A transcript that keeps a comparable text of each event."""

    texts: list[str] = field(default_factory=list)

    def write_event(self, event, view):
        record = json.loads(event_json(event, comparable=True))
        fields = record["event"]
        for name in UNCOMPARED_FIELDS.get(fields["type"], ()):
            del fields[name]
        self.texts.append(json.dumps(record))


def job_for(lab: Path) -> SeedJob:
    built = build_lab(lab, lambda step: None)
    program = Program(ServerId(0), shell.join([str(built.binary)]))
    settings = {"programs": Trusted((program,)), "maelstrom": True, **built.findings.settings}
    return SeedJob(settings=settings, stalls=True, elects=True)


def draw(job: SeedJob, scripts: dict[int, Path]) -> None:
    """Run each seed, and save its commands."""
    for seed, file in scripts.items():
        file.write_text("\n".join(job.run(seed).plan.commands()))


def play_script(job: SeedJob, seed: int, file: Path, transcript: Transcript | None = None) -> None:
    options = job.plan(seed).options
    play(options, read_script(file.read_bytes(), options.servers), transcript)


def measure(job: SeedJob, scripts: dict[int, Path]) -> dict[str, float]:
    """Return the processor seconds of the lab, and of its servers."""
    gc.set_threshold(10_000)  # as the `raftviz` command does
    before = os.times()
    for seed, file in scripts.items():
        play_script(job, seed, file)
    user, system, children_user, children_system, _ = (
        end - start for start, end in zip(before, os.times(), strict=True)
    )
    return {"lab": user + system, "servers": children_user + children_system}


def digests(job: SeedJob, scripts: dict[int, Path]) -> list[str]:
    """Return a digest of the events of each script."""
    found = []
    for seed, file in scripts.items():
        events = EventTexts(io.StringIO())
        play_script(job, seed, file, events)
        found.append(hashlib.sha256("\n".join(events.texts).encode()).hexdigest())
    return found


TASKS = {task.__name__: task for task in (draw, measure, digests)}


def run_in(checkout: Path, task: str, folder: str):
    """Return the result of a task with the packages of ``checkout``, which may lack this file."""
    done = subprocess.run(
        [sys.executable, "-P", __file__, *sys.argv[1:], "--child", task, folder],
        env={**os.environ, "PYTHONPATH": str(checkout.resolve())},
        stdout=subprocess.PIPE,
        check=True,
    )
    return json.loads(done.stdout)


def compare(other: Path, rounds: int, folder: str) -> None:
    def run_in_both(task: str) -> list:
        with ThreadPoolExecutor() as pool:
            return list(pool.map(lambda checkout: run_in(checkout, task, folder), (HERE, other)))

    run_in(other, "draw", folder)
    totals = {HERE: 0.0, other: 0.0}
    for _ in range(rounds):
        for checkout, used in zip(totals, run_in_both("measure"), strict=True):
            totals[checkout] += sum(used.values())
            print(f"{checkout}: lab {used['lab']:.1f} s, servers {used['servers']:.1f} s")
    print(f"{totals[HERE] / totals[other]:.2f} times the processor time")
    are_same = [ours == theirs for ours, theirs in zip(*run_in_both("digests"), strict=True)]
    print(f"{sum(are_same)} of {len(are_same)} scripts have the same events")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("lab", type=Path, metavar="DIR")
    parser.add_argument("other", type=Path, metavar="CHECKOUT")
    parser.add_argument("--scripts", type=int, default=10)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--child", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.child:
        task, folder = options.child
        scripts = {seed: Path(folder, f"{seed}.txt") for seed in range(1, options.scripts + 1)}
        print(json.dumps(TASKS[task](job_for(options.lab), scripts)))
        return
    print(describe())
    with tempfile.TemporaryDirectory() as folder:
        compare(options.other, options.rounds, folder)


if __name__ == "__main__":
    main()
