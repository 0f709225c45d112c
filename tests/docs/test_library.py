"""The programs of docs/library.md that need more than one run of a code block."""

import re
import runpy
import socket
import subprocess
import sys
import time
from contextlib import closing
from http.client import HTTPConnection

import pytest

from raft import StorageError
from raft.machine.steps import restore_steps, snapshot_of
from raft.security.secret import write_secret
from tests.docs.blocks import with_free_ports
from tests.docs.pages import Page
from tests.support.cluster import free_ports
from tests.support.deadline import DEADLINE
from tests.support.paths import ROOT

PAGE = Page(ROOT / "docs/library.md")
PYTHON = (sys.executable, "-W", "error")


def save(path, word):
    """Write the program that contains ``word`` to ``path``, with free ports, and return it."""
    program = PAGE.block(word).text
    path.write_text(with_free_ports(program)(program), encoding="utf-8")
    return program


def run_python(folder, *arguments):
    """Run Python in ``folder``, require a clean exit, and return the output."""
    finished = subprocess.run(
        [*PYTHON, *arguments],
        cwd=folder,
        capture_output=True,
        text=True,
        timeout=DEADLINE,
        check=False,
    )
    assert (finished.returncode, finished.stderr) == (0, ""), finished.stdout
    return finished.stdout


def connect(port):
    """Connect as soon as a server listens."""
    deadline = time.monotonic() + DEADLINE
    while True:
        try:
            return socket.create_connection(("127.0.0.1", port), timeout=DEADLINE)
        except ConnectionRefusedError:
            assert time.monotonic() < deadline, f"no server listens at port {port}"
            time.sleep(0.02)


def buy(port, request):
    """Request a seat, and return the seat's owner."""
    with connect(port) as connection, connection.makefile("rw") as lines:
        lines.write(request + "\n")
        lines.flush()
        return lines.readline().strip()


def post(port, path, body):
    with closing(HTTPConnection("127.0.0.1", port)) as http:
        http.sock = connect(port)
        http.request("POST", path, body)
        return http.getresponse().read()


@pytest.mark.thorough
def test_each_seat_is_sold_once_although_a_server_is_killed(tmp_path):
    assert len(save(tmp_path / "seats.py", "class Seats(").splitlines()) <= 50
    write_secret(tmp_path / "demo.secret")
    ports = free_ports(3)

    def start(me):
        return subprocess.Popen([*PYTHON, "seats.py", str(me), str(ports[me - 1])], cwd=tmp_path)

    running = [start(me) for me in (1, 2, 3)]
    try:
        assert buy(ports[0], "A7 Ann") == "Ann"
        assert buy(ports[1], "A7 Bob") == "Ann"
        running[0].kill()
        running[0].wait()
        assert buy(ports[2], "B1 Cid") == "Cid"
        running.append(start(1))
        assert buy(ports[0], "B1 Ann") == "Cid"

        (tmp_path / "blocking.py").write_text(PAGE.block("class BlockingRaft").text, "utf-8")
        assert run_python(tmp_path, "blocking.py") == "A7 belongs to Ann\n"
        (tmp_path / "web.py").write_text(PAGE.block("Starlette(").text, "utf-8")
        [web_port] = free_ports(1)
        uvicorn = [sys.executable, "-m", "uvicorn", "web:app", "--port", str(web_port)]
        running.append(subprocess.Popen(uvicorn, cwd=tmp_path))
        assert post(web_port, "/B1", b"Ann") == b"Cid"
    finally:
        for process in running:
            process.kill()
            process.wait()


def test_the_sqlite_store_keeps_a_value_across_runs(tmp_path):
    save(tmp_path / "sqlite_store.py", "class SqliteStore:")
    assert run_python(tmp_path, "sqlite_store.py") == "Holds(value=b'')\n"
    assert run_python(tmp_path, "sqlite_store.py") == "Holds(value=b'remembered')\n"


@pytest.mark.parametrize("stranger", [("demo", 2), ("other", 1)])
def test_the_sqlite_store_refuses_another_servers_file(tmp_path, stranger):
    save(tmp_path / "sqlite_store.py", "class SqliteStore:")
    store_class = runpy.run_path(str(tmp_path / "sqlite_store.py"))["SqliteStore"]
    with closing(store_class(tmp_path / "raft.db", "demo", 1)) as store:
        store.load()
    with (
        closing(store_class(tmp_path / "raft.db", *stranger)) as store,
        pytest.raises(StorageError, match="belongs to server 1 of cluster demo, not to"),
    ):
        store.load()


def test_the_seats_are_saved_and_restored_in_small_steps():
    names = {}
    exec(PAGE.block("class Seats(").text.partition("async def main")[0], names)
    source, target = names["Seats"](), names["Seats"]()
    for number in range(5000):
        source.apply(number, b"A%d Ann\nBob" % number)
    assert len(list(source.snapshot())) == 5
    assert [target.query(b"A1") for _ in restore_steps(target, snapshot_of(source))] == [
        b"unsold"
    ] * 5
    assert target.sold == source.sold


def test_the_examples_pass_the_conformance_suites(tmp_path, monkeypatch):
    save(tmp_path / "counter.py", "class Counter(")
    save(tmp_path / "sqlite_store.py", "class SqliteStore:")
    save(tmp_path / "test_examples.py", "class TestSqliteStore(")
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")  # the suites need only pytest itself
    report = run_python(tmp_path, "-m", "pytest", "-v", "-W", "error", "-p", "no:cacheprovider")
    passed = re.findall(r"::(Test\w+)::\S+ PASSED", report)
    assert passed.count("TestSqliteStore") >= 10
    assert "TestCounter" in passed
