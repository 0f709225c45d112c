"""Moves the cards to their new seats when the network splits or heals, or a server is added."""

from __future__ import annotations

from collections.abc import Mapping

from textual.geometry import Region

from raft.core.messages import ServerId
from raftviz.picture.cells.seats import Seating

GLIDE_SECONDS = 0.4
"""The duration of a glide, in real time."""


class Glide:
    """The places of the cards, which lag behind a change of seats."""

    def __init__(self) -> None:
        self.places: Mapping[ServerId, Region] = {}
        """Where each card is now."""
        self._seating: Seating | None = None
        """The seats at the last call of ``advance``."""
        self._origins: Mapping[ServerId, Region] = {}
        """Where the cards were when the glide began. It is empty while they rest."""
        self._began = 0.0
        """The real time at which the glide began."""

    @property
    def is_moving(self) -> bool:
        """Whether the cards are still on their way to their seats."""
        return bool(self._origins)

    def advance(self, seating: Seating, now: float | None) -> None:
        """Move the cards towards ``seating``. If the real time ``now`` is None, they jump there.

        A glide is the animated move from the old seats to the new. It starts when the network
        splits or heals, or the set of servers changes, but not when the panel is resized.
        """
        if self._seating is not None and seating.groups != self._seating.groups:
            self._origins = self.places
            self._began = now or 0.0
        self._seating = seating
        elapsed = 1.0 if now is None else (now - self._began) / GLIDE_SECONDS
        if elapsed >= 1:
            self._origins = {}
        if not self._origins:
            self.places = seating.cards
            return
        share = _smoothstep(elapsed)
        self.places = {
            server: _between(self._origins.get(server, seat), seat, share)
            for server, seat in seating.cards.items()
        }


def _smoothstep(share: float) -> float:
    """Map a share of the time to a share of the way, so that a card starts and stops gently."""
    return share * share * (3 - 2 * share)


def _between(origin: Region, seat: Region, share: float) -> Region:
    """Return a region of the size of ``seat``, at ``share`` of the way from ``origin`` to it."""
    x = round(origin.x + (seat.x - origin.x) * share)
    y = round(origin.y + (seat.y - origin.y) * share)
    return Region(x, y, seat.width, seat.height)
