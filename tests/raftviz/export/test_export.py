"""What can be made of a recording: ``raftviz export`` and ``raftviz compare``."""

import asyncio
import json
import re
import sys
from collections import Counter, defaultdict
from itertools import pairwise
from pathlib import Path
from xml.etree import ElementTree

import pytest

from raft.core.events import CommitAdvanced, EntriesAppended
from raft.core.messages import Index
from raftviz.api.lab import RecordingError
from raftviz.api.options import LabOptions, started_event
from raftviz.api.trust import Trusted
from raftviz.export.lesson import lesson as as_lesson
from raftviz.export.summary import RunSummary
from raftviz.lab.launch.batch import run_batch
from raftviz.lesson import load
from raftviz.lesson.run import LessonRun
from raftviz.model.events import Program
from raftviz.model.view import ClusterView
from raftviz.recording.chapters import last_cluster, open_recording, recorded_events
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.tui.scenes import put
from tests.support.fake_lab import Stream, cluster

STORY = "wait leader != 0\nput x 1\nkill leader\nwait leader != 0\nput x 2\nwait 300ms"


def record(path, *scripts, **options):
    """Run scripts in a lab and record them."""

    async def main(lab):
        for script in scripts:
            answer = await lab.command(script)
            assert answer.ok, answer.text

    chosen = LabOptions(
        **{"servers": 3, "seed": 2, "in_process": True, "record": Trusted(path)} | options
    )
    asyncio.run(run_batch(chosen, main))
    return path


@pytest.fixture(scope="module")
def recording(tmp_path_factory):
    """Two clusters, one after the other; the first leader of the second one is killed."""
    path = tmp_path_factory.mktemp("recorded") / "run.raftviz"
    return record(path, "wait leader != 0", f"begin servers 4\n{STORY}")


def export(recording, form, *options):
    """Return what is exported, after a look at how that went."""
    result = raftviz("export", str(recording), "--to", form, *options)
    assert (result.exit_code, result.stderr) == (0, "")
    return result.stdout


@pytest.mark.thorough
def test_all_that_happened_is_a_line_of_json_each(recording):
    events = [json.loads(line) for line in export(recording, "json").splitlines()]
    assert [event["sequence"] for event in events] == list(range(1, len(events) + 1))
    began = [event["event"] for event in events if event["event"]["type"] == "LabStarted"]
    assert [len(started["servers"]) for started in began] == [3, 4]


@pytest.mark.thorough
def test_shiviz_reads_the_log_by_its_first_line_and_the_clocks_fit(recording, tmp_path):
    file = tmp_path / "run.log"
    assert export(recording, "shiviz", "--output", str(file)) == ""
    head, one_run, *lines = file.read_text().splitlines()
    assert one_run == ""
    pattern = re.compile(head.replace("(?<", "(?P<"))  # as JavaScript writes it
    counted = Counter()
    for line in lines:
        found = pattern.fullmatch(line)
        clock, host = Counter(json.loads(found["clock"])), found["host"]
        counted[host] += 1
        assert clock[host] == counted[host]
        assert clock <= counted, "it knows only of what has happened"
        if "arrived: " in line:
            assert len(clock) > 1
    assert counted.keys() == {"S1", "S2", "S3", "S4"}


def test_a_trace_has_slices_that_do_not_overlap_and_arrows_between_them(recording):
    # The trace processor of Perfetto is no package: it took such a file without complaint.
    trace = json.loads(export(recording, "perfetto"))["traceEvents"]
    threads, sent, arrived = defaultdict(list), set(), set()
    for event in trace:
        assert event.keys() >= {"name", "ph", "pid", "tid"}
        if event["ph"] == "X":
            threads[event["pid"], event["tid"]].append(
                (event["ts"], round(event["ts"] + event["dur"], 3))
            )
            sent |= {event["bind_id"]} if event.get("flow_out") else set()
            arrived |= {event["bind_id"]} if event.get("flow_in") else set()
    assert arrived
    assert arrived <= sent
    assert len(threads) == 8
    for slices in threads.values():
        slices.sort()
        assert all(end <= begin for (_, end), (begin, _) in pairwise(slices))
    names = {traced["name"] for traced in trace}
    assert "dead" in names
    for begun in ("leader, term ", "» kill leader: S"):
        assert any(name.startswith(begun) for name in names)


@pytest.mark.thorough
def test_a_screenshot_shows_a_moment_as_the_explorer_does(recording):
    def text(*options):
        picture = export(recording, "svg", *options)
        return "".join(ElementTree.fromstring(picture).itertext()).replace("\xa0", " ")

    assert "x=2" in text()
    early = text("--at", "50ms")
    assert "0.05 s" in early
    assert "LEADER" not in early


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        (["--to", "svg", "--at", "1h"], "expected a duration"),
        (["--to", "svg", "--at", "100s"], "it ends at 00:0"),
        (["--to", "json", "--at", "1s"], "--at applies to svg, png, pdf, figure and lesson"),
        (["--to", "mp4"], "'mp4' is not one of"),
        (["--to", "lesson", "--at", "100s"], "it ends at 00:0"),
        ([], "Missing option '--to'"),
    ],
)
def test_an_impossible_export_gets_an_error_message(recording, options, reason):
    result = raftviz("export", str(recording), *options)
    assert result.exit_code == 2
    assert reason in result.stderr


def test_a_file_that_is_no_recording_gets_an_error_message():
    result = raftviz("export", __file__, "--to", "json")
    assert result.exit_code == 2
    assert result.stderr == f"{__file__}: it is not a recording of raftviz\n"


def test_an_export_that_fails_leaves_the_file_as_it_was(tmp_path):
    output = tmp_path / "precious"
    output.write_text("as it was")
    result = raftviz("export", __file__, "--to", "json", "--output", str(output), "--overwrite")
    assert (result.exit_code, "not a recording" in result.stderr) == (2, True)
    assert output.read_text() == "as it was"


async def session(lab):
    """Do what people do before a screen, who do not wait until a command has ended."""
    await lab.command("wait leader != 0\nput x 1\nisolate leader")
    writing = asyncio.ensure_future(lab.command("put x 2 @leader"))
    await asyncio.sleep(0.3)
    assert not (await lab.command("restart 1")).ok
    await lab.command("load 100/s")
    await lab.command("heal")
    await writing
    answer = await lab.command("fork 450ms")
    assert answer.ok, answer.text
    for text in ("step 3", "thaw", "chaos on every 170ms"):
        await lab.command(text)
    await asyncio.sleep(1.0)
    await lab.command("freeze")


@pytest.mark.thorough
def test_a_session_can_be_played_again_as_a_scenario(tmp_path):
    first, again, script = (tmp_path / name for name in ("first", "again", "script.txt"))
    options = LabOptions(servers=3, seed=5, in_process=True, record=Trusted(first), pre_vote=True)
    asyncio.run(run_batch(options, session))
    export(first, "scenario", "--output", str(script))
    played = raftviz("run", str(script), "--record", str(again))
    assert played.exit_code == 0, played.stdout
    status, said = compare(first, again)
    assert (status, said.partition(":")[0]) == (0, "both runs match"), script.read_text() + said


# --- Comparing -------------------------------------------------------------------------------


def compare(first, second):
    """Return the exit status and what is said."""
    result = raftviz("compare", str(first), str(second))
    return result.exit_code, result.stdout + result.stderr


@pytest.mark.thorough
def test_the_first_difference_is_named_and_both_runs_are_summed_up(recording, tmp_path):
    other = record(tmp_path / "other.raftviz", f"begin servers 4 pre-vote\n{STORY}")
    status, said = compare(recording, other)
    assert status == 1
    assert "pre vote: off (run.raftviz), on (other.raftviz)" in said
    assert re.search(r"run.raftviz: 00:00.\d+  S\d enters term 1\n", said)
    assert re.search(r"other.raftviz: 00:00.\d+  S\d asks whether it could win", said)
    assert re.search(r"leaders .* +S\d \(\d\), S\d \(\d\) +S\d \(\d\), S\d", said)
    assert re.search(r"without a leader +\d+ ms +\d+ ms\n", said)
    assert re.search(r"writes acknowledged +2 +2\n", said)
    assert re.search(r"^  committed writes lost +0 +0\n", said, re.M)
    assert "\n* without a leader" in said
    assert max(map(len, said.partition("\n\n")[2].splitlines())) <= 66
    assert re.search(r"invariants violated +none +none\n", said)


@pytest.mark.thorough
def test_a_run_matches_its_json_and_the_longer_run_is_named(recording, tmp_path):
    lines = export(recording, "json").splitlines(keepends=True)
    whole, half = tmp_path / "whole.json", tmp_path / "half.json"
    whole.write_text("".join(lines))
    half.write_text("".join(lines[:-100]))
    assert compare(recording, whole)[1].startswith("both runs match: ")
    status, said = compare(half, whole)
    assert status == 0
    assert "only one continues:\n  whole.json: 00:0" in said
    whole.write_text("{}\n")
    reason = "it is not an event as JSON: sequence is missing"
    assert compare(whole, half) == (2, f"{whole}, line 1: {reason}\n")


def test_a_write_that_was_committed_and_is_gone_is_lost():
    summary = RunSummary()
    mine, others = put(1, "x", "1"), put(2, "x", "2")
    told = [*cluster(3, leader=1, term=1), (1, EntriesAppended(Index(1), (mine,)))]
    told += [(1, CommitAdvanced(Index(1))), (2, EntriesAppended(Index(1), (others,)))]
    for event in Stream().events(*told):
        summary.apply(event)
    assert summary.lost == set()
    for event in Stream().events((2, CommitAdvanced(Index(1)))):
        summary.apply(event)
    assert summary.lost == {1}


@pytest.mark.thorough
def test_a_recorded_run_is_compared_with_what_it_would_have_been(recording, tmp_path):
    kept = tmp_path / "changed"
    result = raftviz(
        "compare", str(recording), "--if", "without kill leader", "--record", str(kept)
    )
    assert (result.exit_code, result.stderr) == (1, "")
    assert "crashed: killed" in result.stdout
    assert "leaders" in result.stdout
    again = raftviz("compare", str(recording), str(kept))
    assert again.stdout.splitlines()[0] == result.stdout.splitlines()[0]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ([], "expected either a second run B"),
        (["--if", "without kill 9"], "no such command was given"),
        (["--if", "wihtout kill 9"], "--if: expected"),
        (["--if", "plus 1ms kill 9"], "kill 9: there is no S9"),
        (["--if", ""], "expected a change"),
    ],
)
def test_an_invalid_change_is_reported(recording, options, reason):
    result = raftviz("compare", str(recording), *options)
    assert result.exit_code == 2
    assert reason in result.stderr


@pytest.mark.thorough
def test_a_moment_can_be_the_scene_of_a_lesson(recording, tmp_path):
    file = tmp_path / "mine.md"
    export(recording, "lesson", "--at", "600ms", "--output", str(file))
    assert '"kill leader",' in file.read_text()
    checked = raftviz("lesson", "check", str(file))
    assert (checked.exit_code, checked.stdout) == (0, "✓ line 10: At 00:00.600\n")


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("script", "at", "options"),
    [
        ("timeout 1 2 3\nwait 1s", 0.005, {"seed": 0}),
        ("timeout 1 2 3\nwait 1s", 0.6, {"seed": 2**31 - 1, "snapshot_entries": 0}),
        ("timeout 2\nstep 3\nthaw\nwait 300ms", 0.2, {"rate": 0.0}),
        ("wait 1s\nfreeze\nkill leader\nstep 60", 1.1, {}),
        ("wait 1s\nfreeze\nkill leader\nrun until term > 1 && leader != 0", 1.16, {}),
    ],
)
def test_a_lesson_opens_exactly_as_it_was(tmp_path, script, at, options):
    async def opened(lab):
        run = LessonRun(lesson, lab, view)
        setting = asyncio.create_task(run.go(0))
        while not setting.done():
            hearing = asyncio.create_task(lab.next_events())
            await asyncio.wait({setting, hearing}, return_when=asyncio.FIRST_COMPLETED)
            for event in hearing.result() if hearing.done() else ():
                view.apply(event)
            hearing.cancel()
            run.view_changed()
        await setting

    def state(view):
        servers = [
            (server.process.alive, server.role, server.term, server.voted_for)
            for server in view.servers.values()
        ]
        return round(view.time, 9), servers, [flight.message for flight in view.flights.values()]

    file, view, was = tmp_path / "mine.md", ClusterView(), ClusterView()
    recording = record(tmp_path / "run.raftviz", f"begin\n{script}", **options)
    export(recording, "lesson", "--at", f"{at}s", "--output", str(file))
    lesson = load(str(file))
    asyncio.run(run_batch(LabOptions(servers=lesson.servers, in_process=True), opened))
    for event in recorded_events(last_cluster(open_recording(recording))):
        if event.virtual_time <= at:
            was.apply(event)
    assert state(view) == state(was)


def test_no_lesson_pretends_to_be_a_run_with_other_programs():
    began = started_event(LabOptions(seed=1, programs=Trusted((Program(3, "./mine"),))))
    with pytest.raises(RecordingError, match="--program"):
        list(as_lesson(Stream().events(began)))


def test_a_command_that_fails_in_one_run_only_is_named(tmp_path):
    async def main(lab):
        for text in ("kill 2",) * kills + ("restart 2",):
            await lab.command(text)

    files = [tmp_path / "kept", tmp_path / "killed"]
    for kills, file in enumerate(files):  # noqa: B007 - main reads it
        asyncio.run(
            run_batch(LabOptions(servers=3, seed=1, in_process=True, record=Trusted(file)), main)
        )
    assert raftviz("compare", *map(str, files)).stdout.endswith("kept: `restart 2` failed\n")


@pytest.mark.thorough
def test_a_moment_can_be_exported_as_png(recording, tmp_path, monkeypatch):
    file = tmp_path / "run.png"
    export(recording, "png", "--output", str(file))
    assert file.read_bytes().startswith(b"\x89PNG\r\n")
    monkeypatch.setitem(sys.modules, "resvg_py", None)
    without = raftviz("export", str(recording), "--to", "png", "--output", str(file))
    assert (without.exit_code, "needs the extra `png`" in without.stderr) == (2, True)


def test_a_run_that_starts_with_two_broken_rules_is_no_lesson(tmp_path):
    path = record(tmp_path / "run", "wait 1ms", broken=("vote-twice", "half-is-a-quorum"))
    result = raftviz("export", str(path), "--to", "lesson")
    assert result.exit_code == 2
    assert "one broken rule at most" in result.stderr


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs a device that is always full")
def test_a_failed_write_names_the_output_file(recording):
    error = raftviz("export", str(recording), "--to", "shiviz", "--output", "/dev/full").exception
    assert (error.filename, error.strerror) == ("/dev/full", "No space left on device")


def test_runs_without_a_common_event_are_not_said_to_match(recording, tmp_path):
    start = tmp_path / "start.json"
    start.write_text(export(recording, "json").splitlines(keepends=True)[0])
    status, said = compare(start, recording)
    assert status == 0
    assert "? nothing was compared: " in said
    assert "match" not in said


def test_a_name_that_is_no_file_is_told_what_is_expected():
    result = raftviz("export", "missing", "--to", "pdf")
    assert "'missing' does not exist; expected a recording" in result.stderr
