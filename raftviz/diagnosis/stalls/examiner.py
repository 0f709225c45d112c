"""Decides whether symptoms amount to a stall, and which cause is established well enough."""

from __future__ import annotations

import math

from raft.printable import printable
from raftviz.diagnosis.liveness_bugs.activity import Activity
from raftviz.diagnosis.liveness_bugs.advice import ADVICE
from raftviz.diagnosis.liveness_bugs.watch import liveness_bugs
from raftviz.diagnosis.stalls.causes import Attribution, CauseSearch
from raftviz.diagnosis.stalls.evidence import observations
from raftviz.diagnosis.stalls.record import LivenessRecord
from raftviz.diagnosis.stalls.stall import ClusterStall, StallCause, StallFactor, StallKind
from raftviz.diagnosis.stalls.symptoms import Persistence, Symptom, headline
from raftviz.diagnosis.stalls.wording import MAX_TEXT
from raftviz.model.view import ClusterView

RECOVERY_TIMEOUTS = 3
"""The election timeouts for which a cluster may still suffer from a fault that was removed."""
SMALL_CLUSTER = 7
DRIFT = 0.3
"""The share by which a measured time may change before the cause is reworded."""


class StallExaminer:
    """Examines the symptoms of one troubled period, again and again."""

    def __init__(self, record: LivenessRecord, activity: Activity | None) -> None:
        self._record = record
        self._activity = activity
        self._stall: ClusterStall | None = None
        self._inputs: object = None
        """What ``_stall`` was derived from."""
        self._examined_at = -math.inf
        self._attributions: dict[StallKind, Attribution | None] = {}
        """What the latest examination of each kind of stall has found."""
        self._reported_term = 0
        self._reported_at = -math.inf

    def stall(self, symptoms: list[Symptom], view: ClusterView, now: float) -> ClusterStall | None:
        """Return the first stall with a cause, or else the first stall.

        The result is reused for half an election timeout, unless a fault or the leader changes.
        A large cluster keeps it for longer, because its examination costs more.
        Only the headline and the observations are renewed in between.
        """
        size = max(len(view.servers) / SMALL_CLUSTER, 1)
        period = 2 * now // (size * self._record.timeouts(view).longest)
        inputs = symptoms, self._record.revision, period
        if inputs != self._inputs:
            stalls = filter(None, [self._examine(symptom, view, now) for symptom in symptoms])
            self._stall = min(stalls, key=lambda stall: stall.cause is None, default=None)
            self._inputs, self._examined_at = inputs, now
            self._reported_at = now
        elif self._stall is not None and self._is_report_outdated(view, now):
            [symptom] = [symptom for symptom in symptoms if symptom.kind is self._stall.kind]
            self._stall = self._report(symptom, view, now)
            self._reported_at = now
        self._reported_term = view.term
        return self._stall

    def _is_report_outdated(self, view: ClusterView, now: float) -> bool:
        """Return whether the term has changed, or a clock that is slow enough to read."""
        is_clock_readable = view.clock.rate < 1
        return view.term != self._reported_term or (is_clock_readable and now != self._reported_at)

    def _steadied(self, found: Attribution, known: ClusterStall | None) -> Attribution:
        """Keep the words and remedies of a cause that still holds, so that they can be read."""
        if not (known and known.cause) or self._record.faults_changed_at >= self._examined_at:
            return found
        old, new = known.cause, found.cause
        if old.culprits != new.culprits:
            return found
        if old.seconds and new.seconds:
            is_same = math.isclose(old.seconds, new.seconds, rel_tol=DRIFT)
        else:
            is_same = old == new or known.kind is StallKind.CHANGING_LEADERS
        return found._replace(cause=old, remedies=known.remedies) if is_same else found

    def _examine(self, symptom: Symptom, view: ClusterView, now: float) -> ClusterStall | None:
        known = self._stall
        if known is not None and (known.kind, known.since) != (symptom.kind, symptom.since):
            known = None
        if not (symptom.persistence or known):
            return None
        found = self._attribute(symptom, known, view, now)
        if found is None and not self._needs_no_cause(symptom, known, view, now):
            return None
        self._attributions[symptom.kind] = None if found is None else self._steadied(found, known)
        return self._report(symptom, view, now)

    def _report(self, symptom: Symptom, view: ClusterView, now: float) -> ClusterStall:
        """Combine the present observations with the cause that was last found."""
        found = self._attributions[symptom.kind]
        text = headline(symptom, self._record, view, now)
        seen = tuple(observations(symptom, self._record, view))
        if found is None:
            return ClusterStall(symptom.kind, symptom.since, text, evidence=seen)
        evidence = tuple(filter(None, (*seen, found.cause.calculation, *found.evidence)))
        return ClusterStall(
            symptom.kind, symptom.since, text, found.cause, evidence, found.remedies
        )

    def _needs_no_cause(
        self, symptom: Symptom, known: ClusterStall | None, view: ClusterView, now: float
    ) -> bool:
        """Return whether a symptom is a stall by itself. ``known`` is its last report, if any."""
        is_chronic = symptom.persistence is Persistence.CHRONIC
        if symptom.kind is StallKind.CHANGING_LEADERS:
            reign = self._record.reign
            tenure = now - reign.start if reign else 0.0
            has_lost_cause = known is None or known.cause is not None
            if reign and has_lost_cause:
                return False  # nothing is known to threaten this leader
            return is_chronic and tenure < 2 * self._record.timeouts(view).longest
        if symptom.kind is StallKind.NO_ANSWER and not self._record.pending:
            return is_chronic
        return is_chronic or known is not None

    def _attribute(
        self, symptom: Symptom, known: ClusterStall | None, view: ClusterView, now: float
    ) -> Attribution | None:
        search = CauseSearch(symptom, self._record, view)
        if certain := search.certain():
            return certain
        if symptom.persistence < Persistence.LASTING and known is None:
            return None
        likely = search.likely()
        if likely and known and known.cause and likely.cause.factors == known.cause.factors:
            return likely
        recovery = RECOVERY_TIMEOUTS * self._record.timeouts(view).longest
        is_recovering = now - self._record.faults_changed_at < recovery
        if (
            symptom.kind is StallKind.CHANGING_LEADERS
            and symptom.persistence is Persistence.CHRONIC
        ):
            is_recovering = False  # those leaders were deposed under the present faults
        if is_recovering:
            return None
        return likely or self._program_mistake(symptom, view, now)

    def _program_mistake(
        self, symptom: Symptom, view: ClusterView, now: float
    ) -> Attribution | None:
        """Return what a program keeps doing, or fails to do, although no fault hinders it."""
        if self._activity is None or symptom.persistence < Persistence.CHRONIC:
            return None
        bugs = list(liveness_bugs(self._activity, now))
        if not bugs:
            return None
        texts = [printable(bug.text) for bug in bugs]
        advice = ADVICE[bugs[0].kind]  # a cut text would lose its advice, which comes last
        cause = StallCause(
            text=texts[0] if len(texts[0]) <= MAX_TEXT else advice,
            brief=advice,
            factors=frozenset({StallFactor.PROGRAM}),
        )
        return Attribution(cause, tuple(f"No progress: {text}." for text in texts))
