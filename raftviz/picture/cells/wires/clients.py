"""Routes a client's wires and faulty links together, so that none hides the tip of another."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import permutations

from raft.core.messages import ServerId
from raftviz.picture.cells.frame import ClientWires, Frame
from raftviz.picture.cells.wires.paths import Pair
from raftviz.picture.cells.wires.routes import ClientRoutes, wiring
from raftviz.picture.content.link_faults import client_faults_of


def routes_of_client(client: ClientWires, frame: Frame) -> ClientRoutes:
    """Return a client's routes. A wire and a faulty link to the same server share one.

    Faulty links come first, and then the older wires, so that a new request moves neither.
    """
    faulty = (fault.src or fault.dst for fault in client_faults_of(frame.view))
    asked = (wire.server for wire in reversed(client.wires))
    servers = dict.fromkeys((*faulty, *asked))
    watched = _watched_links(frame, servers) if servers else ()
    return wiring(frame.seating).client_routes(client.region, servers, watched)


def _watched_links(frame: Frame, asked: Iterable[ServerId]) -> Iterator[Pair]:
    """Yield the links whose messages a step or a caption is likely to be about.

    Those are the subject's, the links that hold a message, and the leader's to the ``asked``
    servers.
    """
    view = frame.view
    if frame.lesson.subject.messages and frame.seating.has_wires:
        links = permutations(frame.seating.cards, 2)
        yield from (link for link in links if frame.lesson.subject.has_link(*link))
    yield from ((flight.src, flight.dst) for flight in view.flights.values() if flight.held)
    if view.leader is not None:
        yield from ((view.leader, server) for server in asked)
