"""Folds a lab's events, and says at any moment whether its cluster is stalled."""

from __future__ import annotations

from typing import TYPE_CHECKING

from raftviz.diagnosis.stalls.record import LivenessRecord
from raftviz.diagnosis.stalls.stall import ClusterStall
from raftviz.diagnosis.stalls.symptoms import symptoms
from raftviz.model.events import Event, LabStarted
from raftviz.model.view import ClusterView

if TYPE_CHECKING:
    from raftviz.diagnosis.liveness_bugs.activity import Activity
    from raftviz.diagnosis.stalls.examiner import StallExaminer


class StallDetector:
    """Watches one lab's progress. Call ``apply`` before the view applies each event.

    The modules that explain a stall are imported at the first symptom, so a viewer starts sooner.
    """

    def __init__(self) -> None:
        self._reset(0.0)

    def _reset(self, now: float) -> None:
        self._record = LivenessRecord(now)
        self._examiner: StallExaminer | None = None
        self._activity: Activity | None = None
        """The record that explains a Maelstrom program's own mistakes."""

    def apply(self, event: Event, view: ClusterView) -> None:
        """Record the next event. ``LabStarted`` resets the detector."""
        if type(event.what) is LabStarted:
            self._reset(event.virtual_time)
            if event.what.maelstrom:
                from raftviz.diagnosis.liveness_bugs.activity import Activity

                self._activity = Activity(view)
            return
        self._record.apply(event, view)
        if self._activity is not None:
            self._activity.apply(event, view)

    def stall(self, view: ClusterView, now: float) -> ClusterStall | None:
        """Return the stall at the simulated time ``now``; None if there is none."""
        record = self._record
        record.settle(view)
        found = list(symptoms(record, view, now))
        if not found:
            self._examiner = None
            return None
        if self._examiner is None:
            from raftviz.diagnosis.stalls.examiner import StallExaminer

            self._examiner = StallExaminer(record, self._activity)
        if self._activity is not None:
            self._activity.settle(view)
        return self._examiner.stall(found, view, now)
