"""One direction between two endpoints: decides whether and when each message arrives."""

from __future__ import annotations

import math
import random
from dataclasses import replace
from typing import Any

from raftviz.model.events import DropReason
from raftviz.model.link_rules import LinkId, LinkRules, MessageOnLink, faults_in

_GOLDEN_RATIO = (1 + math.sqrt(5)) / 2
"""The fractional parts of its multiples never repeat, and each falls into a widest gap."""


def offset_of(link: LinkId, founders: int, seed: int) -> float:
    """Return where a link's fixed latency lies within its spread, from −1 to 1.

    Both directions have the same offset, and no two links of a server do. The offsets between the
    ``founders``, the first servers, are evenly spaced. Those of later servers lie between them.
    """
    slots = max(founders | 1, 3)  # an odd number, so that one link has the delay itself
    turn = sum(link) + seed % slots
    are_founders = max(link) <= founders
    share = turn % slots / (slots - 1) if are_founders else turn * _GOLDEN_RATIO % 1
    return 2 * share - 1


class Link:
    """A one-way network link and its rules, such as delay and loss, which can vary by message type.

    Each link has its own random generator, so its draws depend only on the seed and on the
    messages sent over this link.
    """

    def __init__(self, normal: LinkRules, seed: str, offset: float = 0.0) -> None:
        self.normal = normal
        """The link's fault-free rules, which ``heal`` restores."""
        self.rules = normal
        self.by_kind: dict[str, LinkRules] = {}
        self._offset = offset
        self._rng = random.Random(seed)  # noqa: S311 - not for secrets
        self._last_due: dict[str, float] = {}
        self._free_at = 0.0

    @property
    def is_normal(self) -> bool:
        """Whether the link has no fault."""
        return self.rules == self.normal and not self.by_kind

    def of(self, kind: str) -> LinkRules:
        """Return the rules for a kind of messages."""
        return self.by_kind.get(kind, self.rules) if self.by_kind else self.rules

    def change(self, kind: str = "", **changes: Any) -> bool:
        """Change rules, for all messages or for a kind; return whether that changed anything.

        A change for all messages also applies to the kinds that have their own rules.
        """
        if kind:
            return self._set(self.rules, {**self.by_kind, kind: replace(self.of(kind), **changes)})
        by_kind = {name: replace(own, **changes) for name, own in self.by_kind.items()}
        return self._set(replace(self.rules, **changes), by_kind)

    def heal(self, kind: str = "") -> bool:
        """Restore the normal rules, for all messages or for a kind. Return whether they changed."""
        if kind:
            return self._set(self.rules, {**self.by_kind, kind: self.normal})
        return self._set(self.normal, {})

    def _set(self, rules: LinkRules, by_kind: dict[str, LinkRules]) -> bool:
        before = self.rules, self.by_kind
        self.rules = rules
        self.by_kind = {kind: own for kind, own in by_kind.items() if own != rules}
        return (self.rules, self.by_kind) != before

    def arrivals(self, kind: str, size: int, now: float) -> list[float] | DropReason:
        """Return a message's arrival times (two if it is duplicated), or why it is dropped."""
        rules = self.of(kind)
        message = MessageOnLink(
            rules,
            self._rng,
            size,
            sent_at=now,
            due=now,
            link_free_at=self._free_at,
            offset=self._offset,
        )
        for fault in faults_in(rules):
            fault.act(message)
            if message.dropped is not None:
                return message.dropped
        self._free_at = message.link_free_at
        due = message.due
        if message.keeps_order:
            # FIFO, as on a connection. A kind with its own rules has its own queue.
            queue = kind if kind in self.by_kind else ""
            self._last_due[queue] = due = max(due, self._last_due.get(queue, 0.0))
        return [due] if message.copy_due is None else [due, max(due, message.copy_due)]

    def hasten(self, latest: float) -> None:
        """Stop earlier messages from delaying a new one beyond the cluster time ``latest``."""
        self._last_due = {kind: min(due, latest) for kind, due in self._last_due.items()}
        self._free_at = min(self._free_at, latest)
