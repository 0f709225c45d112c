"""Opens and closes the links to other servers as the configuration changes.

::

    configuration   1 2 3 ──▶ 1 2 3 4 appended ──▶ committed     from the moment it is appended
    links of S1       2 3       2 3 4                2 3 4
    configuration             1 2 4 appended   ──▶ committed     a link outlives its server's
    links of S1                 2 3 4                2   4       membership until the commit

A server outside the configuration also has a link while it is connected to this one, because one of
the two may not yet know that it is a member (thesis §4.1).

Servers may move to other addresses. ``route`` decides where each peer is dialed, and ``addresses``
what a leader writes to the configuration: otherwise two servers that moved one after the other
might never find each other. If they moved at the same time, ``discovery`` finds the leader.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Container, Iterator, Mapping
from contextlib import suppress
from functools import partial

from raft.core.membership import Configuration, Move
from raft.core.messages import AppendEntries, EntryKind, InstallSnapshot, Message, ServerId
from raft.machine.batch import needs_batches
from raft.printable import printable
from raft.security.handshake import Identity
from raft.security.problems import Vocabulary
from raft.server.links import remedies
from raft.server.links.addresses import AddressBook
from raft.server.links.discovery import find_leader
from raft.server.links.probes import process_at
from raft.transport import HandshakeError, PeerLink
from raft.transport.addresses import are_aliases, is_address, may_be_aliases
from raft.transport.peer_link import report_bug
from raft.wire.encoding import AppendEncoder
from raft.wire.frames import BATCHES, Problem, RefusalReason, Refused

DISCOVERY_MIN = 0.25
DISCOVERY_MAX = 2.0
"""The longest pause between two attempts to find the leader's address, in real seconds.

The pause starts at DISCOVERY_MIN and doubles after each attempt.
"""

PROBE_PAUSE = 1.0
"""The real seconds between two probes of a link whose peer is silent."""

_log = logging.getLogger(__name__)


def _has_batches(message: Message) -> bool:
    """Return whether the receiver must support batch entries to read this message."""
    match message:
        case AppendEntries():
            return any(entry.kind is EntryKind.BATCH for entry in message.entries)
        case InstallSnapshot():
            return message.offset == 0 and needs_batches(message.data)
    return False


class Links:
    """The links from one server to its peers.

    ``addresses`` come from the server's settings, and take precedence over the configuration.
    ``logged_addresses`` returns every address that the log has for a server, past or present.
    ``is_remembered`` returns whether this server's disk shows that a peer has had an address.
    """

    def __init__(
        self,
        me: ServerId,
        addresses: Mapping[ServerId, str],
        logged_addresses: Callable[[ServerId], Container[str]] = lambda server: (),
        is_remembered: Callable[[ServerId, str], bool] = lambda server, address: False,
    ) -> None:
        def once_had(peer: ServerId, address: str) -> bool:
            return address in logged_addresses(peer) or is_remembered(peer, address)

        self.on_confirmed: Callable[[ServerId, str], None] = lambda peer, address: None
        """Receives a given address at which a peer has answered that has not moved."""
        self.on_refused: Callable[[ServerId, Refused], None] = lambda peer, refusal: None
        """Receives a peer's refusal of a link that had authenticated."""
        self._me = me
        self._book = AddressBook(me, addresses, once_had)
        self._members: frozenset[ServerId] = frozenset()
        self._committed = False
        self._discovery: asyncio.Task[None] | None = None
        self._discovered: set[ServerId] = set()
        """The leader that other servers last named while this one searched for it, as a rule.

        A link to it stays open during the search, even if this server's configuration lacks it.
        """
        self._links: dict[ServerId, PeerLink] = {}
        self._lookups: dict[ServerId, asyncio.Task[None]] = {}
        self._probes: dict[ServerId, asyncio.Task[None]] = {}
        self._identity: Identity | None = None
        self._outdated: set[ServerId] = set()
        """The peers whose protocol revision cannot read batch entries. Each is logged only once."""
        self._append_encoder = AppendEncoder()

    def start(self, identity: Identity) -> None:
        """Start dialing the peers as ``identity``."""
        self._identity = identity
        self._book.own_address = identity.address
        self._open_and_close()

    def close(self) -> None:
        """Close all links permanently."""
        self._identity = None
        if self._discovery is not None:
            self._discovery.cancel()
        for task in (*self._lookups.values(), *self._probes.values()):
            task.cancel()
        for link in self._links.values():
            link.close()

    def send(self, message: Message, *, at_once: bool = False) -> None:
        """Send a message through the link to its destination. Without a link, drop it."""
        if (link := self._links.get(message.dst)) is None:
            return
        # Until the link is connected, the peer's protocol revision is unknown.
        if (not link.connected or link.revision < BATCHES) and _has_batches(message):
            if link.connected and message.dst not in self._outdated:
                self._outdated.add(message.dst)
                _log.warning(
                    "server %d runs an older version that cannot read this log: upgrade it",
                    message.dst,
                )
            return
        if isinstance(message, AppendEntries) and message.entries:
            link.send(self._append_encoder.encode(message), at_once=at_once)
        else:
            link.send(message, at_once=at_once)

    def claim_changed(self) -> None:
        """Tell every peer what this server's log now says about its history."""
        for link in self._links.values():
            link.claim_changed()

    def reopen(self, peer: ServerId) -> None:
        """Dial a peer anew, so that it receives a Preamble with this server's present records."""
        if peer in self._links:
            self._close(peer)
            self._open(peer)

    def reopen_all(self) -> None:
        """Dial all peers anew."""
        for peer in list(self._links):
            self.reopen(peer)

    def all_know(self, revision: int) -> bool:
        """Return whether all other members are known to support this protocol revision."""
        others = self._members - {self._me}
        links = [link for peer, link in self._links.items() if peer in others]
        return len(links) == len(others) and all(link.revision >= revision for link in links)

    def follow(self, configuration: Configuration, *, committed: bool) -> bool:
        """Open links to the members of ``configuration``, and close the others.

        Until it is ``committed`` the previous configuration may be restored, so its links stay.
        Return whether either argument differs from that of the last call.
        """
        if configuration is self._book.configuration and committed == self._committed:
            return False
        members = frozenset(configuration.members)
        self._members = members if committed else self._members | members
        self._book.configuration = configuration
        self._committed = committed
        self._open_and_close()
        return True

    def attached(self, peer: ServerId, address: str) -> None:
        """Record that a peer has connected and announced ``address``.

        The peer is alive, so its link dials at once instead of waiting for the backoff.
        """
        shared_before = self._book.shared_addresses()
        self._book.callers.add(peer)
        if address:
            link = self._links.get(peer)
            outdated = self._book.route(peer).announce(address, link.address if link else "")
            if outdated and link is not None:
                self._close(peer)  # A connection to the old address may take minutes to fail.
        self._open(peer)
        if (link := self._links.get(peer)) is not None:
            link.wake()
            self._examine_address(peer)
        announcers = self._book.shared_addresses().get(address)
        if announcers is not None and address not in shared_before:
            _log.warning("%s", remedies.shared_address(address, announcers))

    def runs_as(self, peer: ServerId, process: int) -> None:
        """Dial a peer anew if its link leads to another process, whose host may have died."""
        link = self._links.get(peer)
        if link is not None and link.connected and link.process != process:
            self.reopen(peer)

    def verify(self, peer: ServerId) -> None:
        """Check in the background whether a silent peer has restarted without closing the link."""
        address = self.dialed_address(peer)
        is_probing = peer in self._probes and not self._probes[peer].done()
        if self._identity is not None and address and not is_probing:
            self._probes[peer] = asyncio.create_task(self._probe(peer, address, self._identity))
            self._probes[peer].add_done_callback(report_bug)

    async def _probe(self, peer: ServerId, address: str, identity: Identity) -> None:
        with suppress(OSError, HandshakeError):  # the peer may only be slow
            process = await process_at(address, peer, identity)
            if self.dialed_address(peer) == address:
                self.runs_as(peer, process)
        await asyncio.sleep(PROBE_PAUSE)

    def address(self, server: ServerId) -> str:
        """Return the address at which clients should dial a server."""
        return self._book.address(server)

    def dialed_address(self, peer: ServerId) -> str:
        """Return the address of the open link to a peer, or "" if there is none."""
        return self._links[peer].address if peer in self._links else ""

    def moves(self) -> list[Move]:
        """Return the changes of address that a leader should write to the configuration."""
        return self._book.moves(self._reached_at())

    def is_relocation(self) -> bool:
        """Return whether ``moves`` moves this server and a majority of the voters at once."""
        return self._book.is_relocation(self._reached_at())

    def given_at_new_addresses(self) -> set[ServerId]:
        """Return the peers that the settings put at addresses which they have never had."""
        return self._book.given_at_new_addresses()

    def _reached_at(self) -> dict[ServerId, str]:
        return {peer: link.address for peer, link in self._links.items() if link.connected}

    @property
    def waits_to_be_dialed(self) -> bool:
        """Whether this server knows of no other."""
        return not (self._members or self._book.given or self._book.callers)

    def problems(self, words: Vocabulary) -> Iterator[Problem]:
        """Yield why members cannot be reached, unless they are merely down."""
        for address, announcers in self._book.shared_addresses().items():
            yield Problem(announcers[-1], remedies.shared_address(address, announcers))
        if self.waits_to_be_dialed:
            yield Problem(self._me, words.waits_to_be_dialed)
        is_alone = not any(link.connected for link in self._links.values())
        for peer, link in sorted(self._links.items()):
            if link.connected or peer not in self._members:
                continue
            logged = self._book.configuration.address(peer)
            if link.refusal is not None and link.refusal.reason is not RefusalReason.BUSY:
                yield Problem(peer, remedies.refused_link(peer, link.refusal))
            elif is_alone and logged and self._book.may_be_originals_address(peer):
                given = self._book.routes[peer].given
                yield Problem(peer, remedies.undialed_address(peer, given, logged, words))

    def lost(self, peer: ServerId) -> None:
        """Record that a peer's incoming connection has closed."""
        self._book.callers.discard(peer)
        self._open_and_close()

    def _open_and_close(self) -> None:
        if self._identity is None:
            return
        wanted = (self._members | self._book.callers | self._discovered) - {self._me}
        for peer in self._links.keys() - wanted:
            self._close(peer)
            del self._book.routes[peer]  # If the server returns, it may listen at another address.
        for peer in sorted(wanted):
            self._open(peer)
        if self._discovery is None and self._needs_discovery():
            self._discovery = asyncio.create_task(self._discover(self._identity))
            self._discovery.add_done_callback(report_bug)

    def _open(self, peer: ServerId) -> None:
        """Open the link to a peer, or update its addresses."""
        if self._identity is None or peer == self._me:
            return
        route = self._book.route(peer)
        addresses = list(filter(is_address, route.addresses))
        if (link := self._links.get(peer)) is not None:
            link.addresses = addresses or link.addresses
        elif addresses:
            self._links[peer] = link = PeerLink(self._identity, peer, *addresses)
            link.on_connected = partial(self._reached, peer)
            link.on_refused = partial(self.on_refused, peer)
            link.start()
        else:
            known = route.addresses
            reason = f"invalid address '{known[0]}'" if known else "its address is unknown"
            _log.warning("cannot dial server %d: %s", peer, printable(reason, 200))
            return
        link.preferred = route.preferred if route.preferred in addresses else ""

    def _close(self, peer: ServerId) -> None:
        self._links.pop(peer).close()
        if (lookup := self._lookups.pop(peer, None)) is not None:
            lookup.cancel()

    def _reached(self, peer: ServerId, address: str) -> None:
        route = self._book.routes[peer]
        route.reached(address)
        if route.given and route.preferred == route.given != address:
            _log.warning(
                "server %d does not answer at %s: using %s until it does",
                peer,
                route.given,
                printable(address, 200),
            )
        self._open(peer)
        self._examine_address(peer)

    def _examine_address(self, peer: ServerId) -> None:
        """Relate the address of a peer's link to the one that the peer announces."""
        route = self._book.routes[peer]
        is_in_place = route.announced == self._book.configuration.address(peer) != ""
        if is_in_place and self._links[peer].address == route.given != "":
            self.on_confirmed(peer, route.given)
        self._check_for_alias(peer)

    def _check_for_alias(self, peer: ServerId) -> None:
        """Check in the background whether the dialed address is an alias of the announced one.

        If both resolve to the same socket, the link reaches the peer directly, not through a proxy.
        """
        route = self._book.routes[peer]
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
            return bool(self._book.given)  # It joins, and may have moved since it was added.
        absent = self._members - self._book.callers - {self._me}
        written = self._book.configuration.address(self._me)
        has_moved = bool(written) and written != self.address(self._me)
        return any(has_moved or peer not in self._links for peer in absent)

    async def _discover(self, identity: Identity) -> None:
        """Repeatedly ask other servers who leads, and dial that server, while that is needed."""
        await asyncio.sleep(pause := DISCOVERY_MIN)
        while self._needs_discovery():
            asked = self._reached_at() if self._members else self._book.given
            found = await find_leader(identity, asked)
            if found is not None:
                self._dial_leader(*found)
            await asyncio.sleep(pause := min(2 * pause, DISCOVERY_MAX))
        self._discovery, self._discovered = None, set()
        self._open_and_close()

    def _dial_leader(self, leader: ServerId, address: str) -> None:
        if leader == self._me and not self._members:
            # Another process leads under this id. Its peers report that once they are dialed.
            self._discovered = set(self._book.given)
            self._open_and_close()
        if leader == self._me or leader in self._book.callers:
            return
        route = self._book.route(leader)
        if route.reported != address or leader not in self._discovered:
            route.reported, self._discovered = address, {leader}
            self._open_and_close()
