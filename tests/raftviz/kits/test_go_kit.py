"""The Go kit and the programs on it, as ``raftviz kit go`` and ``go build`` produce them."""

import json
import shutil
import subprocess
from functools import cache

import pytest

from raft.system.shell import quote_path
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.kits.driver import driven
from tests.support.deadline import DEADLINE
from tests.support.paths import ROOT
from tests.support.systems import require_go

PROGRAMS = ROOT / "tests" / "programs" / "go"

pytestmark = pytest.mark.usefixtures("no_zygote", "_go")


@pytest.fixture(scope="session")
def _go():
    require_go((1, 21))  # as in the kit's go.mod


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    """Return a function that builds a program of PROGRAMS, or the skeleton, into a command."""

    @cache
    def build(name="skeleton"):
        folder = tmp_path_factory.mktemp(name)
        assert raftviz("kit", "go", str(folder)).exit_code == 0
        if name != "skeleton":
            shutil.copy(PROGRAMS / name / "server.go", folder)
        subprocess.run(["go", "build", "-o", "server.exe", "."], cwd=folder, check=True)
        return quote_path(str(folder / "server.exe"))

    return build


def run(command, script, *options):
    """Run a script that must pass on three servers, and return its comparable events."""
    lab = "--servers=3", "--maelstrom", f"--program=all={command}", *options
    result = raftviz("run", "-", "--comparable", *lab, given=script)
    assert result.exit_code == 0, result.stderr
    return [json.loads(line) for line in result.stdout.splitlines()]


def printed(events):
    return [record["event"]["text"] for record in events if record["event"]["type"] == "Printed"]


def test_the_skeleton_runs_and_its_prints_are_events(built):
    events = run(built(), "timeout 1\nwait 20ms", "--seed=1")
    assert printed(events) == ["n1 asks for my vote in term 1"] * 2


@pytest.mark.thorough
def test_a_first_election_takes_at_most_60_lines(built):
    source = (PROGRAMS / "election" / "server.go").read_text(encoding="utf-8")
    assert sum(map(bool, source.splitlines())) <= 60
    run(built("election"), "wait leader != 0\nkill leader\nwait leader != 0", "--seed=1")


@pytest.mark.thorough
def test_raft_replicates_survives_restarts_and_repeats_by_its_seed(built):
    script = """
        wait leader != 0
        put x 1
        load 50/s
        kill leader
        wait leader != 0
        put y 2
        load off
        kill all
        restart all
        wait leader != 0
        get x
        get y
    """
    first, again, other = (run(built("raft"), script, f"--seed={seed}") for seed in (1, 1, 2))
    answers = [
        record["event"]["answer"] for record in first if record["event"]["type"] == "CommandGiven"
    ]
    assert [answer[:6] for answer in answers[-2:]] == ["x is 1", "y is 2"]
    assert len(printed(first)) >= 3
    assert first == again
    assert first[1:] != other[1:]


@pytest.mark.thorough
def test_raft_runs_in_real_time(built):
    """It takes a load, because a change of leader may lose a single write."""
    script = f"load 20/s\nwait size(s1.kv) > 0 within {DEADLINE:g}s"
    run(built("raft"), script, "--real-time")


@pytest.mark.thorough
def test_only_changes_are_reported_and_before_the_messages(built, tmp_path):
    def append(term, previous, *terms):
        entries = [{"term": number} for number in terms]
        fields = {"prev_log_index": previous, "prev_log_term": min(previous, 1)}
        state, reply = node.turn("n2", "append_entries", term=term, entries=entries, **fields)
        assert (state.pop("type"), reply["success"]) == ("state", True)
        assert 0.15 <= state.pop("election_at") <= 0.3
        return state

    with driven(built("raft")) as node:
        node.init_in_lockstep(tmp_path)
        assert append(1, 0) == {"term": 1, "leader": "n2"}
        assert append(1, 0, 1, 1, 1) == {"from": 1, "log": [{"term": 1}] * 3}
        assert append(2, 1, 2) == {"term": 2, "from": 2, "log": [{"term": 2}]}
        assert append(2, 1, 2) == {}


@pytest.mark.thorough
def test_the_first_report_has_the_log_even_if_it_is_empty(built, tmp_path):
    """Otherwise the lab would assume that the log of the previous process has survived."""
    with driven(built("raft")) as node:
        state, _ = node.init_in_lockstep(tmp_path)
    assert (state["from"], state["log"]) == (1, [])


@pytest.mark.thorough
def test_a_save_writes_only_the_changes_of_a_log(built, tmp_path):
    def append(term, previous, count):
        fields = {"prev_log_index": previous, "prev_log_term": min(previous, 1)}
        node.turn("n2", "append_entries", term=term, entries=[{"term": term}] * count, **fields)
        return b"".join(file.read_bytes() for file in tmp_path.iterdir())

    with driven(built("raft")) as node:
        node.init_in_lockstep(tmp_path)
        before, after = append(1, 0, 100), append(2, 90, 1)
    assert after.startswith(before)
    assert len(after) - len(before) < 100
    with driven(built("raft")) as node:
        state, _ = node.init_in_lockstep(tmp_path)
    assert state["log"] == [{"term": 1}] * 90 + [{"term": 2}]


@pytest.mark.thorough
def test_a_save_that_a_kill_interrupts_leaves_the_earlier_state(built, tmp_path):
    with driven(built("raft")) as node:
        node.init_in_lockstep(tmp_path)
        node.turn("n2", "request_vote", term=7)
    with (tmp_path / "journal.jsonl").open("ab") as journal:
        journal.write(b'{"term":{"value":8},"vot')
    with driven(built("raft")) as node:
        state, _ = node.init_in_lockstep(tmp_path)
        assert (state["term"], state["voted_for"]) == (7, "n2")
        assert node.turn("lab", "timeout")[0]["term"] == 8
    with driven(built("raft")) as node:
        assert node.init_in_lockstep(tmp_path)[0]["term"] == 8


@pytest.mark.thorough
def test_a_message_without_a_handler_names_the_missing_one(built, tmp_path):
    text = 'Run has no handler On("write", ...)'
    with driven(built()) as node:
        node.init_in_lockstep(tmp_path)
        assert node.turn("n2", "write", msg_id=4) == []
        refusal = {"type": "error", "code": 10, "text": text, "in_reply_to": 5}
        assert node.turn("c1", "write", msg_id=5) == [refusal]
        assert f"ignored a message from n2: {text}" in node.end()[1]


@pytest.mark.thorough
def test_a_body_that_does_not_fit_its_struct_ends_the_process_and_is_quoted(built):
    with driven(built()) as node:
        node.init()
        node.send("n2", "request_vote", term="one")
        status, errors = node.end()
    assert status == 1
    assert errors.startswith('cannot decode {"type": "request_vote", "term": "one"}: ')


@pytest.mark.thorough
def test_under_maelstrom_it_keeps_its_own_time_and_sends_nothing_to_the_lab(built):
    with driven(built("raft")) as node:
        node.send("n2", "request_vote", term=9)  # before init
        assert node.init(nodes=["n1", "n2"]) == {"type": "init_ok", "in_reply_to": 1}
        request = node.receive()
        assert (request["dest"], request["body"]["term"]) == ("n2", 1)


@pytest.mark.thorough
def test_the_store_replies_in_the_shapes_of_maelstroms_lin_kv(built):
    with driven(built("raft")) as node:
        node.init(nodes=["n1"], election_timeout=[0, 0])
        for kind, fields, reply in [
            ("read", {}, {"type": "error", "code": 20, "text": "no such key"}),
            ("write", {"value": 0}, {"type": "write_ok"}),
            ("cas", {"from": 0, "to": 4}, {"type": "cas_ok"}),
            ("read", {}, {"type": "read_ok", "value": 4}),
        ]:
            node.send("c1", kind, msg_id=9, key=0, **fields)
            assert node.receive() == {"src": "n1", "dest": "c1", "body": reply | {"in_reply_to": 9}}


@pytest.mark.thorough
def test_a_forwarded_request_keeps_its_client(built):
    with driven(built("raft")) as node:
        node.init(election_timeout=[3600, 3600])
        node.send("n2", "append_entries", term=2)
        assert node.receive()["body"]["success"]
        node.send("c1", "read", msg_id=10, key=0)
        body = {"type": "read", "msg_id": 10, "key": 0}
        assert node.receive() == {"src": "c1", "dest": "n2", "body": body}


@pytest.mark.thorough
def test_the_flags_of_the_other_protocol_end_it_with_a_hint(built):
    with driven(f"{built()} --held --listen 127.0.0.1:0") as node:
        assert node.end() == (1, "add --maelstrom\n")


@pytest.mark.thorough
def test_a_timer_that_lets_no_time_pass_is_an_error(built):
    with driven(built("election")) as node:
        node.init(lockstep=True, now=0, election_timeout=[0, 0])
        node.send("lab", "tick", now=0)
        assert node.end() == (
            1,
            'timer "election" is always set with no delay, so no time passes\n',
        )
