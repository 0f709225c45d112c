"""Plays a seed on a program, and aims the faults at what the program has just done.

Every decision is recorded as a timed command. The result is an ordinary ``ProgramPlan``, which
repeats the run without a driver, and so can be shrunk and saved.
"""

from __future__ import annotations

import math
import random
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import cycle
from typing import NamedTuple

from raft.core.events import Role
from raft.core.messages import Entry, ServerId
from raftviz.commands.language import parse
from raftviz.commands.scripts import Until
from raftviz.model.view import ClusterView
from raftviz.script.parser import Line
from raftviz.seeds.divergence import DivergentLogs
from raftviz.seeds.episodes import (
    AFTERMATH,
    EPISODES,
    RANDOM_FAULTS,
    Episode,
    EpisodeContext,
    Needs,
    episodes_of,
)
from raftviz.seeds.late_messages import LateMessages
from raftviz.seeds.program_plan import ProgramPlan, TimedStep, wait_until
from raftviz.seeds.terms import AIMED_STALL_DELAYS, NEXT_PART, Await, Steps
from raftviz.seeds.workload import KEYS, Workload

RANDOM_EPISODES = 4
"""The number of episodes in a cluster that is too small for any but random faults."""
AFTERMATH_SHARE = 0.5
"""The probability that the servers may repair their logs after the last episode.

Otherwise the check of recovery starts with divergent logs.
"""
CRASH_SHARE = 0.15
"""The probability of a crash after a change of persistent state that is the first of its kind.

After the nth change of a kind it is 1/n² of that, so rare kinds get as many crashes as common ones.
"""
REPLACEMENT_WEIGHT = 4
"""The factor on ``CRASH_SHARE`` if entries were replaced or a snapshot was installed, which takes
several faults to cause."""
STALL_SHARE = 0.3
"""The fraction of commands that a ``preempt`` precedes, in a run that has any."""
STALL_DELAYS = (1, 10)
"""The range of a stall's length, in network delays: long enough for a few messages to arrive."""
MIN_SERVERS = 3
"""The number of servers that all but the random episodes need."""
MIN_DELAY = 0.002
"""The shortest unit of pauses, in seconds. A plan's whole milliseconds cannot divide less."""
_ROUNDING_MS = 1e-6
"""Keeps a whole number of milliseconds from being rounded down after floating-point error."""

_Batches = Iterator[list[Line]]


class _PersistentState(NamedTuple):
    """A copy of the state that a server must keep on stable storage (Figure 2)."""

    term: int
    voted_for: int | None
    first_index: int
    """The index of the first entry in ``log``. A snapshot has replaced the earlier ones."""
    log: list[Entry]

    @property
    def last_index(self) -> int:
        return self.first_index + len(self.log) - 1


_INITIAL_STATE = _PersistentState(term=0, voted_for=None, first_index=1, log=[])


class _StateChange(NamedTuple):
    """The parts of a server's persistent state that changed between two observations."""

    term_rose: bool
    vote_changed: bool
    log_grew: bool
    entries_replaced: bool
    compacted: bool

    @classmethod
    def between(cls, old: _PersistentState, new: _PersistentState) -> _StateChange:
        discarded = max(new.first_index - old.first_index, 0)
        expected = old.log[discarded:]
        return cls(
            term_rose=new.term > old.term,
            vote_changed=new.voted_for != old.voted_for,
            log_grew=new.last_index > old.last_index,
            entries_replaced=new.log[: len(expected)] != expected,
            compacted=discarded > 0,
        )


class _CrashPicker:
    """Picks servers to crash just after they changed their state, which they must have saved."""

    def __init__(self, rng: random.Random) -> None:
        self._rng = rng
        self._last_seen: dict[ServerId, _PersistentState] = {}
        self._occurrences: Counter[tuple[Role, _StateChange]] = Counter()

    def victims(self, view: ClusterView) -> Iterator[ServerId]:
        """Yield some of the non-leaders whose persistent state has changed since the last call."""
        for server in view.servers.values():
            old = self._last_seen.get(server.id, _INITIAL_STATE)
            new = _PersistentState(
                server.term, server.voted_for, server.log.first_index, list(server.log.entries)
            )
            self._last_seen[server.id] = new
            change = _StateChange.between(old, new)
            if any(change) and server.role is not Role.LEADER and self._picks(server.role, change):
                yield server.id

    def _picks(self, role: Role, change: _StateChange) -> bool:
        """Count a change of persistent state, and draw whether the server crashes just after it.

        The probability falls with each repetition, so rare kinds get as many crashes as common
        ones.
        """
        self._occurrences[role, change] += 1
        installed_snapshot = change.compacted and change.log_grew
        weight = REPLACEMENT_WEIGHT if change.entries_replaced or installed_snapshot else 1
        return self._rng.random() < CRASH_SHARE * weight / self._occurrences[role, change] ** 2


class Driver:
    """Draws the episodes of one run. ``plan`` has the steps so far, and ends at the present."""

    def __init__(self, plan: ProgramPlan) -> None:
        self.plan = replace(plan, episodes=0)
        self._max_episodes = plan.episodes
        self._rng = random.Random(f"program plan {plan.seed}")  # noqa: S311 - not for secrets
        self._workload = Workload(self._rng, plan.extras)
        self._crash_picker = _CrashPicker(self._rng)
        self._servers = [ServerId(number) for number in range(1, plan.options.servers + 1)]
        self._view = ClusterView()
        self._delay = max(plan.options.delay, MIN_DELAY)
        """The network delay in seconds, which is the unit of an episode's pauses."""
        _, longest_timeout = plan.options.election_timeout
        self._timeout_delays = longest_timeout / self._delay
        """The longest election timeout, in network delays."""
        self._episode = 0
        """The number that new steps get. The shrinker tries to remove those of a number at once."""
        self._adds_faults = True
        """Whether random crashes and stalls accompany the steps."""
        self._script_length = 0
        """The number of lines in the plan's script, up to its last step."""
        self._divergence: DivergentLogs | None = None

    @property
    def too_slow(self) -> str | None:
        """Where the time went, if the run has timed an agreement that took too long."""
        return self._divergence.warning if self._divergence else None

    def batches(self, view: ClusterView) -> _Batches:
        """Yield the lines of the run. The caller plays each batch, and updates ``view``.

        The run is a series of episodes, which are short scenarios of faults and client operations.
        It ends with a check that the cluster recovers while a minority is down.
        """
        self._view = view
        if self.plan.diverges:
            self._divergence = DivergentLogs(self._rng, view, self._delay, self._now)
            yield from self._play(self._divergence.steps())
            yield self._recovery(self._servers)
            return
        late = LateMessages(self._rng, view, self._workload, self._timeout_delays)
        context = EpisodeContext(self.plan.seed, self._rng, view, self._timeout_delays, late)
        may_stay_down = self._servers
        for episode in self._schedule()[: self._max_episodes]:
            if episode.needs in self._offers(late):
                yield from self._play_episode(episode, context)
                if episode.keeps_leader:
                    stay_up = {view.leader, *context.spared}
                    may_stay_down = [server for server in self._servers if server not in stay_up]
                    break
        else:
            if self._rng.random() < AFTERMATH_SHARE:
                yield from self._play(iter(AFTERMATH))
        yield self._recovery(may_stay_down)

    def _recovery(self, may_stay_down: list[ServerId]) -> list[Line]:
        """Draw the largest minority to stay down, and return the rest of the plan's script.

        That rest checks that the other servers recover on their own.
        """
        minority = (len(self._servers) - 1) // 2
        down = sorted(self._rng.sample(may_stay_down, minority))
        self.plan = replace(self.plan, down=tuple(down))
        return self.plan.lines()[self._script_length :]

    def _schedule(self) -> list[Episode]:
        """Return the episodes that the run plays, if it has what they need."""
        if self.plan.only:
            by_name = {episode.name: episode for episode in EPISODES}
            return [by_name[name] for name in self.plan.only]
        if len(self._servers) < MIN_SERVERS:
            return [RANDOM_FAULTS] * RANDOM_EPISODES
        return episodes_of(self.plan.seed, self._rng)

    def _offers(self, late: LateMessages) -> Needs:
        """Return the needs that this run meets, by what the program has shown so far."""
        is_met = {
            Needs.FOUR_SERVERS: len(self._servers) > MIN_SERVERS,
            Needs.FIVE_SERVERS: late.has_large_minority,
            Needs.SNAPSHOTS: late.compacts,
            Needs.STALLS: self.plan.stalls,
            Needs.OWN_SERVICE: not self.plan.options.is_go_lab,
        }
        return Needs(sum(need.value for need in is_met if is_met[need]))

    def _play_episode(self, episode: Episode, context: EpisodeContext) -> _Batches:
        """Yield the lines of an episode. A prepared one does not itself wait for repaired logs."""
        self._adds_faults = not episode.is_exact
        if self.plan.steps:
            is_prepared = isinstance(episode.steps, str)
            yield from self._play(iter(AFTERMATH if is_prepared else ("heal",)))
        self.plan = replace(self.plan, last_episode=episode.name)
        self._workload.key = self._rng.choice(KEYS)
        for _ in range(episode.attempts):
            self._episode += 1
            yield from self._play(episode.draw(context))

    # --- Playing steps ---------------------------------------------------------------------------

    def _play(self, steps: Steps) -> _Batches:
        """Turn steps into script lines, and record them in the plan.

        A step is a pause, or a command with placeholders for servers and operations. If the plan
        allows stalls, a ``preempt`` precedes some commands.
        """
        servers = self._draw_placeholders()
        for step in steps:
            if isinstance(step, Await):
                yield from self._pause(step)
            elif step == NEXT_PART:
                self._episode += 1
            elif _is_pause(step):
                yield from self._pause(_draw_pause(step, self._rng))
            else:
                command = step.strip().format(**self._draw_values(step), **servers)
                if self.plan.stalls and self._adds_faults and self._rng.random() < STALL_SHARE:
                    yield self._record(self._draw_stall(command))
                yield self._record(command)

    def _draw_placeholders(self) -> dict[str, str]:
        """Draw the servers for ``{a}`` to ``{c}``, and the halves ``{A}`` and ``{B}``.

        The servers after ``c`` join the halves in turn. In a small cluster, a server has two names.
        """
        order = [str(server) for server in self._rng.sample(self._servers, len(self._servers))]
        named = dict(zip("abc", cycle(order)))
        others = order[3:]
        half_a = [named["a"], *others[0::2]]
        half_b = [named["b"], *others[1::2]]
        return {**named, "A": ",".join(half_a), "B": ",".join(half_b)}

    def _draw_values(self, step: str) -> dict[str, str]:
        """Draw the operations, such as ``{put}``, and the ``{stall}`` that a step names."""
        draws: dict[str, Callable[[], str]] = {
            "put": self._workload.put,
            "get": self._workload.get,
            "any": self._workload.any,
            "burst": self._workload.burst,
            "overwrite": self._workload.overwrite,
            "outdated": self._workload.outdated,
            "missing": self._workload.missing,
            "stall": lambda: self._draw_duration(AIMED_STALL_DELAYS),
        }
        return {name: draw() for name, draw in draws.items() if "{" + name + "}" in step}

    def _draw_stall(self, next_command: str) -> str:
        """Return a ``preempt`` of the next command's server, of the leader, or of all servers.

        A ``preempt`` stalls some of a program's threads for a few network delays, so that messages
        arrive meanwhile.
        """
        victims: list[ServerId | str] = [self._view.leader or "all", "all"]
        if "@" in next_command or "timeout" in next_command:  # as in "get 1 @2" or "timeout 2"
            last_word = next_command.replace("@", "").split()[-1]
            victims.insert(0, last_word)
        victim = self._rng.choice(victims)
        return f"preempt {victim} {self._draw_duration(STALL_DELAYS)}"

    def _draw_duration(self, delays: tuple[int, int]) -> str:
        return f"{self._milliseconds(self._rng.uniform(*delays))}ms"

    def _pause(self, pause: Await) -> _Batches:
        """Let time pass. Just after each delivery, check the condition and maybe crash servers."""
        deadline = self.plan.end + self._milliseconds(pause.delays)
        while self.plan.end < deadline and not pause.condition():
            self.plan = replace(self.plan, end=min(self._after_next_delivery(), deadline))
            yield [self._wait_for_end()]
            if not self._adds_faults:
                continue
            for server in self._crash_picker.victims(self._view):
                yield self._record(f"kill {server}")
                yield self._record(f"restart {server}")

    def _after_next_delivery(self) -> int:
        """Return the first millisecond after the next delivery, or after a delay if none is due."""
        now = self.plan.end
        arrivals = (flight.due for flight in self._view.flights.values() if not flight.held)
        due_seconds = min(arrivals, default=now / 1000 + self._delay)
        due = math.floor(1000 * due_seconds + _ROUNDING_MS)
        return max(due, now) + 1

    def _now(self) -> float:
        """Return the present end of the plan, in seconds."""
        return self.plan.end / 1000

    def _milliseconds(self, delays: float) -> int:
        """Convert a number of network delays to whole milliseconds."""
        return round(1000 * self._delay * delays)

    def _record(self, command: str) -> list[Line]:
        """Add a command to the plan, and return the lines that play it now.

        A program that saves no state is never killed or restarted, so those commands are dropped.
        """
        if not self.plan.crashes and command.startswith(("kill", "restart")):
            return []
        step = TimedStep(self.plan.end, command, self._episode)
        previous_time = self.plan.steps[-1].time if self.plan.steps else 0
        if step.time > previous_time:
            self._script_length += 1  # the script has a ``wait until`` before this step
        self.plan = replace(self.plan, steps=(*self.plan.steps, step))
        self._script_length += 1
        lines = [Line(self._script_length, command, parse(command))]
        if step.is_operation:  # a ``wait until`` keeps the script from waiting for the answer
            self.plan = replace(self.plan, end=step.time + 1)
            lines.append(self._wait_for_end())
        return lines

    def _wait_for_end(self) -> Line:
        """Return the script's next line, which waits until the present end of the plan."""
        end = self.plan.end
        return Line(self._script_length + 1, wait_until(end), Until(end / 1000))


def _is_pause(step: str) -> bool:
    """Return whether a step is a pause, such as ``3`` or ``2..5``, rather than a command."""
    return step.strip()[0].isdigit()


def _draw_pause(step: str, rng: random.Random) -> Await:
    """Return the unconditional pause for a step such as ``3`` or ``2..5``."""
    low, _, high = step.strip().partition("..")
    return Await.fixed(rng.uniform(float(low), float(high or low)))
