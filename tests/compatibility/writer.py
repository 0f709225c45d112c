"""A client that appends the lines ``NAME-0``, ``NAME-1`` and so on, until SIGTERM or an error.

It prints each line with the journal's new length. The journal is the key ``journal`` if the machine
is ``store``, and otherwise a machine of ``member.py``. It runs with the library of any release.
"""

import asyncio
import itertools
import os
import signal
import sys
from pathlib import Path

from raft import Certificate, Raft
from raft.machine import kv
from raft.security.secret import read_secret

PAUSE = 0.005
"""The seconds between two writes, which leave the servers some processor time."""


def credential():
    if "RAFT_CERTIFICATE" in os.environ:
        return Certificate(Path(os.environ["RAFT_CERTIFICATE"]))
    return read_secret(Path(os.environ["RAFT_SECRET_FILE"]))


async def append(raft, machine, line):
    """Append a line to the journal, and return the journal's length."""
    if machine != "store":
        return int(await raft.propose(line, timeout=None))
    command = kv.encode_command(kv.Append(b"journal", line))
    return kv.decode_answer(await raft.propose(command, timeout=None)).number


async def main(cluster, machine, name):
    stopping = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
    pairs = (pair.split("=") for pair in os.environ["RAFT_SERVERS"].split(","))
    addresses = {int(server): address for server, address in pairs}
    async with Raft(addresses, cluster, credential()) as raft:
        for number in itertools.count():
            line = f"{name}-{number}"
            length = await append(raft, machine, f"{line}\n".encode())
            print(line, length, flush=True)
            if stopping.is_set():
                return
            await asyncio.sleep(PAUSE)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
