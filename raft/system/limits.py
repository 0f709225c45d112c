"""The limits of a platform: open files, worker processes and listening sockets."""

from __future__ import annotations

import sys
from contextlib import suppress

MAX_FILES = 8192
"""The limit on open files to ask for: three times the connections of the largest lab."""

MAX_POOL_WORKERS = 61 if sys.platform == "win32" else sys.maxsize
"""The most workers that a ``ProcessPoolExecutor`` accepts."""

CAN_LISTEN = sys.platform != "emscripten"
"""Whether a program can listen on a port. In a web page, it cannot."""


def raise_open_file_limit() -> None:
    """Raise the soft limit, which can be as low as 256, to ``MAX_FILES`` or the hard limit.

    Windows has no such limit on sockets, and its C runtime already allows ``MAX_FILES`` files.
    """
    if sys.platform != "win32" and sys.platform != "emscripten":
        import resource

        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        wanted = hard if hard != resource.RLIM_INFINITY else max(soft, MAX_FILES)
        with suppress(ValueError, OSError):  # some systems refuse values below their hard limit
            resource.setrlimit(resource.RLIMIT_NOFILE, (min(wanted, MAX_FILES), hard))
