"""The lab's client operations reach a program as ``lin-kv`` requests, and its errors are judged."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from raft.machine import kv
from raft.wire.frames import Propose
from raftviz.lab.maelstrom.clients import LinKvClients
from raftviz.model.events import Mismatch, OperationReturned, Verdict
from tests.programs import kv_raft, python_program
from tests.raftviz.lab.maelstrom.driver import play

pytestmark = pytest.mark.usefixtures("forked_programs")


def test_zero_and_the_empty_value_are_sent_as_they_are():
    request = Propose(kv.encode_command(kv.Cas(b"0", kv.Value(True, b""), b"0")))
    body = json.loads(LinKvClients().begin(request, "n1", None, print))["body"]
    assert body == {"type": "cas", "key": 0, "from": "", "to": 0, "msg_id": 2}


@pytest.mark.thorough
async def test_a_cas_tells_a_missing_key_from_another_value():
    lines = "cas 0 0 1", 'put 0 ""', "get 0", "cas 0 0 1", 'cas 0 "" 0', "get 0"
    run = await play(kv_raft(), *lines, servers=1)
    assert run.texts == [
        "nothing was done: there is no 0",
        '0 = "" is stored',
        '0 is ""',
        "nothing was done: 0 is not 0",
        "0 = 0 is stored",
        "0 is 0",
    ]
    mismatches = [response.mismatch for response in run.of(OperationReturned) if response.mismatch]
    assert mismatches == [Mismatch.REPORTED, Mismatch.UNREPORTED]
    assert not run.of(Verdict)


@pytest.mark.thorough
def test_a_write_that_commits_after_error_11_is_in_the_proof(tmp_path):
    script = tmp_path / "deposed.txt"
    script.write_text(
        "clock all x1/10\ntimeout 1\nwait 50ms\ncut 2,3 -> 1\nput 1 1 @1\nwait until 0s\n"
        "wait 20ms\nheal\ntimeout 2\nwait 100ms\nget 1\n"
    )
    program = python_program(Path(__file__).with_name("refusing.py"))
    options = "--servers", "3", "--seed", "1", "--maelstrom", "--program", f"all={program}"
    command = sys.executable, "-m", "raftviz", "run", str(script), *options
    done = subprocess.run(command, capture_output=True, encoding="utf-8", check=False)
    assert done.returncode == 1
    assert "nothing was done: S1 answered with error 11" in done.stdout
    write, read, legend = (line for line in done.stdout.splitlines() if "│" in line)
    assert "put 1=1 @1 -> refused" in write
    assert "get 1 -> 1" in read
    assert len(legend) <= 80
