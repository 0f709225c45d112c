"""Records where the members are and have been: in the configuration, and on this server's disk."""

from __future__ import annotations

from raft.core.core import Core
from raft.server.identity.disks import OwnDisk
from raft.server.links.peers import Links
from raft.storage.formats.known_disks import KnownDisks


def remember_addresses(core: Core, disks: KnownDisks) -> None:
    """Store the peers' addresses in a committed log, of which a snapshot keeps only the latest."""
    for peer in core.configuration.members:
        if peer != core.config.server:
            for address in sorted(filter(None, core.logged_addresses(peer))):
                disks.remember_address(peer, address)


def propose_moves(core: Core, links: Links, own_disk: OwnDisk, now: float) -> None:
    """As the leader, propose the members' new addresses. If that must wait, call this again.

    A relocation is announced first, so that every server which commits it knows what it is.
    """
    moves = links.moves()
    if not moves:
        return
    if links.is_relocation():
        own_disk.announce_relocation()
        if not own_disk.is_announced:
            return
    core.propose_change(moves, now)
