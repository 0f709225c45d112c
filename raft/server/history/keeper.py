"""Gives a history its id, and reads a server's claim from its log."""

from __future__ import annotations

import logging

from raft.core.core import Core
from raft.core.events import Role
from raft.core.membership import Configuration, Reserve
from raft.core.messages import EntryKind, Index, ServerId
from raft.core.ready import Declined, Refusal
from raft.security.problems import Vocabulary
from raft.storage.formats.founding import (
    CONFIRMATION,
    Founding,
    founding_of,
    history_text,
    is_confirmed,
    is_upgraded,
    new_history,
)
from raft.wire.frames import HistoryClaim

_log = logging.getLogger(__name__)


def claim_of(core: Core) -> HistoryClaim:
    """Return what a server's log says about its history."""
    founding = founding_of(core.configuration)
    if founding is None:
        return HistoryClaim()
    is_committed = is_confirmed(core.configuration) or core.commit_index >= founding.index
    return HistoryClaim(founding.history, founding.index, committed=is_committed)


class HistoryKeeper:
    """As the leader, proposes and confirms an id for a history that lacks one."""

    def __init__(self, core: Core) -> None:
        self._core = core
        self._confirmed_at = Index(0)
        """The index of the confirmation that this server has appended; 0 if there is none."""
        self._is_done = False
        """Whether a confirmation is known to be committed, which is final."""
        self._without_room: Configuration | None = None
        """A configuration that cannot take the record, because it is too long already."""

    @property
    def is_busy(self) -> bool:
        """Whether this server leads, and clients must wait until it has confirmed the id."""
        core = self._core
        if self._is_done or core.role is not Role.LEADER:
            return False
        if is_confirmed(core.configuration):
            return core.commit_index < self._confirmed_at
        return core.configuration is not self._without_room

    def announce_start(self, words: Vocabulary) -> None:
        """Log the history that this server continues, or else what it will do with an empty log."""
        core = self._core
        if history := claim_of(core).committed_history:
            _log.info("continuing history %s", history_text(history))
        elif core.log.last_index == 0 and not core.config.members:
            _log.info("the log is empty: this server waits for the leader of an existing cluster")
        elif core.log.last_index == 0 and not core.recovering:
            _log.info(
                "the log is empty: this server founds a new cluster if all founders are empty. "
                "If the cluster exists, start it with %s instead",
                words.join,
            )

    def advance(self, now: float) -> None:
        """Append the next entry of the founding, if it is due. Call this in every turn."""
        if self._is_done:
            return
        core = self._core
        if is_confirmed(core.configuration):
            self._is_done = core.commit_index >= core.configuration_index
        elif self.is_busy:
            founding = founding_of(core.configuration)
            if founding is None:
                self._propose(now)
            else:
                self._confirm(founding, now)

    def _propose(self, now: float) -> None:
        core = self._core
        has_first_members = core.configuration_index == 0
        founding = Founding(
            history=new_history(is_upgrade=self._has_data()),
            index=Index(core.log.last_index + 1),
            founders=len(core.configuration.members) if has_first_members else 0,
        )
        self._reserve(founding.reserved_ids(), now)

    def _confirm(self, founding: Founding, now: float) -> None:
        """Append the confirmation. The core declines any change until the last one is committed."""
        index = self._reserve([CONFIRMATION], now)
        if index is None:
            return
        self._confirmed_at = index
        history = history_text(founding.history)
        if is_upgraded(founding.history):
            _log.info("the existing cluster now has the history id %s", history)
        else:
            members = " ".join(map(str, self._core.configuration.members))
            _log.info("founded a new cluster of servers %s, with history id %s", members, history)

    def _has_data(self) -> bool:
        log = self._core.log
        if log.prev_index:
            return True
        earlier = (log.entry(index) for index in range(1, log.last_index + 1))
        return any(entry.kind is not EntryKind.NOOP for entry in earlier)

    def _reserve(self, ids: list[ServerId], now: float) -> Index | None:
        """Append a configuration that reserves ``ids``. Return its index, or None if declined."""
        result = self._core.propose_change(map(Reserve, ids), now, force=True)
        if not isinstance(result, Declined):
            return result
        if result.reason is Refusal.IMPOSSIBLE:
            self._without_room = self._core.configuration
            _log.warning("this cluster cannot get a history id: %s", result.detail)
        return None
