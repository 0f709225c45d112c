"""A seed keeps its meaning: each scenario still produces its golden trace.

``golden/traces/<release>/`` holds the traces of one simulation version. Those of version 1 come
from recordings that release 9a1ba67 made with ``raftviz run --in-process --record``::

    python -m tests.compatibility.test_traces 9a1ba67 --raftviz PATH/TO/THAT/RELEASE/bin/raftviz

Releases dc82badc, 1a2f8034, cc7e194c, bfd5c950 and 6cd2897f produce the same traces.
Release ea8c7695 added ``torn-writes``.

Without ``--raftviz`` the command runs this checkout. It only adds traces that the current
simulation version lacks.
"""

import argparse
import math
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from raft.core.rules import Rules
from raftviz.model.simulation import SIMULATION_VERSION, SIMULATIONS
from raftviz.model.trace import TraceCheck
from raftviz.recording.chapters import open_recording, recorded_events
from tests.raftviz.cli.test_main import raftviz
from tests.support.traces import parse_change, trace_of

GOLDEN = Path(__file__).parent / "golden" / "traces"
SAME_TRACES_AS = {2: 1}
"""The versions that differ from an earlier one only in frozen time, which no scenario has."""

SCENARIOS = {
    "elections": (
        "--servers 5 --seed 7",
        "wait leader != 0; kill leader; wait leader != 0; timeout 1 2 3; wait 500ms",
    ),
    "pre-vote": (
        "--servers 3 --seed 1 --pre-vote --check-quorum",
        "wait settled; isolate leader; wait 800ms; heal; wait settled; stop leader; wait 200ms",
    ),
    "faults": (
        "--servers 3 --seed 2",
        "wait settled; delay 10ms ±5ms; loss 1 20%; disk 2 slow 20ms; clock 3 x1.5; put x 1; "
        "isolate leader; put x lost @leader; heal; wait 300ms; power 2; restart 2; wait 400ms",
    ),
    "torn-writes": (
        "--servers 5 --seed 8",
        "timeout 1; wait settled; disk 2 tear; put x 1; disk 3 slow 100ms; put y 2; put z 3; "
        "disk 3 tear; wait 300ms; restart 2 3; wait settled; disk 4 tear; timeout 5; wait 300ms",
    ),
    "chaos": ("--servers 3 --seed 3", "wait settled; load 5/s; chaos on every 200ms; wait 1500ms"),
    "load": (
        "--servers 3 --seed 4",
        "wait settled; load 50/s; wait 200ms; load 3 clients; wait 100ms; load off; wait 100ms",
    ),
    "membership": (
        "--servers 3 --seed 5",
        "wait settled; add 4 as learner; promote 4; transfer 4; remove 1; wait 100ms",
    ),
    "snapshots": (
        "--servers 3 --seed 6 --snapshot-entries 2",
        "timeout 1; wait settled; kill 3; put a 1; put b 2; put c 3; put d 4; put e 5; "
        "restart 3; wait 300ms",
    ),
}
"""The options and commands of each scenario. Add scenarios, but do not edit them."""

CHANGED = """\
The seed of `{name}` no longer produces its golden trace. It diverges {divergence}.
Links, saved scenarios and exported lessons depend on what a seed produces. If this is not
intended, undo the change. If a bug fix requires it, raise SIMULATION_VERSION in
raftviz/model/simulation.py and write the traces of the new version:
    python -m tests.compatibility.test_traces NEW_RELEASE"""


def header(version):
    return f"# simulation version {version}"


def golden_file(name, version, golden=GOLDEN):
    """Return the file with a scenario's trace in a simulation version, or None."""
    version = SAME_TRACES_AS.get(version, version)
    files = golden.glob(f"*/{name}.txt")
    found = [file for file in files if file.read_text().splitlines()[0] == header(version)]
    assert len(found) <= 1, f"simulation version {version} has several traces: {found}"
    return found[0] if found else None


def trace(name, version, program=None):
    """Run a scenario in this process, or with another ``raftviz`` program, and return its trace."""
    options, commands = SCENARIOS[name]
    script = commands.replace("; ", "\n") + "\n"
    with tempfile.TemporaryDirectory() as scratch:
        recording = Path(scratch) / "run.raftviz"
        arguments = ["run", "-", "--in-process", "--record", str(recording), *options.split()]
        if program is None:
            result = raftviz(*arguments, "--simulation", str(version), given=script)
            assert result.exit_code in (0, 1), result.output  # 1 leaves a trace that differs
        else:
            subprocess.run([program, *arguments], input=script.encode(), check=True)
        return list(trace_of(recorded_events(open_recording(recording))))


def check(name, version=SIMULATION_VERSION):
    file = golden_file(name, version)
    assert file is not None, (
        f"simulation version {version} has no trace of `{name}`. Write it with:\n"
        "    python -m tests.compatibility.test_traces NEW_RELEASE"
    )
    golden = [parse_change(line) for line in file.read_text().splitlines()[1:]]
    comparison = TraceCheck(golden, end=math.inf)
    for change in trace(name, version):
        comparison.add(change)
    if divergence := comparison.finish():
        pytest.fail(CHANGED.format(name=name, divergence=divergence), pytrace=False)


def write(release, version, golden=GOLDEN, program=None):
    """Write the traces that a simulation version lacks. Exit with an error if it lacks none."""
    version = SAME_TRACES_AS.get(version, version)
    missing = [name for name in SCENARIOS if golden_file(name, version, golden) is None]
    if not missing:
        sys.exit(
            f"simulation version {version} already has its traces, and they never change: "
            "raise SIMULATION_VERSION in raftviz/model/simulation.py first"
        )
    files = {name: golden / release / f"{name}.txt" for name in missing}
    if any(file.exists() for file in files.values()):
        sys.exit(f"{release} has the traces of another simulation version: name the new release")
    (golden / release).mkdir(parents=True, exist_ok=True)
    for name, file in files.items():
        lines = [header(version), *trace(name, version, program)]
        file.write_text("".join(f"{line}\n" for line in lines))


@pytest.mark.parametrize("name", SCENARIOS)
@pytest.mark.parametrize("version", SIMULATIONS)
def test_a_seed_produces_its_golden_trace(name, version):
    check(name, version)


def test_a_changed_timer_draw_fails_and_says_what_to_do(monkeypatch):
    def mirrored(self, random, shortest, longest):
        return longest - random.uniform(0, longest - shortest)

    monkeypatch.setattr(Rules, "election_timeout", mirrored)
    with pytest.raises(pytest.fail.Exception, match=r"(?s)diverges at .*raise SIMULATION_VERSION"):
        check("elections")


def test_traces_are_rewritten_only_for_a_new_simulation_version(tmp_path, monkeypatch):
    monkeypatch.setitem(globals(), "SCENARIOS", {"short": ("--servers 1 --seed 1", "wait 400ms")})
    write("first", 1, tmp_path)
    written = (tmp_path / "first" / "short.txt").read_text()
    for release in ("first", "second"):
        with pytest.raises(SystemExit, match="raise SIMULATION_VERSION"):
            write(release, 1, tmp_path)
    with pytest.raises(SystemExit, match="name the new release"):
        write("first", 3, tmp_path)
    write("second", 3, tmp_path)
    assert golden_file("short", 1, tmp_path).read_text() == written
    assert golden_file("short", 3, tmp_path).parent.name == "second"


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Write the traces of a new simulation version.")
    parser.add_argument("release", help="the name of their directory")
    parser.add_argument("--raftviz", help="the program that runs them (default: this checkout)")
    given = parser.parse_args()
    write(given.release, SIMULATION_VERSION, program=given.raftviz)
