"""Programs that were written for Maelstrom itself run with --exact, or get a helpful error."""

import json
import os
import subprocess
import sys
from pathlib import Path

import click
import pytest

from raft.core.events import Role
from raftviz.api.flags import read_settings
from raftviz.api.options import LabOptions
from raftviz.api.shebang import shebang_line
from raftviz.cli.programs import with_protocol
from raftviz.lab.maelstrom.probe import STARTS_IF_EXACT
from raftviz.model import events as ev
from raftviz.model.maelstrom import rpc_named
from raftviz.recording.replay_plan import ReplayPlan
from raftviz.seeds.report import opening_command
from tests.programs import python_program
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.lab.maelstrom.driver import options_for, play, puppet

pytestmark = pytest.mark.usefixtures("forked_programs")

HABITS = Path(__file__).with_name("habits.py")


def program(habit):
    return python_program(HABITS, habit)


def start_error(command, **options):
    with pytest.raises(click.ClickException) as raised:
        with_protocol(options_for(command, **options))
    return raised.value.message


async def test_exact_gives_what_maelstrom_gives():
    def echoed_all(run):
        return len(run.printed(1)) >= 2 and len(run.printed(2)) >= 3

    run = await play(program("echoes"), "put 1 7 @2", echoed_all, exact=True, real_time=True)
    lines = [json.loads(line) for line in (*run.printed(1), *run.printed(2))]
    assert {tuple(line) for line in lines} == {("id", "src", "dest", "body")}
    assert len({line["id"] for line in lines}) == len(lines)  # the forwarded write has a new one
    init = {"type": "init", "msg_id": 1, "node_ids": ["n0", "n1"]}
    write = {"type": "write", "key": 1, "value": 7, "msg_id": 2}
    assert [(line["src"], line["dest"], line["body"]) for line in lines] == [
        ("c0", "n0", {**init, "node_id": "n0"}),
        ("c1", "n0", write),
        ("c0", "n1", {**init, "node_id": "n1"}),
        ("c1", "n1", write),
        ("n0", "n1", {"term": 1}),
    ]


@pytest.mark.parametrize("habit", ["zero", "needs-id", "strict"])
async def test_a_program_that_relies_on_maelstrom_runs_with_exact(habit):
    run = await play(program(habit), "put 1 7 @2", exact=True, real_time=True)
    assert run.texts == ["1 = 7 is stored"]


@pytest.mark.parametrize("habit", ["needs-id", "strict"])
def test_a_failed_start_names_exact_if_that_cures_it(habit):
    first, second = start_error(program(habit)).splitlines()
    assert first.startswith("S1 did not start: it ended before it answered init: exit status 1")
    assert second == STARTS_IF_EXACT


def test_a_failed_start_does_not_name_exact_otherwise():
    assert "--exact" not in start_error(puppet("broken"))


@pytest.mark.parametrize(
    ("mistake", "error"),
    [
        ("self.log = [{'term': 0, 'op': None}]", "no placeholder at index 0"),
        ("self.votes = 0", "self.votes must be the set"),
        ("self.save(votes=set())", "not JSON serializable"),
    ],
)
def test_an_error_of_the_kit_does_not_name_exact(tmp_path, mistake, error):
    (tmp_path / "server.py").write_text(
        "from raftviz.kits.python.node import Node\n"
        f"class Raft(Node):\n    def start(self): {mistake}\nRaft().run()\n"
    )
    message = start_error(python_program(tmp_path / "server.py"))
    assert error in message
    assert STARTS_IF_EXACT not in message


def test_a_single_line_of_standard_error_is_shown():
    title, line = start_error(program("wrong-stream")).splitlines()[1:]
    assert title == "Its standard error:"
    assert json.loads(line)["body"]["type"] == "init_ok"


def test_indented_json_is_not_called_debug_output():
    assert start_error(program("indents")).endswith("on one line, without indentation: {")


async def test_a_service_is_refused_with_exact_too():
    def has_exited(run):
        return bool(run.of(ev.ServerExited))

    run = await play(program("service"), "put 1 7 @1", has_exited, exact=True, real_time=True)
    assert "Maelstrom's service lin-kv" in run.view.servers[1].process.exit


async def test_the_sender_of_log_request_is_guessed_to_lead():
    def leads(run):
        return ev.RoleGuessed(Role.LEADER, 1) in run.of(ev.RoleGuessed, 1)

    run = await play(program("cambridge"), "put 1 7 @1", leads, real_time=True)
    assert run.view.servers[1].is_guessed


def test_the_names_of_the_cambridge_lecture_notes_are_recognized():
    names = ("VoteRequest", "VoteResponse", "LogRequest", "log_response", "log", "log_ok")
    assert [rpc_named(name) for name in names] == [
        *("RequestVote", "RequestVoteReply", "AppendEntries", "AppendEntriesReply"),
        *(None, None),
    ]


def test_a_tilde_is_expanded(monkeypatch, tmp_path):
    for name in ("HOME", "USERPROFILE"):
        monkeypatch.setenv(name, str(tmp_path))
    words = options_for("python3 ~/store.py a~b").program_of(1)
    assert words == ["python3", f"{tmp_path}/store.py", "a~b"]


@pytest.mark.thorough
async def test_exact_survives_in_recordings_forks_and_new_clusters():
    lines = ("put 1 7 @2", "fork now", "put 1 8 @2", "begin", "put 1 9 @2")
    run = await play(program("lockstep"), *lines, exact=True)
    assert [answer.ok for answer in run.answers] == [True] * len(lines)
    assert [started.exact for started in run.of(ev.LabStarted)] == [True] * 3
    assert {json.loads(line)["dest"] for line in run.printed(1)} == {"n0"}
    programs = options_for(program("lockstep")).programs
    assert ReplayPlan.of(run.events).with_programs(programs).options.exact


@pytest.mark.thorough
def test_exact_survives_in_scripts_and_printed_commands():
    options = options_for("./raft", exact=True)
    assert read_settings(shebang_line(options).split()[4:])["exact"]
    assert opening_command("a.txt", options).endswith(" --maelstrom --exact")


@pytest.mark.thorough
def test_exact_without_maelstrom_gets_a_warning():
    assert LabOptions(exact=True).ignored_settings() == [
        "--exact has no effect without --maelstrom"
    ]


@pytest.mark.thorough
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no executable bit")
def test_the_python_kit_starts_as_maelstrom_starts_it(tmp_path):
    raftviz("kit", "python", str(tmp_path))
    body = {"type": "init", "msg_id": 1, "node_id": "n0", "node_ids": ["n0"]}
    init = json.dumps({"id": 0, "src": "c0", "dest": "n0", "body": body}) + "\n"
    ran = subprocess.run(
        [tmp_path / "server.py"], input=init, capture_output=True, text=True, check=True
    )
    assert json.loads(ran.stdout.splitlines()[0])["body"]["type"] == "init_ok"
    assert not os.access(tmp_path / "node.py", os.X_OK)
