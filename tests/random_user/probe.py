"""Runs ``raftviz`` in the current directory, and reports its faults and the places that it shows.

Input and output go through the terminal as usual. The probe changes four things: ``share`` is
dropped, no file outside the directory can be written, quitting is ignored until the session
finishes, and a slow exit is not cut short.
"""

import asyncio
import errno
import faulthandler
import fcntl
import logging
import os
import signal
import socket
import sys
import termios
import threading
import traceback
from collections import Counter
from functools import partial, wraps
from pathlib import Path

from textual import events
from textual.app import App

from raft.system import signals
from raftviz.__main__ import main as run_raftviz
from raftviz.api import client
from raftviz.commands.viewer import Share, ShareCommands
from raftviz.model.events import CommandBegun
from raftviz.tui.actions.commands import CommandRunner
from raftviz.tui.explorer import Explorer
from raftviz.tui.output import watchdog
from raftviz.viewer.lab import LabEnding
from raftviz.viewer.screen import ScreenState
from tests.random_user import reports
from tests.random_user.verdicts import Alarms, Fault

DIRECTORY = Path.cwd()
WRITABLE = (DIRECTORY, Path("/dev"))
EXPLORER_PID = os.getpid()
"""A forked lab inherits the probe, and its servers must be able to listen."""
EXIT_SECONDS = 600
"""Longer than any session waits, so that the session decides whether an exit hangs."""

places = Counter()


def fail(fault, details):
    reports.write_note(DIRECTORY, failure=[fault, details])


def fail_with(error):
    cause = getattr(error, "error", error)  # Textual wraps the exception of a worker
    fail(Fault.TRACEBACK, "".join(traceback.format_exception(cause)))


def answer(key):
    reports.write_note(DIRECTORY, answered=key, places=places)


def around(owner, name):
    """Replace a method with the decorated function, whose first argument is the original."""
    original = getattr(owner, name)

    def decorate(replacement):
        @wraps(original)
        def method(*arguments, **options):
            return replacement(original, *arguments, **options)

        setattr(owner, name, method)

    return decorate


def confine():
    """Keep random text, which can spell any command or path, from sharing or writing elsewhere."""

    @around(CommandRunner, "run_typed")
    def drop_share(run_typed, runner, *lines):
        kept = [line for line in lines if not isinstance(line.value.parsed, Share | ShareCommands)]
        if kept:
            run_typed(runner, *kept)

    def audit(event, arguments):
        if event == "open":
            path, _, flags = arguments
            if flags & (os.O_WRONLY | os.O_RDWR) and not isinstance(path, int):
                _check_writable(Path(os.fsdecode(path)))
        elif event == "socket.bind" and os.getpid() == EXPLORER_PID:
            endpoint, address = arguments
            if endpoint.family != socket.AF_UNIX:
                fail(Fault.PORT, str(address))
                raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))

    sys.addaudithook(audit)


def _check_writable(path):
    if not any(map(path.resolve().is_relative_to, WRITABLE)):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(path))


class _LoggedExceptions(logging.Handler):
    def emit(self, record):
        if os.getpid() != EXPLORER_PID:  # a failing lab must get the time to print the cause
            print(self.format(record), file=sys.stderr)
        elif record.exc_info:
            fail(Fault.TRACEBACK, self.format(record))


def watch_exceptions():
    """Report exceptions, including those that the screen would hide."""

    @around(Explorer, "_handle_exception")
    def report(handle, app, error):
        fail_with(error)
        handle(app, error)

    def keep_lab_errors(data):
        with (DIRECTORY / reports.LAB_ERRORS).open("ab") as stream:
            stream.write(data)

    client.StderrTail = partial(client.StderrTail, on_data=keep_lab_errors)
    logging.getLogger("asyncio").addHandler(_LoggedExceptions())
    threading.excepthook = lambda raised: fail_with(raised.exc_value)


def watch_lab():
    """Report a false alarm or the lab's end at once, before a key can start another lab."""
    alarms = Alarms()

    @around(LabEnding, "__setattr__")
    def report_end(assign, ending, name, value):
        if name == "reason" and value is not None:
            fail(Fault.LAB_ENDED, str(value))
        assign(ending, name, value)

    @around(ScreenState, "fold")
    def report_alarms(fold, state, batch, *arguments, **options):
        for event in batch:
            if alarms.is_false_alarm(event):
                fail(Fault.FALSE_ALARM, str(event.what))
            if isinstance(event.what, CommandBegun):
                places["(commands in the lab)"] += 1
        return fold(state, batch, *arguments, **options)


def place_of(app):
    """Return what receives the user's input now. A guide is named by its kind, or its panel."""
    if len(app.screen_stack) > 1:
        return f"dialog {type(app.screen).__name__}"
    if app.state.prompt.typing:
        return "command line"
    if app.state.selection.pending_split:
        return "preview of a partition"
    if app.state.past is not None:
        return "past"
    if hasattr(app.panels.lesson, "guide"):
        return app.panels.lesson.guide.name
    if app.panels.lesson is not None:
        return type(app.panels.lesson).__name__
    return "free play"


def count_places():
    @around(App, "on_event")
    def count(on_event, app, event):
        is_input = isinstance(event, events.Key | events.MouseDown)
        is_ping = isinstance(event, events.Key) and event.key in reports.SEQUENCES
        if is_input and not is_ping and not event.is_forwarded:
            places[place_of(app)] += 1
        return on_event(app, event)


def handle_key(key, handler):
    setattr(Explorer, "key_" + key.replace("+", "_"), handler)


def answer_pings():
    """Answer the session's keys, which pass through the focused widget and its screen first."""
    finishing = threading.Event()

    async def ask_lab(lab):
        await lab.command("links")
        answer(reports.FINISH)

    def finish(app):
        if app.actions.lab is not None and not finishing.is_set():
            finishing.set()
            app.run_worker(ask_lab(app.actions.lab), group="probe")

    @around(Explorer, "end")
    def end_if_finishing(end, app):
        if finishing.is_set():
            end(app)

    handle_key(reports.FINISH, finish)
    for key in reports.PINGS:
        handle_key(key, lambda app, event: answer(event.key))


def write_stacks(*_):
    """Write where each task and thread waits, to explain a freeze."""
    with (DIRECTORY / reports.STACKS).open("w", encoding="utf-8") as stream:
        faulthandler.dump_traceback(stream)
        for task in asyncio.all_tasks():
            calls = []
            coroutine = task.get_coro()
            while frame := getattr(coroutine, "cr_frame", None):
                calls.append(f"{frame.f_code.co_qualname}:{frame.f_lineno}")
                coroutine = coroutine.cr_await
            print(task.get_name(), *calls, sep=" > ", file=stream)


def allow_slow_exit():
    """Extend the product's deadlines for quitting, which a busy host can miss."""
    signals.end_within.__defaults__ = (EXIT_SECONDS,)
    watchdog.RESPONSE_TIMEOUT = EXIT_SECONDS


def main():
    fcntl.ioctl(sys.stdin, termios.TIOCSCTTY, 0)  # so that the terminal sends its signals
    signal.signal(signal.SIGUSR1, write_stacks)
    allow_slow_exit()
    confine()
    watch_exceptions()
    watch_lab()
    count_places()
    answer_pings()
    run_raftviz()
