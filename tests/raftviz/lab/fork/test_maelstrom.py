"""Time control and forks with a Maelstrom program in lockstep, which its author keeps editing."""

import asyncio

import pytest

from raft.core.events import Role, RoleChanged
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.playback import RecordedLab
from raftviz.lab.replayer import OTHER_BEHAVIOUR
from raftviz.model.events import CommandGiven, Printed, Program
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView
from raftviz.recording.chapters import open_recording, recorded_events
from tests.programs import FOLDER, kv_raft, python_program
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.conftest import WatchedLab
from tests.raftviz.lab.fork.test_begin import cluster_events

pytestmark = pytest.mark.usefixtures("forked_programs")

SCRIPT = """
    freeze
    timeout 2
    step
    step
    step
    thaw
    wait leader == 2
    put x 1
    kill 2
    restart 2
    wait 1s
"""
SOURCE = """
import sys
sys.path.insert(0, {folder!r})
from kv_raft import Raft

class Edited(Raft):
    def send(self, dest, kind, /, **fields):
        {edit}
        super().send(dest, kind, **fields)

Edited().run()
"""
QUIET = "pass"
PRINTING = "print('sending', kind); print('to', dest)"
WITHHOLDING = "if kind == 'request_vote' and self.term > 1: return"
"""An edit that changes nothing before the second election."""


def write(path, edit):
    """Write a version of the program, and return it as the value of ``--program all=``."""
    path.write_text(SOURCE.format(folder=str(FOLDER), edit=edit), encoding="utf-8")
    return Trusted((Program(0, python_program(path)),))


def record(path, programs, main):
    """Run a lab with a recording, as the explorer always has one. Return the result of ``main``."""
    options = LabOptions(3, seed=1, programs=programs, maelstrom=True, record=Trusted(path))
    return asyncio.run(run_batch(options, main))


def second_candidacy(events):
    return next(
        event
        for event in events
        if isinstance(event.what, RoleChanged)
        and (event.what.role, event.what.term) == (Role.CANDIDATE, 2)
    )


@pytest.fixture(scope="module")
def recording(tmp_path_factory):
    path = tmp_path_factory.mktemp("maelstrom") / "run.raftviz"
    answer = record(
        path, write(path.with_name("old.py"), PRINTING), lambda lab: lab.command(SCRIPT)
    )
    assert answer.ok, answer.text
    return path


@pytest.fixture
def events(recording):
    return list(recorded_events(open_recording(recording)))


@pytest.fixture
async def open_with(recording, tmp_path):
    """Return a function that opens the recording with an edited program, under another name."""
    labs = []

    async def open_(edit):
        labs.append(await RecordedLab.open(recording, programs=write(tmp_path / "new.py", edit)))
        return labs[-1]

    yield open_
    for lab in labs:
        await lab.close()


@pytest.mark.thorough
def test_frozen_time_steps_through_an_election(events):
    given = [event for event in events if isinstance(event.what, CommandGiven)][1:5]
    assert [(event.virtual_time, event.what.answer) for event in given] == [
        (0.0, "S2 timed out"),
        (0.01, "S2's request_vote reached S1"),
        (0.01, "S2's request_vote reached S3"),
        (0.02, "S1's request_vote_ok reached S2"),
    ]


def test_a_live_run_rewinds_and_answers_a_what_if(tmp_path):
    async def leader_at(lab, sequence):
        view = ClusterView()
        for event in (await lab.recall(sequence)).events:
            if event.sequence <= sequence:
                view.apply(event)
        return view.leader

    async def main(lab):
        stored = await lab.command(SCRIPT.partition("kill")[0])
        end = await lab.command("kill 2\nwait 1s")
        forked = await lab.command(f"fork event {end.sequence} without kill 2")
        assert forked.ok, forked.text
        return [await leader_at(lab, event.sequence) == 2 for event in (stored, end, forked)]

    programs = Trusted((Program(0, kv_raft()),))
    assert record(tmp_path / "run", programs, main) == [True, False, True]


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("before", "after"), [(PRINTING,) * 2, (QUIET, PRINTING), (PRINTING, QUIET)]
)
def test_a_live_fork_continues_like_the_original_whatever_it_prints(tmp_path, before, after):
    def compared(events):
        return cluster_events(
            event for event in events if before == after or not isinstance(event.what, Printed)
        )

    async def main(lab):
        assert (await lab.command(SCRIPT)).ok
        events = await lab.next_events()
        moment = second_candidacy(events)
        write(tmp_path / "server.py", after)
        forked = await lab.command(f"fork event {moment.sequence}")
        assert forked.ok, forked.text
        assert (await lab.next_events())[0].virtual_time == pytest.approx(moment.virtual_time)
        await lab.command("thaw\nwait 1s")
        original = compared(event for event in events if event.virtual_time > moment.virtual_time)
        assert compared(await lab.next_events())[: len(original)] == original
        assert len(original) > 100

    record(tmp_path / "run", write(tmp_path / "server.py", before), main)


@pytest.mark.thorough
async def test_a_recording_forks_at_its_moment_without_its_prints_and_again(open_with, events):
    lab = await open_with(QUIET)
    printed = next(
        event for event in events if isinstance(event.what, Printed) and event.virtual_time
    )
    for moment in (second_candidacy(events), printed):
        answer = await lab.command(f"fork event {moment.sequence}")
        assert answer.text == f"forked at {clock_text(moment.virtual_time)}; time is frozen"


@pytest.mark.thorough
async def test_a_program_that_behaves_differently_forks_only_before_it_does(open_with, events):
    lab, moment = await open_with(WITHHOLDING), second_candidacy(events)
    late = await lab.command("fork now")
    assert late.text.startswith("the replay diverges from the recording at 0."), late.text
    assert late.text.endswith(OTHER_BEHAVIOUR)
    assert (await lab.command(f"fork event {moment.sequence}")).ok


@pytest.mark.thorough
async def test_a_what_if_of_a_recording_runs_the_program(open_with):
    lab = WatchedLab(await open_with(QUIET))
    await lab.do("fork now without kill 2")
    assert (lab.view.leader, lab.view.servers[2].term) == (2, 1)
    await lab.close()


@pytest.mark.thorough
def test_compare_takes_the_protocol_from_the_recording(recording):
    change = "--if", "without kill 2"
    result = raftviz("compare", str(recording), *change, f"--program=all={kv_raft()}")
    assert result.exit_code == 1, result.output
    assert "S2 crashed: killed" in result.stdout


@pytest.mark.thorough
@pytest.mark.parametrize("setting", ["pre-vote", "check-quorum", "one-entry"])
def test_a_what_if_refuses_a_setting_that_the_program_never_gets(recording, setting):
    change = "--if", f"with {setting}"
    result = raftviz("compare", str(recording), *change, f"--program=all={kv_raft()}")
    assert (result.exit_code, result.stdout) == (2, "")
    assert "has no effect on a Maelstrom program" in result.stderr


@pytest.mark.thorough
def test_a_script_with_such_a_setting_runs_with_a_warning(tmp_path):
    script = tmp_path / "script.txt"
    script.write_text("#!/usr/bin/env -S raftviz run --servers 1 --one-entry\nwait 1ms\n")
    result = raftviz("run", str(script), "--maelstrom", f"--program=all={kv_raft()}")
    assert result.exit_code == 0
    assert "--one-entry has no effect on a Maelstrom program" in result.output
