"""The event loop of the page and the recorder."""

import threading
from contextlib import closing

from raftviz.tui.recorder.loop import PageLoop


def test_work_for_a_thread_runs_at_once_and_its_future_holds_the_result_or_the_error():
    with closing(PageLoop(wake=lambda: None)) as loop:
        succeeded = loop.run_in_executor(None, threading.current_thread)
        failed = loop.run_in_executor(None, int, "not a number")
    assert succeeded.result() is threading.current_thread()
    assert isinstance(failed.exception(), ValueError)
