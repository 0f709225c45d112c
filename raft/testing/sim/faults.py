"""The kinds of faults, and the schedule of faults that a seed generates.

A run is a scenario plus an explicit list of faults, so any sublist is also a valid run; shrinking
relies on this. Each fault carries its own duration, so removing a fault also removes its end.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from random import Random
from typing import NamedTuple

from raft.core.messages import ServerId
from raft.testing.sim import SHORT
from raft.testing.sim.randomness import RandomStreams
from raft.testing.sim.scenario import MAX_SKEW, Scenario

LEADER = ServerId(0)
"""A placeholder server ID in a fault, which stands for the leader at the time the fault starts."""

SPARES = 3
"""The number of servers outside the initial cluster that membership changes can add to it."""

CALM = 16
"""The length of a pause in fault injection, in multiples of the minimum election timeout.

A pause follows every ``SHORT`` seconds of faults, so that the last faults end and the cluster makes
progress. Otherwise a long run with many faults would never have a leader.
"""

_LEADER_SHARE = 0.4
"""The probability that a fault aims at the leader, whose failures matter most."""
_USUAL_KIND_SHARE = 0.4
"""The probability that a seed enables an ordinary kind. Few kinds at a time strike more often."""
_EXTRA_KIND_SHARES = (0.0, 0.3)
"""A seed draws one of these as each extra kind's probability, so half of all runs get none."""


@dataclass(frozen=True, slots=True)
class Fault:
    """A failure or an operator action that starts at ``at`` and lasts ``lasts`` seconds."""

    number: int
    """The fault's ID, unique among the faults that one seed generates."""
    at: float
    kind: str
    lasts: float
    servers: tuple[ServerId, ...] = ()
    amount: float = 0.0

    def __str__(self) -> str:
        names = ["the leader" if server == LEADER else f"S{server}" for server in self.servers]
        what = KINDS[self.kind].template.format(
            *names, all=", ".join(names), amount=self.amount, percent=round(self.amount * 100)
        )
        lasts = f" for {self.lasts:.3f} s" if self.lasts else ""
        return f"{self.at:.3f}  #{self.number} {self.kind}: {what}{lasts}"


class Parts(NamedTuple):
    """The random parameters of a fault."""

    servers: tuple[ServerId, ...] = ()
    amount: float = 0.0
    """A rate, a time, a position or a source of later choices, depending on the kind of fault."""
    lasts: float = 0.0
    """The duration in seconds; 0 for a fault that is over at once."""


@dataclass(frozen=True, slots=True)
class Kind:
    """A kind of fault: a format string that describes it, and a generator of random parameters."""

    template: str
    draw: Callable[[Random, Scenario], Parts]
    weight: int = 1
    """How often this kind of fault is chosen, relative to other kinds."""
    extra: bool = False
    """Whether faults of this kind are drawn from a second, separate random schedule.

    Adding such a kind does not change which faults of the ordinary kinds a seed generates.
    """

    @property
    def description(self) -> str:
        """The fault as text, with "a server" or "N" in place of each of its arguments."""
        blanks = {"{0}": "a server", "{1}": "another", "{all}": "some servers"}
        return re.sub(r"\{[^}]*\}", lambda blank: blanks.get(blank[0], "N"), self.template)


def _one(draw: Random, scenario: Scenario) -> ServerId:
    """Draw a server, or the placeholder LEADER."""
    return LEADER if draw.random() < _LEADER_SHARE else ServerId(draw.randint(1, scenario.size))


def _all(draw: Random, scenario: Scenario) -> tuple[ServerId, ...]:
    """Return all initial servers, in random order."""
    all_servers = [ServerId(number) for number in range(1, scenario.size + 1)]
    draw.shuffle(all_servers)
    return tuple(all_servers)


def _some(draw: Random, scenario: Scenario) -> tuple[ServerId, ...]:
    """Draw at least one server, and not all unless the cluster has only one."""
    return _all(draw, scenario)[: draw.randint(1, max(1, scenario.size - 1))]


def _duration(draw: Random, scenario: Scenario) -> float:
    """Draw a duration, from a fraction of an election timeout to several."""
    return scenario.election_timeout * float(draw.choice((0.3, 1, 3, 8)))


def _on_one(amounts: tuple[float, ...] = (0.0,)) -> Callable[[Random, Scenario], Parts]:
    """Return a generator of lasting faults of one server, each with one of ``amounts``."""
    return lambda draw, scenario: Parts(
        (_one(draw, scenario),), amount=draw.choice(amounts), lasts=_duration(draw, scenario)
    )


def _at_once(draw: Random, scenario: Scenario) -> Parts:
    """Draw an instant fault of one server, with an amount from 0 to 1."""
    return Parts((_one(draw, scenario),), amount=draw.random())


def _on_some(draw: Random, scenario: Scenario) -> Parts:
    return Parts(_some(draw, scenario), lasts=_duration(draw, scenario))


def _on_all(draw: Random, scenario: Scenario) -> Parts:
    return Parts(_all(draw, scenario), lasts=_duration(draw, scenario))


def _everywhere(amounts: tuple[float, ...]) -> Callable[[Random, Scenario], Parts]:
    """Return a generator of lasting faults of the whole network, each with one of ``amounts``."""
    return lambda draw, scenario: Parts(
        amount=draw.choice(amounts), lasts=_duration(draw, scenario)
    )


def _pair(draw: Random, scenario: Scenario) -> Parts:
    """Draw a lasting fault of the link from one server to another."""
    src = _one(draw, scenario)
    dst = ServerId(draw.randint(1, scenario.size))
    return Parts((src, dst), lasts=_duration(draw, scenario))


def _jump(draw: Random, scenario: Scenario) -> Parts:
    """Draw a jump of one server's clock, by half an election timeout or by many."""
    seconds = scenario.election_timeout * float(draw.choice((0.5, 2, 20)))
    return Parts((_one(draw, scenario),), amount=seconds)


def _at_random_position(draw: Random, scenario: Scenario) -> Parts:
    """Draw a lasting fault of one server, with an amount from 0 to 1."""
    return Parts((_one(draw, scenario),), amount=draw.random(), lasts=_duration(draw, scenario))


def _skew(draw: Random, scenario: Scenario) -> Parts:
    """Draw a rate for one server's clock: within the bound that leases assume, if they are used.

    The fault lasts longer than others, because a wrong rate needs time to have an effect.
    """
    rates = (1 - MAX_SKEW, 1 + MAX_SKEW) if scenario.leases else (0.5, 0.9, 1.1, 2.0)
    server = _one(draw, scenario)
    return Parts((server,), amount=draw.choice(rates), lasts=4 * _duration(draw, scenario))


def _extra(template: str, draw: Callable[[Random, Scenario], Parts]) -> Kind:
    return Kind(template, draw, extra=True)


KINDS: Mapping[str, Kind] = {
    "crash": Kind("{0} is killed and stays down", _on_one(), weight=2),
    "power": Kind("{0} loses power, now or in its next save, and stays down", _on_one(), weight=2),
    "blackout": Kind("all servers lose power, now or in their next save, and stay down", _on_all),
    "pause": Kind("{0} is paused", _on_one()),
    "freeze": Kind("{0} is paused with its clock frozen", _on_one()),
    "clock": Kind("the clock of {0} runs at {amount:g} times normal speed", _skew),
    "isolate": Kind("{0} is cut off", _on_one()),
    "deaf": Kind("all messages to {0} are dropped", _on_one()),
    "mute": Kind("all messages from {0} are dropped", _on_one()),
    "one-way": Kind("all messages from {0} to {1} are dropped", _pair),
    "halves": Kind("{all} are cut off from the others", _on_some),
    "bridge": Kind("two halves of {all} are connected only through {0}", _on_all),
    "ring": Kind("each of {all} reaches only its two neighbours", _on_all),
    "flapping": Kind("{all} are intermittently cut off from the others", _on_some),
    "swizzle": Kind("{all} are cut off one by one, then reconnected in random order", _on_all),
    "stall": Kind("messages from {0} are held", _on_one()),
    "loss": Kind("{percent} % of all messages are lost", _everywhere((0.05, 0.3, 0.8))),
    "duplicate": Kind("{percent} % of all messages are duplicated", _everywhere((0.1, 0.5))),
    "reorder": Kind("messages take up to {amount:g} s longer", _everywhere((0.02, 0.1, 0.5))),
    "slow-disk": Kind("each save of {0} takes up to {amount:g} s", _on_one((0.01, 0.1, 0.5))),
    "full-disk": Kind("the disk of {0} is full", _on_one()),
    "bad-sync": Kind("the next fsync of {0} fails, and it goes down", _on_one()),
    "damage": Kind("a bit flips on the disk of {0}, and it restarts", _at_once),
    "members": Kind("the membership changes", _at_once, weight=4),
    "snapshot": Kind("{0} takes a snapshot", _at_once),
    "lag": Kind("{0} is cut off, and all others take snapshots", _on_one()),
    "transfer": Kind("leadership is transferred to {0}", _at_once, weight=2),
    "campaign": Kind("{0} starts an election", _at_once),
    "forget-leader": Kind("{0} forgets its leader", _at_once),
    "corrupt": _extra("{percent} % of all messages are corrupted", _everywhere((0.01, 0.1))),
    "reset": _extra("all connections of {0} are reset, losing the messages in flight", _at_once),
    "bandwidth": _extra(
        "each link from {0} is limited to {amount:g} bytes/s", _on_one((1000, 5000, 50_000))
    ),
    "clock-jump": _extra("the clock of {0} jumps forward by {amount:g} s", _jump),
    "clock-back": _extra("the time of {0} is set back: its monotonic clock is frozen", _on_one()),
    "slow-node": _extra("every turn of {0} takes {amount:g} s", _on_one((0.001, 0.01, 0.05))),
    "power-again": _extra(
        "{0} loses power, and loses it again during its restart", _at_random_position
    ),
    "bad-start": _extra("{0} is killed, and cannot read its disk when it restarts", _on_one()),
    "bad-write": _extra("the next write of {0} fails, and it goes down", _on_one()),
    "short-write": _extra("{0} writes at most {amount:g} bytes per call", _on_one((100, 1000))),
    "bad-sector": _extra("a sector on the disk of {0} is zeroed or garbled", _at_once),
    "stale-sector": _extra("a sector on the disk of {0} reverts to older content", _at_once),
    "misdirected": _extra("a sector on the disk of {0} is written over another", _at_once),
    "truncate": _extra("a file on the disk of {0} is truncated", _at_once),
    "replace": _extra("{0} loses its disk, and a new server replaces it", _at_random_position),
    "members-down": _extra("the membership changes while {all} are down", _on_some),
    "backlog": _extra(
        "{0} is cut off, then paused while the others take snapshots; it processes its backlog "
        "at once and is killed",
        _on_one(),
    ),
    "lost-disk": _extra("{0} loses its disk, and restarts with an empty one", _at_random_position),
    "move": _extra("{0} is killed, and restarts at another address", _on_one()),
}
"""All kinds of faults, by the name that ``--faults`` accepts."""

_USUAL_KINDS = [name for name, kind in KINDS.items() if not kind.extra]
_EXTRA_KINDS = [name for name, kind in KINDS.items() if kind.extra]


def plan(scenario: Scenario, kinds: Collection[str] | None = None) -> tuple[Fault, ...]:
    """Return the faults of a scenario, sorted by start time.

    They are drawn from ``kinds``, or by default from a subset of kinds that the seed chooses.
    """
    streams = RandomStreams(scenario.seed)
    usual_count = max(1, int(scenario.seconds / scenario.pace))
    if kinds is None:
        usual = _choose_usual_kinds(streams.stream("plan"))
        extra = _choose_extra_kinds(streams.stream("extra plan"))
        extra_count = math.ceil(usual_count / 2)
    else:
        usual = [kind for kind in _USUAL_KINDS if kind in kinds]
        extra = [kind for kind in _EXTRA_KINDS if kind in kinds]
        extra_count = usual_count
    faults = _drawn(streams, scenario, usual, range(usual_count))
    faults += _drawn(streams, scenario, extra, range(usual_count, usual_count + extra_count))
    faults = [fault for fault in faults if not _is_calm(fault.at, scenario)]
    return tuple(sorted(faults, key=lambda fault: (fault.at, fault.number)))


def _choose_usual_kinds(draw: Random) -> list[str]:
    """Return a random subset of the ordinary kinds, or all of them if it would be empty."""
    return [kind for kind in _USUAL_KINDS if draw.random() < _USUAL_KIND_SHARE] or _USUAL_KINDS


def _choose_extra_kinds(draw: Random) -> list[str]:
    """Return a random subset of the extra kinds, which may be empty."""
    share = draw.choice(_EXTRA_KIND_SHARES)
    return [kind for kind in _EXTRA_KINDS if draw.random() < share]


def _is_calm(at: float, scenario: Scenario) -> bool:
    """Return whether time ``at`` falls in a pause in fault injection (see CALM)."""
    return at % (SHORT + CALM * scenario.election_timeout) >= SHORT


def _drawn(
    streams: RandomStreams, scenario: Scenario, kinds: Sequence[str], numbers: Iterable[int]
) -> list[Fault]:
    """Generate one fault for each ID in ``numbers``, of a kind chosen at random from ``kinds``."""
    if not kinds:
        return []
    weights = [KINDS[kind].weight for kind in kinds]
    faults = []
    for number in numbers:
        # Each fault has its own stream, so that it does not depend on the other faults.
        draw = streams.stream("fault", number)
        (kind,) = draw.choices(kinds, weights)
        at = draw.uniform(0, scenario.seconds)
        parts = KINDS[kind].draw(draw, scenario)
        faults.append(Fault(number, at, kind, parts.lasts, parts.servers, parts.amount))
    return faults
