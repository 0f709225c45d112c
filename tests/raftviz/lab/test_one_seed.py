"""One seed and one script give one run: in any interpreter, with processes and without.

``python -m tests.raftviz.lab.test_one_seed FOLDER SEED ...`` checks any seeds, and keeps the events
and the transcripts of their runs in the folder.
"""

import os
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import pytest

from raftviz.commands.hosts import DISK_WORDS, FILES
from raftviz.commands.language import TABLE, parse, verb
from raftviz.commands.syntax.spec import Scope
from raftviz.export.comparison import ComparedRun, compare
from raftviz.model.events import LabStarted
from raftviz.model.text.json_reader import event_of
from tests.raftviz.lab.drawn_runs import IN_PROCESS, PROCESSES
from tests.raftviz.lab.drawn_scripts import draw_script
from tests.support import sample
from tests.support.paths import ROOT


class Interpreter(NamedTuple):
    """An interpreter that runs all scripts, one after another."""

    backend: str
    hash_seed: int

    def __str__(self):
        return f"{self.backend}-{self.hash_seed}"

    def start(self, folder, seeds):
        output = folder / str(self)
        output.mkdir(parents=True, exist_ok=True)
        module = "tests.raftviz.lab.drawn_runs"
        return subprocess.Popen(
            [sys.executable, "-m", module, output, self.backend, *map(str, seeds)],
            cwd=ROOT,
            env=os.environ | {"PYTHONHASHSEED": str(self.hash_seed)},
        )

    def output(self, folder, seed):
        return (folder / str(self) / f"{seed}.json").read_text(encoding="utf-8")


REFERENCE = Interpreter(IN_PROCESS, hash_seed=1)
OTHERS = Interpreter(IN_PROCESS, hash_seed=2), Interpreter(PROCESSES, hash_seed=3)


def differences(folder, seeds):
    """Run the scripts in all interpreters, and return a report on each run that differs."""
    running = [interpreter.start(folder, seeds) for interpreter in (REFERENCE, *OTHERS)]
    statuses = [process.wait() for process in running]
    assert not any(statuses)
    return [
        f"seed {seed}, {REFERENCE} (A) and {other} (B):\n{report}"
        for seed in seeds
        for other in OTHERS
        if (report := difference(REFERENCE.output(folder, seed), other.output(folder, seed)))
    ]


def difference(output, other_output):
    """Return what ``raftviz compare`` says of the first cluster that differs, or "".

    Unlike that command, this does not accept a run that ends before the other.
    """
    assert output
    if output == other_output:
        return ""
    clusters, other_clusters = clusters_in(output), clusters_in(other_output)
    for events, other_events in zip(clusters, other_clusters, strict=False):
        is_same, report = compare(ComparedRun("A", events), ComparedRun("B", other_events))
        if not is_same or count_compared(events) != count_compared(other_events):
            return "\n".join(report)
    return "" if len(clusters) == len(other_clusters) else "one run has more clusters"


def clusters_in(output):
    """Return the events of each cluster. ``begin`` and ``fork`` start a further one."""
    clusters = []
    for event in map(event_of, output.splitlines()):
        if isinstance(event.what, LabStarted):
            clusters.append([])
        clusters[-1].append(event)
    return clusters


def count_compared(events):
    return len(list(ComparedRun("", events).compared()))


@pytest.mark.parametrize(
    "seeds",
    [
        range(1, 4),
        pytest.param(range(4, 7), marks=pytest.mark.thorough),
        pytest.param(range(1, 3001), marks=pytest.mark.slow),
    ],
    ids=str,
)
def test_a_drawn_script_gives_one_run(seeds, tmp_path):
    found = differences(tmp_path, sample.seeds(seeds, one_in=20))
    assert not found, "\n\n".join(found)


@pytest.fixture(scope="module")
def drawn_lines():
    return {line for seed in range(1, 501) for line in draw_script(seed)[1]}


def test_every_form_of_every_command_is_drawn(drawn_lines):
    commands = list(map(parse, drawn_lines))
    specs = [spec for spec in TABLE if spec.scope is not Scope.VIEWER]
    assert set(map(verb, commands)) == {spec.name for spec in specs}
    forms = {type(parse(example)) for spec in specs for example in spec.examples}
    assert forms <= set(map(type, commands))


def test_every_disk_fault_is_drawn(drawn_lines):
    words = {word for line in drawn_lines if line.startswith("disk") for word in line.split()}
    assert {*DISK_WORDS, *FILES} <= words


if __name__ == "__main__":
    reports = differences(Path(sys.argv[1]).resolve(), sys.argv[2:])
    print(*reports, f"{len(reports)} runs differ", sep="\n\n")
    sys.exit(bool(reports))
