"""Describes the rules of a link, and their consequences for Raft, as text."""

from __future__ import annotations

from raft.core.events import Role
from raftviz.model import events as ev
from raftviz.model.link_rules import (
    DELAY,
    LINK_FAULTS,
    LinkRules,
    blockage_of,
    delay_text,
)
from raftviz.model.presentation import Sentence
from raftviz.model.quorum import cluster_configuration
from raftviz.model.text.servers import end_text
from raftviz.model.view import ClusterView


def rules_text(rules: LinkRules) -> str:
    """Summarize the rules, as ``10 ms, loses 50 %``."""
    shown = [fault for fault in LINK_FAULTS if fault is DELAY or fault.is_in(rules)]
    return ", ".join(fault.summary(rules) for fault in shown)


def describe_link(what: ev.LinkChanged, view: ClusterView) -> Sentence:
    """Describe a change of a link's rules and its consequence for Raft."""
    link = f"the link {end_text(what.src)} → {end_text(what.dst)}"
    rules = what.rules
    which = f"for {what.kind} " if what.kind else ""
    if blockage := blockage_of(rules):
        effect = Sentence.split((), blockage.predicate + _meaning(what, view))
        return Sentence((), f"{link} {which}{effect.action}", effect.detail)
    only_delays = rules_text(rules) == rules_text(LinkRules(delay=rules.delay))
    summary = f"delay {delay_text(rules)}" if only_delays else rules_text(rules)
    return Sentence((), f"{link} {which}is open, {summary}")


def _meaning(what: ev.LinkChanged, view: ClusterView) -> str:
    """Describe the consequence of blocking this direction, or return "" if there is none."""
    src, dst = view.servers.get(what.src), view.servers.get(what.dst)
    if what.kind or src is None or dst is None or not (src.process.alive and dst.process.alive):
        return ""
    if not view.settings.supports.known_rules:  # a program need not react as Raft does
        return ""
    known = cluster_configuration(view)
    learners = known.learners
    if not {src.id, dst.id} <= {*known.voters, *known.outgoing, *learners}:
        return ""  # no leader sends anything to a removed server, or counts it
    if src.role is Role.LEADER and src.id == view.leader:
        if dst.id in learners:
            return f"; S{dst.id} gets no entries from the leader"
        return f"; S{dst.id} gets no heartbeats and will start an election"
    if src.id in learners or dst.id in learners:
        return ""
    if dst.role is Role.LEADER and dst.id == view.leader:
        return f"; the leader S{dst.id} cannot count S{src.id} towards a majority"
    return f"; S{dst.id} gets no messages or votes from S{src.id}"
