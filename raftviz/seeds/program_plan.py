"""A run of the user's own program: timed faults and client operations.

Every operation is a line of the scenario, which does not wait for the answer. So an unanswered
write holds up nothing, and the shrinker can remove operations one by one.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from raft.core.messages import ServerId
from raftviz.commands.syntax.reader import format_duration
from raftviz.diagnosis.liveness_bugs.watch import (
    GET_SUCCEEDS,
    LEADER_EXISTS,
    LEADER_RUNS,
    PUT_SUCCEEDS,
    TENURE_TIMEOUTS,
    leader_has_lasted,
)
from raftviz.model.text.servers import listed
from raftviz.seeds.episodes import EPISODES
from raftviz.seeds.plan import BasePlan
from raftviz.seeds.workload import KEYS

PLAN_VERSION = 8
"""Raise this when a seed gets another run. Saved scripts do not depend on it."""
EPISODES_PER_RUN = len(EPISODES)
"""The most episodes in a run. A seed plays only those whose turn it is."""
RECOVERY_TIMEOUTS = 100
"""The time allowed for each step of recovery, as a multiple of the longest election timeout."""
SETTLING_TIMEOUTS = 1.5
"""The wait after the repairs, in the same unit: long enough for any server to time out."""
APPLY_SECONDS = 2.0
"""The time for which a Go lab's harness waits for a follower to apply a committed entry."""
MIN_SERVERS_TO_REPLACE = 3
"""The smallest cluster that has a majority without its leader."""
REPAIRS = ("heal", "restart all", "resume all")
"""The commands that end all faults."""
_LEADER_LASTS = 'expect servers.all(s, s.log.all(e, e.command != "2=1" || e.term == s.term))'
"""No server has left the term of the last put. This holds for a program that reports no log."""


@dataclass(frozen=True, slots=True)
class TimedStep:
    """A command with its time in milliseconds, and the number of its episode."""

    time: int
    command: str
    episode: int

    @property
    def is_operation(self) -> bool:
        return self.command.startswith(("put", "get", "cas"))


@dataclass(frozen=True, slots=True)
class ProgramPlan(BasePlan):
    """The inputs of one seed's run of a program."""

    steps: tuple[TimedStep, ...]
    end: int
    """The time in milliseconds at which all faults are healed."""
    down: tuple[ServerId, ...] = ()
    """A minority that is killed at the end, so that recovery needs all other servers."""
    recovers: bool = True
    """Whether the run goes on after ``end``, to check that the cluster recovers."""
    recovery_timeouts: float = RECOVERY_TIMEOUTS
    """The number of election timeouts that each step of that recovery may take."""
    episodes: int = 0
    """The most episodes that a ``Driver`` has yet to draw, while the plan runs."""
    only: tuple[str, ...] = ()
    """The names of episodes that replace those of the seed, to measure or test them alone."""
    last_episode: str = ""
    """The name of the latest episode that the ``Driver`` has begun."""
    extras: tuple[str, ...] = ()
    """The ``EXTRAS`` that those episodes may use."""
    stalls: bool = False
    """Whether those episodes may use ``preempt``."""
    crashes: bool = True
    """Whether those episodes may use ``kill`` and ``restart``."""
    diverges: bool = False
    """Whether the timed episode of ``divergence.py`` replaces those episodes."""
    keeps_leader: bool = True
    """Whether the recovery must end without a further election. In a threaded program, a call that
    has waited since before the repairs may cause one."""
    serves: bool = True
    """Whether the recovery requires answers to clients."""
    elects: bool = False
    """Whether the recovery requires a lasting leader, which the program must then report."""

    @property
    def fault_commands(self) -> list[str]:
        heals = ("heal", "restart", "resume", "release")
        others = (step.command for step in self.steps if not step.is_operation)
        return [command for command in others if not command.startswith(heals)]

    def commands(self) -> Iterator[str]:
        now = 0
        for step in self.steps:
            if step.time > now:
                yield wait_until(step.time)
            now = step.time
            yield step.command
        if self.end > now:
            yield wait_until(self.end)
        if self.recovers:
            yield from self._recovery()

    def _recovery(self) -> Iterator[str]:
        """Yield the check of recovery. Only that of elections requires a report of the program."""
        yield from REPAIRS
        if self.down and self.serves:
            yield f"kill {' '.join(map(str, self.down))}"
        yield self._wait(SETTLING_TIMEOUTS)
        if self.serves:
            yield from self._service()
        if self.elects:
            yield from self._elections()

    def _service(self) -> Iterator[str]:
        """Yield the check that writes and reads succeed."""
        yield "load 1 clients put 50% get 50% keys 1"
        yield self._expect(PUT_SUCCEEDS)
        yield self._expect(GET_SUCCEEDS)
        yield "load off"
        for key in KEYS:
            yield f"get {key}"
        if self.keeps_leader:
            yield "put 2 1"
            yield self._wait(1)
            yield _LEADER_LASTS

    def _elections(self) -> Iterator[str]:
        """Yield the check that a leader lasts without clients, and is replaced if it fails."""
        if self.serves:  # the clients' requests may have stood in for heartbeats
            yield self._wait(SETTLING_TIMEOUTS)
            yield f"wait {format_duration(APPLY_SECONDS)}"
        else:
            yield self._expect(LEADER_EXISTS)
        if self.options.servers > 1:  # a lone leader causes no events, so its tenure never grows
            yield self._expect(self._lasting_leader)
        if not self.serves and self.options.servers >= MIN_SERVERS_TO_REPLACE:
            yield "pause leader"
            yield self._expect(LEADER_RUNS)

    @property
    def _lasting_leader(self) -> str:
        _, timeout = self.options.election_timeout
        return leader_has_lasted(timeout)

    def _wait(self, timeouts: float) -> str:
        _, timeout = self.options.election_timeout
        return f"wait {format_duration(round(timeouts * timeout, 3))}"

    def _expect(self, condition: str) -> str:
        _, timeout = self.options.election_timeout
        seconds = round(self.recovery_timeouts * timeout, 3)
        return f"expect {condition} within {format_duration(seconds)}"

    @property
    def expectations(self) -> dict[str, str]:
        """The ``expect`` commands of the recovery, each with the meaning of its failure."""
        up = f"only {listed(self.down)} down" if self.down and self.serves else "all servers up"
        healthy = f"with all links healed and {up}"
        return {
            self._expect(PUT_SUCCEEDS): f"{healthy}, no put succeeds",
            self._expect(GET_SUCCEEDS): f"{healthy}, no get succeeds",
            _LEADER_LASTS: f"{healthy}, a new election interrupts a working leader",
            self._expect(LEADER_EXISTS): f"{healthy}, no leader is elected",
            self._expect(self._lasting_leader): (
                f"{healthy}, no leader keeps its term for {TENURE_TIMEOUTS} election timeouts"
            ),
            self._expect(LEADER_RUNS): "after the leader stops responding, no other is elected",
        }

    def until(self, end: int) -> ProgramPlan:
        """Return the plan up to ``end``, without the check of recovery."""
        steps = tuple(step for step in self.steps if step.time < end)
        return replace(self, steps=steps, end=end, recovers=False)

    def with_pause(self, start: int, end: int, pause: int) -> ProgramPlan:
        """Return the plan with a pause in place of an interval and its steps. Later steps move."""
        shift = start + pause - end
        before = (step for step in self.steps if step.time < start)
        after = (replace(s, time=s.time + shift) for s in self.steps if s.time >= end)
        return replace(self, steps=(*before, *after), end=self.end + shift)


def wait_until(time: int) -> str:
    """Return the command that waits until a time in milliseconds."""
    return f"wait until {format_duration(time / 1000)}"
