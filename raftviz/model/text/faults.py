"""Formats disk faults, broken rules and measurements of the load as text."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.model import faults
from raftviz.model.presentation import Sentence
from raftviz.model.text.messages import LONG
from raftviz.model.text.servers import listed


class _DiskFault(NamedTuple):
    """The two descriptions of one fault of a disk."""

    mark: str
    """A label for a server's card, such as ``full``."""
    predicate: str
    """The end of a sentence about the disk, such as ``is full``."""


def disk_text(disk: faults.DiskChanged) -> str:
    """Describe a disk's faults as a predicate, such as ``is full``."""
    return " and ".join(fault.predicate for fault in _faults_of(disk)) or "is healthy"


def disk_mark(disk: faults.DiskChanged) -> str:
    """Return a short label for a disk's faults, such as ``disk +50ms full``."""
    return "disk " + " ".join(fault.mark for fault in _faults_of(disk))


def _faults_of(disk: faults.DiskChanged) -> Iterator[_DiskFault]:
    if disk.delay:
        delay = f"{disk.delay * 1000:g}"
        yield _DiskFault(f"+{delay}ms", f"takes {delay} ms longer for each fsync")
    if disk.full:
        yield _DiskFault("full", "is full")
    if disk.fails_sync:
        yield _DiskFault("fsync×", "fails the next fsync")
    if disk.tears:
        yield _DiskFault("torn", "loses power in the middle of its next write")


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
    by_rule: dict[str, list[ServerId]] = {}
    for server, rules in broken.items():
        for rule in rules:
            by_rule.setdefault(rule, []).append(server)
    return ", ".join(
        f"{printable(rule, LONG)} in {listed(servers)}" for rule, servers in by_rule.items()
    )


def activity_sentence(what: faults.LabActivity) -> Sentence:
    """Describe a change of the lab's servers, its load or its chaos."""
    match what:
        case faults.ServerAdded(server):
            return Sentence((server,), "is added to the lab")
        case faults.ServerRemoved(server):
            return Sentence((server,), "is removed from the lab")
        case faults.LoadChanged(""):
            return Sentence((), "the load is off")
        case faults.LoadChanged(text):
            return Sentence((), "the load starts", printable(text, LONG))
        case faults.LoadMeasured():
            return Sentence((), "load", load_text(what))
        case faults.ChaosChanged(""):
            return Sentence((), "chaos is off")
        case faults.ChaosChanged(text):
            return Sentence((), "random faults start", printable(text, LONG))
