"""Chooses the sentence with which a program wants a verdict to end."""

from __future__ import annotations

from collections import defaultdict

from raft.core.messages import ServerId
from raftviz.diagnosis.verdicts import VerdictEnding
from raftviz.model.events import AdviceOffered, Topic, Verdict


class ProgramAdvice:
    """The programs' advice on each property: general advice, and each server's own."""

    def __init__(self) -> None:
        self._general: defaultdict[str, dict[ServerId, AdviceOffered]] = defaultdict(dict)
        """The advice that is about no server, by property and sender."""
        self._own: dict[tuple[str, ServerId], AdviceOffered] = {}
        """The latest advice that each server has given about itself, by property and sender."""

    def record(self, sender: ServerId, advice: AdviceOffered) -> None:
        if advice.about.servers:
            self._own[advice.promise, sender] = advice
        else:
            self._general[advice.promise][sender] = advice

    def ending(self, verdict: Verdict, usual: str = "") -> VerdictEnding:
        """Return the advice of a verdict's own servers, or else general advice, or ``usual``."""
        servers = verdict.about.servers
        general = self._general[verdict.promise]
        candidates = [
            *(self._own.get((verdict.promise, server)) for server in servers),
            *map(general.get, servers),
            *general.values(),
        ]
        for advice in candidates:
            if advice and advice.text and _applies(advice.about, verdict.about):
                return VerdictEnding(f": {advice.text}", advice.about)
        return VerdictEnding(f": {usual}" if usual else "")


def _applies(advice: Topic, verdict: Topic) -> bool:
    """Return whether advice states no term and no index, or else agrees with the verdict's."""
    pairs = (advice.term, verdict.term), (advice.index, verdict.index)
    agreements = [stated == judged for stated, judged in pairs if stated and judged]
    is_clue = advice.term or advice.index
    return not is_clue or (bool(agreements) and all(agreements))
