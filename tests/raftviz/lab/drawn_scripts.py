"""Draws labs, commands and whole scripts from a seed.

In a template, ``{a}``, ``{b}`` and ``{c}`` are three different servers, and ``{n}`` is a number.
"""

import random
from dataclasses import replace

from raft.testing.mutants.catalogue import catalogue
from raftviz.api.options import LabOptions

FAULTS = [
    *(
        "kill {a}",
        "kill leader",
        "stop {a}",
        "stop leader",
        "power {a}",
        "pause {a}",
        "pause leader",
    ),
    *("timeout {a}", "timeout {a} {b}", "fire {a}", "probe {a} at 1", "clock {a} x1.5"),
    *("disk {a} slow 20ms", "disk {a} full", "disk {a} tear", "break vote-twice in {a}"),
    *("cut {a} -> {b}", "cut client {a}", "stall {a} {b}", "reset {a} {b}", "partition {a} {b}"),
    *("isolate leader", "ring", "bridge {a} between {b} | {c}", "bandwidth {a} -> {b} 10kB/s"),
    *("delay {a} 40ms", "delay {a} 20ms ±10ms", "delay client {a} 10ms", "loss {a} 30%"),
    *("reorder {a} 30%", "deliver {a} -> all", "drop all -> {a}", "duplicate {a} -> all"),
    *("duplicate {a} -> {b} 50%", "hold {a} -> {b}", "chaos on seed {n} every 100ms"),
]
REPAIRS = [
    "restart all",
    "resume all",
    "heal all",
    "release all",
    "disk all ok",
    "mend",
    "chaos off",
    "load off",
]
REQUESTS = [
    *("put x {n}", "put x {n} once", "put y {n} @{a}", "get x", "get x lease", "get x stale @{a}"),
    *("delete x", "cas x 1 {n}", "cas x 1 {n} once", "load 20/s", "load 2 clients sessions 1"),
]
CHANGES = [
    *("add 6", "add 7 as learner", "promote 7", "demote {a}", "remove {a}", "remove leader"),
    *("replace {a} 8", "transfer {a}", "members {a} {b}", "snapshot {a}"),
]
QUERIES = ["status", "links", "messages", "bytes {a} -> all", "teach off"]
FAMILIES = FAULTS, REPAIRS, REQUESTS, CHANGES, QUERIES
WEIGHTS = 8, 5, 6, 3, 1
"""The commands that neither move time nor replace the run, and how often each family is drawn."""

# The further templates may have several lines, which are separated by semicolons.
DISK_FAULTS = [
    *("disk {a} slow {n}ms", "disk followers slow 20ms", "disk all slow 5ms"),
    *("disk leader slow 30ms", "disk leader failsync", "disk {a} failsync", "disk leader full"),
    *("disk leader tear", "disk {a} tear", "disk {a} slow 20ms; disk {a} failsync"),
    *("disk {a} slow 20ms; disk {a} tear", "chaos on seed {n} kinds disk power every 50ms"),
    "disk all slow 40ms; load 100/s size 2000; wait {n}ms; power {a}; restart {a}",
    "disk {a} slow 40ms; load 50/s; wait {n}ms; kill {a}; restart {a}; power {a}; restart {a}",
    "disk {a} slow 90ms; load 50/s; kill {b}; disk {b} wipe; restart {b}; wait {n}ms; power {a}",
    "disk all slow 90ms; freeze; add 6; advance {n}ms; power leader; thaw",
    "disk {a} tear; timeout {b}; wait 50ms; disk {a} flip log; restart {a}",
    "kill {a}; disk {a} wipe; restart {a}",
    "power {a}; disk {a} flip log; restart {a}",
    "kill {a}; disk {a} flip vote; restart {a}",
    "kill {a}; disk {a} flip snapshot; restart {a}",
    "kill {a}; disk {a} flip log #{n}; restart {a}",
]
ONE_LINE_DISK_FAULTS = [template for template in DISK_FAULTS if ";" not in template]
OTHER_FAULTS = [
    *("cut AppendEntries {a} {b}", "reset client {a}", "partition client {a} | {b} {c}"),
    *("delay {a} 20ms ±10ms normal", "delay AppendEntries {a} -> {b} 9ms ±5ms exponential"),
    *(
        "hold sent AppendEntries {a} -> {b}",
        "clock {a} x1/2",
        "clock {a} ok",
        "remove {a} by force",
    ),
    *("probe {a} at 2 fast", "load 4 clients put 60% get 30% delete 10% keys 2 sessions 2"),
    *("hold #{n}", "deliver #{n}", "drop #{n}", "duplicate #{n}", "release #{n}", "bytes #{n}"),
    *('teach Elections "step {n}"', "freeze at violation", "freeze at nothing"),
]
BROKEN_RULES = [f"break {rule} in {{a}}" for rule in catalogue()]
CRASHES = ["kill {a}; restart {a}", "power {a}; restart {a}", "power all; restart all"]
REFUSED = ["propose A{n} Ann", "query A{n}", "preempt {a} 40ms"]
"""The commands that need the user's own code. The built-in servers must refuse them alike."""
WAITS = [
    *("wait {n}ms", "wait 300ms", "wait leader != 0 within 2s", "expect leaders >= 0"),
    *("rate 1/2", "rate auto", "rate 1"),
]
NEW_RUNS = [
    "begin seed {n} snapshots 3; wait 400ms",
    "fork now; thaw",
    "fork 0.{n}s; thaw",
    "fork event {n}; thaw",
    "fork now with pre-vote; thaw",
    "fork now plus 0.{n}s kill {a}; thaw",
    "fork off",
]
STEPS = [
    *("step", "step 12", "step message", "step timer", "step event", "step server {a}"),
    *(
        "advance {n}ms",
        "step until leader != 0 || time > 1.5",
        "run until leader == 1 within 300ms",
    ),
]
"""The commands that move frozen time."""
WAITING_REQUESTS = ["get x", "get y lease", "put x {n} once", "put y {n} once", "put z {n}"]

HIGHEST_SERVER = 8
"""The highest id in a template. A lab refuses a command for a server that it lacks."""
SCENES = 10
LONGEST_WAIT = 0.3
"""The most simulated seconds for which a script waits for one drawn command."""


def options_of(seed, rng):
    return LabOptions(
        servers=rng.choice([3, 5]),
        seed=seed,
        rate=0,
        in_process=True,
        simulation=2,
        delay=rng.choice([0.010, 0.010, 0.025, 0.007]),
        heartbeat=rng.choice([0.050, 0.050, 0.040]),
        snapshot_entries=rng.choice([10_000, 4]),
        **{
            name: rng.random() < 0.25
            for name in ("pre_vote", "check_quorum", "one_entry", "textbook")
        },
    )


def draw_command(rng, servers):
    (family,) = rng.choices(FAMILIES, WEIGHTS)
    return _draw_from(family, rng, servers)


def _draw_from(templates, rng, servers):
    a, b, c = rng.sample(range(1, servers + 1), 3)
    return rng.choice(templates).format(a=a, b=b, c=c, n=rng.randint(1, 99))


def draw_script(seed):
    """Return the options of a lab, and the lines of a script for it."""
    rng = random.Random(seed)
    options = replace(
        options_of(seed, rng),
        rate=1,
        snapshot_entries=rng.choice([2, 5, 10_000]),
        simulation=rng.choice([1, 2, 2, 2]),
    )
    return options, _Script(rng, options.servers).lines


class _Script:
    """A series of random scenes, after which the cluster is repaired and used once more."""

    def __init__(self, rng, servers):
        self._rng = rng
        self._servers = servers
        self._time = 0.5
        self.lines = [f"wait until {self._time}s", "put x 0 once", "put y 0"]
        weights = {
            self._command: 8,
            self._disk_fault: 4,
            self._fault_under_waiting_requests: 3,
            self._steps: 2,
            self._wait: 2,
            self._rare_command: 2,
            self._crash: 1,
            self._broken_rule: 1,
            self._new_run: 0.7,
        }
        for scene in rng.choices(list(weights), list(weights.values()), k=SCENES):
            scene()
        self.lines += [*REPAIRS, "wait 500ms", "put x 100", "get x"]

    def _add(self, templates):
        self.lines += _draw_from(templates, self._rng, self._servers).split("; ")

    def _set_deadline(self):
        """Leave the last command in flight if it is still unanswered a little later."""
        self._time += self._rng.uniform(0, LONGEST_WAIT)
        self.lines.append(f"wait until {self._time:.3f}s")
        self._add(["wait 0s", "wait {n}ms"])  # steps and requests may have passed the deadline

    def _command(self):
        self.lines.append(draw_command(self._rng, self._servers))
        self._set_deadline()

    def _disk_fault(self):
        self._add(DISK_FAULTS)
        for _ in range(self._rng.randint(1, 3)):
            self._add(REQUESTS)
            self._set_deadline()

    def _fault_under_waiting_requests(self):
        self.lines.append("freeze")
        self._add(self._rng.choice([ONE_LINE_DISK_FAULTS, FAULTS]))
        for _ in range(self._rng.randint(2, 5)):
            self._add(WAITING_REQUESTS)
        self._add(STEPS)
        self.lines.append("thaw")
        self._set_deadline()

    def _steps(self):
        self.lines.append("freeze")
        for _ in range(self._rng.randint(1, 3)):
            self.lines.append(draw_command(self._rng, self._servers))
            self._add(STEPS)
        self.lines.append("thaw")

    def _wait(self):
        self._add(WAITS)

    def _rare_command(self):
        self._add(OTHER_FAULTS + REFUSED)
        self._set_deadline()

    def _crash(self):
        self._add(CRASHES)
        self._set_deadline()

    def _broken_rule(self):
        self._add(BROKEN_RULES)
        self._set_deadline()

    def _new_run(self):
        self._add(NEW_RUNS)
