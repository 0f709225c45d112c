"""How many files and connections a process may have open."""

from __future__ import annotations

import resource
from contextlib import suppress

MAX_FILES = 8192
"""Enough for the connections of the largest laboratory, three times over."""


def raise_open_file_limit() -> None:
    """Allow as many open files as the system does: it begins with few, on some with 256."""
    most, limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = limit if limit != resource.RLIM_INFINITY else max(most, MAX_FILES)
    with suppress(ValueError, OSError):  # some systems promise more than they give
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(wanted, MAX_FILES), limit))
