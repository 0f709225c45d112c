"""Records where the members are and have been: in the configuration, and on this server's disk."""

from __future__ import annotations

from raft.core.core import Core
from raft.core.membership import Move, Reserve
from raft.server.links.peers import Links
from raft.storage.formats.known_disks import KnownDisks
from raft.storage.formats.relocations import new_relocation


def remember_addresses(core: Core, disks: KnownDisks) -> None:
    """Store the peers' addresses in a committed log, of which a snapshot keeps only the latest."""
    for peer in core.configuration.members:
        if peer != core.config.server:
            for address in sorted(filter(None, core.logged_addresses(peer))):
                disks.remember_address(peer, address)


def propose_moves(core: Core, links: Links, now: float, *, marks_relocation: bool) -> None:
    """As the leader, propose the members' new addresses. If that is declined, call this again."""
    moves = links.moves()
    if not moves:
        return
    if marks_relocation and links.is_relocation():
        marked: list[Move | Reserve] = [*moves, Reserve(new_relocation(core.configuration))]
        if core.configuration.after(marked).too_long() is None:
            core.propose_change(marked, now)
            return
    core.propose_change(moves, now)
