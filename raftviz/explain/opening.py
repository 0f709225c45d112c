"""The opening: while the invitation introduces the timers, they run down more slowly."""

from __future__ import annotations

from raftviz.explain.reading import ReadingPacer
from raftviz.model.pace import INSTANT, Guidance, Pace
from raftviz.model.view import ClusterView

OPENING_READING = 4.5
"""The real seconds in which a newcomer reads what the timers are, before any can run out."""


class OpeningPacer(ReadingPacer):
    """A ``ReadingPacer`` that also leaves time to read the invitation's introduction."""

    def pace(self, view: ClusterView, now: float, *, is_scripted: bool = False) -> Pace:
        pace = super().pace(view, now, is_scripted=is_scripted)
        earliest_timeout = view.settings.election_timeout_min
        has_user_acted = self._begun is not None
        is_opening = not (view.term or has_user_acted) and now < earliest_timeout - INSTANT
        if is_opening and self.guidance is Guidance.INVITATION:
            rate = min(pace.rate, earliest_timeout / OPENING_READING)
            return Pace(rate, pace.phase, min(pace.until, earliest_timeout))
        return pace
