"""The parts of the walkthrough of given logs, by which ``raftviz export --scene`` selects pages."""

from __future__ import annotations

from enum import StrEnum


class DeckPart(StrEnum):
    """What a scene contributes. A part's scenes need not be consecutive. The values are public."""

    HISTORY = "history"
    """The terms in which the logs arise."""
    FIGURE = "figure"
    """The given logs."""
    REPAIRS = "repairs"
    """The leader's requests that make the other logs match its own."""
    MATCHING = "matching"
    """Where the logs match."""
    ELECTIONS = "elections"
    """Who can and who cannot win the next election."""
    REASON = "reason"
    """What is committed or safe, and how an entry is lost. Without a leader, also who can win."""
