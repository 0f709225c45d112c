"""CEL's durations and timestamps, which count nanoseconds (``datetime`` stops at microseconds)."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta, tzinfo
from fractions import Fraction

_SECOND = 10**9
_UNITS = {"ns": 1, "us": 10**3, "µs": 10**3, "μs": 10**3, "ms": 10**6}
_UNITS |= {"s": _SECOND, "m": 60 * _SECOND, "h": 3600 * _SECOND}
_TERM = re.compile(rf"([0-9]{{1,30}}(?:\.[0-9]{{0,30}})?|\.[0-9]{{1,30}}) ?({'|'.join(_UNITS)}) ?")
_DURATION = re.compile(rf"[-+]?(?:0|(?>{_TERM.pattern}){{1,10}})")
_RFC_3339 = re.compile(
    r"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)(?:\.(\d+))?(Z|[-+]\d\d:\d\d)", re.ASCII
)
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_YEARS_1_TO_9999 = range(-62_135_596_800 * _SECOND, 253_402_300_800 * _SECOND)
_MAX_DURATION = 315_576_000_001 * _SECOND
"""The exclusive bound on the magnitude of a CEL duration, in nanoseconds: about 10,000 years."""


@dataclass(frozen=True, order=True)
class Duration:
    """A span of time. Raises OverflowError beyond 10,000 years."""

    nanoseconds: int

    def __post_init__(self) -> None:
        if abs(self.nanoseconds) >= _MAX_DURATION:
            raise OverflowError("the duration is out of range")

    @classmethod
    def parse(cls, text: str) -> Duration:
        """Read a duration such as ``1m30s``. Raises ValueError."""
        if not _DURATION.fullmatch(text):
            raise ValueError('expected a duration such as "150ms" or "1m30s"')
        total = int(sum(Fraction(count) * _UNITS[unit] for count, unit in _TERM.findall(text)))
        return cls(-total if text[0] == "-" else total)

    def __str__(self) -> str:
        sign = "-" if self.nanoseconds < 0 else ""
        rest = abs(self.nanoseconds)
        if 0 < rest < _SECOND:
            unit = next(unit for unit in ("ms", "µs", "ns") if rest >= _UNITS[unit])
            return sign + _decimal(rest, unit)
        hours, rest = divmod(rest, _UNITS["h"])
        minutes, rest = divmod(rest, _UNITS["m"])
        seconds = _decimal(rest, "s")
        if hours:
            return f"{sign}{hours}h{minutes}m{seconds}"
        if minutes:
            return f"{sign}{minutes}m{seconds}"
        return sign + seconds


@dataclass(frozen=True, order=True)
class Timestamp:
    """A time since the Unix epoch. Raises OverflowError outside the years 1 to 9999."""

    nanoseconds: int
    zone: tzinfo | None = field(compare=False)

    def __post_init__(self) -> None:
        if self.nanoseconds not in _YEARS_1_TO_9999:
            raise OverflowError("the timestamp is out of range")

    @classmethod
    def parse(cls, text: str) -> Timestamp:
        """Read a timestamp in the format of RFC 3339. Raises ValueError."""
        if (match := _RFC_3339.fullmatch(text.upper())) is None:
            raise ValueError('expected a timestamp such as "2030-01-31T12:00:00Z"')
        time = datetime.fromisoformat(match[1] + match[3])
        fraction = int((match[2] or "")[:9].ljust(9, "0"))
        return cls((time - _EPOCH) // timedelta(seconds=1) * _SECOND + fraction, time.tzinfo)

    def __str__(self) -> str:
        seconds, fraction = divmod(self.nanoseconds, _SECOND)
        text = (_EPOCH + timedelta(seconds=seconds)).astimezone(self.zone).isoformat()
        digits = f".{fraction:09}".removesuffix("000").removesuffix("000").removesuffix(".000")
        return text[:19] + digits + text[19:]


def _decimal(nanoseconds: int, unit: str) -> str:
    whole, fraction = divmod(nanoseconds, _UNITS[unit])
    digits = str(_UNITS[unit] + fraction)[1:].rstrip("0")
    return f"{whole}.{digits}{unit}" if digits else f"{whole}{unit}"
