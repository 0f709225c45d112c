"""The status line marks a client's command with the outcome of its operation."""

import pytest

from raftviz.api.lab import Answer
from raftviz.commands.language import CommandText
from raftviz.model.events import (
    ClockChanged,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
)
from raftviz.model.text.answers import PENDING
from raftviz.tui.bars.status import Status
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.user import CommandStatus
from tests.raftviz.nested import set_nested
from tests.raftviz.tui.bars.drawing import drawn, state_of, words
from tests.raftviz.tui.harness import lab_of
from tests.raftviz.tui.scenes import AT, replication


@pytest.mark.parametrize(
    ("text", "kind", "outcome", "mark"),
    [
        ("put k 1", OperationKind.PUT, Outcome.OK, "✓"),
        ("get k", OperationKind.GET, Outcome.UNKNOWN, "?"),
        ("delete k", OperationKind.DELETE, Outcome.OK, "✓"),
        ("cas k 1 2", OperationKind.CAS, Outcome.FAILED, "×"),
        ("put k 1", OperationKind.GET, Outcome.OK, "…"),
        ("put other 1", OperationKind.PUT, Outcome.OK, "…"),
    ],
)
def test_the_mark_is_the_outcome_of_the_matching_operation(text, kind, outcome, mark):
    invoked = OperationInvoked(99, kind, b"k", b"", 0)
    returned = OperationReturned(99, outcome, found=False, value=b"", detail="")
    state = state_of(replication(), invoked, returned)
    state.prompt.last_command = CommandStatus(CommandText(text), Answer(ok=True, text="answer"))
    assert words(drawn(Status, state, 80)) == f": {text} {mark} answer"


@pytest.mark.parametrize("text", ["put k 1", "add 6"])
def test_a_pending_command_names_no_cause(text):
    state = state_of(replication())
    state.prompt.last_command = CommandStatus(CommandText(text), Answer(ok=True, text=PENDING))
    assert words(drawn(Status, state, 80)) == f": {text} … pending"


@pytest.mark.parametrize("text", ["add 6", "remove 3", "transfer 2"])
def test_a_change_with_an_unknown_outcome_is_not_marked_as_a_success(text):
    state = state_of(replication())
    answer = Answer(ok=True, text="the outcome is unknown")
    state.prompt.last_command = CommandStatus(CommandText(text), answer)
    assert words(drawn(Status, state, 80)) == f": {text} → the outcome is unknown"


@pytest.mark.parametrize(
    ("field", "value"),
    [
        (
            "prompt.last_command",
            CommandStatus(CommandText("links"), Answer(ok=True, text="first\nsecond")),
        ),
        (
            "prompt.last_command",
            CommandStatus(CommandText("links"), Answer(ok=False, text="first\nsecond")),
        ),
        ("prompt.notice", "first\nsecond"),
        ("ending.reason", "first\nsecond"),
    ],
)
def test_a_line_break_is_shown_as_a_separator(field, value):
    state = state_of(replication())
    set_nested(state, field, value)
    assert "first · second" in words(drawn(Status, state, 80))


FROZEN, RUNNING, FASTER = (ClockChanged(AT, 0.0, rate) for rate in (0.0, 0.1, 1.0))
INVOKED = OperationInvoked(99, OperationKind.PUT, b"k", b"1", 0)
RETURNED = OperationReturned(99, Outcome.OK, found=False, value=b"", detail="")


def test_a_read_that_misses_a_write_is_marked_without_a_cause():
    read = OperationInvoked(100, OperationKind.GET, b"k", b"", 0)
    not_found = OperationReturned(100, Outcome.OK, found=False, value=b"", detail="")
    state = state_of(replication(), INVOKED, RETURNED, read, not_found)
    state.prompt.last_command = CommandStatus(CommandText("get k"), Answer(True, "there is no k"))
    assert words(drawn(Status, state, 80)) == ": get k ! there is no k"


@pytest.mark.parametrize(
    ("text", "ok", "before", "after", "stays"),
    [
        ("rate auto", True, [RUNNING], [FROZEN], False),
        ("thaw", True, [RUNNING], [FASTER], False),
        ("freeze", True, [FROZEN], [RUNNING], False),
        ("fork 1s", True, [FROZEN], [RUNNING], False),
        ("step", False, [RUNNING], [FROZEN], False),
        ("put k 1", True, [FROZEN, INVOKED], [RUNNING], False),
        ("put k 1", True, [FROZEN, INVOKED], [RETURNED], False),
        ("freeze", True, [FROZEN], [FROZEN], True),
        ("kill 1", True, [RUNNING], [FROZEN], True),
        ("put k 1", True, [RUNNING, INVOKED, RETURNED], [FROZEN], True),
    ],
)
def test_an_answer_goes_once_later_events_contradict_it(text, ok, before, after, stays):
    lab = lab_of(replication())
    lab.feed(*before, at=AT)
    answer = Answer(ok, "answer", lab.emitted[-1].sequence)
    lab.feed(*after, at=AT)
    state = ScreenState()
    state.fold(lab.emitted, 0.0)
    state.prompt.last_command = CommandStatus(CommandText(text), answer)
    shown = words(drawn(Status, state, 80))
    assert shown.startswith(f": {text}")
    assert ("answer" in shown) == stays
