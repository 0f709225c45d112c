"""An application with a state machine of its own, which runs with the library of any release.

It takes the machine, ``memory`` or ``file``, and then the arguments of ``raft serve``. The machine
appends each command to a journal, and answers with the journal's length.
"""

import argparse
import asyncio
import json
import logging
import os
import signal
from pathlib import Path

from raft import Certificate, Config, Member, ServerConfig, StateMachine, Wal, read_secret

CLUSTER = "test"
INITIAL_JOURNAL = b"loaded-before-the-founding\n"


class MemoryJournal(StateMachine):
    def __init__(self):
        self.journal = b""

    def apply(self, index, command):
        self.journal += command
        return b"%d" % len(self.journal)

    def query(self, query):
        return self.journal

    def snapshot(self):
        return self.journal

    def restore(self, snapshot):
        self.journal = snapshot


class FileJournal(StateMachine):
    """Its state outlasts a restart, and is not empty at the founding."""

    def __init__(self, path):
        self.path = path
        if not path.exists():
            path.write_bytes(INITIAL_JOURNAL)

    def apply(self, index, command):
        with self.path.open("ab") as file:
            file.write(command)
            return b"%d" % file.tell()

    def query(self, query):
        return self.path.read_bytes()

    def snapshot(self):
        return self.path.read_bytes()

    def restore(self, snapshot):
        self.path.write_bytes(snapshot)


def parse_arguments():
    parser = argparse.ArgumentParser()
    parser.add_argument("machine", choices=["memory", "file"])
    parser.add_argument("subcommand", choices=["serve"])
    parser.add_argument("--id", type=int, required=True)
    parser.add_argument("--listen", required=True)
    parser.add_argument("--data", type=Path, required=True)
    parser.add_argument("--peer", action="append", default=[])
    parser.add_argument("--certificate", type=Path)
    return parser.parse_args()


def machine_of(given):
    if given.machine == "memory":
        return MemoryJournal()
    return FileJournal(given.data.with_suffix(".journal"))


def credential_of(given):
    if given.certificate:
        return Certificate(given.certificate)
    return read_secret(Path(os.environ["RAFT_SECRET_FILE"]))


def member_of(given):
    pairs = (peer.split("=") for peer in given.peer)
    addresses = {int(server): address for server, address in pairs} | {given.id: given.listen}
    core = Config(
        given.id,
        tuple(sorted(addresses)),
        addresses=tuple(sorted(addresses.items())),
        pre_vote=True,
        check_quorum=True,
    )
    config = ServerConfig(core, CLUSTER, credential_of(given))
    return Member(config, Wal(given.data, CLUSTER, given.id, members=addresses), machine_of(given))


async def main(given):
    stopping = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
    async with member_of(given) as member:
        started = {"server": member.id, "pid": os.getpid(), "address": member.address}
        print(json.dumps(started), flush=True)
        await stopping.wait()


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    asyncio.run(main(parse_arguments()))
