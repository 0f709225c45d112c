"""Keyed randomness: a random decision depends on the seed and its subject, not on when it is made.

With a single generator, each decision would depend on all earlier ones, and removing one fault
would change the rest of the run. Instead, each kind of decision has its own stream per link or
server, so the n-th message on a link gets the same delay whatever happens elsewhere. This is what
makes a failing run shrinkable.
"""

from __future__ import annotations

from random import Random


class RandomStreams:
    """Derives independent random number generators from one seed."""

    __slots__ = ("_seed",)

    def __init__(self, seed: int) -> None:
        self._seed = seed

    def stream(self, kind: str, *key: int) -> Random:
        """Return a new generator for decisions of ``kind`` about ``key``."""
        # Random hashes a string seed itself, with the same result in every process.
        name = " ".join(str(part) for part in (self._seed, kind, *key))
        return Random(name)  # noqa: S311 - a seed must give the same run
