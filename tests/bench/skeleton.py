"""A write without Raft: four processes that only pass its bytes on, and sync them.

No cluster of three can be faster on this machine. It is slower than two round trips and one
fdatasync, for the processes wake each other, share the processors, and sync to one disk.
"""

from __future__ import annotations

import multiprocessing
import os
import socket
import statistics
import tempfile
import time
from pathlib import Path
from select import select

WRITE = b"x" * 200
TIMES = 2000


def skeleton(directory: Path) -> float:
    """Return the median seconds of such a write."""
    client, *followers = (_connected() for _ in range(3))
    servers = [(client[1], [near for near, _ in followers]), *((far, []) for _, far in followers)]
    processes = [
        multiprocessing.Process(target=_serve, args=(*server, directory)) for server in servers
    ]
    for process in processes:
        process.start()
    took = []
    for _ in range(TIMES):
        began = time.perf_counter()
        client[0].sendall(WRITE)
        client[0].recv(1)
        took.append(time.perf_counter() - began)
    for process in processes:
        process.join()
    return statistics.median(took)


def _serve(caller: socket.socket, followers: list[socket.socket], directory: Path) -> None:
    """Answer each write when it is on this disk, and on that of a follower if there is one."""
    stored = dict.fromkeys(followers, 0)
    with tempfile.TemporaryFile(dir=directory, buffering=0) as log:
        log.write(bytes(TIMES * len(WRITE)))  # as a real log sets room aside
        for number in range(TIMES):
            data = caller.recv(len(WRITE), socket.MSG_WAITALL)
            for follower in followers:
                follower.sendall(data)
            os.pwrite(log.fileno(), data, number * len(data))
            os.fdatasync(log.fileno())
            while followers and max(stored.values()) <= number:
                for follower in select(followers, [], [])[0]:
                    stored[follower] += len(follower.recv(TIMES))
            caller.sendall(b"!")


def _connected() -> tuple[socket.socket, socket.socket]:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        ends = socket.create_connection(listener.getsockname()), listener.accept()[0]
    for end in ends:
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return ends
