"""Routes a client's wires and faulty links together, so that none hides the tip of another."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from raft.core.messages import ServerId
from raftviz.tui.scene.clients import Wire
from raftviz.tui.scene.frame import ClientWires, Frame
from raftviz.tui.scene.wires.faults import client_faults_of
from raftviz.tui.scene.wires.paths import ClientPeer
from raftviz.tui.scene.wires.routes import ClientRoutes, wiring


def routes_of_client(client: ClientWires, frame: Frame) -> ClientRoutes:
    """Return a client's routes. A wire and a faulty link to the same server share one.

    Faulty links come first, and then the older wires, so that a new request moves neither.
    """
    faulty = (ClientPeer(fault.src or fault.dst) for fault in client_faults_of(frame.view))
    peers: dict[ServerId, ClientPeer] = {}
    for peer in (*faulty, *_peers_of(client.wires)):
        peers.setdefault(peer.server, peer)
    return wiring(frame.seating).client_routes(client.region, peers.values())


def _peers_of(wires: Sequence[Wire]) -> Iterator[ClientPeer]:
    """Yield the servers of the wires, oldest first, but redirects last, each after its leader."""
    yield from (ClientPeer(wire.server) for wire in reversed(wires) if wire.leader is None)
    for wire in wires:
        if wire.leader is not None:
            yield ClientPeer(wire.leader)
            yield ClientPeer(wire.server, wire.leader)
