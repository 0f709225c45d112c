"""How does a long-running process give the memory that it has freed back to the system?"""

from __future__ import annotations

import sys


def release_free_memory() -> None:
    """Return the heap's free pages to the system. This does nothing without glibc.

    By itself, glibc shrinks its heap only from the top. A process that keeps replacing long-lived
    blocks, among large short-lived ones, then grows although it holds no more data.
    """
    if sys.platform == "linux":
        import ctypes

        if trim := getattr(ctypes.CDLL(None), "malloc_trim", None):
            trim(0)
