"""A user's program as a server: what the protocol guarantees, and how errors are reported."""

import asyncio
import shlex
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from raft.wire.encoding import encode
from raft.wire.frames import Resting, Turn
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.cli.main import main
from raftviz.lab.backends import process
from raftviz.lab.backends.real_time import RealTimeServer
from raftviz.lab.backends.spawner import SpawnedProcess
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import CommandBegun, Program
from raftviz.model.view import ClusterView
from raftviz.recording.chapters import open_recording, recorded_events
from tests.support.cluster import eventually
from tests.support.deadline import DEADLINE
from tests.support.pycapnp import needs_pycapnp


def python(*arguments):
    """Return the command line that runs this Python."""
    return shlex.join([sys.executable, *map(str, arguments)])


HERE = Path(__file__).parent
SERVE = python("-m", "raft", "serve")
OWN_SERVER = python(HERE / "own_server.py")
NO_TIMEOUT = (3600.0, 7200.0)
"""An election timeout that no test lives to see."""
MISTAKEN = """
import sys
sys.path.insert(0, sys.argv.pop(1))
import own_server

state = own_server.Server.state
own_server.Server.state = lambda self: state(self) | {"server": 7}
own_server.Server(own_server.options()).run()
"""
HASTY = """
import sys
sys.path.insert(0, sys.argv.pop(1))
import own_server

say = own_server.Server.say

def hastily(self, kind, **fields):
    say(self, kind, **({"next": self.now + 1e-12} if kind == "resting" and self.now else fields))

own_server.Server.say = hastily
own_server.Server(own_server.options()).run()
"""
WITHOUT_CLIENT_SECRET = """
import sys
sys.path.insert(0, sys.argv.pop(1))
import own_server

proof = own_server.Server.proof

def with_the_only_secret(self, who, preamble, nonce):
    return proof(self, who, preamble | {"clientSecret": False}, nonce)

own_server.Server.proof = with_the_only_secret
own_server.Server(own_server.options()).run()
"""


def play(script, *options, **programs):
    """Play a script on servers of which some are programs of our own."""
    own = [f"--program={who}={program}" for who, program in programs.items()]
    return CliRunner().invoke(main, ["run", "-", "--seed", "1", *options, *own], input=script)


@pytest.mark.thorough
@needs_pycapnp
def test_a_server_that_was_written_by_the_page_votes_and_keeps_the_log():
    script = """
        put x 1
        wait s3.kv.x == "1"
        kill 3
        restart 3
        kill leader
        wait leader != 0      # with the vote of S3
        put y 1               # and with its copy
        wait s3.kv == {"x": "1", "y": "1"}
        get y
    """
    played = play(script, "--servers", "3", **{"3": OWN_SERVER})
    assert played.exit_code == 0, played.output


@pytest.mark.thorough
@needs_pycapnp
def test_a_server_that_predates_the_client_secret_answers_the_clients_of_the_lab(tmp_path):
    (tmp_path / "older.py").write_text(WITHOUT_CLIENT_SECRET)
    older = python(tmp_path / "older.py", HERE)
    played = play("put x 1 @1", "--servers", "1", all=older)
    assert "put x 1 @1  →  nothing was done: S1 does not lead" in played.output


@pytest.mark.thorough
def test_raft_serve_as_a_program_of_its_own_gives_the_same_trace():
    script = "wait leader != 0\nload 50/s\nadd 4\npause 2\nkill 3\nwait 500ms\nrestart 3\nstop 1"
    options = "--comparable", "--servers", "3"
    own = play(script, *options, all=SERVE)
    ours = play(script, *options)
    assert "stop 1  →  S1 stopped" in own.stderr, own.output
    assert own.stdout.splitlines()[1:] == ours.stdout.splitlines()[1:]


@pytest.mark.thorough
def test_a_misbehaving_program_is_reported_and_the_cluster_continues(tmp_path):
    def says(*frames):
        """Return a program that answers its first turn like this."""
        path = tmp_path / f"said-{len(list(tmp_path.iterdir()))}"
        path.write_bytes(b"".join(map(encode, frames)))
        return f"sh -c 'head -c 1 >&2; cat {path}; sleep 1000'"

    ended = "it ended in its first turn: exit status"
    wrong = {
        "./none": f"{ended} 127: cannot run ./none: No such file or directory",
        str(tmp_path): f"{ended} 127: cannot run {tmp_path}: Permission denied",
        "true": f"{ended} 0",
        "sh -c 'echo no room >&2; exit 3'": f"{ended} 3: no room",
        "echo I am ready:": "it sent 'I am ready: --held",
        says(Turn(0.0)): "it sent turn, which a server in lockstep may not",
        says(Resting(0.0), Resting(0.0)): "it sent resting outside its turn",
        says(Resting(-1.0)): "it wants its next turn at -1 s, and it is 0 s already",
    }
    programs = {str(server): program for server, program in enumerate(wrong, 1)}
    played = play("wait leader != 0\nput x 1", "--servers", str(2 * len(wrong) + 1), **programs)
    assert played.exit_code == 0, played.output
    for server, reason in enumerate(wrong.values(), 1):
        verb = "exited unexpectedly" if reason.startswith(ended) else "was terminated"
        assert f"S{server} {verb}: {reason}" in played.output


@pytest.mark.thorough
def test_a_program_that_lets_no_time_pass_is_killed(tmp_path, monkeypatch):
    monkeypatch.setattr(process, "MAX_TURNS", 50)
    (tmp_path / "hasty.py").write_text(HASTY)
    hasty = python(tmp_path / "hasty.py", HERE)
    played = play("wait 1s", "--servers", "3", **{"3": hasty})
    assert "S3 was terminated: it lets no time pass: 50 turns at" in played.output


@pytest.mark.thorough
def test_no_run_passes_without_any_server():
    played = play("wait 1s", all="./none")
    assert played.exit_code != 0
    assert "S1 did not start: it ended in its first turn: exit status 127" in played.output
    assert "passed" not in played.output
    assert "--maelstrom" not in played.output


@pytest.mark.thorough
@pytest.mark.parametrize("options", [[], ["--real-time"]], ids=["lockstep", "real-time"])
@pytest.mark.parametrize("program", ["true", "sh -c 'echo ready to serve; sleep 1000'"])
def test_a_program_that_fails_at_its_start_is_asked_about_its_protocol(program, options):
    played = play("wait 1s", "--servers", "1", *options, all=program)
    assert "; is --maelstrom missing?" in played.output


@pytest.mark.thorough
def test_a_file_that_is_no_command_gets_a_hint(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "server.py").touch()
    played = play("wait 1s", "--servers", "1", all="server.py")
    assert "; write ./server.py, or put its interpreter before it" in played.output


def test_a_program_for_a_server_that_is_not_there_is_mentioned():
    played = play("wait 10ms", "--servers", "1", **{"9": "./none"})
    assert "there is no S9: its program starts with `add 9`" in played.output


@pytest.mark.thorough
@needs_pycapnp
def test_a_program_that_sends_the_state_of_another_server_is_killed(tmp_path):
    (tmp_path / "other.py").write_text(MISTAKEN)
    other = python(tmp_path / "other.py", HERE)
    played = play("wait 1s", "--servers", "3", **{"3": other})
    assert "S3 was terminated: " in played.output
    assert "its serverState is that of S7, not of S3" in played.output


@pytest.mark.thorough
def test_a_silent_program_is_killed_with_all_that_it_started(monkeypatch):
    monkeypatch.setattr(process, "PROGRAM_SECONDS", 0.2)
    played = play("wait leader != 0", "--servers", "3", **{"3": "sh -c 'sleep 1000; true'"})
    assert played.exit_code == 0, played.output
    assert "S3 was terminated: no response in 0.2 s; is --maelstrom missing?" in played.output


@pytest.mark.thorough
@pytest.mark.processes
async def test_no_event_is_lost_if_a_silent_program_delays_the_exit(start_lab, tmp_path):
    path, in_turn = tmp_path / "run.raftviz", tmp_path / "in-turn"
    silent = Trusted((Program(4, f"sh -c 'head -c 1 >&2; touch {in_turn}; sleep 1000'"),))
    lab = await start_lab(servers=3, seed=1, programs=silent, record=Trusted(path))
    await lab.do("wait settled\nput x 1")
    adding = asyncio.create_task(lab.client.command("add 4"))
    await eventually(lambda: asyncio.to_thread(in_turn.exists), "S4 gets its first turn")
    await lab.close()
    assert not (await adding).ok
    last_recorded = max(event.sequence for event in recorded_events(open_recording(path)))
    assert last_recorded >= lab.view.sequence


@pytest.mark.thorough
async def test_events_reach_the_recording_while_a_silent_program_blocks_a_script(
    tmp_path, monkeypatch
):
    """Ctrl-C cannot end a blocked script, so the process dies without its cleanup."""
    monkeypatch.setattr(process, "PROGRAM_SECONDS", 2 * DEADLINE)
    path, in_turn = tmp_path / "run.raftviz", tmp_path / "in-turn"
    silent = f"sh -c 'touch {in_turn}; while test -e {in_turn}; do sleep 0.1; done'"
    options = LabOptions(3, seed=1, programs=Trusted((Program(4, silent),)), record=Trusted(path))

    async def is_recorded():
        events = [event.what for event in recorded_events(open_recording(path))]
        return any(isinstance(what, CommandBegun) and what.text == "add 4" for what in events)

    script = asyncio.create_task(run_batch(options, lambda lab: lab.command("wait settled\nadd 4")))
    await eventually(lambda: asyncio.to_thread(in_turn.exists), "S4 starts")
    try:
        await eventually(is_recorded, "the recording has `add 4`")
    finally:
        in_turn.unlink()
        await script


@pytest.mark.thorough
@pytest.mark.processes
async def test_a_server_not_in_lockstep_takes_part_in_real_time(start_lab):
    """S2 leads throughout, so no write is lost, however late S3 answers."""
    programs = Trusted((Program(3, SERVE),))
    lab = await start_lab(servers=3, programs=programs, real_time=True, election_timeout=NO_TIMEOUT)
    await lab.do("timeout 2")
    await lab.leader()
    await lab.do("put x 1")
    await lab.until(lambda view: view.servers[3].machine.kv == {b"x": b"1"})
    await lab.do("kill 3")
    await lab.do("restart 3")
    await lab.do("kill 1")
    await lab.do("put y 1")  # with the copy of S3
    await lab.until(lambda view: view.servers[3].machine.kv == {b"x": b"1", b"y": b"1"})
    assert "not in lockstep" in await lab.refused("disk 3 full")
    assert "not in lockstep" in await lab.refused("break vote-twice in 3")
    assert "runs in real time" in await lab.refused("rate 1/10")
    assert lab.view.settings.real_time
    sockets = lab.process_of(3).net_connections("tcp")
    listening = [socket.laddr.port for socket in sockets if socket.status == "LISTEN"]
    assert listening == [lab.view.servers[3].process.port]


@pytest.mark.thorough
def test_in_real_time_too_it_is_reported_what_a_wrong_program_does():
    wrong = {"3": "echo ready", "4": "true", "5": """sh -c 'echo {\\"address\\":1}'"""}
    played = play("wait leader != 0", "--servers", "7", "--real-time", **wrong)
    assert played.exit_code == 0, played.output
    assert "this run cannot be repeated" in played.output
    for said in (
        "S3 was terminated: its first line must say where it listens",
        "S4 exited unexpectedly: it ended in its first turn: exit status 0",
        "S5 was terminated: its first line must say where it listens",
    ):
        assert said in played.output


def test_a_wrong_first_line_is_reported_although_the_exit_is_noticed_first(monkeypatch):
    reap = RealTimeServer._reap

    async def reap_and_then_read(self, *arguments):
        await reap(self, *arguments)
        self._transport.resume_reading()

    monkeypatch.setattr(RealTimeServer, "connection_made", lambda _, ours: ours.pause_reading())
    monkeypatch.setattr(RealTimeServer, "_reap", reap_and_then_read)
    played = play("wait 1s", "--servers", "1", "--real-time", all="echo ready")
    assert "its first line must say where it listens" in played.output


@pytest.mark.thorough
async def test_the_port_is_shown_although_the_program_names_it_at_once(monkeypatch):
    named, ports = asyncio.Event(), []
    receive, connect = RealTimeServer.data_received, SpawnedProcess.connect

    def receive_port(self, data):
        receive(self, data)
        if self._endpoint is not None:
            ports.append(self._endpoint[1])
            named.set()

    async def connect_slowly(self, protocol):
        transport = await connect(self, protocol)
        await asyncio.wait_for(named.wait(), DEADLINE)
        return transport

    monkeypatch.setattr(RealTimeServer, "data_received", receive_port)
    monkeypatch.setattr(SpawnedProcess, "connect", connect_slowly)
    options = LabOptions(1, seed=1, programs=Trusted((Program(1, SERVE),)), real_time=True)
    view = ClusterView()
    for event in await run_batch(options, lambda lab: lab.next_events()):
        view.apply(event)
    assert [view.servers[1].process.port] == ports


@pytest.mark.slow
def test_a_real_time_program_may_take_longer_to_start_than_a_handshake_may_take():
    late = shlex.join(["sh", "-c", f'sleep 3.5; exec {SERVE} "$@"', "sh"])
    played = play(
        f"wait leader != 0 within {DEADLINE:g}s", "--servers", "1", "--real-time", all=late
    )
    assert played.exit_code == 0, played.output
