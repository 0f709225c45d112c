"""Proposes the repairs and the what-ifs under which the missing progress would be possible."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftviz.commands.syntax.reader import format_duration
from raftviz.diagnosis.stalls.obstacles import Obstacle, negligible_delay
from raftviz.diagnosis.stalls.prospects import (
    HOPELESS,
    UNLIKELY,
    ClusterProspects,
    ProgressTest,
    narrowed,
    without,
)
from raftviz.diagnosis.stalls.record import LivenessRecord, TimeoutRange
from raftviz.diagnosis.stalls.stall import Remedy, StallFactor
from raftviz.diagnosis.stalls.wording import range_text
from raftviz.model.active_faults.links import (
    LinkRule,
    healthy_latency,
    network_latency,
    normal_latency,
    removal,
)
from raftviz.model.active_faults.servers import CLOCK, DISK, DOWN, PAUSED
from raftviz.model.link_rules import (
    CLIENT,
    DELAY,
    MESSAGE_KINDS,
    NO_FAULTS,
    Harm,
    LinkFaultKind,
    LinkRules,
)
from raftviz.model.server_view import ServerView
from raftviz.model.text.servers import IN_FAULT, names_of
from raftviz.model.view import ClusterView

MAX_REMEDY = 44
"""The length of a remedy's text that fits a row of a menu."""
TIMEOUT_MARGIN = 4
"""How many times as long as the slow exchange a proposed election timeout is."""


class RemedyPlan(NamedTuple):
    """The faults to blame and those that would take their place, and how to remove them."""

    obstacles: list[Obstacle]
    remedy: Remedy | None
    """None if lost data would still prevent progress."""


def repair_of(
    actual: ClusterProspects,
    dormant: tuple[Obstacle, ...],
    succeeds: ProgressTest,
    record: LivenessRecord,
) -> RemedyPlan:
    """Remove faults until progress is possible. The ``dormant`` ones have not acted yet."""
    complete = replace(actual, obstacles=actual.obstacles + dormant, odds=HOPELESS)
    obstacles: list[Obstacle] = []
    steps: list[Remedy] = []
    while (blamed := _next_to_blame(actual, complete, succeeds)) is not None:
        obstacles += blamed.obstacles
        removals = {found: _removal(found, actual.view, record) for found in blamed.obstacles}
        possible = {found: remedy for found, remedy in removals.items() if remedy}
        if not possible:
            return RemedyPlan(obstacles, None)
        steps += possible.values()
        actual = without(actual, possible)
        complete = without(complete, possible)
    text = " and ".join(dict.fromkeys(step.text for step in steps))
    commands = dict.fromkeys(command for step in steps for command in step.commands)
    if len(text) > MAX_REMEDY:
        text = "remove the faults to blame"
    return RemedyPlan(obstacles, Remedy(text, tuple(commands)))


def _next_to_blame(
    actual: ClusterProspects, complete: ClusterProspects, succeeds: ProgressTest
) -> ClusterProspects | None:
    """Return what prevents the missing progress, or else what would stall the cluster next."""
    return (
        narrowed(actual, succeeds)
        or narrowed(complete, ClusterProspects.can_elect_and_commit)
        or narrowed(complete, lambda prospects: not prospects.removed_disruptors)
    )


def _removal(obstacle: Obstacle, view: ClusterView, record: LivenessRecord) -> Remedy | None:
    """Return how to remove an obstacle; None if it is a loss of data."""
    if obstacle.fault is not None:
        return _link_removal(obstacle, obstacle.fault, view)
    who = names_of(obstacle.servers, IN_FAULT)
    servers = [view.servers[server] for server in obstacle.servers]
    match obstacle.factor:
        case StallFactor.DOWN if record.damaged.isdisjoint(obstacle.servers):
            disks = DISK.removal(servers)
            text = f"restart {who} with healthy disks" if disks else f"restart {who}"
            if any(server.host.broken and server.process.exited_unexpectedly for server in servers):
                return Remedy(
                    f"mend the rules and {text}", (*disks, *DOWN.removal(servers), "mend")
                )
            return Remedy(text, (*disks, *DOWN.removal(servers)))
        case StallFactor.PAUSED:
            return Remedy(f"resume {who}", _resumptions(servers))
        case StallFactor.SLOW_DISK:
            waking = _resumptions(servers)
            return Remedy(f"end the disk delay on {who}", (*waking, *DISK.removal(servers)))
        case StallFactor.CLOCK:
            return Remedy(f"end the clock skew on {who}", CLOCK.removal(servers))
        case StallFactor.REMOVED:
            removals = tuple(f"remove {server}" for server in obstacle.servers)
            return Remedy(f"shut down {who}", removals)
        case _:
            return None


def _resumptions(servers: list[ServerView]) -> tuple[str, ...]:
    """Return one command for each paused server, so that two remedies can share it."""
    return tuple(command for server in servers for command in PAUSED.removal([server]))


def _negligible_latency(view: ClusterView) -> LinkRules:
    delay = negligible_delay(view)
    return healthy_latency(view) if delay == view.settings.delay else LinkRules(delay=delay)


def _link_removal(obstacle: Obstacle, fault: LinkFaultKind, view: ClusterView) -> Remedy:
    kind = obstacle.kind if obstacle.kind in MESSAGE_KINDS else ""
    has_clients = any(CLIENT in link for link in obstacle.links)
    normal = NO_FAULTS if has_clients else _negligible_latency(view)
    rule = LinkRule(fault, obstacle.rule, kind)
    commands = removal(rule, set(obstacle.links), tuple(view.servers), normal)
    if fault.harm is Harm.LOSES:
        return Remedy("end the loss", commands)
    if fault is not DELAY:
        return Remedy("heal those links", commands)
    if not kind and not has_clients and obstacle.rule == normal_latency(view):
        commands = (network_latency(normal),)
    return Remedy("shorten the delay", commands)


def extensions(actual: ClusterProspects, succeeds: ProgressTest) -> Iterator[Remedy]:
    """Yield the what-if with Pre-Vote or CheckQuorum, or else with both, if that would help."""
    if actual.view.settings.programs:
        return
    actual = replace(actual, odds=UNLIKELY)
    is_stuck = not actual.can_recover()
    singles = [
        ("Pre-Vote", "pre-vote", replace(actual, pre_vote=True)),
        ("CheckQuorum", "check-quorum", replace(actual, check_quorum=True)),
    ]
    if actual.removed_disruptors:
        singles.reverse()  # CheckQuorum has the paper's own remedy (§6)
    with_both = replace(actual, pre_vote=True, check_quorum=True)
    what_ifs = *singles, ("Pre-Vote and CheckQuorum", "pre-vote check-quorum", with_both)
    for name, settings, changed in what_ifs:
        if changed.can_recover() and (is_stuck or succeeds(changed)):
            yield Remedy(f"what if {name} were on", (f"fork now with {settings}",))
            return


def longer_timeouts(actual: ClusterProspects, seconds: float) -> Iterator[Remedy]:
    """Yield the what-if with timeouts that suit an exchange of ``seconds``, if that would help."""
    has_queues = any(obstacle.factor is StallFactor.BANDWIDTH for obstacle in actual.obstacles)
    if actual.view.settings.programs or has_queues:
        return
    fastest = max(map(actual.clock, actual.view.servers))
    tenths = math.ceil(round(10 * TIMEOUT_MARGIN * seconds * fastest, 3))
    rounded = tenths / 10 if tenths < 10 else math.ceil(tenths / 10)
    shortest = max(rounded, actual.timeouts.shortest)
    timeouts = TimeoutRange(shortest, 2 * shortest)
    if replace(actual, timeouts=timeouts, odds=UNLIKELY).can_recover():
        argument = "..".join(map(format_duration, timeouts))
        text = f"what if timeouts were {range_text(timeouts)}"
        yield Remedy(text, (f"fork now with timeouts {argument}",))
