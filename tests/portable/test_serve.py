"""The installed ``raft`` runs a cluster of standalone servers, on real sockets and files."""

import re
import subprocess
from contextlib import ExitStack, contextmanager, suppress

import psutil

from tests.portable.installation import run
from tests.support.deadline import DEADLINE
from tests.support.ports import free_addresses
from tests.windows.wine import eventually

CLUSTER = ("--cluster=demo", "--secret-file=secret")
LEADERS_ROW = re.compile(r"^(\d) +\S+ +leader ", re.MULTILINE)


def kill(process):
    """Kill a server. On Windows, it is a descendant of the launcher that was started."""
    if process.poll() is None:
        for child in psutil.Process(process.pid).children(recursive=True):
            with suppress(psutil.NoSuchProcess):
                child.kill()
        process.kill()
    process.wait()


@contextmanager
def serving(installed, server, addresses, folder):
    """Start a server, and yield its process once it listens."""
    command = [installed.raft, "serve", *CLUSTER, f"--id={server}", f"--data=server {server}"]
    command += [f"--listen={addresses[server]}", "--election-timeout=500ms..1s"]
    command += [f"--peer={peer}={addresses[peer]}" for peer in addresses if peer != server]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE) as process:
        try:
            assert addresses[server].encode() in process.stdout.readline()
            yield process
        finally:
            kill(process)


def test_standalone_servers_replace_a_killed_leader_and_keep_its_write(installed, tmp_path):
    addresses = dict(enumerate(free_addresses(3), start=1))

    def client(*arguments):
        servers = [f"--server={server}={address}" for server, address in addresses.items()]
        return run(
            installed.raft, *arguments, *CLUSTER, *servers, f"--timeout={DEADLINE}s", cwd=tmp_path
        )

    run(installed.raft, "secret", "secret", cwd=tmp_path)
    with ExitStack() as stack:
        processes = {
            server: stack.enter_context(serving(installed, server, addresses, tmp_path))
            for server in addresses
        }
        client("put", "log", "before")
        row = eventually(lambda: LEADERS_ROW.search(client("status")), "a server leads")
        kill(processes[int(row[1])])

        client("append", "log", ",after")
        assert client("get", "log").strip() == "before,after"
