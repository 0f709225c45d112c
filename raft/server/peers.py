"""The links to the other servers, opened and closed as the members change.

::

    configuration   1 2 3 ──▶ 1 2 3 4 appended ──▶ committed     from the moment it is appended
    links of S1       2 3       2 3 4                2 3 4
    configuration             1 2 4 appended   ──▶ committed     a link outlives its server's
    links of S1                 2 3 4                2   4       membership until that is certain

A server outside of the configuration has a link, too, as long as it is connected to this one: one
of the two may not know yet that it is a member (thesis §4.1).

Servers may move to other addresses. So the address in a server's own Preamble is tried before the
one in the configuration, and a leader updates the configuration: otherwise two servers that moved
one after the other might never find each other. A wrong address does no harm, because the server
there must prove who it is.
"""

from __future__ import annotations

import logging
from collections.abc import Mapping

from raft.core.membership import Configuration, Move
from raft.core.messages import AppendEntries, EntryKind, InstallSnapshot, Message, ServerId
from raft.machine.batch import needs_batches
from raft.printable import printable
from raft.security.handshake import Identity
from raft.transport import PeerLink, parse_address
from raft.wire.encoding import AppendEncoder
from raft.wire.frames import BATCHES

_log = logging.getLogger(__name__)


def _has_batches(message: Message) -> bool:
    """Tell whether a server must know batches to read this message."""
    match message:
        case AppendEntries():
            return any(entry.kind is EntryKind.BATCH for entry in message.entries)
        case InstallSnapshot():
            return message.offset == 0 and needs_batches(message.data)
    return False


class Links:
    """The links of one server.

    ``addresses`` are those in the settings. They are tried before those in the configuration.
    """

    def __init__(self, me: ServerId, addresses: Mapping[ServerId, str]) -> None:
        self._me = me
        self._given = dict(addresses)
        self._configuration = Configuration(())
        self._members: frozenset[ServerId] = frozenset()
        self._settled = False
        self._callers: set[ServerId] = set()
        self._said: dict[ServerId, str] = {}
        """The address in the last Preamble of each server."""
        self._links: dict[ServerId, PeerLink] = {}
        self._identity: Identity | None = None
        self._outdated: set[ServerId] = set()
        """Servers that cannot read batches, and for which that was logged."""
        self._copies = AppendEncoder()

    def start(self, identity: Identity) -> None:
        """Begin to call the others, as ``identity``."""
        self._identity = identity
        self._open_and_close()

    def close(self) -> None:
        """Close all links for good."""
        self._identity = None
        for link in self._links.values():
            link.close()

    def send(self, message: Message, *, at_once: bool = False) -> None:
        """Send a message, as a PeerLink does; without one to its destination it is lost."""
        if (link := self._links.get(message.dst)) is None:
            return
        # While a link is being opened, nobody knows which program will answer.
        if (not link.connected or link.revision < BATCHES) and _has_batches(message):
            if link.connected and message.dst not in self._outdated:
                self._outdated.add(message.dst)
                _log.warning(
                    "server %d runs an older program, which cannot read this log: replace it",
                    message.dst,
                )
            return
        if isinstance(message, AppendEntries) and message.entries:
            link.send(self._copies.encode(message), at_once=at_once)
        else:
            link.send(message, at_once=at_once)

    def all_know(self, revision: int) -> bool:
        """Tell whether every other member is known to know this revision of the protocol."""
        others = self._members - {self._me}
        links = [link for peer, link in self._links.items() if peer in others]
        return len(links) == len(others) and all(link.revision >= revision for link in links)

    def follow(self, configuration: Configuration, *, committed: bool) -> None:
        """Have links to the members of this configuration.

        Until it is ``committed``, the one before it may count again, so its links stay.
        """
        if configuration is self._configuration and committed == self._settled:
            return
        members = frozenset(configuration.members)
        self._members = members if committed else self._members | members
        self._configuration, self._settled = configuration, committed
        self._open_and_close()

    def attached(self, peer: ServerId, address: str) -> None:
        """Note that a peer has connected, and says that it listens at ``address``.

        It is alive, so the link to it is opened at once.
        """
        self._callers.add(peer)
        if address:
            link, before = self._links.get(peer), self._said.get(peer)
            believed = before or self._given.get(peer) or self.address(peer)
            self._said[peer] = address
            if address != believed and link is not None and (before or not link.connected):
                self._close(peer)  # It may take minutes until a call to where it was is over.
        self._open(peer)
        if (link := self._links.get(peer)) is not None:
            link.wake()

    def address(self, server: ServerId) -> str:
        """Return a server's address: the one in its Preamble, or else in the configuration."""
        said = self._said.get(server)
        if self._identity is not None and server == self._me:
            said = self._identity.address
        return said or self._configuration.address(server)

    def moves(self) -> list[Move]:
        """Return which members listen elsewhere than the configuration says, this server included.

        The others were reached where they say that they are.
        """
        reached = {peer: link.address for peer, link in self._links.items()}
        now = {peer: said for peer, said in self._said.items() if said == reached.get(peer)}
        now[self._me] = self.address(self._me)
        written = dict(self._configuration.addresses)
        return [
            Move(peer, now[peer])
            for peer, address in written.items()
            if now.get(peer, address) != address
        ]

    def lost(self, peer: ServerId) -> None:
        """Note that a peer's connection to us is gone."""
        self._callers.discard(peer)
        self._open_and_close()

    def _open_and_close(self) -> None:
        if self._identity is None:
            return
        wanted = (self._members | self._callers) - {self._me}
        for peer in self._links.keys() - wanted:
            self._close(peer)
            # If the server comes back, it may listen at another address.
            self._given.pop(peer, None)
        self._said = {peer: address for peer, address in self._said.items() if peer in wanted}
        for peer in sorted(wanted):
            self._open(peer)

    def _open(self, peer: ServerId) -> None:
        """Have a link to a peer, by the newest addresses of it."""
        if self._identity is None or peer == self._me:
            return
        told = self._told(peer)
        addresses = list(filter(_is_address, told))
        if peer in self._links:
            self._links[peer].addresses = addresses or self._links[peer].addresses
        elif addresses:
            self._links[peer] = link = PeerLink(self._identity, peer, *addresses)
            link.start()
        else:
            where = f"there is no address '{told[0]}'" if told else "nobody says where it is"
            _log.warning("server %d cannot be called: %s", peer, printable(where, 200))

    def _close(self, peer: ServerId) -> None:
        self._links.pop(peer).close()

    def _told(self, peer: ServerId) -> list[str]:
        """Return the possible addresses of a peer, the likeliest first."""
        told = (self._said.get(peer), self._given.get(peer), self._configuration.address(peer))
        return list(dict.fromkeys(filter(None, told)))


def _is_address(text: str) -> bool:
    try:
        parse_address(text)
    except ValueError:
        return False
    return True
