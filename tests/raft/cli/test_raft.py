"""The command ``raft``: real processes on loopback, used from outside."""

from __future__ import annotations

import asyncio
import json
import os
import pty
import re
import shlex
import signal
import subprocess
import sys
from asyncio.subprocess import PIPE, Process
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest

from raft.cli import client_commands, cluster_options, command_line
from raft.cli import serve as served
from raft.core.events import Role
from raft.core.log import HardState
from raft.core.messages import Entry, Index, ServerId, Term
from raft.errors import OutcomeUnknownError
from raft.machine.kv import Put, encode_command
from raft.security.secret import write_secret
from raft.server.server import ServerConfig
from raft.storage.disk import RealDisk
from raft.storage.formats.founders import read_founders
from raft.storage.formats.log_file import used_bytes
from raft.storage.wal import Wal
from raft.wire.frames import Consistency
from tests.support import warm
from tests.support.cluster import RealCluster, eventually, run
from tests.support.deadline import DEADLINE

ONE = ServerId(1)


# --- A cluster and its users -----------------------------------------------------------------


async def test_put_get_delete_status(steady: RealCluster) -> None:
    put = await steady.patient_command("put", "greeting", "hello")
    assert (put.status, put.out, put.err) == (0, b"", "")
    get = await steady.patient_command("get", "greeting")
    assert (get.status, get.out, get.err) == (0, b"hello", "")
    status = await steady.patient_command("status")
    assert (status.status, status.err) == (0, "")
    title, *rows = status.out.decode().splitlines()
    assert title.split() == [
        *("server", "address", "role", "term", "vote", "leader"),
        *("last", "commit", "applied", "snapshot", "members"),
    ]
    assert all(row.split()[9:] == ["-", "1", "2", "3"] for row in rows)
    assert [row.split()[:2] for row in rows] == [
        [str(server), address] for server, address in steady.addresses.items()
    ]
    assert sorted(row.split()[2] for row in rows) == ["follower", "follower", "leader"]
    assert (await steady.patient_command("delete", "greeting")).status == 0
    gone = await steady.patient_command("get", "greeting")
    assert (gone.status, gone.out, gone.err) == (1, b"", "raft get: there is no key greeting\n")


async def test_cas_append_incr_scan(alone: RealCluster) -> None:
    async def said(*arguments: str | bytes) -> tuple[int, str]:
        finished = await alone.command(*arguments)
        return finished.status, finished.out.decode() + finished.err

    assert await said("cas", "x", "1", "2") == (1, "raft cas: there is no key x\n")
    assert await said("put", "--new", "x", "1") == (0, "")
    assert await said("put", "--new", "x", "9") == (1, "raft put: x holds 1\n")
    assert await said("cas", "x", "7", "8") == (1, "raft cas: x holds 1\n")
    assert await said("cas", "x", "1", "40") == (0, "")
    assert await said("incr", "x", "-2") == (0, "38\n")
    assert await said("incr", "x") == (0, "39\n")
    assert await said("append", "y", "a\tb\n") == (0, "")
    assert await said("incr", "y") == (1, "raft incr: the value is no number in decimal digits\n")
    assert await said("scan") == (0, "x\t39\ny\ta\\tb\\n\n")
    assert await said("scan", "y", "--stale") == (0, "y\ta\\tb\\n\n")
    assert await said("scan", "--limit", "1") == (0, "x\t39\n")
    assert await said("scan", "nothing") == (0, "")
    assert await said("cas", "--", "x", "39", "--") == (0, "")
    assert await said("append", "--", "x", "--") == (0, "")
    assert await said("get", "x") == (0, "----")
    assert await said("put", "--", "--", "--") == (0, "")
    assert await said("cas", "--", "--", "--", "new") == (0, "")
    assert await said("get", "--", "--") == (0, "new")


async def test_a_terminal_gets_words_as_they_are_spelled_and_a_pipe_nothing_invisible(
    alone: RealCluster, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    value = "❤\ufe0f می\u200cروم \u202e"
    await alone.command("put", "w", value)
    assert (await alone.command("get", "w")).out.decode() == value
    piped = (await alone.command("scan")).out.decode()
    assert piped == "w\t" + r"❤\xef\xb8\x8f می\xe2\x80\x8cروم \xe2\x80\xae" + "\n"
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    await client_commands.get(alone.raft, DEADLINE, b"w", Consistency.LINEARIZABLE)
    assert capsys.readouterr().out == value.replace("\u202e", r"\xe2\x80\xae") + "\n"


async def test_a_scan_is_printed_page_after_page(
    alone: RealCluster, capsys: pytest.CaptureFixture[str]
) -> None:
    for key in "abcdefghi":
        await alone.put(key.encode(), key.encode() * 60_000)
    for limit, keys in ((0, "abcdefghi"), (7, "abcdefg")):
        await client_commands.scan(alone.raft, DEADLINE, b"", limit, Consistency.LINEARIZABLE)
        lines = capsys.readouterr().out.splitlines()
        assert "".join(line[0] for line in lines) == keys
        assert all(line == f"{line[0]}\t{line[0] * 60_000}" for line in lines), "all of each value"


async def test_a_killed_leader_is_replaced_and_restarts_as_a_follower(
    cluster: RealCluster,
) -> None:
    await cluster.command("put", "x", "1")
    old = await cluster.leader()
    await cluster.kill(old.server)
    assert (await cluster.command("get", "x")).out == b"1"
    assert (await cluster.command("put", "x", "2")).status == 0
    table = (await cluster.command("status")).out.decode()
    assert re.search(rf"^{old.server} +\S+ +unreachable: connection refused$", table, re.MULTILINE)
    new = await cluster.leader()
    assert new.server != old.server
    assert new.term > old.term
    await cluster.start(old.server)

    async def caught_up() -> bool:
        statuses = await cluster.statuses()
        return len(statuses) == 3 and len({s.last_applied for s in statuses.values()}) == 1

    await eventually(caught_up, "the old leader has what the others have")
    assert (await cluster.command("get", "x")).out == b"2"


async def test_acknowledged_writes_survive_a_restart_of_all_servers(cluster: RealCluster) -> None:
    for number in range(20):
        await cluster.put(b"key%d" % number, b"%d" % number)
    before = await cluster.leader()
    await asyncio.gather(*map(cluster.kill, cluster.addresses))
    await asyncio.gather(*map(cluster.start, cluster.addresses))
    assert [await cluster.get(b"key%d" % number) for number in range(20)] == [
        b"%d" % number for number in range(20)
    ]
    assert (await cluster.leader()).term > before.term, "the vote of a term is never given twice"


async def test_a_minority_acknowledges_nothing(cluster: RealCluster) -> None:
    leader = await cluster.leader()
    for server in set(cluster.addresses) - {leader.server}:
        await cluster.kill(server)
    await cluster.raft.wait(lambda status: status.role is not Role.LEADER, DEADLINE, leader.server)
    put = await cluster.command("put", "x", "1", "--timeout", "500ms")
    assert put.status == 1
    assert "no leader answered within 0.5 s" in put.err
    assert "if a majority is permanently lost, see raft new-cluster --help" in put.err
    get = await cluster.command("get", "x", "--timeout", "500ms")
    assert get.status == 1
    assert "no leader answered within 0.5 s" in get.err
    assert "Traceback" not in put.err + get.err


async def test_a_new_cluster_is_created_from_one_servers_data(alone: RealCluster) -> None:
    await alone.put(b"x", b"1")
    await alone.kill(ONE)
    old, address = alone.data(ONE).rename(alone.directory / "old"), alone.addresses[ONE]
    where = ["--cluster", "second", "--data", str(alone.data(ONE)), "--address", address]
    asked = await alone.command("new-cluster", str(old), *where)
    assert (asked.status, alone.data(ONE).exists()) == (1, False)
    assert re.search(rb"log ends with entry \d, of term \d: all later entries are lost", asked.out)
    assert "nothing was done: --accept-loss is missing" in asked.err
    made = await alone.command("new-cluster", str(old), *where, "--accept-loss")
    assert made.out.endswith(b"server 1 of cluster second, its only member\n"), made.err
    again = await alone.command("new-cluster", str(old), *where, "--accept-loss")
    assert (again.status, "exists already" in again.err) == (3, True)

    alone.environment["RAFT_CLUSTER"] = "second"
    await alone.start(ONE)
    assert (await alone.command("get", "x")).out == b"1"
    assert re.search(
        rf"^1 +{address} +voter, leads", (await alone.command("members")).out.decode(), re.M
    )


def test_a_new_cluster_does_not_go_into_the_old_directory(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "old").mkdir()
    (tmp_path / "link").symlink_to(tmp_path / "old")
    new = tmp_path / "link" / "new"
    where = ["--cluster", "second", "--data", str(new), "--address", "127.0.0.1:1"]
    assert command_line.main(["new-cluster", str(tmp_path / "old"), *where]) == 3
    assert f"{new}: --data must not be inside the old directory" in capsys.readouterr().err


async def test_a_state_machine_that_fails_ends_its_server_at_every_start(tmp_path: Path) -> None:
    """49: it names the entry, which is not skipped, and says what to do."""
    async with RealCluster(tmp_path, 1, program="tests.raft.server.journal") as cluster:
        await cluster.raft.propose(b"good", DEADLINE)
        process = cluster.processes[ONE]
        with pytest.raises(OutcomeUnknownError):
            await cluster.raft.propose(b"poison", DEADLINE, ONE)
        for start in range(2):
            if start:
                process = await cluster.start(ONE)
            assert await asyncio.wait_for(process.wait(), DEADLINE) == 1
            named = re.findall(r"CRITICAL server 1 cannot continue: (.*?)\\n", cluster.log(ONE))
            assert len(named) == start + 1
            assert re.fullmatch(
                r"the state machine failed on entry 6, a command of 6 bytes: "
                r"RuntimeError: cannot stand it; the entry is committed, .*: fix the state .*",
                named[start],
            )
            assert cluster.log(ONE).count("journal.py") == start + 1, "where it was raised"
        del cluster.processes[ONE]
        cluster.log_file(ONE).unlink()


async def test_servers_warn_of_long_round_trips(tmp_path: Path) -> None:
    async with RealCluster(tmp_path, program="tests.raft.server.far_away") as cluster:

        async def is_told() -> bool:
            await cluster.raft.propose(encode_command(Put(b"x", b"1")), DEADLINE)
            return any("election timeouts from 150 ms are too" in log for log in logs())

        def logs() -> list[str]:
            return [cluster.log(server) for server in cluster.addresses]

        assert await eventually(is_told, "a warning")


async def test_a_torn_write_is_dropped_at_the_next_start(cluster: RealCluster) -> None:
    await cluster.put(b"x", b"1")
    leader = await cluster.leader()
    follower = next(server for server in cluster.addresses if server != leader.server)
    await cluster.kill(follower)
    path = newest_segment(cluster.data(follower))
    with path.open("r+b") as file:
        file.seek(used_bytes(file.read(), 0))
        file.write(b"half a record")
    await cluster.start(follower)
    assert "dropped 13 bytes of an unfinished write" in cluster.log(follower)
    assert await cluster.get(b"x") == b"1"


async def test_a_refused_client_gets_the_reason(cluster: RealCluster, tmp_path: Path) -> None:
    """Two clusters talk: the wrong secret, the wrong name."""
    write_secret(tmp_path / "other")
    wrong_secret = await cluster.command("get", "x", "--secret-file", str(tmp_path / "other"))
    assert wrong_secret.status == 1
    assert "could not prove that it knows the secret of cluster 'test'" in wrong_secret.err
    assert "(or the secret file used here is the wrong one)" in wrong_secret.err
    wrong_cluster = await cluster.command("put", "x", "1", "--cluster", "other")
    assert wrong_cluster.status == 1
    assert "belongs to cluster 'test', the caller to 'other'" in wrong_cluster.err
    status = await cluster.command("status", "--cluster", "other")
    assert (status.status, status.err) == (1, "raft status: no server answered\n")
    assert status.out.decode().count("refused: this server belongs to cluster 'test'") == 3


@pytest.mark.thorough
async def test_foreign_bytes_reach_a_pipe_as_they_are_and_a_terminal_made_visible(
    alone: RealCluster,
) -> None:
    hostile = b"\x1b]0;owned\x07\xff [bold]"
    assert (await alone.command("put", b"\xffkey", hostile)).status == 0
    assert (await alone.command("get", b"\xffkey")).out == hostile
    master, terminal = pty.openpty()
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", "raft", "get", b"\xffkey"),
        stdout=terminal,
        env={**os.environ, **alone.environment},
    )
    assert await asyncio.wait_for(process.wait(), DEADLINE) == 0
    shown = os.read(master, 4096)  # first: macOS discards unread output with the last descriptor
    os.close(terminal)
    os.close(master)
    assert shown == rb"\x1b]0;owned\x07\xff [bold]" + b"\r\n"
    missing = await alone.command("get", b"\x1b[2Jnothing")
    assert missing.err == "raft get: there is no key \\x1b[2Jnothing\n"


async def test_keys_and_values_that_are_too_long_are_refused(alone: RealCluster) -> None:
    too_long = await alone.command("put", "k" * 1025, "v")
    assert (too_long.status, too_long.err) == (
        1,
        "raft put: the key has 1025 bytes; at most 1024 are allowed\n",
    )
    assert (await alone.command("get", "k" * 1025)).status == 1


@pytest.mark.thorough
async def test_the_reader_of_our_output_may_leave(alone: RealCluster) -> None:
    read_end, write_end = os.pipe()
    os.close(read_end)
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", "raft", "status"),
        stdout=write_end,
        stderr=PIPE,
        env={**os.environ, **alone.environment},
    )
    os.close(write_end)
    _, err = await asyncio.wait_for(process.communicate(), DEADLINE)
    assert (process.returncode, err) == (1, b"")


@pytest.mark.thorough
@pytest.mark.skipif(not Path("/dev/full").exists(), reason="nothing here is always full")
@pytest.mark.parametrize("buffered", ["", "1"])
async def test_output_that_cannot_be_written_is_named(buffered: str) -> None:
    with open("/dev/full", "wb") as full:
        process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-m", "raft", "sim", "--faults", "list"),
            stdout=full,
            stderr=PIPE,
            env={**os.environ, "PYTHONUNBUFFERED": buffered},
        )
    status, err = await ended(process)
    assert (status, err) == (1, "raft sim: standard output: No space left on device\n")


def without(streams: str, *command: str) -> subprocess.CompletedProcess[str]:
    """Run a command with some of its standard streams closed."""
    script = ["sh", "-c", f'exec "$@" {streams}', "sh", *command]
    return subprocess.run(script, capture_output=True, text=True, timeout=DEADLINE, check=False)


@pytest.mark.thorough
def test_standard_streams_may_be_closed(tmp_path: Path) -> None:
    raft = (sys.executable, "-m", "raft")
    made = without(">&-", *raft, "secret", str(tmp_path / "one"))
    assert (made.returncode, made.stderr) == (0, "")
    again = without("2>&-", *raft, "secret", str(tmp_path / "one"))
    assert (again.returncode, again.stdout) == (1, "")
    misused = without("2>&-", *raft, "get")
    assert (misused.returncode, misused.stdout) == (2, "")
    alone = without("<&-", *serve_command(tmp_path, "--held"))
    assert alone.returncode == 1
    assert "--held requires standard input to be a socket" in alone.stderr.splitlines()[-1]


@pytest.mark.thorough
@pytest.mark.skipif(not Path("/dev/full").exists(), reason="nothing here is always full")
def test_a_server_that_cannot_print_its_address_exits(tmp_path: Path) -> None:
    ended = without(">/dev/full", *serve_command(tmp_path))
    assert ended.returncode == 1
    assert (
        "cannot write the server's address to standard output: No space left on device"
        in ended.stderr
    )
    assert "CRITICAL" not in ended.stderr
    assert "Traceback" not in ended.stderr


# --- One server process ----------------------------------------------------------------------


def serve_command(directory: Path, *more: str) -> list[str]:
    return [sys.executable, "-m", "raft", *serve_arguments(directory, *more)]


def serve_arguments(directory: Path, *more: str) -> list[str]:
    secret = directory / "secret"
    if not secret.exists():
        write_secret(secret)
    return [
        *("serve", "--id", "1", "--cluster", "test"),
        *("--listen", "127.0.0.1:0", "--secret-file", str(secret)),
        *("--data", str(directory / "data"), *more),
    ]


@asynccontextmanager
async def serving(directory: Path, *more: str) -> AsyncIterator[warm.WarmProcess]:
    """Start a server, wait until it says where it listens, and leave nothing of it behind."""
    arguments = serve_arguments(directory, *more)
    with (directory / "stderr").open("wb") as errors:
        process = await warm.start("raft", arguments, os.environ, errors.fileno())
    try:
        announced = json.loads(await asyncio.wait_for(process.stdout.readline(), DEADLINE))
        assert re.fullmatch(r"127\.0\.0\.1:\d+", announced.pop("address"))
        assert announced == {"server": 1, "pid": process.pid}
        yield process
    finally:
        process.send_signal(signal.SIGKILL)
        await process.stdout.read()
        await process.wait()


async def ended(process: Process) -> tuple[int | None, str]:
    _, err = await asyncio.wait_for(process.communicate(), DEADLINE)
    return process.returncode, err.decode()


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGINT])
async def test_a_signal_stops_a_server_in_good_order(tmp_path: Path, how: signal.Signals) -> None:
    async with serving(tmp_path) as process:
        process.send_signal(how)
        status = await asyncio.wait_for(process.wait(), DEADLINE)
    assert status == 0
    assert "Traceback" not in (tmp_path / "stderr").read_text()


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        (["--rules", "vote-twice"], "so it requires --held"),
        (["--held", "--rules", "gravity"], "no rule 'gravity'"),
        (
            ["--held", "--rules", "vote-twice", "--rules", "repeated-vote-refused"],
            "break the same rule",
        ),
    ],
)
async def test_rules_that_cannot_be_broken(
    tmp_path: Path, arguments: list[str], reason: str
) -> None:
    finished = await run(*serve_arguments(tmp_path, *arguments))
    assert finished.status == 2
    assert reason in finished.err


# --- What makes a server refuse to start -----------------------------------------------------


async def refusal(directory: Path, *more: str) -> tuple[int | None, str]:
    """Start a server that must not start; return its exit status and its one line."""
    finished = await run(*serve_arguments(directory, *more))
    assert finished.out == b""
    assert "Traceback" not in finished.err
    return finished.status, finished.err.splitlines()[-1]


@pytest.mark.thorough
async def test_two_servers_on_one_directory(tmp_path: Path) -> None:
    async with serving(tmp_path):
        status, line = await refusal(tmp_path)
    assert status == 3
    assert f"{tmp_path / 'data'}: in use by another process" in line


@pytest.mark.thorough
async def test_another_servers_directory(tmp_path: Path) -> None:
    async with serving(tmp_path):
        pass
    status, line = await refusal(tmp_path, "--cluster", "other")
    assert status == 3
    assert "belongs to server 1 of cluster 'test', not to server 1 of cluster 'other'" in line


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("now", "told"),
    [
        (("--peer", "2=127.0.0.1:1"), "founded by 1, and now the members are 1 2: start it with"),
        (("--join",), "founded by 1, and now the members are none of its own (it waits to be"),
    ],
)
async def test_other_members_than_it_was_founded_with(
    tmp_path: Path, now: tuple[str, ...], told: str
) -> None:
    """It would elect others, or be elected by others, than those who have its entries."""
    async with serving(tmp_path):
        pass
    with closing(Wal(tmp_path / "data", "test", ServerId(1))) as wal:
        wal.load()
        wal.save(HardState(Term(1)), Index(1), [Entry(Term(1))])
    status, line = await refusal(tmp_path, *now)
    assert status == 3
    assert f"{tmp_path / 'data'}: its cluster was {told}" in line
    async with serving(tmp_path):
        pass


@pytest.mark.thorough
async def test_as_long_as_the_log_is_empty_the_founders_may_be_others(tmp_path: Path) -> None:
    """An operator who mistyped one at the first start can retry."""
    for founders in (("--peer", "2=127.0.0.1:1"), ("--join",)):
        async with serving(tmp_path, *founders):
            pass
    async with serving(tmp_path):
        pass
    assert read_founders(RealDisk(), tmp_path / "data") == (1,)


@pytest.mark.thorough
async def test_a_damaged_log(tmp_path: Path) -> None:
    async with serving(tmp_path):
        pass
    path = newest_segment(tmp_path / "data")
    damaged = bytearray(path.read_bytes())
    damaged[10] ^= 1
    path.write_bytes(damaged)
    status, line = await refusal(tmp_path)
    assert status == 3
    assert f"{path}: damaged at byte 0: the header's checksum does not match it" in line
    assert "no other servers are known that could elect a leader without this one" in line


def newest_segment(directory: Path) -> Path:
    return max(directory.glob("log-*"), key=lambda path: int(path.name.removeprefix("log-")))


@pytest.mark.thorough
async def test_an_address_that_is_taken_or_not_loopback(tmp_path: Path) -> None:
    other = ("--data", str(tmp_path / "other"), "--listen")
    async with serving(tmp_path) as process:
        connections = psutil.Process(process.pid).net_connections("tcp")
        port = next(c.laddr.port for c in connections if c.status == psutil.CONN_LISTEN)
        status, line = await refusal(tmp_path, *other, f"127.0.0.1:{port}")
    assert status == 1
    assert f"cannot listen at 127.0.0.1:{port}: " in line
    assert "address already in use" in line
    status, line = await refusal(tmp_path, *other, "0.0.0.0:0")
    assert status == 1
    assert "is not a loopback address" in line
    assert not (tmp_path / "other").exists(), "it is no server's yet"


# --- The command line itself -----------------------------------------------------------------

CLUSTER = ["--cluster", "test", "--server", "1=127.0.0.1:1"]


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        (["get", "x", "--cluster", "test"], "no servers: give --server ID=HOST:PORT"),
        (["get", "x", *CLUSTER[2:], "--secret-file", "secret"], "no cluster name: give --cluster"),
        (["get", "x", *CLUSTER], "no credentials: give --secret-file FILE or --certificate FILE"),
        (
            ["get", "x", *CLUSTER, "--secret-file", "secret", "--certificate", "secret"],
            "not allowed with --secret-file",
        ),
        (["get", "x", *CLUSTER, "--certificate", "nowhere"], "nowhere: No such file or directory"),
        (
            ["get", "x", *CLUSTER, "--certificate", "open"],
            "open: other users have access to this file",
        ),
        (
            ["get", "x", *CLUSTER, "--certificate", "secret"],
            "secret: expected a certificate",
        ),
        (["get", "x", *CLUSTER, "--secret-file", "nowhere"], "nowhere: No such file or directory"),
        (
            ["get", "x", *CLUSTER, "--secret-file", "open"],
            "open: other users have access to this file",
        ),
        (["get", "x", *CLUSTER, "--secret-file", "empty"], "empty: the file holds no secret"),
        (["get", "x", *CLUSTER, "--secret-file", "short"], "at least 16 are needed"),
        (
            ["get", "x", *CLUSTER, "--server", "1=127.0.0.1:2"],
            "--server: server 1 is given twice",
        ),
        (
            ["get", "x", *CLUSTER, "--server", "2=127.0.0.1:1"],
            "--server: servers 1 and 2 cannot both be at 127.0.0.1:1",
        ),
        (["get", "x", "--server", "127.0.0.1:1"], "'127.0.0.1:1' should be ID=HOST:PORT"),
        (["get", "x", "--server", "0=127.0.0.1:1"], "'0' is not a server id; expected a whole"),
        (["get", "x", "--server", "1=here"], "'here' is not an address"),
        (["get", "x", "--server", "1=a..b:1"], "'a..b' is not a valid host; expected 127.0.0.1"),
        (
            ["get", "x", "--server", "1=127.0.0.1:1,2=127.0.0.1:2"],
            "'1=127.0.0.1:1,2=127.0.0.1:2' names several servers; repeat the option for each one",
        ),
        (["get", "x", "--server", "1=h:99999"], "'--server': 'h:99999': there is no port 99999"),
        (["get", "x", "--server", "1=h:0"], "'--server': 'h:0': cannot connect to port 0"),
        (["add", "4", "h:0"], "'HOST:PORT': 'h:0': cannot connect to port 0"),
        (
            ["serve", "--peer", "2=h:-1"],
            "'h:-1': there is no port -1; expected 1 to 65535",
        ),
        (["serve", "--advertise", "h:0"], "'--advertise': 'h:0': cannot connect to port 0"),
        (
            ["serve", "--peer", "2=h:1", "--peer", "3=h:1"],
            "--peer: servers 2 and 3 cannot both be at h:1",
        ),
        (
            ["serve", "--listen", "127.0.0.1:1", "--peer", "2=127.0.0.1:1"],
            "--peer: servers 2 and 1 cannot both be at 127.0.0.1:1",
        ),
        (["serve", "--data", ""], "'--data': expected the name of a file or directory"),
        (["secret", ""], "'FILE': expected the name of a file or directory"),
        (["inspect", ""], "'DIR': expected the name of a file or directory"),
        (["certs", "make", ""], "'DIR': expected the name of a file or directory"),
        (["certs", "renew", ""], "'DIR': expected the name of a file or directory"),
        (["get", "x", *CLUSTER, "--secret-file", "/dev/null"], "this is a device, not a file"),
        (["serve", "--cluster", "\udcff"], "a cluster's name must have 1 to 200 bytes of UTF-8\n"),
        (["serve", "--seed", "x"], "'--seed': 'x' is not a whole number"),
        (["serve", "--append-bytes", "2MiB"], "max_append_bytes must be at most 524288, not 2097"),
        (["incr", "x", "9223372036854775808"], "9223372036854775808 has more than 64 bits"),
        (["incr", "x", "-" + "1" * 5000], "has more than 64 bits; the highest number is 92233"),
        (["get", "x", "--timeout", "-1s"], "'--timeout': '-1s' is not a duration; expected 150ms"),
        (["get", "x", "--timeout", "inf"], "'--timeout': 'inf' is not a duration"),
        (["get", "x", "--timeout", "9" * 400 + "s"], "is not a duration; expected 150ms"),
        (["get", "x", "--server", "1" * 5000 + "=h:1"], "is not a server id; expected a whole"),
        (["serve", "--append-bytes", "1" * 5000], "is not a size; expected 64MiB"),
        (["serve", "--election-timeout", "9" * 400 + "s"], "is not a duration; expected 150ms"),
        (["sim", "--servers", "1" * 5000], "1 to 7 servers"),
        (["sim", "--seeds", "1.." + "9" * 30], "is not a seed or a range of seeds; expected 17"),
        (["get", "x", "y\x1b[2J"], r"extra argument (y\x1b[2J)"),
        (["sim", "--operations", "1" * 5000], "is not a whole number from 0"),
        (["sim", "--jobs", "1" * 5000], "at least one process"),
        (["sim", "--faults", "crash,"], "'--faults': 'crash,': a name is missing"),
        (["sim", "--seconds", "-1s"], "'--seconds': '-1s' is not a number of seconds"),
        (["get", "x", "--timeout", "5"], "'5' is not a duration; expected 150ms"),
        (["get", "x", "--timeout", "0s"], "'0s' is not a duration"),
        (["get"], "Missing argument 'KEY'"),
        (["serve", "--id", "1"], "Missing option '--listen'"),
        (["serve", "--peer", "1=127.0.0.1:2"], "--peer names the other servers; 1 is this one"),
        (["serve", "--heartbeat", "1s"], "must be more frequent than election timeouts"),
        (["serve", "--election-timeout", "300ms..200ms"], "is longer than the longest"),
        (["serve", "--election-timeout", "fast"], "'fast' is not a duration"),
        (["serve", "--snapshot-bytes", "64MB"], "'64MB' is not a size; expected 64MiB"),
        (["serve", "--snapshot-entries", "many"], "'many' is not a whole number from 0 to 999"),
        (["serve", "--advertise", "here"], "'here' is not an address"),
        (["add", "4", *CLUSTER], "Missing argument 'HOST:PORT'"),
        (["add", "4", "here", *CLUSTER], "'here' is not an address"),
        (["add", *CLUSTER, "--", "4", "--"], "'--' is not an address"),
        (["get", "x", "--timeout=--"], "'--' is not a duration"),
        (["remove", "all", *CLUSTER], "'all' is not a server id"),
        (["get", "x", "--stale", "--lease"], "not allowed with --stale"),
        (["put", "x", "-hello"], "-hello (an argument that begins with a dash goes after --)"),
        (["get", "x", "--se", "1"], "--se is ambiguous: --secret-file, --server"),
        (["get", "x", "--cluster", "--stale"], "--cluster needs a value"),
        (["frobnicate"], "No such command 'frobnicate'; expected one of: serve, put"),
        (["--cluster", "x", "put", "k", "v"], "--cluster (options go after the command)"),
        (["get", "x", "--tmeout", "1s"], "--tmeout (did you mean --timeout?)"),
        (["put", "k", "-=a b", "third"], "unexpected extra argument (third)"),
        ([], "Missing command"),
    ],
)
def test_a_usage_error_says_what_is_expected(
    arguments: list[str],
    reason: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.chdir(tmp_path)
    for variable in ("RAFT_SERVERS", "RAFT_CLUSTER", "RAFT_SECRET_FILE", "RAFT_CERTIFICATE"):
        monkeypatch.delenv(variable, raising=False)
    write_secret(Path("secret"))
    for name, content, mode in [
        ("open", "s" * 32, 0o640),
        ("empty", "\n", 0o600),
        ("short", "s", 0o600),
    ]:
        Path(name).write_text(content)
        Path(name).chmod(mode)
    if arguments[:1] == ["serve"] and "--id" not in arguments:
        whole = ["--id", "1", "--listen", "127.0.0.1:0", "--data", "data", "--cluster", "test"]
        arguments = ["serve", *whole, "--secret-file", "secret", *arguments[1:]]
    with pytest.raises(SystemExit) as ended:
        command_line.main(arguments)
    assert ended.value.code == 2
    told = capsys.readouterr().err
    assert reason in told
    assert len(told) < 4000, "what is long is not repeated whole"


@pytest.mark.parametrize("port", ["0", "00"])
def test_port_0_is_not_a_peers_address(
    port: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    begun: list[ServerConfig] = []
    monkeypatch.setattr(served, "serve", lambda config, *more, **others: begun.append(config) or 0)
    listen = ("--listen", f"127.0.0.1:{port}", "--peer", "2=127.0.0.1:1")
    assert command_line.main(serve_arguments(tmp_path, *listen)) == 0
    assert [config.core.addresses for config in begun] == [((2, "127.0.0.1:1"),)]


def test_a_wrong_environment_is_named(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("RAFT_SERVERS", "1=127.0.0.1:1,2:127.0.0.1:2")
    with pytest.raises(SystemExit):
        command_line.main(["get", "x"])
    assert "RAFT_SERVERS: '2:127.0.0.1:2' should be ID=HOST:PORT" in capsys.readouterr().err
    monkeypatch.setenv("RAFT_SERVERS", "1=127.0.0.1:1,1=127.0.0.1:2")
    with pytest.raises(SystemExit):
        command_line.main(["get", "x"])
    assert "RAFT_SERVERS: server 1 is given twice" in capsys.readouterr().err


def test_a_certificate_in_the_environment_counts_more_than_a_secret(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("RAFT_SECRET_FILE", "secret-that-is-not-there")
    monkeypatch.setenv("RAFT_CERTIFICATE", "alice-who-is-not-there")
    with pytest.raises(SystemExit):
        command_line.main(["get", "x", *CLUSTER])
    assert "alice-who-is-not-there: No such file or directory" in capsys.readouterr().err


async def test_secret_makes_a_private_random_file_and_replaces_none(tmp_path: Path) -> None:
    secret_file, other_file = tmp_path / "one", tmp_path / "other"
    for path in (secret_file, other_file):
        assert (await run("secret", str(path))).status == 0
        assert path.stat().st_mode & 0o777 == 0o600
    assert secret_file.read_text() != other_file.read_text()
    before = secret_file.read_text()
    again = await run("secret", str(secret_file))
    assert (again.status, again.err) == (1, f"raft secret: {secret_file}: File exists\n")
    assert secret_file.read_text() == before


@pytest.mark.parametrize("place", [".", "/"])
def test_no_secret_is_made_in_the_place_of_a_directory(
    place: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    assert command_line.main(["secret", place]) == 1
    assert capsys.readouterr().err == f"raft secret: {place}: Is a directory\n"
    assert list(tmp_path.iterdir()) == []


async def test_clients_get_a_secret_of_their_own_and_so_they_do_from_an_older_one(
    alone: RealCluster,
) -> None:
    servers = alone.secret_file
    clients = servers.with_name("secret.client")
    made = await run("secret", str(servers))
    assert (made.status, made.err) == (0, "")
    assert clients.stat().st_mode & 0o777 == 0o600
    mine = ("--secret-file", str(clients))
    assert (await alone.command("put", "x", "1", *mine)).status == 0
    assert (await alone.command("get", "x", *mine)).out == b"1"
    server = await alone.command(
        *("serve", "--id", "2", "--listen", "127.0.0.1:0", "--data", str(alone.data(ServerId(2)))),
        *("--join", *mine),
    )
    assert server.status == 2
    assert "this is the client secret; a server needs the server secret" in server.err
    again = await run("secret", str(clients))
    assert (again.status, again.err) == (1, "raft secret: this is already a client secret\n")


async def test_a_reason_reaches_the_terminal_made_visible(tmp_path: Path) -> None:
    failed = await run("secret", str(tmp_path / "no" / "\x1b[2J"))
    assert failed.err == f"raft secret: {tmp_path}/no/\\x1b[2J: No such file or directory\n"


def test_the_example_in_the_help_is_right(monkeypatch: pytest.MonkeyPatch) -> None:
    text = command_line.DESCRIPTION.replace("\\\n", " ")
    commands = [line for line in text.splitlines() if line.startswith("  raft ")]
    assert len(commands) == 12
    parsed = {}
    for command in commands:
        _, name, *words = shlex.split(command, comments=True)
        subcommand = command_line.program.get_command(None, name)
        options = subcommand.make_context(name, words).params
        parsed.setdefault(name, []).append(SimpleNamespace(**options))
    servers = parsed["serve"]
    table = {options.id: options.listen for options in servers if not options.join}
    for options in servers:
        assert {**dict(options.peer), options.id: options.listen} == table or options.join
    (joining,) = [options for options in servers if options.join]
    (added,) = parsed["add"]
    assert (added.server, added.address) == (joining.id, joining.listen)
    (variable,) = re.findall(r"RAFT_SERVERS=(\S+)", text)
    monkeypatch.setenv("RAFT_SERVERS", variable)
    assert cluster_options.servers(added.servers) == table


async def test_a_terminal_without_unicode_is_written_to_all_the_same() -> None:
    shown = await run("status", "--help", PYTHONIOENCODING="ascii")
    assert (shown.status, shown.err) == (0, "")
    assert b"1 2 3 > 1 2 4" in b" ".join(shown.out.split())


@pytest.mark.thorough
def test_help_loads_nothing_heavy() -> None:
    program = (
        "import sys; from raft.cli.command_line import main\n"
        "try: main(['--help'])\n"
        "except SystemExit as end: assert end.code == 0\n"
        "assert not {'asyncio', 'capnp', 'ctypes', 'raft.testing.sim.scenario'} & set(sys.modules)"
    )
    subprocess.run([sys.executable, "-c", program], check=True, capture_output=True)


@pytest.mark.parametrize(
    ("used", "unused"),
    [
        ("from raft import Member, Raft; import raft.cli.serve", {"click"}),
        (
            "from raft.cli import client_commands, client_options, command_line",
            {"raft.cli.serve_options", "raft.core.core", "raft.storage.wal"},
        ),
    ],
)
def test_the_library_and_the_client_load_only_what_they_use(used: str, unused: set[str]) -> None:
    program = f"import sys; {used}; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", program], text=True).split()
    assert unused.isdisjoint(loaded)


async def test_a_scan_prints_values_so_that_they_can_be_read_back(alone):
    marks = "a" + "\u0301" * 5
    texts = ["C:\new", "C:\\new", "\\xff", "\x85", "a\tb", "é✓", marks + "\u0302", marks + "\u0303"]
    values = sorted([b"\xff", b"\x85", *(text.encode() for text in texts)])
    for value in values:
        await alone.put(value, value)
    lines = (await alone.command("scan")).out.splitlines()
    fields = [field for line in lines for field in line.split(b"\t")]
    read_back = [field.decode("unicode_escape").encode("latin-1") for field in fields]
    assert read_back[::2] == read_back[1::2] == values
