"""The end of a run: all faults are healed, and the cluster must converge.

This checks liveness (§5.6): once a majority can communicate in time, the cluster elects a leader,
serves requests, and brings all servers to the same state.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from raft.core.membership import Remove
from raft.core.messages import Index
from raft.machine.sessions import Sessions
from raft.testing.invariants.facts import Violation
from raft.testing.sim.cluster.operations import Operation

if TYPE_CHECKING:
    from raft.testing.sim.cluster.node import Node
    from raft.testing.sim.world import World

BOUND = 20
"""The time allowed for each step of recovery, such as electing a leader, once all faults end.

The unit is the maximum election timeout. Extra time is added for replicating the log.
"""

QUIET_DELAY = 0.0005


def settle(world: World) -> None:
    """End all faults, and check that the cluster makes progress and has lost no acknowledged write.

    Raises Violation (liveness conditions L1 to L4 and invariant 19 in ``docs/simulator.md``).
    """
    _heal(world)
    settling = _Settling(world)
    settling.wait("L1 a leader", settling.has_leader)
    settling.wait("L2 damaged servers are replaced", settling.has_no_dead_members)
    settling.wait("L2 members are written down where they are", settling.has_all_addresses)
    settling.wait("L3 a fresh write", settling.has_written)
    settling.wait("L2 convergence", settling.has_converged)
    settling.check_stable()
    _check_acknowledged(world)


def _heal(world: World) -> None:
    world.clients.over = True
    world.network.heal(QUIET_DELAY)
    world.nemesis.enabled = False
    for node in world.nodes.values():
        node.disk.set_full(False)
        node.disk.limit_writes(None)
        node.disk_slowness = node.turn_time = 0.0
        node.power_fails = False
        node.set_clock_rate(1.0)
        if node.suspended:
            node.resume()
        # A pending fsync fault may fail this start; ``_Settling.wait`` retries it.
        world.nemesis.start(node)


class _Settling:
    """The conditions that a healed cluster must reach, and the loop that polls them."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._scenario = world.scenario
        self._longest = 2 * world.scenario.election_timeout
        self._write: Operation | None = None
        self._write_due = 0.0

    def wait(self, what: str, reached: Callable[[], bool]) -> None:
        """Simulate until ``reached()`` holds. On timeout, raise a Violation named ``what``."""
        world = self._world
        # The smallest window replicates only one entry per round trip.
        backlog = world.invariants.commit * 10 * QUIET_DELAY + self._scenario.disk_delay * 100
        give_up = world.now + BOUND * self._longest + backlog
        while not reached():
            if world.now > give_up:
                raise Violation(what, f"not reached {BOUND} election timeouts after all faults")
            for node in world.nodes.values():
                world.nemesis.start(node)
            world.run_until(world.now + self._longest / 8)

    def _members(self) -> list[Node]:
        leader = self._world.leader()
        if leader is None or leader.core is None:
            return []
        nodes = self._world.nodes
        members = leader.core.configuration.members
        return [nodes[server] for server in members if not nodes[server].gone]

    def has_leader(self) -> bool:
        """Return whether there is a leader, and all running members follow it in its term."""
        leader = self._world.leader()
        if leader is None or leader.core is None:
            return False
        self._stop_removed(leader)
        cores = [node.core for node in self._members() if node.core is not None]
        me = leader.server
        return all(core.leader == me and core.term == leader.core.term for core in cores)

    def _stop_removed(self, leader: Node) -> None:
        """Stop removed servers, which would disrupt the leader without check-quorum."""
        core = leader.core
        assert core is not None
        unfinished = core.configuration_index > core.commit_index or core.configuration.is_joint
        if self._scenario.check_quorum or unfinished:
            return
        for node in self._world.nodes.values():
            if node.core is not None and node.server not in core.configuration.members:
                node.kill(kept=0)
                node.gone = True
                # Its messages could stay in flight for a long time and still disrupt.
                for (src, _), link in self._world.network.links.items():
                    if src == node.server:
                        self._world.network.reset(link)

    def has_no_dead_members(self) -> bool:
        """Return whether no member is permanently down. If one is, propose its removal."""
        leader = self._world.leader()
        if leader is None or leader.core is None:
            return False
        core, nodes = leader.core, self._world.nodes
        configuration = core.configuration
        if configuration.is_joint or core.configuration_index > core.commit_index:
            return False
        damaged = [server for server in configuration.members if nodes[server].gone]
        if not damaged:
            self._stop_removed(leader)
            return True
        core.propose_change([Remove(damaged[0])], leader.now)
        leader.turn()
        return False

    def has_all_addresses(self) -> bool:
        """Return whether the configuration has every member's current address."""
        leader = self._world.leader()
        if leader is None or leader.core is None:
            return False
        written, nodes = leader.core.configuration, self._world.nodes
        return all(written.address(server) == nodes[server].address for server in written.members)

    def has_written(self) -> bool:
        """Return whether a probe write was acknowledged. If not, send a new one when it is due."""
        world = self._world
        if self._write is not None and self._write.done:
            return True
        leader = world.leader()
        if leader is None or world.now < self._write_due:
            return False
        self._write_due = world.now + self._longest
        self._write = world.clients.fresh_write()
        leader.request(self._write)
        return False

    def has_converged(self) -> bool:
        """Return whether all members have stored, committed and applied the same whole log."""
        invariants = self._world.invariants
        members = self._members()
        ends = set[tuple[Index, Index, Index, int]]()
        for node in members:
            core = node.core
            if core is None or core.recovering or node.pending:
                return False
            last = core.log.last_index
            ends.add((last, core.commit_index, core.last_applied, node.registers.digest))
            if invariants.facts[node.server].chain[last] != invariants.committed[-1]:
                return False
        return len(ends) == 1 and all(
            last == commit == applied for last, commit, applied, _ in ends
        )

    def check_stable(self) -> None:
        """Check that an idle cluster keeps its leader and term, and that no queue grows."""
        world, leader = self._world, self._world.leader()
        assert leader is not None
        assert leader.core is not None
        term = leader.core.term
        world.run_until(world.now + 3 * self._longest)
        if leader.core is None or world.leader() is not leader or leader.core.term != term:
            raise Violation("L4 stability", f"S{leader.server} does not stay leader of term {term}")
        most = self._scenario.sessions
        for node in self._members():
            if most and isinstance(node.machine, Sessions) and node.machine.open_sessions > most:
                raise Violation("L4 bounded sessions", f"S{node.server} remembers more than {most}")
        in_flight = world.network.in_flight
        saving = sum(len(node.pending) for node in self._members())
        if in_flight > 2 * len(world.nodes) or saving:
            raise Violation(
                "L4 bounded queues", f"{in_flight} messages, {saving} saves in progress"
            )


def _check_acknowledged(world: World) -> None:
    """Check that each acknowledged write is committed at its reported index (invariant 19)."""
    invariants = world.invariants
    for operation in world.clients.history:
        if operation.is_write and operation.done:
            entry = invariants.chains.entries[invariants.committed[operation.position]]
            if operation.command not in entry.data:
                raise Violation("19 acknowledged writes", f"lost: {operation}; there is {entry}")
