"""What is committed is applied, and the loop gets its turn meanwhile."""

from __future__ import annotations

from collections.abc import Sequence
from typing import cast

import pytest

from raft.core.core import Core
from raft.core.messages import Entry, EntryKind, Index, Term
from raft.core.ready import Ready
from raft.machine.batch import EntryMachine, encode_batch
from raft.machine.watch import Stalls
from raft.server import applier
from raft.server.applier import Answers, Applier, SnapshotPolicy
from raft.server.snapshot_taker import SnapshotTaker
from tests.raft.machine.test_batch import Numbered


class Committed:
    """As much of a core as an Applier wants: all its entries are committed."""

    snapshot = None
    last_applied = Index(0)

    def applied(self, index: Index) -> None:
        self.last_applied = index


def test_a_slow_state_machine_yields_between_the_commands_of_a_batch(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Heartbeats leave in time, however many commands came together."""
    now = 0.0

    def clock() -> float:
        nonlocal now
        now += applier.SLICE / 2.5
        return now

    monkeypatch.setattr(applier, "host_clock", lambda: clock)
    core, machine, turns = Committed(), EntryMachine(Numbered()), 0
    answered: list[Answers] = []

    def answer(first: Index, entries: Sequence[Entry], answers: Sequence[Answers]) -> None:
        answered.extend(answers)

    work = Applier(
        cast(Core, core),
        machine,
        SnapshotPolicy(0, 0),
        SnapshotTaker(machine, Stalls(), lambda: None),
        applied=answer,
        go_on=lambda: None,
    )
    batch = Entry(Term(1), EntryKind.BATCH, encode_batch([b"x"] * 10))
    alone = Entry(Term(1), EntryKind.COMMAND, b"y")
    ready = Ready(1, None, None, False, Index(0), (), (), (), Index(1), (alone, batch, alone), ())
    work.take(ready)
    while work.busy:
        work.work()
        turns += 1
    assert turns > 4
    assert answered == [b"1", [b"%d" % index for index in range(2, 12)], b"12"]
    assert core.last_applied == 3
