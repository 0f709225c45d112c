"""Formats the events of ``raftviz.model.faults`` as text."""

from __future__ import annotations

from collections.abc import Mapping

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.model import faults

LONG = 200


def of_server(what: faults.ServerFault) -> str:
    """Describe a change to a server's disk, power, clock or rules in one line."""
    me = f"S{what.server}"
    match what:
        case faults.DiskChanged():
            return f"the disk of {me} {disk_text(what)}"
        case faults.DiskDamaged(what=damage):
            return f"on the disk of {me}, {printable(damage, LONG)}"
        case faults.PowerCut():
            return f"{me} loses power: its unsynced writes are lost"
        case faults.ServerClockChanged(factor=1):
            return f"the clock of {me} runs at normal speed again"
        case faults.ServerClockChanged(factor=factor):
            return f"the clock of {me} runs {factor:g} times as fast as the others"
        case faults.RuleBroken(rule=rule):
            return f"{me} now breaks a rule of Raft on purpose: {printable(rule, LONG)}"
        case faults.RuleMended(rule=rule):
            return f"{me} follows the rule again: {printable(rule, LONG)}"


def disk_text(disk: faults.DiskChanged) -> str:
    """Describe a disk's faults as a predicate, such as ``is full``."""
    wrong = []
    if disk.delay:
        wrong.append(f"takes {disk.delay * 1000:g} ms longer for each fsync")
    if disk.full:
        wrong.append("is full")
    if disk.fails_sync:
        wrong.append("fails the next fsync")
    if disk.tears:
        wrong.append("loses power in the middle of its next write")
    return " and ".join(wrong) or "is healthy"


def disk_mark(disk: faults.DiskChanged) -> str:
    """Return a short label for a disk's faults, such as ``disk +50ms full``."""
    marks = []
    if disk.delay:
        marks.append(f"+{disk.delay * 1000:g}ms")
    if disk.full:
        marks.append("full")
    if disk.fails_sync:
        marks.append("fsync×")
    if disk.tears:
        marks.append("torn")
    return "disk " + " ".join(marks)


def of_lab(what: faults.LabActivity) -> str:
    """Describe a change of load or chaos, or an added or removed server, in one line."""
    match what:
        case faults.ServerAdded(server):
            return f"S{server} is added to the lab"
        case faults.ServerRemoved(server):
            return f"S{server} is removed from the lab"
        case faults.LoadChanged(""):
            return "the load is off"
        case faults.LoadChanged(text):
            return f"the load starts: {printable(text, LONG)}"
        case faults.LoadMeasured():
            return f"load: {load_text(what)}"
        case faults.ChaosChanged(""):
            return "chaos is off"
        case faults.ChaosChanged(text):
            return f"random faults start: {printable(text, LONG)}"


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
    where: dict[str, list[str]] = {}
    for server, rules in broken.items():
        for rule in rules:
            where.setdefault(rule, []).append(f"S{server}")
    return ", ".join(f"{printable(rule, LONG)} in {_listed(who)}" for rule, who in where.items())


def _listed(names: list[str]) -> str:
    *others, last = names
    return f"{', '.join(others)} and {last}" if others else last
