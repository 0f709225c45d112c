"""A crash inside Textual is not success."""

import gc

import pytest
from textual.drivers.headless_driver import HeadlessDriver

from raftviz.tui import app
from raftviz.tui.explorer import Explorer
from tests.raftviz.tui.harness import promise
from tests.support.fake_lab import FakeLab


def input_thread_crashes(explorer):
    explorer.panic("what Textual's driver does with an exception in its thread")


def handler_crashes_and_the_user_leaves(explorer):
    explorer._handle_exception(RuntimeError("in a handler"))
    explorer.end()


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("ending", "status"),
    [(input_thread_crashes, 1), (handler_crashes_and_the_user_leaves, 1), (Explorer.end, 0)],
)
def test_exit_status(ending, status, monkeypatch):
    monkeypatch.setattr("raftviz.tui.output.terminal.Terminal", HeadlessDriver)
    monkeypatch.setattr(app, "end_within", lambda: None)
    monkeypatch.setattr(gc, "freeze", lambda: None)
    monkeypatch.setattr(Explorer, "_fatal_error", Explorer.panic)
    monkeypatch.setattr(Explorer, "on_ready", lambda self: ending(self), raising=False)
    assert app.show(promise(FakeLab())) == status
