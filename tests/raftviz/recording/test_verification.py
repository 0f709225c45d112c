"""A replay of a recording proceeds if it reproduces the recorded trace, whatever the release."""

import asyncio
import json
import re
from dataclasses import replace

import pytest

from raft.core.rules import Rules
from raftviz import __version__
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.playback import RecordedLab
from raftviz.recording.chapters import open_recording, recorded_events
from raftviz.recording.verification import RecordedTrace, Verifier
from tests.raftviz.cli.test_main import raftviz
from tests.support.traces import trace_of

SCRIPT = "wait leader != 0\nput x 1\nkill leader\nwait leader != 0\nget x"
DIVERGES = (
    r"the replay diverges from the recording at 0\.\d{6} s: recorded `S\d term 1`.*, "
    r"replayed `S\d term 1`.* "
    rf"\(recorded by raftviz 0\.0\.1, replayed by {re.escape(__version__)}\)"
)


def record(path, election_timeout=Rules.election_timeout):
    """Record a run as an earlier release that draws its election timeouts in this way."""
    options = LabOptions(servers=3, seed=2, in_process=True, record=Trusted(path))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("raftviz.api.options.__version__", "0.0.1")
        patch.setattr(Rules, "election_timeout", election_timeout)
        asyncio.run(run_batch(options, lambda lab: lab.command(SCRIPT)))
    return path


@pytest.fixture(scope="module")
def faithful(tmp_path_factory):
    return record(tmp_path_factory.mktemp("faithful") / "old.raftviz")


@pytest.fixture(scope="module")
def diverging(tmp_path_factory):
    path = tmp_path_factory.mktemp("diverging") / "old.raftviz"
    return record(path, lambda self, rng, low, high: high - rng.uniform(0, high - low))


async def fork(path, *commands, in_process=True):
    """Return the answer to the last command, and whether the recording is still shown."""
    lab = await RecordedLab.open(path, in_process=in_process)
    try:
        answers = [await lab.command(command) for command in commands]
        assert all(answer.ok for answer in answers[:-1]), answers
        return answers[-1], lab.recorded
    finally:
        await lab.close()


@pytest.mark.thorough_variants
@pytest.mark.parametrize("command", ["fork now", "fork 250ms", "fork event 60 with pre-vote"])
async def test_a_recording_of_another_release_forks_if_the_replay_matches(faithful, command):
    answer, is_recording = await fork(faithful, command)
    assert (answer.ok, is_recording) == (True, False), answer.text


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("command", "in_process"),
    [
        ("fork now", True),
        ("fork now without get x", True),
        ("fork now with pre-vote", True),
        ("fork now", False),
        pytest.param("fork now with pre-vote", False, marks=pytest.mark.slow),
    ],
)
async def test_a_fork_that_diverges_is_refused_and_says_where(diverging, command, in_process):
    answer, is_recording = await fork(diverging, command, in_process=in_process)
    assert (answer.ok, is_recording) == (False, True)
    assert re.fullmatch(DIVERGES, answer.text), answer.text


@pytest.mark.thorough_variants
@pytest.mark.parametrize("change", ["", "with pre-vote"])
async def test_a_later_fork_into_the_recording_is_checked_too(diverging, change):
    end = list(recorded_events(open_recording(diverging)))[-1].sequence
    answer, _ = await fork(diverging, "fork 100ms", f"fork event {end} {change}")
    assert not answer.ok
    assert re.fullmatch(DIVERGES, answer.text), answer.text


def test_a_checkpoint_cluster_is_a_prefix_only_of_its_own_trace(faithful, diverging):
    def recorded(path):
        return RecordedTrace(tuple(trace_of(recorded_events(open_recording(path)))), 1.0, "")

    verifier = Verifier()
    for event in recorded_events(open_recording(faithful)):
        if event.virtual_time < 0.3:
            verifier.on_event(event)
    assert verifier.is_prefix_of(recorded(faithful))
    assert not verifier.is_prefix_of(recorded(diverging))
    assert not verifier.is_prefix_of(replace(recorded(faithful), changes=()))


@pytest.mark.thorough_variants
@pytest.mark.parametrize("change", ["without get x", "with pre-vote", "with pre-vote off"])
def test_a_what_if_is_not_blamed_for_a_diverging_replay(diverging, change, tmp_path):
    kept = tmp_path / "kept"
    result = raftviz("compare", str(diverging), "--if", change, "--record", str(kept))
    assert (result.exit_code, result.stdout, kept.exists()) == (2, "", False)
    assert re.fullmatch(DIVERGES, result.stderr.strip()), result.stderr


@pytest.mark.thorough
def test_a_what_if_on_another_release_differs_only_by_its_change(faithful):
    result = raftviz("compare", str(faithful), "--if", "without kill leader")
    assert result.exit_code == 1
    assert re.search(r"old.raftviz: \S+  S\d crashed: killed", result.stdout)
    assert "0.0.1" not in result.stdout


@pytest.mark.thorough
def test_an_export_that_would_give_another_run_says_so(faithful, diverging):
    assert raftviz("export", str(faithful), "--to", "scenario").stderr == ""
    scenario = raftviz("export", str(diverging), "--to", "scenario")
    assert (scenario.exit_code, "kill leader" in scenario.stdout) == (0, True)
    assert re.search(DIVERGES, scenario.stderr)
    lesson = raftviz("export", str(diverging), "--to", "lesson")
    assert (lesson.exit_code, lesson.stdout) == (2, "")
    assert re.search(DIVERGES, lesson.stderr)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("version", "omitted"), [("0.0.1", "RuleApplied"), ("9.0.0", "TimerArmed")]
)
def test_runs_do_not_differ_by_version_wording_or_numbering(faithful, tmp_path, version, omitted):
    lines = []
    for line in map(
        json.loads, raftviz("export", str(faithful), "--to", "json").stdout.splitlines()
    ):
        event = line["event"]
        event.update({key: "reworded" for key in ("how", "detail", "answer") if key in event})
        if event["type"] == "LabStarted":
            event.update(version=version, simulation=0)
        if event["type"] != omitted:
            lines.append(json.dumps(line | {"sequence": len(lines) + 1}))
    other = tmp_path / "other.json"
    other.write_text("\n".join(lines))
    result = raftviz("compare", str(faithful), str(other))
    assert result.exit_code == 0, result.output
    assert "simulation" not in result.stdout
    assert ("comparing only roles, terms and logs" in result.stdout) == (version != "0.0.1")


def test_runs_of_two_releases_differ_if_their_traces_do(diverging, tmp_path):
    new = tmp_path / "new.raftviz"
    options = LabOptions(servers=3, seed=2, in_process=True, record=Trusted(new))
    asyncio.run(run_batch(options, lambda lab: lab.command(SCRIPT)))
    result = raftviz("compare", str(diverging), str(new))
    assert result.exit_code == 1
    assert result.stdout.count("enters term 1") == 2


@pytest.mark.thorough
def test_a_file_that_cannot_be_written_is_not_reported_as_a_difference(faithful, tmp_path):
    kept = tmp_path / "missing" / "changed.raftviz"
    result = raftviz("compare", str(faithful), "--if", "with pre-vote", "--record", str(kept))
    assert (result.exit_code, result.output) == (2, f"{kept}: No such file or directory\n")
