"""Logs the faults of a state machine that do not stop its server, without flooding the log."""

from __future__ import annotations

import logging
import math
import traceback
from collections import Counter

from raft.clock import host_time
from raft.machine.base import StateMachineError
from raft.printable import printable

QUIET_SECONDS = 60.0
"""After a fault of a method is logged, its repetitions are only counted for this long."""

_MAX_DETAIL = 1000
"""The maximum length, in characters, of the error that a failed request's client receives."""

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
