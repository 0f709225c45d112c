"""Commands on the network: on single links, and on many at once (partition, ring, bridge)."""

from __future__ import annotations

import re
from dataclasses import replace

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.commands.syntax.reader import (
    Reader,
    ReadingError,
    Selector,
    Servers,
    format_bandwidth,
    format_duration,
    format_servers,
)
from raftviz.commands.syntax.spec import (
    CommandSpec,
    Links,
    OnLinks,
    OnServers,
    ShareOfLinks,
    Takes,
    alone,
    everywhere,
    on_servers,
    read_links,
)
from raftviz.commands.traits import NOTHING, Access, Growth, Purpose, Traits
from raftviz.model.link_rules import Distribution

_LIKE_DURATION = re.compile(r"[0-9.]+([a-zA-Z]|\s*(#|$))")
SHARES = ("1%", "10%", "50%", "100%")
_DISTRIBUTIONS = {distribution.name.lower(): distribution for distribution in Distribution}

_FAULT_OR_REPAIR = Traits(
    purpose=Purpose.CHANGE,
    access=Access.GUESTS,
    is_public=True,
    needs=(),
    adds=NOTHING,
    concerns_faults=True,
    may_be_pending=False,
)

# --- Blocking links ----------------------------------------------------------------------------


@value
class Cut(OnLinks):
    """``cut 1 -> 2`` (one way) · ``cut 1 2`` (both ways): drop every message on the link."""

    traits = _FAULT_OR_REPAIR


@value
class Stall(OnLinks):
    """``stall 1 -> 2``: messages wait until the link is healed, and arrive late."""

    traits = _FAULT_OR_REPAIR


@value
class Reset(OnLinks):
    """``reset 1 2``: break the connection, and allow no new one until the link is healed."""

    traits = _FAULT_OR_REPAIR


@value
class Heal(OnLinks):
    """The ``heal`` command, which removes the faults from network links.

    ``heal 1 -> 2`` restores one direction, ``heal 1 2`` both, and ``heal`` alone every link.
    """

    traits = _FAULT_OR_REPAIR


# --- Topologies --------------------------------------------------------------------------------


@value
class Partition:
    """``partition 1 2 | 3 4 5``: cut all links between groups, and open those inside a group.

    Unlisted servers form one more group. The client reaches every server unless it is listed.
    """

    groups: tuple[Servers, ...]

    @property
    def traits(self) -> Traits:
        sides = max(len(self.groups), 2)  # a single group is split from the unlisted servers
        return replace(_FAULT_OR_REPAIR, adds=Growth(sides=sides))

    def __str__(self) -> str:
        return "partition " + " | ".join(map(format_servers, self.groups))


@value
class Isolate(OnServers):
    """``isolate leader``: cut every link between a server and the others, both ways."""

    traits = replace(_FAULT_OR_REPAIR, adds=Growth(sides=2))


@value
class Ring:
    """``ring`` · ``ring 1 3 5 2 4``: each server can reach its two neighbours only."""

    servers: Servers

    traits = _FAULT_OR_REPAIR

    def __str__(self) -> str:
        return "ring" if self.servers is Selector.ALL else f"ring {format_servers(self.servers)}"


@value
class Bridge:
    """``bridge 3 between 1 2 | 4 5``: two groups reach each other only through one server."""

    servers: Servers
    side: Servers
    other_side: Servers

    traits = _FAULT_OR_REPAIR

    def __str__(self) -> str:
        sides = f"{format_servers(self.side)} | {format_servers(self.other_side)}"
        return f"bridge {format_servers(self.servers)} between {sides}"


# --- Degrading links ---------------------------------------------------------------------------


@value
class Delay:
    """The ``delay`` command, which sets how long messages take on network links.

    ``delay 20ms`` applies to every link between servers from now on, and to no client's link.
    ``delay 1 2 200ms ±50ms normal`` applies between two servers, with normally distributed jitter.
    """

    links: Links
    seconds: float
    jitter: float = 0.0
    distribution: Distribution = Distribution.UNIFORM

    traits = _FAULT_OR_REPAIR

    def __str__(self) -> str:
        plain = self.links == everywhere()
        shape = self.distribution
        return " ".join(
            [
                "delay",
                *([] if plain else [str(self.links)]),
                format_duration(self.seconds),
                *([f"±{format_duration(self.jitter)}"] if self.jitter else []),
                *([shape.name.lower()] if self.jitter and shape else []),
            ]
        )


@value
class Loss(ShareOfLinks):
    """``loss all 10%`` · ``loss AppendEntries 2 -> 3 50%``: drop this fraction of messages."""

    traits = _FAULT_OR_REPAIR


@value
class Reorder(ShareOfLinks):
    """``reorder 1 2 20%``: let later messages overtake this fraction of messages."""

    traits = _FAULT_OR_REPAIR


@value
class Bandwidth:
    """``bandwidth 1 -> 2 10kB/s``: limit the bytes per simulated second; 0 is unlimited."""

    links: Links
    bytes: float

    traits = _FAULT_OR_REPAIR

    def __str__(self) -> str:
        return f"bandwidth {self.links} {format_bandwidth(self.bytes)}"


@value
class ShowLinks:
    """``links``: list the links that are cut, slow or otherwise faulty, one per line."""

    traits = replace(_FAULT_OR_REPAIR, purpose=Purpose.INSPECT)

    def __str__(self) -> str:
        return "links"


NetworkCommand = (
    Cut
    | Stall
    | Reset
    | Heal
    | Partition
    | Isolate
    | Ring
    | Bridge
    | Delay
    | Loss
    | Reorder
    | Bandwidth
    | ShowLinks
)

# --- Parsing -----------------------------------------------------------------------------------


def _reset(reader: Reader) -> Reset:
    column, links = reader.column, read_links(reader)
    if links.kind:
        raise ReadingError(column, "a link (a reset affects every kind of message)")
    return Reset(links)


def _heal(reader: Reader) -> Heal:
    return Heal(everywhere() if reader.at_end else read_links(reader, one_side=True))


def _groups(reader: Reader) -> tuple[Servers, ...]:
    groups: list[Servers] = []
    while True:
        column = reader.column
        group = reader.servers(client=True)
        if any(group == other or set(_numbers(group)) & set(_numbers(other)) for other in groups):
            raise ReadingError(column, "servers that are in no other group")
        groups.append(group)
        if not reader.take("|"):
            return tuple(groups)


def _numbers(servers: Servers) -> tuple[ServerId, ...]:
    return () if isinstance(servers, Selector) else servers


def _ring(reader: Reader) -> Ring:
    return Ring(Selector.ALL if reader.at_end else reader.servers())


def _bridge(reader: Reader) -> Bridge:
    middle = reader.one_server()
    reader.require("between")
    column = reader.column
    groups = _groups(reader)
    if len(groups) != 2 or any(set(_numbers(middle)) & set(_numbers(side)) for side in groups):
        raise ReadingError(column, "two other sides (1 2 | 4 5)")
    return Bridge(middle, *groups)


def _delay(reader: Reader) -> Delay:
    plain = reader.has_quantity or reader.comes(_LIKE_DURATION)
    links = everywhere() if plain else read_links(reader, one_side=True, last=False)
    seconds, jitter = reader.duration(), reader.jitter()
    distribution = Distribution.UNIFORM
    if jitter and not reader.at_end:
        distribution = reader.choice(_DISTRIBUTIONS, "uniform, normal, exponential or fixed")
    return Delay(links, seconds, jitter, distribution)


def _ruled(reader: Reader) -> Links:
    return read_links(reader, one_side=True, last=False)


SPECS: tuple[CommandSpec[NetworkCommand], ...] = (
    CommandSpec(
        "cut [KIND] A B | cut [KIND] A -> B",
        "drop every message between two servers, both ways or one way",
        "cut 1 -> 2",
        lambda reader: Cut(read_links(reader)),
        Takes.LINKS,
        more=("cut client 1", "cut AppendEntries 1 2", "cut all"),
    ),
    CommandSpec(
        "stall [KIND] A B | stall [KIND] A -> B",
        "stall messages until the link is healed; they then arrive late, as with TCP",
        "stall 1 -> 2",
        lambda reader: Stall(read_links(reader)),
        Takes.LINKS,
    ),
    CommandSpec(
        "reset A B | reset A -> B",
        "close the connection, losing its messages, until the link is healed",
        "reset 1 2",
        _reset,
        Takes.SERVERS,
        words=("client",),
    ),
    CommandSpec(
        "heal [KIND] [A [B] | A -> B]",
        "restore all links, those of one server, or a single link",
        "heal all",
        _heal,
        Takes.LINKS,
        more=("heal 1 -> 2", "heal client"),
    ),
    CommandSpec(
        "partition SERVERS | SERVERS …",
        "cut every link between the groups; unlisted servers form one more group",
        "partition 1 2 | 3 4 5",
        lambda reader: Partition(_groups(reader)),
        Takes.SERVERS,
        more=("partition client 1 2 | 3 4 5",),
        words=("client",),
    ),
    CommandSpec(
        "isolate SERVERS",
        "cut each of these servers off from all others, both ways",
        "isolate leader",
        on_servers(Isolate),
        Takes.SERVERS,
    ),
    CommandSpec(
        "ring [SERVERS]",
        "connect each server only to its two neighbours in this order",
        "ring",
        _ring,
        Takes.SERVERS,
        more=("ring 1 3 5 2 4",),
    ),
    CommandSpec(
        "bridge SERVER between SERVERS | SERVERS",
        "cut two groups off from each other; one server reaches both",
        "bridge 3 between 1 2 | 4 5",
        _bridge,
        Takes.SERVERS,
        words=("between",),
    ),
    CommandSpec(
        "delay [[KIND] A [B] | A -> B] DURATION "
        "[±DURATION [uniform | normal | exponential | fixed]]",
        "set the latency of messages, in simulated time",
        "delay 20ms",
        _delay,
        Takes.LINKS,
        more=(
            "delay 1 2 200ms ±50ms",
            "delay AppendEntries 1 -> 2 50ms ±20ms exponential",
            "delay 10ms ±3ms fixed",
        ),
        words=("20ms", "50ms", "200ms", *_DISTRIBUTIONS),
    ),
    CommandSpec(
        "loss [KIND] A [B] | A -> B PERCENT",
        "drop a percentage of messages at random",
        "loss all 10%",
        lambda reader: Loss(_ruled(reader), reader.share()),
        Takes.LINKS,
        more=("loss AppendEntries 2 -> 3 50%",),
        words=SHARES,
    ),
    CommandSpec(
        "reorder [KIND] A [B] | A -> B PERCENT",
        "delay a percentage of messages by up to 100 ms, so that others overtake them",
        "reorder all 20%",
        lambda reader: Reorder(_ruled(reader), reader.share()),
        Takes.LINKS,
        words=SHARES,
    ),
    CommandSpec(
        "bandwidth [KIND] A [B] | A -> B BYTES",
        "limit the bytes that a link carries per simulated second",
        "bandwidth 1 -> 2 10kB/s",
        lambda reader: Bandwidth(_ruled(reader), reader.bandwidth()),
        Takes.LINKS,
        more=("bandwidth all unlimited",),
        words=("10kB/s", "100kB/s", "1MB/s", "unlimited"),
    ),
    CommandSpec(
        "links",
        "list the links that are cut, slow or otherwise faulty",
        "links",
        alone(ShowLinks),
    ),
)
