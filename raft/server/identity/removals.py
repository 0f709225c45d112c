"""Decides which servers' certificates no longer open anything.

A removal binds once it is committed, because until then another leader may overwrite it. A restart
resets commitIndex, so the server records each committed removal with its disk ids.

A server without a leader, or in a later term than the removal, may have missed the commit. It then
*suspends* the certificate: it accepts the peer, which may be the next leader, but no request.
"""

from __future__ import annotations

from raft.core.core import Core
from raft.core.membership import Configuration
from raft.core.messages import ServerId
from raft.storage.formats.founding import removed_servers
from raft.storage.formats.known_disks import KnownDisks
from raft.transport import Listener


class Removals:
    """Keeps a listener informed of the servers that the log has removed."""

    def __init__(self, core: Core, disks: KnownDisks, listener: Listener) -> None:
        self._core = core
        self._disks = disks
        self._listener = listener
        self._committed: Configuration | None = None

    def follow(self) -> None:
        """Act on the log's configurations. Call this at the start, and after a turn's answers."""
        committed = self._core.committed_configuration
        if committed is not self._committed:
            self._committed = committed
            for server in sorted(self._removed_by(committed)):
                self._disks.remember_removal(server)
            self._listener.revoke(self._disks.removed)
        latest = self._core.configuration
        is_in_doubt = latest is not committed and self._may_have_missed_commit()
        self._listener.suspended = self._removed_by(latest) if is_in_doubt else frozenset()

    def _may_have_missed_commit(self) -> bool:
        core = self._core
        return core.leader is None or core.log.term_at(core.configuration_index) != core.term

    def _removed_by(self, configuration: Configuration) -> frozenset[ServerId]:
        """Return the other servers that are removed. An outgoing voter is still needed."""
        me = self._core.config.server
        return frozenset(removed_servers(configuration)) - {me, *configuration.members}
