"""Closes the connections that a snapshot's thread has taken from peewee's pools.

Such a pool counts a thread's connection as in use for ever, also after the thread has ended. With a
new thread for each snapshot, the pool would run out.
"""

from __future__ import annotations

import gc
import sys
from contextlib import suppress
from typing import Any
from weakref import WeakSet


class PeeweePools:
    """The pools of this program. peewee keeps no list of them."""

    def __init__(self) -> None:
        self._found: WeakSet[Any] | None = None

    def close_connections(self) -> None:
        """Close the calling thread's connection to each pool, if it has one."""
        pool_class = getattr(sys.modules.get("playhouse.pool"), "PooledDatabase", None)
        if pool_class is None:
            return
        for pool in _pools_of_models(pool_class) | self._search_once(pool_class):
            if pool.thread_safe:  # or its one connection is the application's
                with suppress(Exception):  # it is not initialized, or the connection is broken
                    pool.manual_close()

    def _search_once(self, pool_class: type) -> set[Any]:
        """Find pools by their references to their class, which takes as long as a collection."""
        if self._found is None:
            classes = _family(pool_class)
            referrers = gc.get_referrers(*classes)
            self._found = WeakSet(each for each in referrers if type(each) in classes)
        return set(self._found)


def _pools_of_models(pool_class: type) -> set[Any]:
    """Return the pools to which models are bound now, which may be newer than the search."""
    peewee = sys.modules["peewee"]
    bound = (model._meta.database for model in _family(peewee.Model) if hasattr(model, "_meta"))
    databases = (each.obj if isinstance(each, peewee.Proxy) else each for each in bound)
    return {database for database in databases if isinstance(database, pool_class)}


def _family(ancestor: Any) -> list[Any]:
    """Return a class and all that derive from it."""
    return [ancestor, *(each for child in ancestor.__subclasses__() for each in _family(child))]
