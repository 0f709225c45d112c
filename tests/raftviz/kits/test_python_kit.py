"""The Python kit, as a lab and Maelstrom see it through the pipes of one process."""

import ast
import os
import shutil
import sys

import pytest

from tests.programs import kv_raft, python_program
from tests.raftviz.kits.driver import driven
from tests.support.paths import ROOT

KIT = ROOT / "raftviz" / "kits" / "python" / "node.py"

PROGRAM = """\
import random
from node import Node

print("imported")

class Puppet(Node):
    def on_do(self, msg):
        exec(msg["code"], {"self": self, "msg": msg, "random": random})

Puppet().run()
"""


@pytest.fixture(scope="module")
def command(tmp_path_factory):
    """The command line of a program that runs the Python code of each ``do`` message."""
    folder = tmp_path_factory.mktemp("my raft")
    shutil.copy(KIT, folder)
    (folder / "puppet.py").write_text(PROGRAM)
    return python_program("-S", str(folder / "puppet.py"))


@pytest.fixture(autouse=True)
def buffered_output(monkeypatch):
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)


@pytest.fixture
def node(command, tmp_path):
    with driven(command) as driver:
        driver.init_in_lockstep(tmp_path)
        yield driver


def do(node, code):
    return node.turn("n2", "do", code=code)


def value_of(node, expression):
    return do(node, f"self.reply(msg, 'done', value={expression})")[-1]["value"]


def entries(*terms):
    return [{"term": term, "op": None} for term in terms]


def test_the_kit_has_the_syntax_of_python_3_9_and_no_dependencies():
    tree = ast.parse(KIT.read_text(encoding="utf-8"), feature_version=(3, 9))
    imported = {
        (getattr(node, "module", None) or node.names[0].name).partition(".")[0]
        for node in ast.walk(tree)
        if isinstance(node, ast.Import | ast.ImportFrom)
    }
    assert "json" in imported
    assert imported <= sys.stdlib_module_names


def test_only_changes_are_reported_and_before_the_messages(node):
    assert do(node, "pass") == []
    assert do(node, "self.send('n3', 'hello'); self.term = 2; self.votes |= {'n3', 'n1'}") == [
        {"type": "state", "term": 2, "votes": ["n1", "n3"]},
        {"type": "hello"},
    ]
    assert do(node, "self.votes.add('n4')") == [{"type": "state", "votes": ["n1", "n3", "n4"]}]


def test_a_watched_attribute_is_reported_when_it_changes(node):
    assert do(node, "self.watch('next_index')") == [{"type": "state", "next_index": "None"}]
    assert do(node, "self.next_index = {'n2': 1}") == [{"type": "state", "next_index": "{'n2': 1}"}]
    assert do(node, "pass") == []


def test_the_whole_log_is_reported_after_a_snapshot(node):
    do(node, f"self.log += {entries(1, 1, 1)}")
    [state] = do(node, "del self.log[0]; self.snapshot_index = self.snapshot_term = 1")
    assert (state["snapshot_index"], state["from"], len(state["log"])) == (1, 2, 2)


def test_a_log_is_reported_from_its_first_difference(node):
    for code, start, log in [
        (f"self.log += {entries(1, 1)}", 1, entries(1, 1)),
        (f"self.log += {entries(2)}", 3, entries(2)),
        ("self.log[1]['term'] = 2", 2, entries(2, 2)),
        ("del self.log[1:]", 2, []),
        ("self.log = []", 1, []),
    ]:
        assert do(node, code) == [{"type": "state", "from": start, "log": log}], code


@pytest.mark.thorough_variants
@pytest.mark.parametrize("entry", [{"term": 0, "op": None}, {"term": 1, "command": 7}, (1, "x")])
def test_an_entry_that_would_be_misread_is_an_error(node, entry):
    node.send("n2", "do", code=f"self.log.append({entry})")
    status, errors = node.end()
    assert status == 1
    assert f"self.log has the entry {entry}; expected" in errors


def test_a_count_in_place_of_the_voters_is_an_error(node):
    node.send("n2", "do", code="self.votes = 1")
    assert "TypeError: self.votes must be the set of servers" in node.end()[1]


def test_a_constructor_that_skips_that_of_the_kit_is_an_error(tmp_path):
    shutil.copy(KIT, tmp_path)
    own = PROGRAM.replace("(Node):", "(Node):\n    def __init__(self): pass")
    (tmp_path / "own.py").write_text(own)
    with driven(python_program("-S", str(tmp_path / "own.py"))) as node:
        assert node.end() == (1, "imported\nPuppet.__init__ must call super().__init__()\n")


def test_state_under_another_name_gets_a_hint(tmp_path):
    shutil.copy(KIT, tmp_path)
    start = "(Node):\n    def start(self): self.current_term, self.state = 0, {}"
    (tmp_path / "own.py").write_text(PROGRAM.replace("(Node):", start))
    with driven(python_program("-S", str(tmp_path / "own.py"))) as node:
        node.init_in_lockstep(tmp_path)
        hints = node.end()[1].splitlines()[1:]
    assert hints == ["raftviz shows and checks self.term, but not self.current_term"]


def test_a_message_does_not_change_after_it_is_sent(node):
    assert do(node, "x = [1]; self.send('n2', 'list', x=x); x.append(2)")[0]["x"] == [1]


def test_timers_fire_once_in_order_unless_replaced_or_cancelled(node):
    for name, seconds in [("late", 3), ("moved", 1), ("cancelled", 1), ("early", 2), ("moved", 5)]:
        do(node, f"self.set_timer('{name}', {seconds}, lambda: self.send('n2', '{name}'))")
    do(node, "self.cancel_timer('cancelled'); self.cancel_timer('never set')")
    assert node.tick(1) == [{"type": "idle", "next": 2}]
    assert node.tick(3) == [{"type": "early"}, {"type": "late"}, {"type": "idle", "next": 5}]
    assert node.tick(9) == [{"type": "moved"}, {"type": "idle", "next": None}]


def test_the_election_timer_is_reported_and_expires_on_request(node):
    assert node.turn("lab", "timeout") == []
    node.tick(1)
    armed = do(node, "self.set_timer('election', 2, lambda: self.send('n2', 'elect'))")
    assert armed == [{"type": "state", "election_at": 3}]
    expired = node.turn("lab", "timeout")
    assert expired == [{"type": "state", "election_at": None}, {"type": "elect"}]


@pytest.mark.thorough
def test_the_seed_decides_the_random_numbers(command, tmp_path):
    drawn = []
    for seed in (1, 1, 2):
        with driven(command) as node:
            node.init_in_lockstep(tmp_path, seed)
            drawn.append(value_of(node, "random.random()"))
    assert drawn[0] == drawn[1] != drawn[2]


@pytest.mark.thorough
def test_a_kill_keeps_each_save_whole_or_not_at_all(command, tmp_path):
    journal = tmp_path / "journal.jsonl"
    with driven(command) as node:
        node.init_in_lockstep(tmp_path)
        do(node, "x = [1, 2, 3]; self.save(a=1, x=x); x[1:] = [4]; self.save(x=x); x.append(5)")
        assert value_of(node, "self.load('x')") == [1, 4]
        do(node, "self.save(a=2, x=[1, 4, 6])")
    os.truncate(journal, journal.stat().st_size - 1)
    for expected in ([1, [1, 4], "none"], [1, [1, 4, 7], "none"]):
        with driven(command) as node:
            node.init_in_lockstep(tmp_path)
            assert value_of(node, "[self.load(name, 'none') for name in 'axz']") == expected
            do(node, "self.save(x=[1, 4, 7])")


def test_saving_a_long_log_writes_only_its_change(node, tmp_path):
    do(node, "self.log = [{'term': 1, 'op': n} for n in range(500)]; self.save(log=self.log)")
    before = (tmp_path / "journal.jsonl").stat().st_size
    do(
        node,
        "self.log.append({'term': 1, 'op': 0}); self.save(log=self.log); self.save(log=self.log)",
    )
    assert 0 < (tmp_path / "journal.jsonl").stat().st_size - before < 50


def test_print_goes_to_standard_error(node):
    assert do(node, "print('term → 2')") == []
    assert node.end() == (0, "imported\nterm → 2\n")


def test_a_print_before_run_is_no_message_even_without_a_buffer(command):
    with driven(command, env={**os.environ, "PYTHONUNBUFFERED": "1"}) as node:
        assert node.init()["type"] == "init_ok"
        assert node.end() == (0, "imported\n")


def test_the_flags_of_the_other_protocol_end_it_with_a_hint(command):
    with driven(f"{command} --held --listen 127.0.0.1:0") as node:
        assert node.end() == (1, "imported\nadd --maelstrom\n")


def test_a_timer_that_lets_no_time_pass_is_an_error(node):
    assert do(node, "self.set_timer('once', 0, lambda: self.send('n2', 'x'))") == [{"type": "x"}]
    node.send("n2", "do", code="def beat(): self.set_timer('beat', 0, beat)\nbeat()")
    node.send("lab", "tick", now=0)
    assert node.end()[1].endswith("timer 'beat' is always set with no delay, so no time passes\n")


@pytest.mark.thorough
def test_a_handler_that_hangs_prints_its_stack(node):
    node.send("n2", "do", code="import time; time.sleep(1000)")
    lines = iter(node.process.stderr.readline, b"")
    assert any(b"A handler has not returned" in line for line in lines)
    assert any(b"in on_do" in line for line in lines)


def test_a_message_without_a_handler_names_the_missing_method(node):
    text = "Puppet has no method on_write(self, msg)"
    assert node.turn("n2", "write", msg_id=4) == []
    refusal = {"type": "error", "code": 10, "text": text, "in_reply_to": 5}
    assert node.turn("c1", "write", msg_id=5) == [refusal]
    assert f"ignored a message from n2: {text}" in node.end()[1]


def test_a_forwarded_request_keeps_its_client(command):
    with driven(command) as node:
        node.init()
        body = {"msg_id": 7, "code": "self.forward(msg, 'n3')"}
        node.send("c1", "do", **body)
        assert node.receive() == {"src": "c1", "dest": "n3", "body": {"type": "do", **body}}


@pytest.mark.parametrize("lockstep", [True, False])
def test_an_exception_ends_the_process_with_its_traceback(command, lockstep):
    with driven(command) as node:
        node.init(lockstep=lockstep, now=0)
        node.send("n2", "do", code="self.set_timer('election', 1, None)")
        assert node.process.wait() == 1
        errors = node.end()[1]
    assert "Traceback" in errors
    assert errors.endswith("timer 'election' needs a function, without (), but got None\n")


def test_under_maelstrom_it_keeps_its_own_time_and_sends_nothing_to_the_lab(command):
    with driven(command) as node:
        node.send("n2", "do", code="raise AssertionError('before init')")
        assert node.init() == {"type": "init_ok", "in_reply_to": 1}
        later = "lambda: self.reply(msg, 'done', term=self.load('term'))"
        code = f"self.term = 4; self.save(term=4); self.set_timer('election', 0.001, {later})"
        node.send("c1", "do", msg_id=2, code=code)
        done = {"type": "done", "term": 4, "in_reply_to": 2}
        assert node.receive() == {"src": "n1", "dest": "c1", "body": done}
        assert node.end() == (0, "imported\n")


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("level", "first"), [(1, "request_vote"), (2, "state")])
def test_a_lower_level_declines_lockstep(level, first, tmp_path):
    with driven(kv_raft(level=level)) as node:
        offer = {"lockstep": True, "now": 0, "election_timeout": [0.001, 0.002]}
        assert "lockstep" not in node.init(data=str(tmp_path), **offer)
        body = node.receive()["body"]
    assert body["type"] == first
    assert "election_at" not in body


def test_the_store_replies_in_the_shapes_of_maelstroms_lin_kv():
    with driven(kv_raft()) as node:
        node.init(nodes=["n1"], election_timeout=[0, 0])
        for kind, fields, reply in [
            ("read", {}, {"type": "error", "code": 20, "text": "no such key"}),
            ("write", {"value": 3}, {"type": "write_ok"}),
            (
                "cas",
                {"from": 2, "to": 4},
                {"type": "error", "code": 22, "text": "the value differs"},
            ),
            ("cas", {"from": 3, "to": 4}, {"type": "cas_ok"}),
            ("read", {}, {"type": "read_ok", "value": 4}),
        ]:
            node.send("c1", kind, msg_id=9, key=0, **fields)
            assert node.receive() == {"src": "n1", "dest": "c1", "body": reply | {"in_reply_to": 9}}
