"""The conditions that several claims share, and the form of a claim that needs its reason."""

from typing import NamedTuple


class ExplainedInWhy(NamedTuple):
    """The end of the proof does not show the answer, so ``why`` says what it shows instead."""

    words: str
    """The part of ``why`` that says so."""
    instead: str
    """The condition that those words describe."""


WRITTEN = "last.kind == 'put' && last.outcome == 'ok' && last.id > start.last.id"
WAITING = "last.kind == 'put' && last.outcome == 'pending' && last.id > start.last.id"
READ = "last.kind == 'get' && last.outcome == 'ok'"
NOT_FOUND = f"{READ} && !last.found"
ONE_ROUND_TRIP = "took == 20"
LEADS_AGAIN = "If S1 leads again, it has won a later term"
