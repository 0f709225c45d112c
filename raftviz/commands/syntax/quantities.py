"""Numbers with units as people write them: ``200ms``, ``1,5 s``, ``10 %``, ``50 µs``."""

from __future__ import annotations

import re
from collections.abc import Mapping
from decimal import Decimal

from raftviz.model.text.typography import normalize

Units = Mapping[str, Decimal]
"""A table from each lower-case spelling of a unit, such as ``ms``, to its size in the base unit."""


def _units(sizes: Mapping[str, str]) -> Units:
    return {name: Decimal(size) for names, size in sizes.items() for name in names.split()}


SECONDS = _units(
    {
        "us \u00b5s \u03bcs usec microsecond microseconds": "1e-6",
        "ms msec msecs millisecond milliseconds": "1e-3",
        "s sec secs second seconds": "1",
        "min mins minute minutes": "60",
    }
)
PERCENT = _units({"% percent": "1e-2"})
PER_SECOND = _units({"/s /sec /second": "1"})
BYTES_PER_SECOND = _units(
    {"b/s": "1", "kb/s": "1e3", "mb/s": "1e6", "kib/s": "1024", "mib/s": "1048576"}
)
FACTOR = {"": Decimal(1), **_units({"x ×": "1"})}

NUMBER = r"(?:[0-9]{1,9}(?:[.,][0-9]{1,30})?|\.[0-9]{1,30})"
GROUPED = re.compile(r"[1-9][0-9]{0,2}(?:[, '\u2019_][0-9]{3})+(?![0-9])")
"""A pattern for a number with thousands separators, such as ``1,500``.

Such a number is rejected before a unit, because it could mean either 1500 or 1.5.
"""
_QUANTITY = re.compile(rf"({NUMBER})\s*+([^0-9]*)")


def read_quantity(text: str, units: Units) -> Decimal | None:
    """Return a quantity in its base unit, or None if it is not a number with one of ``units``.

    The result is a Decimal so that 0.1ms becomes the float nearest to 0.0001.
    """
    match = _QUANTITY.fullmatch(normalize(text).strip())
    if match is None or GROUPED.fullmatch(match[1]):
        return None
    size = units.get("".join(match[2].lower().split()))
    return None if size is None else Decimal(match[1].replace(",", ".")) * size


def unit_pattern(*kinds: Units) -> str:
    """Return a regular expression that matches one whole unit of these kinds, in any case."""
    names = "|".join(re.escape(name) for units in kinds for name in units if name)
    return rf"(?i:{names})(?!\w)"
