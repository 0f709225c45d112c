"""One run: inject faults, heal them, then check that the cluster recovers and lost nothing."""

from __future__ import annotations

import traceback
from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass, field

from raft.core.log import InvariantViolation
from raft.testing.invariants.facts import Violation
from raft.testing.linearizability import check_history
from raft.testing.safety import SafetyViolation
from raft.testing.sim.checks.settle import settle
from raft.testing.sim.cluster.node import Watch
from raft.testing.sim.faults import Fault, plan
from raft.testing.sim.scenario import Scenario
from raft.testing.sim.world import World


@dataclass(frozen=True, slots=True)
class Plan:
    """The inputs of one simulated run: its cluster and its faults. Equal plans give equal runs."""

    scenario: Scenario
    faults: tuple[Fault, ...]
    until: float | None = None
    """The simulated second at which all faults are healed. None means ``scenario.seconds``."""
    operations: int | None = None
    """The maximum number of client operations, or None for no limit."""
    kinds: tuple[str, ...] | None = None
    """The kinds of faults that the user selected, or None if the seed chose them."""

    @property
    def end(self) -> float:
        """The simulated time, in seconds, at which all faults are healed."""
        return self.scenario.seconds if self.until is None else self.until


@dataclass(frozen=True, slots=True)
class Failure:
    """The invariant that a simulated run violated, with an explanation and the simulated time."""

    invariant: str
    text: str
    at: float


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result and statistics of a run."""

    plan: Plan
    failure: Failure | None
    events: int
    checked: int
    """The number of core events and messages that the run checked against the invariants."""
    committed: int
    operations: int
    answered: int
    trace: int
    faults: Counter[str] = field(default_factory=Counter)
    """How often each kind of fault took effect."""
    states: Counter[str] = field(default_factory=Counter)
    """How often the run reached each notable situation, for the report on test coverage."""

    @property
    def seed(self) -> int:
        return self.plan.scenario.seed


def run(plan: Plan, watch: Watch | None = None) -> Outcome:
    """Execute a plan and return its outcome. ``watch`` is called for everything that happens."""
    faults = [fault for fault in plan.faults if fault.at < plan.end]
    world = World(plan.scenario, faults, plan.operations, watch)
    failure = None
    try:
        world.start()
        world.run_until(plan.end)
        settle(world)
        check_history(world.clients.history)
    except Violation as violation:
        failure = Failure(violation.invariant, str(violation), world.now)
    except SafetyViolation as violation:
        failure = Failure(type(violation).__name__, str(violation), world.now)
    except InvariantViolation as violation:
        failure = Failure("core", f"core: {violation}", world.now)
    except Exception as error:
        # A mutant can cause any exception, so report the innermost frames.
        failure = Failure(type(error).__name__, traceback.format_exc(limit=-4), world.now)
    history = world.clients.history
    return Outcome(
        plan=plan,
        failure=failure,
        events=world.events,
        checked=world.invariants.checked,
        committed=world.invariants.commit,
        operations=len(history),
        answered=sum(operation.done for operation in history),
        trace=world.trace,
        faults=world.nemesis.counts,
        states=world.invariants.coverage + world.network.counts,
    )


def planned(
    scenario: Scenario,
    kinds: tuple[str, ...] | None = None,
    keep: Collection[int] | None = None,
    until: float | None = None,
    operations: int | None = None,
) -> Plan:
    """Return the plan for a scenario, with only the faults whose IDs are in ``keep``, if given."""
    faults = plan(scenario, kinds)
    if keep is not None:
        faults = tuple(fault for fault in faults if fault.number in keep)
    return Plan(scenario, faults, until, operations, kinds)
