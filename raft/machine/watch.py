"""Logs the faults of a state machine that do not stop its server, without flooding the log."""

from __future__ import annotations

import asyncio
import logging
import math
import time
import traceback
from collections import Counter

from raft.clock import host_time, simulated_host
from raft.machine.base import StateMachineError
from raft.printable import printable

QUIET_SECONDS = 60.0
"""After a fault of a method is logged, its repetitions are only counted for this long."""

_MAX_DETAIL = 1000
"""The maximum length, in characters, of the error that a failed request's client receives."""

MIN_STALL = 0.020
"""No shorter stall is logged, in seconds: a server itself applies entries for half as long."""

_LOOK_EVERY = 0.005
"""The seconds between two looks at the event loop while a snapshot is taken."""

_REMEDIES = {
    "apply": "do less work for each command, and do not wait for IO in it",
    "check": "do less work for each command, and do not wait for IO in it",
    "query": "do less work for each query, and do not wait for IO in it",
    "snapshot": (
        "a long call such as json.dumps holds Python's interpreter lock, although it runs in "
        "another thread; yield the state in small pieces"
    ),
    "restore": "build the new state in small steps, and yield after each",
}
_REMEDY_IN_LOOP = (
    "it ran there because its sqlite3 connection works in no other thread; open a connection in "
    "`snapshot`, or pass check_same_thread=False"
)

_log = logging.getLogger(__name__)


class _Throttle:
    """Logs a warning on each topic at most once in QUIET_SECONDS."""

    def __init__(self) -> None:
        self._logged_at: dict[str, float] = {}
        self._skipped: Counter[str] = Counter()

    def warn(self, topic: str, message: str, appendix: str = "") -> None:
        now = host_time()
        if now - self._logged_at.get(topic, -math.inf) < QUIET_SECONDS:
            self._skipped[topic] += 1
            return
        self._logged_at[topic] = now
        if skipped := self._skipped.pop(topic, 0):
            message += f" ({skipped} more since the last such warning)"
        _log.warning("%s%s", message, appendix)


class FailedRequests:
    """The requests on which a state machine's ``check`` or ``query`` has failed."""

    def __init__(self) -> None:
        self._throttle = _Throttle()

    def report(self, method: str, error: StateMachineError) -> str:
        """Log that ``method`` failed on one request. Return the text for that request's client."""
        detail = printable(str(error), _MAX_DETAIL)
        # Only the stack is quoted: the exception's own text may contain a client's bytes.
        cause = error.__cause__ or error
        stack = "".join(traceback.format_tb(cause.__traceback__)).rstrip()
        message = f"{detail}; only this request to `{method}` fails"
        self._throttle.warn(method, message, f"\n{stack}")
        return detail


class Stalls:
    """Logs what holds up the event loop: a method of the state machine, or the host program."""

    def __init__(
        self, heartbeat_interval: float = math.inf, election_timeout: float = math.inf
    ) -> None:
        self._election_timeout = election_timeout
        self._blamed_at = -math.inf
        """When a method of the state machine was last found to have blocked the loop."""
        self._heartbeat_interval = heartbeat_interval
        self._limit = max(heartbeat_interval, MIN_STALL)
        self._throttle = _Throttle()
        self._next_look: asyncio.TimerHandle | None = None
        """The timer that watches the loop during a snapshot; None at other times."""
        self._looked_at = 0.0
        self._others_had_worked = 0.0

    def ran(self, method: str, seconds: float) -> None:
        """Record that calls of ``method`` occupied the loop for ``seconds`` without a break."""
        # During a snapshot, the method may only have waited for the interpreter lock.
        if seconds > self._limit and self._next_look is None:
            self._warn(method, seconds)

    def snapshot_ran_in_loop(self, seconds: float) -> None:
        """Record that ``snapshot`` could run in no other thread, and took ``seconds``."""
        if seconds > self._limit:
            self._warn("snapshot", seconds, _REMEDY_IN_LOOP)

    def timer_fired(self, *, late: float) -> None:
        """Record that the server's timer has fired so many seconds after its deadline."""
        is_explained = self._next_look is not None or self._blamed_at >= host_time() - late
        if late > self._election_timeout and not is_explained and simulated_host() is None:
            self._throttle.warn(
                "event loop",
                f"the event loop did not run for {late * 1000:.0f} ms, longer than an election "
                "timeout, so the other servers may have taken this one for dead. Run blocking code "
                "in another thread (asyncio.to_thread). If the process was paused or the host is "
                "overloaded, raise the election timeouts",
            )

    def snapshot_began(self) -> None:
        """Watch the loop until ``snapshot_ended``. A simulated host has no threads to watch."""
        self.snapshot_ended()  # the end of the previous one may not have been reported yet
        if simulated_host() is None:
            self._look_later()

    def snapshot_ended(self) -> None:
        """Stop watching the loop."""
        if self._next_look is not None:
            self._next_look.cancel()
            self._next_look = None
            self._look()

    def _look_later(self) -> None:
        self._looked_at = host_time()
        self._others_had_worked = _work_of_other_threads()
        loop = asyncio.get_running_loop()
        self._next_look = loop.call_later(_LOOK_EVERY, self._look_again)

    def _look_again(self) -> None:
        self._look()
        self._look_later()

    def _look(self) -> None:
        """Blame the snapshot if the loop stood still while another thread computed."""
        stood_still = host_time() - self._looked_at
        others_worked = _work_of_other_threads() - self._others_had_worked
        if min(stood_still, others_worked) > self._limit:
            self._warn("snapshot", stood_still)

    def _warn(self, method: str, seconds: float, remedy: str | None = None) -> None:
        remedy = remedy or _REMEDIES[method]
        self._blamed_at = host_time()
        message = (
            f"the state machine's `{method}` blocked the event loop for {seconds * 1000:.0f} ms, "
            f"longer than a heartbeat ({self._heartbeat_interval * 1000:g} ms), which can cause an "
            f"election: {remedy}. If that is impossible, or the host is overloaded, "
            "raise the heartbeat interval and the election timeouts"
        )
        self._throttle.warn(method, message)


def _work_of_other_threads() -> float:
    """Return the seconds of processor time that the process's other threads have used."""
    return time.process_time() - time.thread_time()
