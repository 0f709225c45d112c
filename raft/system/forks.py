"""Keeps a running server's descriptors out of the processes that its host program forks.

A forked worker, as of ``multiprocessing``, would otherwise hold the server's lock, its port and its
connections after the server has stopped.
"""

from __future__ import annotations

import os
import weakref
from contextlib import suppress

from raft.system import locks


class Withheld:
    """A descriptor that no forked child inherits, for as long as this object lives."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self._status = os.fstat(descriptor)

    def drop(self) -> None:
        """Release the file, but keep its number in use, because its owner may still close it."""
        with suppress(OSError):
            # The owner may have closed it, and another file may have its number by now.
            if os.path.samestat(self._status, os.fstat(self._descriptor)):
                with open(os.devnull, "rb") as nothing:
                    os.dup2(nothing.fileno(), self._descriptor, inheritable=False)


_withheld: weakref.WeakSet[Withheld] = weakref.WeakSet()
_CAN_FORK = hasattr(os, "register_at_fork")


def withhold(descriptor: int) -> Withheld | None:
    """Keep a descriptor from children while the result is referenced. None if nothing can fork."""
    if not _CAN_FORK:
        return None
    withheld = Withheld(descriptor)
    _withheld.add(withheld)
    return withheld


class PrivateLock:
    """A file's lock that no child keeps, whether it was forked before or after."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self._withheld = withhold(descriptor)

    def release(self) -> None:
        """End the lock, which earlier children share. Call this before the descriptor is closed."""
        self._withheld = None
        with suppress(OSError):
            locks.unlock_for_children(self._descriptor)


def _drop_all() -> None:
    for withheld in list(_withheld):
        withheld.drop()
    _withheld.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_drop_all)
