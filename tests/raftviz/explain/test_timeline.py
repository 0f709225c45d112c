"""The events that the timeline marks, and their harmless counterparts, which it does not."""

import pytest

from raftviz.explain.timeline import mark_of
from raftviz.model.events import CommandGiven, LinkChanged, Verdict
from raftviz.model.presentation import MarkKind
from tests.support.fake_lab import Stream


@pytest.mark.parametrize(
    ("what", "kind"),
    [
        (Verdict("Linearizability", "§8", "a stale read"), MarkKind.VIOLATION),
        (Verdict("Linearizability", "§8", "too many operations", violated=False), None),
        (LinkChanged(1, 2, cut=True, delay=0.01), MarkKind.FAULT),
        (LinkChanged(1, 2, cut=False, delay=0.01), None),
        (CommandGiven("kill 1", True, "done"), MarkKind.COMMAND),
        (CommandGiven("kill 9", False, "there is no S9"), None),
    ],
    ids=["violated", "undecided", "cut", "healed", "executed", "refused"],
)
def test_only_a_violation_a_fault_or_an_executed_command_is_marked(what, kind):
    mark = mark_of(Stream().event(what))
    assert (mark and mark.kind) == kind
