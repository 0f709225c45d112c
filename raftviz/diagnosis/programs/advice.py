"""The programs' own advice on violations."""

from __future__ import annotations

from collections import defaultdict

from raft.core.messages import ServerId
from raftviz.model.checkers.properties import Property


class ProgramAdvice:
    """The sentences with which programs want the verdicts on each property to end."""

    def __init__(self) -> None:
        self._by_property: defaultdict[str, dict[ServerId, str]] = defaultdict(dict)
        """The latest sentence of each server, with the latest of all last."""

    def record(self, server: ServerId, name: str, text: str) -> None:
        """Replace a server's advice on the property ``name``."""
        sentences = self._by_property[name]
        sentences.pop(server, None)
        sentences[server] = text

    def ending(self, property_: Property, usual: str = "", server: ServerId | None = None) -> str:
        """Return the end of a verdict on a server: its advice, the latest of any, or ``usual``."""
        sentences = self._by_property[property_.value]
        latest = next(reversed(sentences.values()), "")
        own = sentences.get(server) if server else None
        advice = own or latest or usual
        return f": {advice}" if advice else ""
