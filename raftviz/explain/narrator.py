"""Narrates a run in plain sentences for screen readers: ``watch --plain``."""

from __future__ import annotations

from collections import defaultdict, deque

from raft.core.value import value
from raftviz.explain.statement import has_guesses
from raftviz.model.events import (
    AttemptId,
    CommandGiven,
    Event,
    LabStarted,
    Printed,
    StepTaught,
    Verdict,
)
from raftviz.model.presentation import Weight
from raftviz.model.text.events import describe, weight_of
from raftviz.model.text.logs import log_table
from raftviz.model.text.searches import AttemptLine, attempt_line
from raftviz.model.view import ClusterView

WORDS_PER_SECOND = 4.0
"""The assumed speaking rate of a screen reader, in words per second."""
MAX_WAITING = 6
"""The most sentences that may wait to be spoken.

Beyond that, the least important sentence is dropped, and counted as skipped.
"""
KEPT_SEARCHES = 100
NEWEST = 4
"""The number of log indexes that are read out."""
SPOKEN = str.maketrans({"→": "to", "↔": "and", "»": "command", "×": "times ", "§": "section "})
_WEIGHTS: dict[type, int] = {CommandGiven: Weight.TURN, Verdict: Weight.TURN + 1}
"""The narration priorities of commands and verdicts, which override ``weight_of``.

The screen shows these events in places of their own, but a listener has only the narration.
"""


@value
class _Sentence:
    weight: int
    text: str
    search: AttemptId | None = None
    """The client's search for the leader that the sentence is about, if any."""


def _spoken_servers(view: ClusterView) -> str:
    """Say how many servers are alive, who leads, and in which term."""
    alive = sum(server.process.alive for server in view.servers.values())
    leader = f"S{view.leader} leads" if view.leader else "there is no leader"
    term = f"the term is {view.term}"
    if has_guesses(view):
        leader = f"{f'S{view.leader}' if view.leader else 'no server'} appears to lead"
        term = f"the term appears to be {view.term}"
    return f"{alive} of {len(view.servers)} servers are alive, and {leader}; {term}"


def spoken_logs(table: list[list[str]]) -> str:
    """Return a line for each distinct log of a ``log_table``, after the servers that have it."""
    servers_by_log = defaultdict(list)
    for name, *cells in table[1:]:
        _, *headings = table[0]
        columns = zip(headings, cells, strict=True)
        log = "; ".join(f"{heading}: {cell}" for heading, cell in columns)
        servers_by_log[log].append(name)
    return "\n".join(f"{', '.join(names)}. {log}" for log, names in servers_by_log.items())


class Narrator:
    """Selects the events to narrate, so that the narration keeps up with the cluster."""

    def __init__(self) -> None:
        self._view = ClusterView()
        self._waiting: list[_Sentence] = []
        self._searches: deque[AttemptId | None] = deque(maxlen=KEPT_SEARCHES)
        """The clients' latest searches for the leader that have had a sentence."""
        self._skipped = 0
        self._start_sequence = 0
        """The sequence number shared by the events that describe the initial state."""
        self._is_introduced = True
        self._is_setting_up = False
        """Whether a lesson sets up a scene. It announces its step when the scene is ready."""
        self._told_logs: str | None = None
        """The logs as they were last read out; None if they are due after the introduction."""

    @property
    def view(self) -> ClusterView:
        """The cluster after the events so far."""
        return self._view

    def interject(self, text: str) -> None:
        """Queue a sentence about the present, ahead of those about earlier events."""
        self._waiting.insert(0, _Sentence(_WEIGHTS[Verdict], text))

    def on_event(self, event: Event) -> None:
        """Queue a sentence for the event if it is important enough."""
        weight = _WEIGHTS.get(type(event.what)) or weight_of(event, self._view)
        is_told = weight >= Weight.EVENT or isinstance(event.what, Printed)
        is_start = isinstance(event.what, LabStarted)
        in_lesson = self._view.lesson_step is not None
        if is_start or (isinstance(event.what, StepTaught) and not in_lesson):
            self._start_sequence = event.sequence
            self._is_introduced = False
            self._waiting = []
            self._searches.clear()
            self._skipped = 0
            self._told_logs = None
            self._is_setting_up = is_start and in_lesson and event.virtual_time == 0
        elif event.sequence != self._start_sequence:
            if line := attempt_line(event, self._view):
                self._queue_attempts(line)
            elif is_told:
                self._queue(_Sentence(weight, describe(event, self._view)))
        self._view.apply(event)

    def _queue(self, sentence: _Sentence) -> None:
        self._waiting.append(sentence)
        if len(self._waiting) > MAX_WAITING:
            self._waiting.remove(min(self._waiting, key=lambda waiting: waiting.weight))
            self._skipped += 1

    def _queue_attempts(self, line: AttemptLine) -> None:
        """Queue a loss, a redirect or a retry. A search is told once, as far as it has got."""
        sentence = _Sentence(Weight.EVENT, line.sentence.text, line.search)
        if line.search is None or line.search not in self._searches:
            self._searches.append(line.search)
            self._queue(sentence)
        else:
            self._waiting = [
                sentence if waiting.search == line.search else waiting for waiting in self._waiting
            ]

    def next_sentence(self) -> str | None:
        """Return the next sentence, or None if there is nothing to report."""
        if self._is_setting_up:
            return None
        if not self._is_introduced:
            self._is_introduced = True
            return self._state()
        if self._waiting:
            return self._waiting.pop(0).text.translate(SPOKEN)
        skipped, self._skipped = self._skipped, 0
        return f"{skipped} more skipped. Now {self._state()}" if skipped else self._logs()

    def _logs(self) -> str | None:
        """Return a line for each distinct log, at the start and after a change in frozen time."""
        if self._told_logs is not None and self._view.clock.rate:
            return None
        text = spoken_logs(log_table(self._view, NEWEST))
        told, self._told_logs = self._told_logs, text
        return text if text and text != told else None

    def _state(self) -> str:
        view = self._view
        violated = (f"; {name} is violated" for name in view.violations)
        frozen = "" if view.clock.rate else "; time is frozen"
        return f"{_spoken_servers(view)}{frozen}{''.join(violated)}"
