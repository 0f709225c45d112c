"""Tells a copy of the cluster from a majority that has moved.

Both commit a relocation (``raft.storage.formats.relocations``), after which their generations
supersede the disks at the old addresses. A server whose log lacks that relocation believes them,
unless it sees its own cluster at work in place::

    this server                                          a peer that claims a relocation
    has a leader, and a majority is connected in place   is a copy, for as long as it runs
    has just started, and has had no leader yet          waits; so does any election
    otherwise                                            is believed

This concerns only copies without a mark (``raft.storage.original``): block clones, those of earlier
releases, and those that the operator has confirmed as a move. Such a copy takes the original's
place if it dials this server while the original is down, because nothing tells it from a real move.
"""

from __future__ import annotations

import math
from collections.abc import Mapping

from raft.core.core import Core
from raft.core.messages import AppendEntries, AppendEntriesReply, InstallSnapshot, Message, ServerId
from raft.core.quorum import majority
from raft.server.links.peers import Links
from raft.transport.peer_link import BACKOFF_MAX
from raft.wire.frames import Preamble

MIN_WAIT_SECONDS = 3.0
"""The least time that a cluster in place gets to connect to this server, or to elect a leader."""
WAITED_TIMEOUTS = 6
"""The same in minimal election timeouts, if that is longer."""
REDIAL_SECONDS = 2 * BACKOFF_MAX
"""The time in which a refused peer dials again."""

_REPLICATION = AppendEntries, AppendEntriesReply, InstallSnapshot


class CopyWatch:
    """One server's evidence about copies. ``connected`` has the Preamble of each connected peer."""

    def __init__(self, core: Core, links: Links, connected: Mapping[ServerId, Preamble]) -> None:
        self._core = core
        self._links = links
        self._connected = connected
        self._wait = max(MIN_WAIT_SECONDS, WAITED_TIMEOUTS * core.config.election_timeout_min)
        self._started_at = -math.inf
        self._replicated_at: float | None = None
        """When this server last heard from a leader or a follower that claims no relocation."""
        self._abstains_until = -math.inf
        self._convicted: set[tuple[ServerId, int]] = set()
        """The ids and process numbers of the peers that were found to belong to a copy."""
        self._companions: set[ServerId] = set()
        """The peers that may have been copied together with this server."""

    def start(self, now: float) -> None:
        """Note how and when this server was started."""
        self._started_at = now
        self._companions = self._links.given_at_new_addresses()

    # --- This server belongs to the original -----------------------------------------------------

    def claims_relocation(self, preamble: Preamble) -> bool:
        """Return whether a peer's generation stems from a relocation that this log lacks."""
        relocation = preamble.relocation
        return relocation != 0 and relocation not in self._core.configuration.removed

    def refutes(self, preamble: Preamble, now: float) -> bool:
        """Return whether a peer's claim of a relocation must not be believed now."""
        if self.is_convicted(preamble):
            return True
        return self._is_in_place() and (self._is_starting(now) or self._is_at_work(now))

    def record_refusal(self, refused: Preamble, now: float) -> None:
        """Convict a refused peer as a copy or, if it is too early to tell, abstain from voting."""
        if self._is_starting(now):
            self._abstains_until = self._started_at + self._wait + REDIAL_SECONDS
        else:
            self._convicted.add((refused.src, refused.process))

    def is_convicted(self, preamble: Preamble) -> bool:
        """Return whether a peer's process was found to belong to a copy, which is final."""
        return (preamble.src, preamble.process) in self._convicted

    def admits(self, message: Message, now: float) -> bool:
        """Note a member's message, and return whether the core may handle it.

        While a claim waits, this server helps to elect nobody: that could be a disk left behind.
        """
        if isinstance(message, _REPLICATION):
            sender = self._connected.get(message.src)
            if sender is None or not self.claims_relocation(sender):
                self._replicated_at = now
            return True
        return now >= self._abstains_until or self._is_at_work(now)

    def _is_in_place(self) -> bool:
        me = self._core.config.server
        return self._links.address(me) == self._core.configuration.address(me) != ""

    def _is_starting(self, now: float) -> bool:
        return now - self._started_at < self._wait and not self._is_at_work(now)

    def _is_at_work(self, now: float) -> bool:
        """Return whether there is a leader, and a majority at its addresses in the log."""
        if self._replicated_at is None or now - self._replicated_at > self._wait:
            return False
        configuration = self._core.configuration
        in_place = {
            server
            for server, preamble in self._connected.items()
            if preamble.address in ("", configuration.address(server))
        }
        return configuration.is_quorum({self._core.config.server, *in_place}, majority)

    # --- This server runs on a copied disk -------------------------------------------------------

    def is_left_alone_by(self, refuser: ServerId) -> bool:
        """Record that a peer has seen the member run beside this server.

        Return whether that is decisive. A learner may have followed a copy, and a copy of a
        majority carries on by itself.
        """
        self._companions.discard(refuser)
        configuration = self._core.configuration
        copied = {self._core.config.server, *self._companions}
        return configuration.is_voter(refuser) and not configuration.is_quorum(copied, majority)
