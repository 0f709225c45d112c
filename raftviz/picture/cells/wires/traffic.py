"""Decides what the wires show in one frame. Every message in flight has a chip or is counted.

- In free play, a write travels as "[t1 x=1]", and mutes its leader's routine: the one exception.
- In slow motion each message is a chip that moves along its wire. A delivered one rests at its
  receiver for a moment, unless a later message uses the wire.
- Two candidates that ask at once have a wire each to every voter, and share the one between them.
  Where chips would collide, the subject goes first, heartbeats last, and otherwise the chip on the
  flatter wire, which has fewer rows to dodge to. Their requests name the sender: "S2:RequestVote".
- A broadcast's labels have only the details that fit all of its wires.
- In a crowd of several servers' RPCs, a broadcast is labelled once, on its longest wire. Its other
  chips are bare arrows. Refusals that would bury the requests are counted. A crowd of more than
  ``MAX_CHIPS`` keeps one chip for each sender.
- A vote or an ack names its sender, because its chip may pass another server's card: "S5:✓ vote".
- If more than ``MAX_CHIPS_PER_ROUTE`` messages go one way on a wire, as under load, those of one
  kind share the chip of the foremost: "AppendEntries +4".
- When messages are too fast to follow, nothing moves. Each wire in use stays lit, with one chip for
  its most important recent message. Under load, the counts give the messages per second.
- A message whose chip finds no room is counted: "+2 RequestVote".
- With animation off, chips stand half-way along their wires.
- A lost message lights its wire up to a red ×: at the boundary, the cut or the dead server.
- A client's wire lies above all others. A message whose tip it would hide ends just before it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import NamedTuple

from raft.core.events import Role
from raft.core.messages import ServerId
from raftviz.model.events import DropReason
from raftviz.model.journal import Flight
from raftviz.model.link_rules import CLIENT
from raftviz.model.text.messages import VOTE_REQUESTS, MessageKind, kind_of
from raftviz.model.view import ClusterView
from raftviz.picture.cells.clients import Wire
from raftviz.picture.cells.frame import Frame
from raftviz.picture.cells.wires.chips import Place, Placer, has_room
from raftviz.picture.cells.wires.clients import routes_of_client
from raftviz.picture.cells.wires.faults import ONE_WAY, fault_labels, faults_on_wires
from raftviz.picture.cells.wires.geometry import Cell
from raftviz.picture.cells.wires.paths import Pair
from raftviz.picture.cells.wires.routes import Route, wiring
from raftviz.picture.content.link_faults import LinkFault, client_faults_of
from raftviz.script.example import Example
from raftviz.viewer.messages import LINGER, Ended, Look, LookKind
from raftviz.viewer.motion import HALF_WAY

MAX_CHIPS_PER_ROUTE = 2
"""The most messages on one route that each get a chip of their own."""
MAX_CHIPS = 20
"""The most chips in one picture. More could not be read, and are counted."""
READABLE_SECONDS = 0.25
"""The real seconds that a message must travel to get a moving chip at any speed."""
ALL_THE_WAY = 1.0
"""The receiver's end of a route, as a fraction of its length from the sender."""
VOTES = MessageKind.VOTE_GRANTED, MessageKind.PRE_VOTE_GRANTED
LOSS_MARK = "×"
"""On a wire, this sign alone always means a loss, never a refusal."""


class Sighting(NamedTuple):
    """A message with its look: the label and the colour of its chip."""

    flight: Flight
    look: Look


class Chip(NamedTuple):
    """A message on its wire. ``place`` is None if there was no room for its label."""

    flight: Flight
    look: Look
    route: Route
    place: Place | None
    lit: int
    """The number of cells, from the sender, in which the wire is bright."""
    stands_for: tuple[Flight, ...] = ()
    """The messages in flight that the chip represents."""


class LostMessage(NamedTuple):
    """A lost message, whose wire ends at the cell ``step`` of its route."""

    flight: Flight
    look: Look
    route: Route
    step: int
    mark: Place | None
    """The ×. None if another label already stands at that cell."""


class BrokenWire(NamedTuple):
    """A faulty link, with its wire and the place of its label."""

    fault: LinkFault
    route: Route
    place: Place


@dataclass(slots=True)
class Traffic:
    """What one frame draws on the wires, and what it can only count."""

    chips: list[Chip] = field(default_factory=list)
    losses: list[LostMessage] = field(default_factory=list)
    broken: list[BrokenWire] = field(default_factory=list)
    client_wires: list[tuple[Wire, Route]] = field(default_factory=list)
    """Each client's wires, the most important first."""
    client_cells: set[Cell] = field(default_factory=set)
    """The cells of those wires."""
    refusals: list[Place] = field(default_factory=list)
    """The labels on the clients' wires."""
    counted: list[Sighting] = field(default_factory=list)
    """The messages in flight that have no chip."""
    counted_losses: int = 0
    """The number of lost messages that have no wire."""
    counted_faults: list[LinkFault] = field(default_factory=list)
    """The faulty links that have no wire, or no room for a label on it."""
    general_faults: tuple[str, ...] = ()
    """The faults that most links share, such as "10% loss"."""

    def last_visible_step(self, route: Route) -> int:
        """Return the last step of a route that no client's wire hides; -1 if there is none."""
        step = route.last_step
        while step >= 0 and route.cells[step] in self.client_cells:
            step -= 1
        return step


class _Bundle(NamedTuple):
    """The messages on one route that share a chip. The chip shows the first of them."""

    route: Route
    sightings: list[Sighting]
    is_labelled: bool = True
    """False if the chip is a bare arrow, because another chip of its broadcast has the label."""

    @property
    def broadcast(self) -> tuple[ServerId, Look]:
        """What the bundles of a broadcast, and of its repetitions, have in common."""
        flight, look = self.sightings[0]
        return flight.src, look


@lru_cache(maxsize=1)
def traffic_of(frame: Frame) -> Traffic:
    """Return what a frame draws on the wires, and what it counts. Its layers share the result."""
    return _Planner(frame).plan()


class _Planner:
    """Fills in one frame's traffic."""

    def __init__(self, frame: Frame) -> None:
        self._frame = frame
        self._wiring = wiring(frame.seating)
        self._placer = Placer(self._wiring)
        self._traffic = Traffic()
        self._faults = faults_on_wires(frame.view, self._wiring)
        self._client_faults = tuple(client_faults_of(frame.view))
        self._faulty_links = (*self._faults.links, *self._client_faults)
        self._clients = [routes_of_client(client, frame) for client in frame.clients]
        self._has_rival_candidates = len(_campaigners(frame.view)) > 1
        self._has_details = frame.followable and not frame.view.load

    def plan(self) -> Traffic:
        """Place the labels by priority: faults, refusals, losses, then messages. Call this once.

        A message that is too fast to follow (fleeting) is counted. A wire without a moving label
        gets a resting one, for such a message or for one that was just delivered.
        """
        self._add_client_wires()
        self._add_faults()
        self._add_refusals()
        self._placer.avoid(self._traffic.client_cells)
        self._add_losses()
        moving, fleeting = self._in_flight()
        self._add_moving(moving)
        self._traffic.counted += fleeting
        if self._frame.seating.has_wires:
            self._add_resting(moving, fleeting)
        return self._traffic

    # --- Faulty links ------------------------------------------------------------------------

    def _add_faults(self) -> None:
        """Label each faulty link half-way along its wire, or count it if that is impossible."""
        self._traffic.general_faults = () if self._frame.conceals else self._faults.general
        links = self._faulty_links
        if not self._frame.seating.has_wires:
            self._traffic.counted_faults += links
            return
        one_way_cuts = [fault for fault in links if _is_one_way_cut(fault)]
        for fault in links:
            route = self._route_of(fault)
            place = None
            if route is not None:
                named = _named_labels(fault, self._frame.lesson.example)
                if len(one_way_cuts) > 1 and _is_one_way_cut(fault):
                    named = named[-1:]  # the form for which all of them have room
                unnamed = fault_labels(fault)
                labels = unnamed if fault.is_mutual else (*named, *unnamed)
                hub = fault.src or fault.dst
                with self._placer.sparing(self._other_client_links(route)):
                    place = self._placer.place(route, hub, labels, HALF_WAY, named)
            if route is not None and place is not None:
                self._traffic.broken.append(BrokenWire(fault, route, place))
            else:
                self._traffic.counted_faults.append(fault)

    def _other_client_links(self, route: Route) -> set[Cell]:
        """Return the cells of the clients' other links, which must not seem to own this label."""
        faulty = filter(None, map(self._route_of, self._client_faults))
        in_use = (link for _, link in self._traffic.client_wires)
        own = route.cells, route.cells[::-1]
        return {cell for link in (*faulty, *in_use) if link.cells not in own for cell in link.cells}

    def _route_of(self, fault: LinkFault) -> Route | None:
        """Return the wire of a faulty link. A client's link needs a client on the server's side."""
        if not fault.is_of_client:
            return self._wiring.route(fault.src, fault.dst)
        server = fault.src or fault.dst
        routes = (client.of(server, is_reply=fault.dst == CLIENT) for client in self._clients)
        return next(filter(None, routes), None)

    # --- Clients -----------------------------------------------------------------------------

    def _add_client_wires(self) -> None:
        for client, routes in zip(self._frame.clients, self._clients, strict=True):
            for wire in client.wires:
                if route := routes.of(wire.server, is_reply=wire.is_reply):
                    self._traffic.client_wires.append((wire, route))
                    self._traffic.client_cells.update(route.cells)
                    self._placer.avoid_touching(*route.cells[-1])

    def _add_refusals(self) -> None:
        """Label the redirects and the other refusals on the clients' wires, where there is room."""
        for wire, route in self._traffic.client_wires:
            if not wire.refusal:
                continue
            with self._placer.sparing(self._other_client_links(route)):
                place = self._placer.place_message(route, wire.server, wire.refusal, HALF_WAY)
            if place is not None:
                self._traffic.refusals.append(place)

    # --- Lost messages -----------------------------------------------------------------------

    def _add_losses(self) -> None:
        """Show the latest message that was lost on each route, and count those without a route.

        A candidate's request to a dead voter is never sent, but is shown as lost too.
        """
        latest: dict[Route, Ended] = {}
        for ended in self._frame.traffic.ended:
            if ended.dropped is None:
                continue
            if route := self._wiring.route(ended.flight.src, ended.flight.dst):
                latest[route] = ended
            else:
                self._traffic.counted_losses += 1
        for ended in _unsent_vote_requests(self._frame):
            if route := self._wiring.route(ended.flight.src, ended.flight.dst):
                latest.setdefault(route, ended)
        for route, ended in latest.items():
            self._traffic.losses.append(self._place_loss(route, ended))

    def _place_loss(self, route: Route, ended: Ended) -> LostMessage:
        """Decide where on its route a lost message ends, and reserve the cells of its ×.

        A message to a dead server or across a boundary reaches the route's end. Any other ends at
        the label of a blocked link, or else where it was lost if there is room for a mark.
        """
        flight = ended.flight
        look = self._frame.worded(flight, ended.look)
        is_across = self._wiring.is_across(flight.src, flight.dst)
        if not is_across and ended.dropped is not DropReason.SERVER_DOWN:
            step = self._step_of_blockage(route, flight)
            if step is not None:
                return LostMessage(flight, look, route, step, mark=None)
            name = look.name.lstrip("✓× ")  # a reply's own mark would contradict that of the loss
            labels = (f"× {name} lost", "× lost", LOSS_MARK)
            share = ended.share or HALF_WAY  # a message may be dropped as it is sent
            mark = self._placer.place(route, flight.src, labels, share)
            if mark is not None:
                return LostMessage(flight, look, route, mark.step, mark)
        step = self._traffic.last_visible_step(route)
        if step < 0:
            return LostMessage(flight, look, route, step=0, mark=None)
        x, y = route.cells[step]
        mark = Place(x, y, LOSS_MARK, step) if self._placer.is_free(x, y) else None
        self._placer.reserve(x, y)
        return LostMessage(flight, look, route, step, mark)

    def _step_of_blockage(self, route: Route, flight: Flight) -> int | None:
        """Return where the label of a message's blocked link stands, or None if there is none.

        The result is an index into the route's cells. The lost message's wire ends there.
        """
        for broken in self._traffic.broken:
            fault = broken.fault
            if fault.is_blocked and {fault.src, fault.dst} == {flight.src, flight.dst}:
                if broken.route is route:
                    return broken.place.step
                return route.last_step - broken.place.step  # the label is on the opposite route
        return None

    # --- Messages in flight ------------------------------------------------------------------

    def _in_flight(self) -> tuple[list[Sighting], list[Sighting]]:
        """Return the messages that are slow enough for a moving chip, and the fleeting others."""
        frame = self._frame
        moving: list[Sighting] = []
        fleeting: list[Sighting] = []
        for flight in filter(frame.shows, frame.view.flights.values()):
            look = frame.worded(flight, frame.traffic.look(flight, frame.view))
            if frame.mutes(look):
                continue
            travel_time = flight.due - flight.sent
            if frame.followable or flight.held or travel_time >= READABLE_SECONDS * frame.rate:
                moving.append(Sighting(flight, look))
            else:
                fleeting.append(Sighting(flight, look))
        return moving, fleeting

    def _add_moving(self, moving: list[Sighting]) -> None:
        """Give the messages up to ``MAX_CHIPS`` chips. Count the rest, and any without a wire.

        A chip is a label that moves along a wire. Messages that share one form a bundle. Counted
        messages appear only as a number beside the picture.
        """
        by_route: dict[Route, list[Sighting]] = defaultdict(list)
        surplus = self._surplus_refusals(moving)
        for sighting in moving:
            route = self._wiring.route(sighting.flight.src, sighting.flight.dst)
            if route and sighting.flight.message_id not in surplus:
                by_route[route].append(sighting)
            else:
                self._traffic.counted.append(sighting)
        bundles: list[_Bundle] = []
        for route, sightings in by_route.items():
            bundles += _bundles(route, sightings)
        bundles.sort(key=self._placing_order)
        is_overfull = len(bundles) > MAX_CHIPS
        self._placer.allows_passing = not is_overfull
        if self._is_crowd(moving):
            thin_out = self._one_per_sender if is_overfull else self._with_one_label_per_broadcast
            bundles = thin_out(bundles)
        drawn = bundles[:MAX_CHIPS]
        for bundle in drawn:
            self._add_moving_chip(self._with_common_details(bundle, drawn))
        for bundle in bundles[MAX_CHIPS:]:
            self._traffic.counted += bundle.sightings

    def _is_crowd(self, moving: list[Sighting]) -> bool:
        """Return whether several servers have RPCs under way, more than make up one broadcast."""
        callers = {look.caller(flight.message) for flight, look in moving}
        return len(callers) > 1 and len(moving) >= len(self._frame.view.servers)

    def _surplus_refusals(self, moving: list[Sighting]) -> set[int]:
        """Return the ids of the refusals among requests, if they outnumber one broadcast."""
        refusals = {
            flight.message_id
            for flight, look in moving
            if look.kind is LookKind.REFUSAL and not self._stands_out(flight)
        }
        has_requests = any(look.is_request for _, look in moving)
        are_many = len(refusals) >= len(self._frame.view.servers)
        return refusals if has_requests and are_many else set()

    def _stands_out(self, flight: Flight) -> bool:
        """Return whether a message is held or highlighted, and so keeps its label in a crowd."""
        return flight.held or self._frame.lesson.subject.has_message(flight.message)

    def _with_common_details(self, bundle: _Bundle, drawn: list[_Bundle]) -> _Bundle:
        """Return a request's bundle with only the details that fit all wires of its broadcast."""
        if not self._has_details or not self._may_share_label(bundle):
            return bundle
        flight, look = bundle.sightings[0]
        alike = [peer for peer in drawn if peer.is_labelled and peer.broadcast == bundle.broadcast]
        detailed = tuple(
            label
            for label in look.detailed
            if all(has_room(self._wiring, peer.route, flight.src, label) for peer in alike)
        )
        return bundle._replace(sightings=[Sighting(flight, replace(look, detailed=detailed))])

    def _one_per_sender(self, bundles: list[_Bundle]) -> list[_Bundle]:
        """Return each sender's first bundle, and those that stand out. Count the others."""
        kept: list[_Bundle] = []
        senders: set[ServerId] = set()
        for bundle in bundles:
            flight = bundle.sightings[0].flight
            if flight.src not in senders or self._stands_out(flight):
                senders.add(flight.src)
                kept.append(bundle)
            else:
                self._traffic.counted += bundle.sightings
        return kept

    def _with_one_label_per_broadcast(self, bundles: list[_Bundle]) -> list[_Bundle]:
        """Return the bundles, with each broadcast's label only on the longest of its wires."""
        broadcasts: dict[tuple[ServerId, Look], list[_Bundle]] = defaultdict(list)
        for bundle in filter(self._may_share_label, bundles):
            broadcasts[bundle.broadcast].append(bundle)
        bare: list[_Bundle] = []
        for alike in broadcasts.values():
            longest = max(alike, key=lambda bundle: len(bundle.route.cells))
            bare += (bundle for bundle in alike if bundle is not longest)
        return [bundle._replace(is_labelled=bundle not in bare) for bundle in bundles]

    def _may_share_label(self, bundle: _Bundle) -> bool:
        """Return whether a bundle is a single request that is neither held nor highlighted."""
        (flight, look), *others = bundle.sightings
        return look.is_request and not (others or self._stands_out(flight))

    def _placing_order(self, bundle: _Bundle) -> tuple[bool, bool, int]:
        """Return a sort key for placing labels on wires; earlier ones get the better places.

        Highlighted messages (the subject) go first, and heartbeats and routine replies last.
        Otherwise flatter wires go first, because their labels have fewer rows to dodge to.
        """
        flight, look = bundle.sightings[0]
        is_subject = self._frame.lesson.subject.has_message(flight.message)
        return not is_subject, look.is_routine, len(bundle.route.vertical_cells)

    def _add_moving_chip(self, bundle: _Bundle) -> None:
        """Place a bundle's chip as far along its route as its first message has travelled.

        A bundle is the messages on one route that share a chip (a label). If there is no room, the
        wire is lit that far all the same, and the messages are counted.
        """
        frame = self._frame
        route, sightings, is_labelled = bundle
        flight, look = sightings[0]
        share = frame.pull.drawn_share(flight, frame.virtual, animated=frame.animated)
        labels = self._bundle_labels(sightings) if is_labelled else ()
        place = self._placer.place_message(route, look.caller(flight.message), labels, share)
        if place is None:
            self._traffic.counted += sightings
            chip = Chip(flight, look, route, place=None, lit=round(share * route.last_step))
        else:
            flights = tuple(sighting.flight for sighting in sightings)
            chip = Chip(flight, look, route, place, lit=place.step, stands_for=flights)
        self._traffic.chips.append(chip)

    def _bundle_labels(self, sightings: list[Sighting]) -> tuple[str, ...]:
        """Return the forms of the label of a moving chip for these messages, longest first."""
        flight, look = sightings[0]
        others = len(sightings) - 1
        if others:
            labels = tuple(f"{label} +{others}" for label in _unlike_a_loss(look.brief))
        else:
            labels = self._labels(flight, look)
        if flight.held:
            explained = [f"■ held {label}" for label in labels[:-1]]
            marked = [f"■ {label}" for label in labels]
            return (*explained, *marked)
        if look.is_copy:
            return (*(f"{label} copy" for label in labels), "copy")
        return labels

    def _labels(self, flight: Flight, look: Look) -> tuple[str, ...]:
        """Return the forms of one message's label, longest first.

        Under load or at speed, details cannot be read. Votes name their sender, and so do the
        requests of rival candidates.
        """
        labels = _unlike_a_loss(look.labels if self._has_details else look.brief)
        is_vote = kind_of(flight.message) in VOTES
        is_ack = look.brief == look.of_write and not look.is_request
        if is_vote or is_ack or (self._has_rival_candidates and _asks_for_vote(flight)):
            labels = (*(f"S{flight.src}:{label}" for label in labels), labels[-1])
        example = self._frame.lesson.example
        return tuple(map(example.relabel, labels)) if example.labels else labels

    # --- Messages that have just arrived -----------------------------------------------------

    def _add_resting(self, moving: list[Sighting], fleeting: list[Sighting]) -> None:
        """Give each wire without a moving label a still one, for a message that it just carried.

        ``fleeting`` messages are in flight, but too fast for a moving label. When time runs too
        fast to follow messages, a held one does not keep the others off its wire.
        """
        followable = self._frame.followable
        busy = {_pair(flight) for flight, _ in moving if followable or not flight.held}
        recent = self._recent_messages(fleeting)
        idle_pairs = sorted(recent.keys() - busy)
        chips_left = max(MAX_CHIPS - len(self._traffic.chips), 0)
        for pair in idle_pairs[:chips_left]:
            self._add_resting_chip(recent[pair])

    def _recent_messages(self, fleeting: list[Sighting]) -> dict[Pair, Sighting]:
        """Return, for each pair of servers, one message that was just delivered or is ``fleeting``.

        A fleeting message is in flight, but too fast for a moving label. In slow motion it is the
        latest. At speed it is the latest of the most important kind.
        """
        frame = self._frame
        delivered = [
            Sighting(ended.flight, frame.worded(ended.flight, ended.look))
            for ended in frame.traffic.ended
            if ended.dropped is None and not frame.has_clear_wires
            if not frame.mutes(ended.look)
        ]
        chosen: dict[Pair, Sighting] = {}
        for sighting in delivered + fleeting:
            pair = _pair(sighting.flight)
            earlier = chosen.get(pair)
            if earlier is None or frame.followable or sighting.look.kind >= earlier.look.kind:
                chosen[pair] = sighting
        return chosen

    def _add_resting_chip(self, sighting: Sighting) -> None:
        """Light a message's whole wire, if it has one that reaches the receiver.

        The chip rests at the receiver in animated slow motion, and otherwise half-way.
        """
        flight, look = sighting
        route = self._wiring.route(flight.src, flight.dst)
        if route is None or self._wiring.is_across(flight.src, flight.dst):
            return
        labels = self._labels(flight, look)
        share = ALL_THE_WAY if self._frame.followable and self._frame.animated else HALF_WAY
        place = self._placer.place_message(route, look.caller(flight.message), labels, share)
        self._traffic.chips.append(Chip(flight, look, route, place, lit=len(route.cells)))


def _unlike_a_loss(labels: tuple[str, ...]) -> tuple[str, ...]:
    """Return the forms of a message's label, without the bare sign of a refusal."""
    name, *shorter = labels
    return name, *(label for label in shorter if label != LOSS_MARK)


def _is_one_way_cut(fault: LinkFault) -> bool:
    return fault.is_cut and not fault.is_mutual


def _named_labels(fault: LinkFault, example: Example) -> tuple[str, ...]:
    """Return the forms of a fault's label that name its link, longest first.

    Only a cut is understood from its sign alone, as in "× S1►S2".
    """
    labels = fault_labels(fault) if fault.is_cut else fault_labels(fault)[:-1]
    return tuple(example.relabel(f"{label} {fault.link_name(ONE_WAY)}") for label in labels)


def _bundles(route: Route, sightings: list[Sighting]) -> list[_Bundle]:
    """Group the messages on a route into chips: one each or, in a crowd, one for each kind.

    Held messages never share a chip with moving ones.
    """
    if len(sightings) <= MAX_CHIPS_PER_ROUTE:
        return [_Bundle(route, [sighting]) for sighting in sightings]
    by_kind: dict[tuple[str, bool], list[Sighting]] = defaultdict(list)
    for sighting in sightings:
        by_kind[sighting.look.name, sighting.flight.held].append(sighting)
    return [_Bundle(route, alike) for alike in by_kind.values()]


def _unsent_vote_requests(frame: Frame) -> Iterator[Ended]:
    """Yield a lost request for each dead voter of each candidate that has requests in flight.

    A candidate asks every voter, but without a connection no event reports the request.
    """
    view = frame.view
    requests = {flight.src: flight for flight in view.flights.values() if _asks_for_vote(flight)}
    for candidate in sorted(requests.keys() & view.servers.keys()):
        request = requests[candidate]
        for voter in _dead_voters(view, candidate):
            yield Ended(
                flight=replace(request, message=replace(request.message, dst=voter)),
                look=frame.traffic.look(request, view),
                at=view.monotonic,
                dropped=DropReason.SERVER_DOWN,
                share=ALL_THE_WAY,
                afterglow=LINGER,
            )


def _dead_voters(view: ClusterView, candidate: ServerId) -> list[ServerId]:
    """Return the other voters in a candidate's configuration that are not alive, in order."""
    configuration = view.servers[candidate].configuration
    voters = {*configuration.voters, *configuration.outgoing} - {candidate}
    return sorted(
        voter for voter in voters & view.servers.keys() if not view.servers[voter].process.alive
    )


def _asks_for_vote(flight: Flight) -> bool:
    return kind_of(flight.message) in VOTE_REQUESTS


def _campaigners(view: ClusterView) -> set[ServerId]:
    """Return the candidates, and the servers whose requests for votes are still in flight."""
    candidates = {
        server.id
        for server in view.servers.values()
        if server.process.alive and server.role is Role.CANDIDATE
    }
    return candidates | {flight.src for flight in view.flights.values() if _asks_for_vote(flight)}


def _pair(flight: Flight) -> Pair:
    """Return a message's sender and receiver, the lower id first: the key of their wire."""
    return min(flight.src, flight.dst), max(flight.src, flight.dst)
