"""Operator mistakes that no server can compensate for, to be detected by the simulator.

Each mutant overrides exactly one method of :class:`raft.testing.sim.nemesis.Nemesis`, which
otherwise acts as a correct operator: it replaces a server that lost its disk with a new server.
"""

from __future__ import annotations

from functools import partial

from raft.testing.mutants.names import mutants_of
from raft.testing.sim.cluster.node import Node
from raft.testing.sim.faults import Fault
from raft.testing.sim.nemesis import Nemesis


class OldCopyRestored(Nemesis):
    """Restores a server from an old backup, so it forgets votes and acknowledged entries."""

    def _replace(self, fault: Fault, node: Node) -> None:
        self._count(fault)
        self._later(fault.lasts, partial(self._start_from, node, node.disk.copy()))

    def _start_from(self, node: Node, copy: object) -> None:
        node.kill(0)
        node.disk.replace(copy)
        self.start(node)


OPERATOR_MUTANTS = mutants_of(Nemesis, __name__)
"""The simulated operators that make one deliberate mistake each, keyed by the mutant's name."""
