"""Injects faults into a simulated cluster, and ends them."""

from __future__ import annotations

import itertools
import math
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping
from functools import partial
from typing import Protocol

from raft.core.core import Core
from raft.core.membership import (
    AddLearner,
    AddVoter,
    Change,
    Configuration,
    ConfigurationError,
    Demote,
    Remove,
)
from raft.core.messages import ServerId
from raft.core.quorum import majority
from raft.core.ready import Declined
from raft.storage.base import StorageDamaged, StorageError
from raft.testing.invariants.facts import Violation
from raft.testing.sim import MOST_SERVERS
from raft.testing.sim.checks.facts import Harm
from raft.testing.sim.checks.invariants import Invariants
from raft.testing.sim.cluster.network import Link, Network
from raft.testing.sim.cluster.node import Node
from raft.testing.sim.faults import LEADER, SPARES, Fault
from raft.testing.sim.randomness import RandomStreams
from raft.testing.sim.scenario import Scenario


class NemesisWorld(Protocol):
    """The interface through which the fault injector uses the simulation (``World``)."""

    now: float
    scenario: Scenario
    streams: RandomStreams
    invariants: Invariants
    network: Network
    nodes: dict[ServerId, Node]

    def after(self, delay: float, action: Callable[[], object]) -> None:
        """Call ``action`` after ``delay`` simulated seconds."""

    def leader(self) -> Node | None:
        """Return the running leader with the highest term, or None."""

    def add_node(self, server: ServerId) -> Node:
        """Return a spare server, creating and starting it if necessary."""


class Nemesis:
    """The simulator's fault injector. ``counts`` records how often each kind of fault occurred."""

    def __init__(self, world: NemesisWorld) -> None:
        self.counts: Counter[str] = Counter()
        self.enabled = True
        """Whether the fault injector is active. If not, scheduled faults neither start nor end."""
        self._world = world
        self._on_one: Mapping[str, Callable[[Fault, Node], None]] = {
            "crash": self._crash,
            "pause": self._pause,
            "freeze": self._freeze,
            "clock": self._clock,
            "deaf": lambda fault, node: self._cut(fault, self._into(node)),
            "mute": lambda fault, node: self._cut(fault, self._out_of(node)),
            "stall": self._stall,
            "full-disk": self._full_disk,
            "bad-sync": partial(self._fail_disk, "sync"),
            "damage": self._damage,
            "snapshot": self._snapshot,
            "lag": self._lag,
            "transfer": self._transfer,
            "campaign": self._campaign,
            "forget-leader": self._forget_leader,
            "reset": self._reset,
            "bandwidth": self._bandwidth,
            "clock-jump": self._clock_jump,
            "clock-back": self._clock_back,
            "power-again": self._power_again,
            "bad-start": self._bad_start,
            "bad-write": partial(self._fail_disk, "write_at"),
            "short-write": self._short_write,
            "bad-sector": self._damage,
            "stale-sector": self._damage,
            "misdirected": self._damage,
            "truncate": self._damage,
            "replace": self._replace,
            "backlog": self._backlog,
            "lost-disk": self._lose_disk,
            "move": self._move,
        }
        self._on_any: Mapping[str, Callable[[Fault, tuple[Node, ...]], None]] = {
            "power": self._power,
            "blackout": self._power,
            "isolate": lambda fault, nodes: self._cut(fault, self._around(nodes)),
            "one-way": self._one_way,
            "halves": lambda fault, nodes: self._cut(fault, self._around(nodes)),
            "bridge": self._bridge,
            "ring": self._ring,
            "flapping": self._flapping,
            "swizzle": self._swizzle,
            "loss": lambda fault, nodes: self._on_all_links(fault, "loss"),
            "duplicate": lambda fault, nodes: self._on_all_links(fault, "duplicate"),
            "reorder": lambda fault, nodes: self._on_all_links(fault, "slow"),
            "slow-disk": lambda fault, nodes: self._set_during(fault, nodes, "disk_slowness"),
            "members": self._members,
            "corrupt": lambda fault, nodes: self._on_all_links(fault, "corrupt"),
            "slow-node": lambda fault, nodes: self._set_during(fault, nodes, "turn_time"),
            "members-down": self._members_down,
        }

    def begin(self, fault: Fault) -> None:
        """Inject a fault, unless one of its target servers does not exist."""
        if not self.enabled:
            return
        nodes = []
        for server in fault.servers:
            node = self._world.leader() if server == LEADER else self._world.nodes.get(server)
            if node is None:
                return
            nodes.append(node)
        if fault.kind in self._on_one:
            self._on_one[fault.kind](fault, *nodes)
        else:
            self._on_any[fault.kind](fault, tuple(nodes))

    def _later(self, delay: float, action: Callable[[], object]) -> None:
        self._world.after(delay, lambda: action() if self.enabled else None)

    def _later_unless_restarted(
        self, node: Node, delay: float, action: Callable[[], object]
    ) -> None:
        """Schedule ``action``, which is dropped if the server starts or stops before then."""
        incarnation = node.incarnation
        self._later(delay, lambda: action() if node.incarnation == incarnation else None)

    def _set_during(self, fault: Fault, targets: Collection[Node | Link], attribute: str) -> None:
        """Set an attribute of the targets to the fault's amount, and to 0 when the fault ends."""

        def set_all(amount: float) -> None:
            for target in targets:
                setattr(target, attribute, amount)

        self._count(fault)
        set_all(fault.amount)
        self._later(fault.lasts, partial(set_all, 0.0))

    def _count(self, fault: Fault) -> None:
        self.counts[fault.kind] += 1

    # --- Servers -------------------------------------------------------------------------------

    def _crash(self, fault: Fault, node: Node) -> None:
        draw = self._world.streams.stream("crash", fault.number)
        if node.core is not None:
            self._count(fault)
            node.kill(draw.randint(0, len(node.pending)))
            self._start_after(fault.lasts, node)

    def _power(self, fault: Fault, nodes: tuple[Node, ...]) -> None:
        draw = self._world.streams.stream("power", fault.number)
        self._count(fault)
        for node in nodes:
            if node.core is not None:
                if draw.random() < 0.5:
                    node.power_fails = True
                    continue
                node.lose_power(draw.randint(0, len(node.pending)))
                self._start_after(fault.lasts * (0.5 + draw.random()), node)

    def _start_after(self, delay: float, node: Node) -> None:
        self._later_unless_restarted(node, delay, partial(self.start, node))

    def start(self, node: Node) -> None:
        """Start a stopped server. If its disk is beyond recovery, it stays down for good."""
        if node.core is not None or node.gone:
            return
        try:
            node.start()
        except StorageDamaged:
            self._world.invariants.coverage["did not start"] += 1
            node.gone = True
        except StorageError:
            self._world.invariants.coverage["did not start"] += 1
            self.start_soon(node)

    def start_soon(self, node: Node) -> None:
        """Restart a server that a disk error stopped, as a process supervisor would.

        The restart at the end of a disk fault is not enough, because the server may hit the
        injected error only later.
        """
        self._start_after(self._world.scenario.election_timeout, node)

    def _pause(self, fault: Fault, node: Node) -> None:
        if node.running:
            self._count(fault)
            node.pause()
            self._later_unless_restarted(node, fault.lasts, node.resume)

    def _freeze(self, fault: Fault, node: Node) -> None:
        # Leases assume that clocks run, so with leases only the process is paused.
        if not self._world.scenario.leases:
            self._clock_for(node, 0.0, fault.lasts)
        self._pause(fault, node)

    def _clock(self, fault: Fault, node: Node) -> None:
        self._count(fault)
        self._clock_for(node, fault.amount, fault.lasts)

    def _clock_for(self, node: Node, rate: float, lasts: float) -> None:
        node.set_clock_rate(rate)
        self._later(lasts, partial(node.set_clock_rate, 1.0))

    def _clock_jump(self, fault: Fault, node: Node) -> None:
        # Leases assume that clocks do not jump.
        if not self._world.scenario.leases:
            self._count(fault)
            node.jump_clock(fault.amount)

    def _clock_back(self, fault: Fault, node: Node) -> None:
        if not self._world.scenario.leases:
            self._count(fault)
            self._clock_for(node, 0.0, fault.lasts)

    def _move(self, fault: Fault, node: Node) -> None:
        if node.core is not None and self._knows_all_addresses(node, node.core):
            self._count(fault)
            node.kill()
            node.address = f"place {fault.number}"
            self._start_after(fault.lasts, node)

    def _knows_all_addresses(self, node: Node, core: Core) -> bool:
        """Return whether a server's log has every member's current address.

        A server that moves must connect to its peers first, or they might never find it again.
        """
        nodes = self._world.nodes
        members = set(core.configuration.members)
        for facts in self._world.invariants.facts.values():
            for configuration in facts.may_count(self._world.invariants.commit):
                members |= set(configuration.members)
        return all(
            core.configuration.address(member) == nodes[member].address
            for member in members - {node.server}
        )

    # --- Links ---------------------------------------------------------------------------------

    def _around(self, nodes: Iterable[Node]) -> list[Link]:
        """Return the links between these servers and all others."""
        inside = {node.server for node in nodes}
        links = self._world.network.links
        return [link for (a, b), link in links.items() if (a in inside) != (b in inside)]

    def _into(self, node: Node) -> list[Link]:
        return [link for (_, dst), link in self._world.network.links.items() if dst == node.server]

    def _out_of(self, node: Node) -> list[Link]:
        return [link for (src, _), link in self._world.network.links.items() if src == node.server]

    def _cut(self, fault: Fault, links: list[Link]) -> None:
        self._count(fault)
        self._cut_for(links, fault.lasts)

    def _cut_for(self, links: list[Link], lasts: float) -> None:
        for link in links:
            link.cuts += 1

        def heal() -> None:
            for link in links:
                link.cuts -= 1

        self._later(lasts, heal)

    def _one_way(self, fault: Fault, nodes: tuple[Node, ...]) -> None:
        link = self._world.network.links.get((nodes[0].server, nodes[1].server))
        if link is not None:
            self._cut(fault, [link])

    def _bridge(self, fault: Fault, nodes: tuple[Node, ...]) -> None:
        middle = len(nodes) // 2
        links = self._world.network.links
        left = [node.server for node in nodes[1 : middle + 1]]
        right = [node.server for node in nodes[middle + 1 :]]
        across = [*itertools.product(left, right), *itertools.product(right, left)]
        self._cut(fault, [links[pair] for pair in across])

    def _ring(self, fault: Fault, nodes: tuple[Node, ...]) -> None:
        size = len(nodes)
        links = self._world.network.links
        self._cut(
            fault,
            [
                links[nodes[a].server, nodes[b].server]
                for a, b in itertools.permutations(range(size), 2)
                if (a - b) % size not in (1, size - 1)
            ],
        )

    def _flapping(self, fault: Fault, nodes: tuple[Node, ...]) -> None:
        self._count(fault)
        links = self._around(nodes)
        step = fault.lasts / 7
        for number in range(0, 7, 2):
            self._later(number * step, lambda: self._cut_for(links, step))

    def _swizzle(self, fault: Fault, nodes: tuple[Node, ...]) -> None:
        self._count(fault)
        order = list(nodes)
        self._world.streams.stream("swizzle", fault.number).shuffle(order)
        half = fault.lasts / 2
        for number, node in enumerate(nodes):
            begins = half * number / len(nodes)
            ends = half + half * order.index(node) / len(nodes)
            self._later(begins, partial(self._cut_for, self._around([node]), ends - begins))

    def _stall(self, fault: Fault, node: Node) -> None:
        self._count(fault)
        network = self._world.network
        links = self._out_of(node)
        for link in links:
            link.stalls += 1

        def release() -> None:
            for link in links:
                network.release(link)

        self._later(fault.lasts, release)

    def _reset(self, fault: Fault, node: Node) -> None:
        self._count(fault)
        for link in self._around([node]):
            self._world.network.reset(link)

    def _bandwidth(self, fault: Fault, node: Node) -> None:
        self._count(fault)
        network = self._world.network
        links = self._out_of(node)
        for link in links:
            link.rate = int(fault.amount)

        def heal() -> None:
            for link in links:
                network.widen(link)

        self._later(fault.lasts, heal)

    def _on_all_links(self, fault: Fault, attribute: str) -> None:
        self._set_during(fault, list(self._world.network.links.values()), attribute)

    # --- Disks ---------------------------------------------------------------------------------

    def _full_disk(self, fault: Fault, node: Node) -> None:
        self._count(fault)
        node.disk.set_full(True)

        def heal() -> None:
            node.disk.set_full(False)
            self.start(node)

        self._later(fault.lasts, heal)

    def _fail_disk(self, call: str, fault: Fault, node: Node) -> None:
        self._count(fault)
        node.disk.fail(call)
        self._later(fault.lasts, partial(self.start, node))

    def _power_again(self, fault: Fault, node: Node) -> None:
        if node.core is not None:
            self._count(fault)
            node.lose_power(kept=0)
            node.disk.cut_opening(int(fault.amount * 10))
            self._later(fault.lasts, partial(self.start, node))
            self._later(2 * fault.lasts, partial(self.start, node))

    def _bad_start(self, fault: Fault, node: Node) -> None:
        if node.core is not None:
            self._count(fault)
            node.kill()
            node.disk.fail_opening()
            self.start(node)
            self._later(fault.lasts, partial(self.start, node))

    def _short_write(self, fault: Fault, node: Node) -> None:
        self._count(fault)
        node.disk.limit_writes(int(fault.amount))
        self._later(fault.lasts, partial(node.disk.limit_writes, None))

    def _damage(self, fault: Fault, node: Node) -> None:
        if not self._can_damage(node):
            return
        node.kill()
        if node.disk.corrupt_data(fault.kind, fault.amount):
            self._count(fault)
            self._world.invariants.facts[node.server].damaged = True
        self.start(node)

    def _can_damage(self, node: Node) -> bool:
        """Return whether the nemesis may corrupt this server's disk.

        The other servers must be able to repair it, and it must not be a replacement disk that is
        still being refilled.
        """
        is_new = node.disk.harm is Harm.LOST or self._world.invariants.facts[node.server].forgotten
        return not node.gone and not is_new and self._can_lose(node.server)

    def _can_lose(self, server: ServerId) -> bool:
        """Return whether the cluster can recover if ``server`` loses its data.

        Every configuration that may take effect needs a majority without the server. The committed
        one must also hold the server's address, because the server may forget those of its peers.
        """
        invariants, node = self._world.invariants, self._world.nodes[server]
        return node.address == invariants.configurations[-1][1].address(server) and all(
            self._survives(configuration, server)
            for facts in invariants.facts.values()
            for configuration in facts.may_count(invariants.commit)
        )

    def _survives(self, configuration: Configuration, lost: ServerId | None = None) -> bool:
        for half in (configuration.voters, configuration.outgoing):
            gone = [server for server in half if server == lost or self._is_gone(server)]
            if half and len(half) - len(gone) < majority(len(half)):
                return False
        return True

    def _is_gone(self, server: ServerId) -> bool:
        """Return whether a server is recovering or permanently down."""
        node, facts = self._world.nodes.get(server), self._world.invariants.facts.get(server)
        return (facts is not None and facts.may_lack) or (node is not None and node.gone)

    # --- Operator actions ----------------------------------------------------------------------

    def _members(self, fault: Fault, nodes: tuple[Node, ...]) -> None:
        if self._change_members(fault, force=True):
            self._count(fault)

    def _members_down(self, fault: Fault, nodes: tuple[Node, ...]) -> None:
        """Kill servers, then propose an unforced membership change while they are still down."""
        self._count(fault)
        for node in nodes:
            if node.core is not None:
                node.kill()
                self._start_after(fault.lasts, node)
        self._later(fault.lasts * 0.9, partial(self._change_members, fault, force=False))

    def _change_members(self, fault: Fault, *, force: bool) -> bool:
        leader = self._world.leader()
        if leader is None or leader.core is None:
            return False
        self._stop_removed()
        changes = self._choose_changes(fault, leader.core.configuration)
        return bool(changes) and self.change(leader, changes, force=force)

    def _stop_removed(self) -> None:
        """Permanently stop removed servers, except for the ``SPARES`` most recently removed."""
        _, committed = self._world.invariants.configurations[-1]
        for server in committed.removed[:-SPARES]:
            node = self._world.nodes[server]
            node.kill(kept=0)
            node.gone = True

    def change(self, leader: Node, changes: list[Change], *, force: bool = True) -> bool:
        """Propose a membership change, unless the result would lack a working majority.

        Return whether the leader accepted the change.
        """
        core = leader.core
        assert core is not None
        before = core.configuration
        try:
            target = core.configuration.after(changes)
        except ConfigurationError:
            return False
        if not self._survives(target):
            return False
        for change in changes:
            if isinstance(change, AddVoter | AddLearner):
                self._world.add_node(change.server)
        answer = core.propose_change(changes, leader.now, force=force)
        if isinstance(answer, Declined):
            self._world.invariants.coverage[f"change refused: {answer.reason.name}"] += 1
        elif not force:
            self._check_alive(leader, before, core.configuration)
        leader.turn()
        return not isinstance(answer, Declined)

    def _check_alive(self, leader: Node, before: Configuration, after: Configuration) -> None:
        """Check that an unforced change needs only servers that replied recently (invariant 32)."""
        since = leader.now - 2 * self._world.scenario.election_timeout
        alive = {server for server, at in leader.answered_at.items() if at >= since}
        promoted = set(before.learners) & set(after.voters)
        if not after.is_quorum({leader.server, *alive}, majority) or not promoted <= alive:
            raise Violation(
                "32 living majority",
                f"S{leader.server} goes from {before} to {after}, and only {alive} answer",
            )

    def _choose_changes(self, fault: Fault, current: Configuration) -> list[Change]:
        draw = self._world.streams.stream("members", fault.number)
        taken = {*current.members, *current.removed}
        outside = self._spare_ids(lambda server: server not in taken and not self._is_gone(server))
        changes: list[Change] = []
        wanted = draw.sample(("add", "remove", "learner", "promote", "demote"), 2)
        for what in wanted[: draw.randint(1, 2)]:
            if what == "add" and outside and len(current.voters) < MOST_SERVERS:
                changes.append(AddVoter(outside.pop(draw.randrange(len(outside)))))
            elif what == "learner" and outside:
                changes.append(AddLearner(outside.pop(draw.randrange(len(outside)))))
            elif what == "promote" and current.learners:
                changes.append(AddVoter(draw.choice(current.learners)))
            elif what in ("remove", "demote") and len(current.voters) > 1:
                kind = Remove if what == "remove" else Demote
                changes.append(kind(draw.choice(current.voters)))
        are_distinct = len({change.server for change in changes}) == len(changes)
        return changes if are_distinct else changes[:1]

    def _replace(self, fault: Fault, node: Node) -> None:
        """Replace a server whose disk is lost, or survives only as an old backup.

        Such a server has forgotten votes and acknowledged entries, so it must not return under its
        ID. The operator removes it and adds an empty server with a new ID.
        """
        if not node.gone and self._can_lose(node.server):
            self._count(fault)
            node.kill(kept=0)
            node.gone = True
            self._later(fault.lasts, partial(self._propose_replacement, node, fault.lasts))

    def _propose_replacement(self, node: Node, wait: float) -> None:
        """Ask the leader to replace a server, retrying every ``wait`` seconds."""
        self._later(wait, partial(self._propose_replacement, node, wait))
        leader = self._world.leader()
        if leader is None or leader.core is None:
            return
        current = leader.core.configuration
        if node.server not in current.members:
            return
        changes: list[Change] = [Remove(node.server)]
        if len(current.voters) <= MOST_SERVERS:
            unused = self._spare_ids(lambda server: server not in self._world.nodes)
            changes.append(AddVoter(unused[0]))
        if self.change(leader, changes):
            self._world.invariants.coverage["server replaced"] += 1

    def _lose_disk(self, fault: Fault, node: Node) -> None:
        """Restart a server with an empty disk under its old ID, if all peers know its disk ID."""
        others = [
            other for other in self._world.nodes.values() if other is not node and not other.gone
        ]
        known = all(node.server in other.disk.known.others for other in others)
        if node.gone or not known or not self._can_lose(node.server):
            return
        self._count(fault)
        node.kill(kept=0)
        node.disk.lose()
        self._world.invariants.facts[node.server].damaged = True
        if self._could_found_again():
            node.join_from_now_on()
        for link in self._into(node):
            self._world.network.reset(link)
        self._later(fault.lasts, partial(self.start, node))

    def _could_found_again(self) -> bool:
        """Return whether enough founders lack their data to elect a leader of a new cluster.

        While no other server reaches them, they cannot tell that this is not their first start.
        """
        size = self._world.scenario.size
        facts = self._world.invariants.facts
        lacking = sum(facts[ServerId(founder)].may_lack for founder in range(1, size + 1))
        return lacking >= majority(size)

    def _spare_ids(self, free: Callable[[ServerId], bool]) -> list[ServerId]:
        """Return the IDs of the next spare servers that satisfy ``free``."""
        later = map(ServerId, itertools.count(self._world.scenario.size + 1))
        return list(itertools.islice(filter(free, later), SPARES))

    def _snapshot(self, fault: Fault, node: Node) -> None:
        if node.running:
            self._count(fault)
            node.compact(int(fault.amount * 4))

    def _lag(self, fault: Fault, node: Node) -> None:
        self._cut(fault, self._around([node]))
        others = [other for other in self._world.nodes.values() if other is not node]
        for other in others:
            self._later(fault.lasts * 0.9, partial(other.compact, keep_entries=0))

    def _backlog(self, fault: Fault, node: Node) -> None:
        """Isolate and pause a server, so that it gets a new leader's entries and snapshot at once.

        The server may be a former leader whose own entries they replace. It is killed right after
        it resumes, so that its restart checks what it stored.
        """
        if not node.running:
            return
        self._cut(fault, self._around([node]))

        def resume_and_kill() -> None:
            self._world.invariants.coverage["worked off at once"] += bool(node.inbox)
            node.resume()
            if node.core is not None:
                node.kill()
                self._start_after(fault.lasts, node)

        self._later_unless_restarted(node, fault.lasts, node.pause)
        for other in self._world.nodes.values():
            if other is not node:
                self._later(fault.lasts * 1.5, partial(other.compact, keep_entries=0))
        self._later_unless_restarted(node, fault.lasts * 2, resume_and_kill)

    def _transfer(self, fault: Fault, node: Node) -> None:
        leader = self._world.leader()
        if leader is None or leader.core is None:
            return
        to = None if node is leader else node.server
        if leader.core.transfer_leadership(to, leader.now) is None:
            self._count(fault)
        leader.turn()

    def _campaign(self, fault: Fault, node: Node) -> None:
        # Campaigning despite a live leader would invalidate that leader's lease.
        if node.core is None or (self._world.scenario.leases and node.heard_leader_recently):
            return
        if node.running and node.core.campaign(node.now):
            self._count(fault)
            node.turn()

    def _forget_leader(self, fault: Fault, node: Node) -> None:
        # A server that forgets its leader breaks the leader's lease.
        if node.running and node.core is not None and not self._world.scenario.leases:
            self._count(fault)
            node.core.forget_leader()
            node.heard = None
            node.heard_at = -math.inf
            node.turn()
