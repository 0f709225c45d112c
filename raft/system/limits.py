"""The limits of a platform: open files, worker processes and listening sockets."""

from __future__ import annotations

import math
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

MAX_FILES = 8192
"""The limit on open files to ask for: three times the connections of the largest lab."""

MAX_POOL_WORKERS = 61 if sys.platform == "win32" else sys.maxsize
"""The most workers that a ``ProcessPoolExecutor`` accepts."""

CAN_LISTEN = sys.platform != "emscripten"
"""Whether a program can listen on a port. In a web page, it cannot."""

PROCESSES_PER_JOB = 64
"""The share of ``ulimit -u`` for each default job. Threads count too, and a Go server has many."""

PROCESS_LIMIT = (
    "this host allows no more processes or threads (ulimit -u, or a container's limit); "
    "end other programs, or lower --jobs if the command has it"
)

_OWN_CGROUPS = Path("/proc/self/cgroup")
_CGROUP_MOUNT = Path("/sys/fs/cgroup")


class ProcessLimitError(OSError):
    """The host has refused to start a process or a thread."""


@contextmanager
def naming_process_limit() -> Iterator[None]:
    """Raise ProcessLimitError if the host refuses the process or thread that the block starts."""
    try:
        yield
    except (BlockingIOError, RuntimeError) as error:
        # A refused thread has no error of its own, but the subclasses mean something else.
        if type(error) not in (BlockingIOError, RuntimeError):
            raise
        raise ProcessLimitError(PROCESS_LIMIT) from error


def default_jobs() -> int:
    """Return one job for each usable core, as far as the user's limit on processes allows."""
    cores = usable_cores()
    if sys.platform == "win32" or sys.platform == "emscripten":
        return cores
    import resource

    soft, _ = resource.getrlimit(resource.RLIMIT_NPROC)
    if soft == resource.RLIM_INFINITY:
        return cores
    return max(min(cores, soft // PROCESSES_PER_JOB), 1)


def usable_cores() -> int:
    """Return how many cores this process can keep busy.

    A container restricts either the cores that it runs on, or its CPU time on all of them. A quota
    is rounded up, so that 1.5 cores get two workers.
    """
    if sys.platform != "linux":
        return os.cpu_count() or 1
    cores = len(os.sched_getaffinity(0))
    return math.ceil(min([cores, *_cpu_quotas()]))


def _cpu_quotas() -> Iterator[float]:
    """Yield the quota, in cores, of this process's cgroup and of each cgroup above it.

    A container may see only its own cgroup, at the top of the mount. The folders that it cannot see
    count as having no quota.
    """
    try:
        memberships = os.fsdecode(_OWN_CGROUPS.read_bytes()).splitlines()
    except OSError:
        return
    for membership in memberships:
        _, controllers, path = membership.split(":", maxsplit=2)
        if not controllers:  # cgroup v2
            mount, files = _CGROUP_MOUNT, ["cpu.max"]
        elif "cpu" in controllers.split(","):  # cgroup v1
            mount, files = _CGROUP_MOUNT / "cpu", ["cpu.cfs_quota_us", "cpu.cfs_period_us"]
        else:
            continue
        cgroup = Path(path.lstrip("/"))
        for ancestor in (cgroup, *cgroup.parents):
            yield _read_quota([mount / ancestor / file for file in files])


def _read_quota(files: list[Path]) -> float:
    """Return the cores that a quota and a period in these files allow; infinity for no quota."""
    try:
        quota, period = (int(word) for file in files for word in file.read_bytes().split())
    except (OSError, ValueError):  # cgroup v2 writes "max" for no quota, and v1 writes -1
        return math.inf
    return quota / period if quota > 0 else math.inf


def raise_open_file_limit() -> int:
    """Raise the soft limit, which can be as low as 256, to ``MAX_FILES`` or the hard limit.

    Return how many files, up to ``MAX_FILES``, this process may now open. Windows has no such
    limit on sockets, and its C runtime already allows ``MAX_FILES`` files.
    """
    if sys.platform == "win32" or sys.platform == "emscripten":
        return MAX_FILES
    import resource

    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    soft, wanted = (MAX_FILES if n == resource.RLIM_INFINITY else min(n, MAX_FILES) for n in limits)
    if soft < wanted:
        try:
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, limits[1]))
        except (ValueError, OSError):  # some systems refuse values below their hard limit
            return soft
    return wanted
