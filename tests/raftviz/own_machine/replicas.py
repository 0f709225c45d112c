"""Two inspected state machines in this process, whose reports go to the lab's checker."""

from pathlib import Path

from raftviz.diagnosis.checker import Checker
from raftviz.model.events import Event
from raftviz.model.harness import TEXT_PREFIX
from raftviz.model.view import ClusterView
from raftviz.own_machine.guard import Guard
from raftviz.own_machine.host import MachineHost
from raftviz.own_machine.inspector import MachineInspector
from tests.raftviz.own_machine import machines

MACHINES = Path(machines.__file__)


def line_of(comment):
    """Return the place of the line in ``machines.py`` that has this comment."""
    lines = MACHINES.read_text().splitlines()
    (number,) = (number for number, line in enumerate(lines, 1) if f"# {comment}" in line)
    return f"machines.py:{number}"


def inspector_of(kind, server=1):
    """Return an inspector on a host that is not prepared, so it changes nothing in this process."""
    guard = Guard()
    return MachineInspector(kind, guard, MachineHost(server, Path("no folder"), guard))


class Replicas:
    """S1 is the leader. ``verdicts`` are the checker's so far.

    The second server takes the part of server ``rehearses_as``, which by default rehearses nothing.
    """

    def __init__(self, kind, rehearses_as=1):
        self.verdicts = []
        self.latest = {}
        self._kind = kind
        self._checker = Checker()
        self._index = 0
        self._queries = []
        self._inspectors = {1: inspector_of(kind), 2: inspector_of(kind, rehearses_as)}
        for inspector in self._inspectors.values():
            inspector.restored(0)
        self._check()

    def play(self, steps):
        """Play steps such as "propose a; query a; restart". S2 restarts from S1's snapshot."""
        for step in steps.split("; "):
            verb, _, text = step.partition(" ")
            getattr(self, f"_{verb}")(text.encode())
            self._check()
        return self

    def _propose(self, text):
        self._index += 1
        for inspector in self._inspectors.values():
            answer = inspector.machine.apply(self._index, TEXT_PREFIX + text)
            inspector.applied(self._index, answer)

    def _query(self, text):
        self._queries.append(text)
        for inspector in self._inspectors.values():
            inspector.watch(text)
        self._check()
        self._inspectors[1].machine.query(text)

    def _restart(self, _):
        self._inspectors[2] = restarted = inspector_of(self._kind)
        restarted.machine.restore(self._inspectors[1].machine.snapshot())
        restarted.restored(self._index)
        for query in self._queries:
            restarted.watch(query)

    def _check(self):
        for server, inspector in self._inspectors.items():
            for report in inspector.take_reports():
                self.latest[server] = report
                event = Event(self._index, 0.0, 0.0, server, report)
                self.verdicts += self._checker.apply(event, ClusterView())
