"""The ways in which a session fails."""

import enum
import time

from raftviz.commands.clients import Consistency, Get
from raftviz.commands.hosts import Disk, DiskFault
from raftviz.commands.language import try_parse
from raftviz.commands.rules import Break
from raftviz.model import events as ev
from tests.support import processes
from tests.support.deadline import DEADLINE

TRACEBACK = b"(most recent call last)"
"""What Python's tracebacks and Rich's have in common."""
MAX_DETAILS = 20_000
POLL_SECONDS = 0.05


class Fault(enum.StrEnum):
    TRACEBACK = "traceback"
    FREEZE = "freeze"
    LAB_ENDED = "the lab ended"
    FALSE_ALARM = "an alarm without a broken rule"
    LEFTOVER = "a leftover process"
    EXIT = "an unexpected exit"
    TERMINAL = "the terminal is not restored"
    PORT = "an attempt to open a port"


class SessionError(Exception):
    """The first fault of a session."""

    def __init__(self, fault, details):
        super().__init__(f"{fault}\n{details}")
        self.fault = Fault(fault)


def check_output(output):
    _, found, rest = output.partition(TRACEBACK)
    if found:
        raise SessionError(Fault.TRACEBACK, rest[:MAX_DETAILS].decode(errors="replace"))


def check_exit(status, terminal):
    if status != 0:
        raise SessionError(Fault.EXIT, f"status {status} after Ctrl-C")
    if differences := terminal.unrestored():
        raise SessionError(Fault.TERMINAL, ", ".join(differences))


def check_processes(directory):
    deadline = time.monotonic() + DEADLINE
    while left := processes.of_run(directory):
        if time.monotonic() > deadline:
            raise SessionError(Fault.LEFTOVER, str(left))
        time.sleep(POLL_SECONDS)


def breaks_a_rule(text):
    """Return whether a command gives up one of Raft's rules, or an assumption behind them."""
    match try_parse(text):
        case Break() | Disk(fault=DiskFault.WIPE):
            return True
        case Get(consistency=consistency):
            return consistency is not Consistency.LINEARIZABLE
    return False


class Alarms:
    """Follows a lab's events, and finds the violations that no broken rule explains."""

    def __init__(self):
        self._is_broken = False
        """Whether a rule was broken in this cluster. Its damage outlasts ``mend``."""
        self._was_any_broken = False

    def is_false_alarm(self, event):
        match event.what:
            case ev.LabStarted(broken=broken):
                # A fork does not repeat the commands of its past, which may be any cluster's.
                is_fork = event.virtual_time > 0
                self._is_broken = bool(broken) or (is_fork and self._was_any_broken)
            case ev.CommandBegun(text=text) | ev.CommandGiven(text=text) if breaks_a_rule(text):
                self._is_broken = True
            case ev.Verdict(violated=True):
                return not self._is_broken
        self._was_any_broken |= self._is_broken
        return False
