"""A server's graceful stop: it hands over its leadership, and then finishes its state machine."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable

from raft.core.core import Core
from raft.core.events import Role
from raft.server.applier import Applier
from raft.server.requests import Requests

SNAPSHOT_WAIT_SECONDS = 5.0
"""The longest wait for a snapshot at a stop, because the snapshot may itself wait for that stop."""

_log = logging.getLogger(__name__)


class Departure:
    """Calls ``stop`` once a server can leave without a cost to the cluster or to its restart."""

    def __init__(
        self, core: Core, requests: Requests, applier: Applier, stop: Callable[[], None]
    ) -> None:
        self._core = core
        self._requests = requests
        self._applier = applier
        self._stop = stop
        self._is_finishing = False

    def begin(self, now: float) -> None:
        """Start a leadership transfer (thesis §3.10), if one is possible and none is running."""
        core = self._core
        if core.transferee is None and core.transfer_leadership(None, now) is not None:
            self._finish()
            return
        _log.info("transferring leadership to server %d before stopping", core.transferee)
        asyncio.get_running_loop().call_later(2 * core.config.election_timeout_max, self._finish)

    def follow(self) -> None:
        """Go on once another server leads and every proposal is answered. Call this each turn."""
        core = self._core
        is_replaced = core.role is not Role.LEADER and core.leader is not None
        if self._is_finishing or (is_replaced and not self._requests.busy):
            self._finish()

    def _finish(self) -> None:
        if not self._is_finishing:
            self._is_finishing = True
            self._applier.prepare_stop()
            asyncio.get_running_loop().call_later(SNAPSHOT_WAIT_SECONDS, self._stop)
        if self._applier.may_stop:
            self._stop()
