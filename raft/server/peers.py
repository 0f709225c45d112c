"""The links to the other servers, opened and closed as the members change.

::

    configuration   1 2 3 ──▶ 1 2 3 4 appended ──▶ committed     from the moment it is appended
    links of S1       2 3       2 3 4                2 3 4
    configuration             1 2 4 appended   ──▶ committed     a link outlives its server's
    links of S1                 2 3 4                2   4       membership until that is certain

A server outside of the configuration has a link, too, as long as it is connected to this one: one
of the two may not know yet that it is a member (thesis §4.1).

Servers may move to other addresses. ``route`` decides where each peer is dialed, and a leader
writes new addresses to the configuration: otherwise two servers that moved one after the other
might never find each other. If they moved at the same time, ``discovery`` finds the leader.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Mapping
from functools import partial

from raft.core.membership import Configuration, Move
from raft.core.messages import AppendEntries, EntryKind, InstallSnapshot, Message, ServerId
from raft.machine.batch import needs_batches
from raft.printable import printable
from raft.security.handshake import Identity
from raft.server.aliases import are_aliases, may_be_aliases
from raft.server.discovery import find_leader
from raft.server.route import Route
from raft.transport import PeerLink, parse_address
from raft.transport.peer_link import report_bug
from raft.wire.encoding import AppendEncoder
from raft.wire.frames import BATCHES

DISCOVERY_MIN = 0.25
DISCOVERY_MAX = 2.0
"""Real seconds between two searches for the leader: doubled each time."""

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

    ``addresses`` are those in the settings. They take precedence over the configuration.
    """

    def __init__(self, me: ServerId, addresses: Mapping[ServerId, str]) -> None:
        self._me = me
        self._given = {peer: address for peer, address in addresses.items() if peer != me}
        self._routes = {peer: Route(address) for peer, address in self._given.items()}
        self._configuration = Configuration(())
        self._members: frozenset[ServerId] = frozenset()
        self._settled = False
        self._callers: set[ServerId] = set()
        self._discovery: asyncio.Task[None] | None = None
        self._discovered: set[ServerId] = set()
        """The leader that the running discovery found last, which may not be a member yet."""
        self._links: dict[ServerId, PeerLink] = {}
        self._lookups: dict[ServerId, asyncio.Task[None]] = {}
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
        if self._discovery is not None:
            self._discovery.cancel()
        for lookup in self._lookups.values():
            lookup.cancel()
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
            link = self._links.get(peer)
            outdated = self._route(peer).announce(address, link.address if link else "")
            if outdated and link is not None:
                self._close(peer)  # A connection to where it was may take minutes to fail.
        self._open(peer)
        if (link := self._links.get(peer)) is not None:
            link.wake()
            self._check_for_alias(peer)

    def address(self, server: ServerId) -> str:
        """Return a server's address: the one in its Preamble, or else in the configuration."""
        said = self._routes[server].announced if server in self._routes else ""
        if self._identity is not None and server == self._me:
            said = self._identity.address
        return said or self._configuration.address(server)

    def moves(self) -> list[Move]:
        """Return which members listen elsewhere than the configuration says, this server included.

        The others were reached where they say that they are.
        """
        now = {
            peer: link.address
            for peer, link in self._links.items()
            if link.connected and link.address == self._routes[peer].announced
        }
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
        wanted = (self._members | self._callers | self._discovered) - {self._me}
        for peer in self._links.keys() - wanted:
            self._close(peer)
            del self._routes[peer]  # If the server comes back, it may listen at another address.
        for peer in sorted(wanted):
            self._open(peer)
        if self._discovery is None and self._needs_discovery():
            self._discovery = asyncio.create_task(self._discover(self._identity))
            self._discovery.add_done_callback(report_bug)

    def _open(self, peer: ServerId) -> None:
        """Open the link to a peer, or update its addresses."""
        if self._identity is None or peer == self._me:
            return
        route = self._route(peer)
        addresses = list(filter(_is_address, route.addresses))
        if (link := self._links.get(peer)) is not None:
            link.addresses = addresses or link.addresses
        elif addresses:
            self._links[peer] = link = PeerLink(self._identity, peer, *addresses)
            link.on_connected = partial(self._reached, peer)
            link.start()
        else:
            known = route.addresses
            where = f"there is no address '{known[0]}'" if known else "nobody says where it is"
            _log.warning("server %d cannot be called: %s", peer, printable(where, 200))
            return
        link.preferred = route.preferred if route.preferred in addresses else ""

    def _close(self, peer: ServerId) -> None:
        self._links.pop(peer).close()
        if (lookup := self._lookups.pop(peer, None)) is not None:
            lookup.cancel()

    def _route(self, peer: ServerId) -> Route:
        """Return the route to a peer, updated from the configuration."""
        route = self._routes.setdefault(peer, Route())
        route.configure(self._configuration.address(peer))
        return route

    def _reached(self, peer: ServerId, address: str) -> None:
        route = self._routes[peer]
        route.reached(address)
        if route.given and route.preferred == route.given != address:
            _log.warning(
                "server %d does not answer at %s: using %s until it does",
                peer,
                route.given,
                printable(address, 200),
            )
        self._open(peer)
        self._check_for_alias(peer)

    def _check_for_alias(self, peer: ServerId) -> None:
        """Find out whether a link that seems to go through a relay goes to the peer itself."""
        route = self._routes[peer]
        address, announced = self._links[peer].address, route.announced
        if address != route.preferred or not may_be_aliases(address, announced):
            return

        async def look_up() -> None:
            if await are_aliases(address, announced):
                route.resolved(address, announced)
                self._open(peer)

        if peer not in self._lookups or self._lookups[peer].done():
            self._lookups[peer] = asyncio.create_task(look_up())
            self._lookups[peer].add_done_callback(report_bug)

    def _needs_discovery(self) -> bool:
        """Return whether there may be a leader that cannot find this server."""
        if not self._members:
            return bool(self._given)  # It joins, and may have moved since it was added.
        absent = self._members - self._callers - {self._me}
        written = self._configuration.address(self._me)
        has_moved = bool(written) and written != self.address(self._me)
        return any(has_moved or peer not in self._links for peer in absent)

    async def _discover(self, identity: Identity) -> None:
        """Keep a link to the leader that other servers name, for as long as that is needed."""
        await asyncio.sleep(pause := DISCOVERY_MIN)
        while self._needs_discovery():
            reachable = {peer: link.address for peer, link in self._links.items() if link.connected}
            found = await find_leader(identity, reachable if self._members else self._given)
            if found is not None:
                self._dial_leader(*found)
            await asyncio.sleep(pause := min(2 * pause, DISCOVERY_MAX))
        self._discovery, self._discovered = None, set()
        self._open_and_close()

    def _dial_leader(self, leader: ServerId, address: str) -> None:
        if leader == self._me or leader in self._callers:
            return
        route = self._route(leader)
        if route.reported != address or leader not in self._discovered:
            route.reported, self._discovered = address, {leader}
            self._open_and_close()


def _is_address(text: str) -> bool:
    try:
        parse_address(text)
    except ValueError:
        return False
    return True
