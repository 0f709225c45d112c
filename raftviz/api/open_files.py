"""Raises the limit on open files and sockets."""

from __future__ import annotations

import resource
from contextlib import suppress

MAX_FILES = 8192
"""Three times the number of connections in the largest lab."""


def raise_open_file_limit() -> None:
    """Set the soft limit to ``MAX_FILES`` or the hard limit. The default can be as low as 256."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = hard if hard != resource.RLIM_INFINITY else max(soft, MAX_FILES)
    with suppress(ValueError, OSError):  # some systems refuse values below their stated hard limit
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(wanted, MAX_FILES), hard))
