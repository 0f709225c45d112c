"""Sets each server's clocks to a different time while it applies a command.

Real replicas apply an entry at different times, and again after each restart. In a lab they all do
so within a millisecond, so a state that holds the second or the day would differ only by luck.
"""

from __future__ import annotations

import datetime
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from raft.system.cpython import set_class_method

SKEW_PER_SERVER = datetime.timedelta(days=400, hours=5, minutes=7, seconds=11.3)
"""How far a server's clocks are ahead of the previous server's. Every field of a date differs."""

_IN_SECONDS = "time", "monotonic", "perf_counter", "clock_gettime"
_WITH_OPTIONAL_SECONDS = "localtime", "gmtime", "ctime"
_NANOSECONDS = 10**9


class SkewedClocks:
    """The clocks of ``time`` and ``datetime``. Call ``install`` before the user's file is read."""

    def __init__(self, server: int) -> None:
        self._skew = (server - 1) * SKEW_PER_SERVER
        self._offset = datetime.timedelta()

    @contextmanager
    def skewed(self) -> Iterator[None]:
        """Let the clocks be ahead within this context."""
        self._offset = self._skew
        try:
            yield
        finally:
            self._offset = datetime.timedelta()

    def install(self) -> None:
        """Replace the functions that read a clock, in this whole process."""
        for name in _IN_SECONDS:
            _replace(name, self._in_seconds)
            _replace(f"{name}_ns", self._in_nanoseconds)
        for name in _WITH_OPTIONAL_SECONDS:
            _replace(name, _defaulting_to_now)
        _replace("strftime", _formatting_now)
        _replace("asctime", lambda real: lambda when=None: real(when or time.localtime()))
        for name in ("now", "utcnow"):
            self._skew_class_method(datetime.datetime, name)
        set_class_method(datetime.date, "today", lambda cls: cls.fromtimestamp(time.time()))

    def _in_seconds(self, read: Callable[..., float]) -> Callable[..., float]:
        return lambda *clock: read(*clock) + self._offset.total_seconds()

    def _in_nanoseconds(self, read: Callable[..., int]) -> Callable[..., int]:
        return lambda *clock: read(*clock) + round(self._offset.total_seconds() * _NANOSECONDS)

    def _skew_class_method(self, kind: type, name: str) -> None:
        real = vars(kind)[name]

        def skewed(cls: type, *arguments: Any, **keywords: Any) -> Any:
            return real(cls, *arguments, **keywords) + self._offset

        set_class_method(kind, name, skewed)


class _TimeFunction:
    """A function of ``time``. Like a built-in one, it gets no ``self``, and is pickled by name."""

    def __init__(self, name: str, function: Callable[..., Any]) -> None:
        self.__module__ = "time"
        self.__name__ = self.__qualname__ = name
        self._function = function

    def __call__(self, *arguments: Any) -> Any:
        return self._function(*arguments)

    def __get__(self, instance: object, owner: type | None = None) -> _TimeFunction:
        return self  # with this method, ``inspect`` takes it for a routine

    def __reduce__(self) -> str:
        return self.__name__


def _replace(name: str, wrap: Callable[[Any], Callable[..., Any]]) -> None:
    """Wrap a function of ``time``, if this system has it."""
    if hasattr(time, name):
        setattr(time, name, _TimeFunction(name, wrap(getattr(time, name))))


def _defaulting_to_now(convert: Callable[[float], Any]) -> Callable[..., Any]:
    return lambda seconds=None: convert(time.time() if seconds is None else seconds)


def _formatting_now(strftime: Callable[..., str]) -> Callable[..., str]:
    return lambda pattern, when=None: strftime(pattern, when or time.localtime())
