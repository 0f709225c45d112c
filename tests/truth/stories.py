"""Seeded random stories of membership changes, with crashes, partitions, snapshots and sessions.

A story does not know how its cluster fares, so any of its commands may be refused.
"""

import random
import sys
import traceback
from collections import Counter
from itertools import count

from raftviz.api.holds import NextStop
from tests.truth.audit import audit

ACTS = 3
"""The membership changes of a story. Each meets some faults and requests, and then a repair."""
FAULTS = (
    "kill {a}",
    "kill {a} {b}",
    "kill leader",
    "kill leader; timeout {a}",
    "timeout {a}",
    "timeout {a} {b}",
    "pause {a}",
    "isolate leader",
    "partition {a} {b}",
    "cut {a} -> {b}",
    "delay {a} 40ms",
    "disk {a} slow 30ms",
    "disk leader slow 30ms",
    "disk {a} slow 30ms; put z {value} &; wait 15ms; power {a}",
)
REQUESTS = (
    "put x {value} &",
    "put y {value} once &",
    "put z {value} once via {a} &",
    "stall leader -> client; put y {value} once &",
    "snapshot {a} &",
    "snapshot leader &",
)
REPAIR = "heal all; resume all; disk all ok; delay 10ms; restart all; wait 450ms"
STEPS = "; ".join(("freeze", *[str(NextStop())] * 3, "thaw"))


class Story:
    """The settings and the commands that a seed chooses."""

    def __init__(self, seed):
        self._rng = rng = random.Random(f"story {seed}")
        self.settings = {
            "seed": seed,
            "servers": rng.choice((3, 3, 4, 5)),
            "pre_vote": rng.random() < 0.3,
            "check_quorum": rng.random() < 0.3,
            "snapshot_entries": rng.choice((4, 1000)),
        }
        self._servers = list(range(1, self.settings["servers"] + 1))
        self._newest = self._servers[-1]
        self._values = count(1)
        self._members = list(self._servers)
        """The servers that no command has tried to remove."""
        self.commands = ["wait settled"]
        for _ in range(ACTS):
            self.commands += [f"{command}?" for line in self._act() for command in line.split("; ")]

    def _act(self):
        rng = self._rng
        while len(self._members) < 5:
            yield self._add_learner()
        events = [*rng.choices(FAULTS, k=rng.randint(0, 2)), *rng.choices(REQUESTS, k=2)]
        events = [self._filled(event) for event in events]
        rng.shuffle(events)
        events.insert(rng.randint(0, 1), self._change())
        for event in events:
            yield event
            yield f"wait {rng.choice((1, 5, 12, 12, 25, 45))}ms"
        yield rng.choice(("wait 100ms", "wait 400ms", STEPS))
        yield REPAIR
        outsiders = [server for server in self._servers if server not in self._members]
        for server in outsiders[:-1]:  # one may stay, and disrupt
            self._servers.remove(server)
            yield f"remove {server}"

    def _add_learner(self):
        self._newest += 1
        server = self._newest
        self._servers.append(server)
        self._members.append(server)
        return f"add {server} as learner &; wait 60ms"

    def _change(self):
        rng = self._rng
        chosen = sorted(rng.sample(self._members, rng.choice((2, 3, 3, 4))))
        match rng.choice(("members", "members", "members", "promote", "remove", "demote")):
            case "members":
                self._members = chosen
                return f"members {' '.join(map(str, chosen))} by force &"
            case "promote":
                return "promote {} {} by force &".format(*self._members[-2:])
            case verb:
                return f"{verb} {rng.choice((chosen[0], 'leader'))} by force &"

    def _filled(self, template):
        a, b = self._rng.sample(self._members, 2)
        return template.format(a=a, b=b, value=next(self._values))


def told(seed):
    """Audit the story of a seed."""
    story = Story(seed)
    return audit("; ".join(story.commands), **story.settings)


def main(seeds):
    """Audit the seeds ``FIRST..LAST``, and print the false claims. Return how many had any."""
    first, last = map(int, seeds.split(".."))
    checked = Counter()
    failed = 0
    for seed in range(first, last + 1):
        try:
            findings = told(seed)
        except Exception:
            failed += 1
            print(f"seed {seed}: {traceback.format_exc(limit=-2)}", flush=True)
            continue
        checked += findings.checked
        failed += bool(findings.examples)
        for name, example in findings.examples.items():
            print(f"{name}: {example}", flush=True)
    print(f"{failed} of {last - first + 1} stories have a false claim; {checked.total()} checked:")
    print(", ".join(f"{name} {times}" for name, times in sorted(checked.items())))
    return failed


if __name__ == "__main__":
    sys.exit(bool(main(sys.argv[1])))
