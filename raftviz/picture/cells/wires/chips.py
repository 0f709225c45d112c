"""Places chips (labels) on their wires, so that none covers a card, a label or another chip.

A chip moves through the spots of its route at which it fits. If its spot is taken, it slides
sideways while it still touches its wire, then moves a little along the wire, then passes beside the
wire, then takes a shorter label, and last takes any free spot. Chips in adjacent rows would merge
into one shape, so a nearby spot with a free row above and below is preferred.

A message's chip has its own arrow, because a request and a reply may share a wire. The label of
a fault or a loss has no arrow, so it keeps off other wires, which would seem to own it. No
chip touches the tip of a client's wire, and only that wire's own label stands on it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import lru_cache
from itertools import product
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.picture.cells.wires.geometry import RIGHT, Cell
from raftviz.picture.cells.wires.routes import HEADS, Route, Wiring
from raftviz.picture.cells.wires.spots import Spot, own_spots, passing_spots, spots_on
from raftviz.style.widths import width_of

NUDGE = 16
"""How far a chip moves along its wire, in columns, before it takes a shorter label instead."""
SPACING = 7
"""How far a chip moves along its wire, in columns, to keep a row between itself and another."""
MAX_BRIEF_LABEL = len("AppendEntries")
"""Labels of several words that are longer than this are used only where there is ample room."""
AMPLE_CLEAR_SHARE = 0.6
"""With ample room, a label covers no other wire along at least this fraction of its route."""
AMPLE_WIDTH_SHARE = 0.3
"""With ample room, a label takes at most this fraction of the panel's width."""
ARROW_SLOT = "►"
"""Stands for a message's arrow in its chip's text until the chip's place is known."""


class Place(NamedTuple):
    """A placed chip, whose left edge is at (x, y)."""

    x: int
    y: int
    text: str
    """The label with its padding and arrow."""
    step: int
    """The index of the route's cell at which the chip stands."""

    def contains(self, x: int, y: int) -> bool:
        """Return whether a cell is under the chip."""
        return y == self.y and self.x <= x < self.x + width_of(self.text)

    def touches(self, x: int, y: int) -> bool:
        """Return whether a cell is under the chip or next to it, also diagonally."""
        return abs(y - self.y) <= 1 and self.x - 1 <= x <= self.x + width_of(self.text)


class _Form(NamedTuple):
    """One text of a chip, and the spots on its route at which that text fits."""

    text: str
    spots: tuple[Spot, ...]
    may_pass: bool = True
    """Whether the chip may stand beside its wire if those spots are taken."""
    crossings: int = 0
    """The other wires that a label without an arrow covers in each of those spots."""


class Placer:
    """The cells that the chips of one frame have taken. Earlier chips get the better places."""

    def __init__(self, wiring: Wiring) -> None:
        self._wiring = wiring
        self._taken = [0] * wiring.seating.size.height
        """For each row, a bit mask in which bit ``x`` is set if the column ``x`` is taken."""
        self._avoided = [0] * wiring.seating.size.height
        """The same for the cells that a chip may touch, but not cover."""
        self.allows_passing = True
        """Whether chips may stand beside their wires, which an overfull picture makes ambiguous."""

    def reserve(self, x: int, y: int, width: int = 1) -> None:
        """Keep later chips off the ``width`` cells from (x, y)."""
        self._taken[y] |= _mask(width) << x

    def avoid_touching(self, x: int, y: int) -> None:
        """Keep later chips from touching a cell, also from above and below."""
        rows = range(max(y - 1, 0), min(y + 2, len(self._avoided)))
        self.avoid(product(range(max(x - 1, 0), x + 2), rows))

    def avoid(self, cells: Iterable[Cell]) -> None:
        """Keep later chips from covering some cells."""
        for x, y in cells:
            self._avoided[y] |= 1 << x

    def is_free(self, x: int, y: int) -> bool:
        """Return whether no chip has taken a cell."""
        return not self._taken[y] & (1 << x)

    @contextmanager
    def sparing(self, cells: Iterable[Cell]) -> Iterator[None]:
        """Keep chips off some cells, but only those that are placed meanwhile."""
        spared = [cell for cell in cells if self.is_free(*cell)]
        for x, y in spared:
            self.reserve(x, y)
        yield
        for x, y in spared:
            self._taken[y] &= ~(1 << x)

    def place(
        self,
        route: Route,
        hub: ServerId,
        labels: tuple[str, ...],
        share: float,
        named: tuple[str, ...] = (),
    ) -> Place | None:
        """Place a fault's or a loss's label about ``share`` along a route, if there is room.

        ``labels`` are its forms, longest first. The chip leans away from the other wires of the
        server ``hub``, which are likely to carry chips at the same time. The ``named`` forms say
        which link they mean, so they may lie along another wire.
        """
        forms = _unambiguous_forms(self._wiring, route, hub, labels, named)
        return self._place(route, forms, share)

    def place_message(
        self, route: Route, hub: ServerId, labels: tuple[str, ...], share: float
    ) -> Place | None:
        """Place a chip like ``place``, with an arrow that points where its wire leaves it.

        Without ``labels``, the chip is only that arrow.
        """
        forms = _message_forms(self._wiring, route, hub, labels)
        place = self._place(route, forms, share)
        return _with_arrow(place, route) if place else None

    def _place(self, route: Route, forms: Sequence[_Form], share: float) -> Place | None:
        """Reserve a place for the first of ``forms`` that fits near ``share`` of a route's length.

        If none does, accept any free spot of the route. Return None if there is none.
        """
        for may_go_far in (False, True):
            for form in forms:
                text = form.text
                width = width_of(text)
                ideal = round(share * (len(form.spots) - 1))
                reach = len(form.spots) if may_go_far else NUDGE
                for spot, margin in self._attempts(route, form, ideal, reach, width):
                    x = self._free_column(spot, width, margin)
                    if x is not None:
                        self.reserve(x, spot.y, width)
                        return Place(x, spot.y, text, spot.step)
        return None

    def _attempts(
        self, route: Route, form: _Form, ideal: int, reach: int, width: int
    ) -> Iterator[tuple[Spot, int]]:
        """Yield the spots to try, best first, each with the free rows to demand above and below.

        A spot is a place for a label on its wire. Labels in adjacent rows would seem to merge, so
        spots with free rows come first, and those beside the wire last. ``ideal`` is the index of
        the best spot, and ``reach`` limits the distance from it.
        """
        for spot in _nearest_first(form.spots, ideal, SPACING):
            yield spot, 1
        for spot in _nearest_first(form.spots, ideal, reach):
            yield spot, 0
        x, y = route.cells[form.spots[ideal].step]
        is_hidden = self._avoided[y] & (1 << x)  # beside it, the chip would seem to be a client's
        if form.may_pass and self.allows_passing and not is_hidden:
            for spot in passing_spots(self._wiring, route, form.spots[ideal], width):
                yield spot, 0

    def _free_column(self, spot: Spot, width: int, margin: int) -> int | None:
        """Return the left edge nearest to a spot's best at which a chip touches no other, or None.

        A chip is a label on a wire. Its spot lets it slide from ``leftmost`` to ``rightmost``, and
        ``_taken`` has a bit mask of the used columns of each row. The chip needs a free column on
        either side, and ``margin`` free rows above and below.
        """
        taken = 0
        for row in self._taken[max(spot.y - margin, 0) : spot.y + margin + 1]:
            taken |= row
        too_close = taken | (taken << 1) | (taken >> 1) | self._avoided[spot.y]
        if not too_close:
            return spot.x
        chip = _mask(width)
        free = (x for x in range(spot.leftmost, spot.rightmost + 1) if not too_close & (chip << x))
        return min(free, key=lambda x: abs(x - spot.x), default=None)


def _mask(width: int) -> int:
    """Return a bit mask whose lowest ``width`` bits are set."""
    return (1 << width) - 1


def _nearest_first(spots: Sequence[Spot], ideal: int, reach: int) -> Iterator[Spot]:
    """Yield the spots fewer than ``reach`` positions from ``spots[ideal]``, nearest first."""
    yield spots[ideal]
    for distance in range(1, reach):
        for index in (ideal - distance, ideal + distance):
            if 0 <= index < len(spots):
                yield spots[index]


def _with_arrow(place: Place, route: Route) -> Place:
    """Replace a chip's ``ARROW_SLOT`` with the direction in which its route leaves the chip.

    An arrow to the right moves to the chip's right end; any other stays at the left.
    """
    step = place.step + 1
    while step < len(route.cells) and place.contains(*route.cells[step]):
        step += 1
    arrow = route.arrow(step)
    padding, _, label = place.text.partition(ARROW_SLOT)
    if arrow == HEADS[RIGHT]:
        return place._replace(text=label + arrow + padding)
    return place._replace(text=padding + arrow + label)


@lru_cache(maxsize=1024)
def _message_forms(
    wiring: Wiring, route: Route, hub: ServerId, labels: tuple[str, ...]
) -> tuple[_Form, ...]:
    """Return the forms of a message's chip, best first.

    The shortest label, or a bare arrow, says too little to be understood away from its wire.
    """
    longer = tuple(text for label in labels[:-1] for text in _with_arrow_slot(label))
    shortest: tuple[str, ...] = (f" {ARROW_SLOT} ", ARROW_SLOT)
    if labels:
        shortest = (*_with_arrow_slot(labels[-1]), ARROW_SLOT + labels[-1])
    return (
        *_usable_forms(wiring, route, hub, longer),
        *(form._replace(may_pass=False) for form in _usable_forms(wiring, route, hub, shortest)),
    )


@lru_cache(maxsize=1024)
def has_room(wiring: Wiring, route: Route, hub: ServerId, label: str) -> bool:
    """Return whether a message's label fits a route that has no other chips."""
    return bool(_usable_forms(wiring, route, hub, _with_arrow_slot(label)))


def _with_arrow_slot(label: str) -> tuple[str, str]:
    """Return the roomy and the tight text of a message's chip."""
    return f" {ARROW_SLOT} {label} ", f"{ARROW_SLOT}{label} "


def _usable_forms(
    wiring: Wiring, route: Route, hub: ServerId, texts: tuple[str, ...]
) -> tuple[_Form, ...]:
    """Return those texts of a message's label that fit a route, with the spots where they fit.

    A long text of several words needs ample room. It is left out if it is wide for the panel, or if
    along much of the route it would not fit or would cover another of server ``hub``'s wires.
    """
    widest_detailed = wiring.seating.size.width * AMPLE_WIDTH_SHARE
    forms = []
    for text in texts:
        spots, clear_share = spots_on(wiring, route, hub, width_of(text))
        label_width = width_of(text.removeprefix(ARROW_SLOT).strip())
        is_brief = label_width <= MAX_BRIEF_LABEL or " " not in text.strip()
        has_ample_room = clear_share >= AMPLE_CLEAR_SHARE and label_width <= widest_detailed
        if spots and (is_brief or has_ample_room):
            forms.append(_Form(text, spots))
    return tuple(forms)


@lru_cache(maxsize=1024)
def _unambiguous_forms(
    wiring: Wiring, route: Route, hub: ServerId, labels: tuple[str, ...], named: tuple[str, ...]
) -> tuple[_Form, ...]:
    """Return the forms of a label without an arrow, best first. The last of ``labels`` is a sign.

    Only a form that names its link, and the bare sign as a last resort, may lie along another wire.
    A label that states a direction is shortened before it crosses one.
    """
    *words, sign = labels
    directed = [label for label in words if label in named]
    directed_forms = _forms_on_own_wire(wiring, route, hub, _padded(directed))
    return (
        *(form for form in directed_forms if not form.crossings),
        *_forms_on_own_wire(wiring, route, hub, _padded(words)),
        *_usable_forms(wiring, route, hub, _padded(named)),
        *_forms_on_own_wire(wiring, route, hub, (f" {sign} ", sign)),
        *_usable_forms(wiring, route, hub, (sign,)),
    )


def _padded(labels: Sequence[str]) -> tuple[str, ...]:
    return tuple(f" {label} " for label in labels)


def _forms_on_own_wire(
    wiring: Wiring, route: Route, hub: ServerId, texts: tuple[str, ...]
) -> tuple[_Form, ...]:
    """Return the usable forms with only those spots that lie along no other wire.

    Each text comes first with the spots in which it crosses the fewest wires.
    """
    forms = []
    for form in _usable_forms(wiring, route, hub, texts):
        by_crossings = own_spots(wiring, route, form.spots, width_of(form.text))
        for crossings, spots in sorted(by_crossings.items()):
            forms.append(_Form(form.text, tuple(spots), may_pass=False, crossings=crossings))
    return tuple(forms)
