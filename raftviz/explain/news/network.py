"""States which servers cannot communicate after a link has changed."""

from __future__ import annotations

from dataclasses import replace

from raft.core.messages import ServerId
from raftviz.explain.situation import situation_of
from raftviz.explain.statement import Statement
from raftviz.model import events as ev
from raftviz.model.link_rules import MESSAGE_KINDS
from raftviz.model.presentation import Weight
from raftviz.model.reach import rules_for
from raftviz.model.text.servers import names_of
from raftviz.model.view import ClusterView


def of_link_change(what: ev.LinkChanged, view: ClusterView) -> Statement | None:
    """State which servers cannot communicate now, whichever link has changed."""
    blocked = [ends for ends, link in view.links.items() if link.blocked]
    if not blocked:
        return _no_link_blocked(view)
    situation = situation_of(view)
    affected = {server for link in blocked for server in link}
    is_one_pair = len(affected) <= 2
    if not is_one_pair or situation.weight is Weight.TURN:
        return replace(situation, weight=Weight.TURN)
    if len(blocked) == 1:
        src, dst = blocked[0]
        headline = f"S{src} cannot reach S{dst}"
        reason = "the link works in the other direction" if _works(dst, src, view) else ""
    else:
        headline = f"{names_of(affected)} cannot reach each other"
        reason = "their link is blocked"
    return Statement(headline, reason, Weight.NEWS, is_bad=True)


def _works(src: ServerId, dst: ServerId, view: ClusterView) -> bool:
    """Return whether a link carries every message, of every type."""
    all_rules = (rules_for(kind, src, dst, view) for kind in MESSAGE_KINDS)
    return not any(rules.blocked or rules.lost_share for rules in all_rules)


def _no_link_blocked(view: ClusterView) -> Statement:
    links = view.links.values()
    overrides = [rules for link in links for _, rules in link.kinds]
    if any(rules.blocked for rules in overrides):
        return Statement("No link is cut", "but some still block certain messages", Weight.NEWS)
    if any(rules.lost_share for rules in (*links, *overrides)):
        return Statement("No link is cut", "but some still lose messages", Weight.NEWS)
    return Statement("The network is healed", "every link carries messages again", Weight.NEWS)
