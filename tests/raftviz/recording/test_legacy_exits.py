"""An exit of raftviz 0.1, which has no status, is described as its text says."""

from dataclasses import replace

import pytest

from raftviz.model.events import Event, ServerExited
from raftviz.recording.legacy_exits import with_exit_statuses
from tests.support.fake_lab import started


def read(exited, simulation):
    payloads = replace(started(), simulation=simulation), exited
    events = (Event(number, 0.0, 0.0, 0, what) for number, what in enumerate(payloads, 1))
    _, last = with_exit_statuses(events)
    return last.what


@pytest.mark.parametrize("expected", [True, False])
@pytest.mark.parametrize(
    ("how", "is_orderly"),
    [("exit status 0", True), ("exit status 3: no room", False), ("killed (SIGKILL)", False)],
)
def test_only_an_exit_whose_text_says_status_0_is_orderly(how, is_orderly, expected):
    exited = read(ServerExited(1, 81, how, expected), simulation=0)
    assert exited.is_orderly is is_orderly
    assert exited.how == how


def test_an_exit_of_a_later_release_is_unchanged():
    exited = ServerExited(1, 81, "exit status 0: done", expected=True)
    assert read(exited, simulation=1) == exited
