"""``--time-limit``: ends a command as Ctrl-C would, so that it leaves no process behind."""

from __future__ import annotations

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager

import click

from raft.system.limits import naming_process_limit
from raft.system.signals import interrupt_main_thread

time_limit_option = click.option(
    "--time-limit",
    type=click.IntRange(1, 1_000_000),
    metavar="SECONDS",
    help="Stop after this much real time. Unless a failure was found, the exit status is 3.",
)


@contextmanager
def limited_to(seconds: int | None) -> Iterator[threading.Event]:
    """Interrupt the block after ``seconds``, and continue after it. Yield whether that happened."""
    expired = threading.Event()
    if seconds is None:
        yield expired
        return

    def interrupt() -> None:
        expired.set()
        interrupt_main_thread()

    signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job ignores SIGINT
    timer = threading.Timer(seconds, interrupt)
    with naming_process_limit():
        timer.start()
    try:
        try:
            yield expired
        finally:
            timer.cancel()
            timer.join()
    except KeyboardInterrupt:
        if not expired.is_set():
            raise
    if expired.is_set():
        click.echo(f"stopped at the time limit of {seconds} s", err=True)
