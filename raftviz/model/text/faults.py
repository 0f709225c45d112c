"""Formats disk faults, broken rules and measurements of the load as text."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.model import faults
from raftviz.model.text.messages import LONG, listed


def disk_text(disk: faults.DiskChanged) -> str:
    """Describe a disk's faults as a predicate, such as ``is full``."""
    return " and ".join(predicate for _, predicate in _faults_of(disk)) or "is healthy"


def disk_mark(disk: faults.DiskChanged) -> str:
    """Return a short label for a disk's faults, such as ``disk +50ms full``."""
    return "disk " + " ".join(mark for mark, _ in _faults_of(disk))


def _faults_of(disk: faults.DiskChanged) -> Iterator[tuple[str, str]]:
    """Yield each of a disk's faults as a short mark and as a predicate."""
    if delay := disk.delay * 1000:
        yield f"+{delay:g}ms", f"takes {delay:g} ms longer for each fsync"
    if disk.full:
        yield "full", "is full"
    if disk.fails_sync:
        yield "fsync×", "fails the next fsync"
    if disk.tears:
        yield "torn", "loses power in the middle of its next write"


def load_text(load: faults.LoadMeasured) -> str:
    """Return throughput and latencies as ``198/s  p50 23 ms  p99 41 ms  2 unknown``."""
    per_second = load.ok / load.seconds if load.seconds else 0.0
    parts = [f"{per_second:.0f}/s"]
    if load.ok:
        times = ((50, load.p50), (90, load.p90), (99, load.p99))
        parts += [f"p{share} {seconds * 1000:.0f} ms" for share, seconds in times]
    counts = ((load.failed, "failed"), (load.unknown, "unknown"), (load.waiting, "waiting"))
    parts += [f"{count} {word}" for count, word in counts if count]
    return "  ".join(parts)


def broken_text(broken: Mapping[ServerId, tuple[str, ...]]) -> str:
    """Return which rules are broken where: ``vote-twice in S2 and S3``."""
    rules = dict.fromkeys(rule for own in broken.values() for rule in own)
    where = {rule: listed(server for server in broken if rule in broken[server]) for rule in rules}
    return ", ".join(f"{printable(rule, LONG)} in {servers}" for rule, servers in where.items())
