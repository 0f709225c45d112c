"""Pairs each rule that a server applied with the event that resulted from it."""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from raft.core import events as core
from raft.core.messages import EntryKind, ServerId
from raft.core.value import value
from raft.printable import printable
from raftviz.explain.client_rules import CLIENT_RULES, client_decision
from raftviz.explain.membership_rules import (
    USED_AT_ONCE,
    commit_rule,
    counting_statement,
    membership_decision,
)
from raftviz.explain.news.item import News
from raftviz.explain.snapshot_rules import SNAPSHOT_RULES, snapshot_decision
from raftviz.model.events import Event, Payload
from raftviz.model.quorum import votes_of
from raftviz.model.text.events import describe
from raftviz.model.text.messages import LONG
from raftviz.model.view import ClusterView

MAX_DECISIONS = 500
"""The number of recent decisions (applications of a Raft rule by a server) kept for display."""
WORDED_RULES = CLIENT_RULES | SNAPSHOT_RULES
"""The statements of the rules that have no source to show, by name."""


@dataclass(slots=True)
class Decision:
    """A server applied a rule at the simulated time ``at``.

    ``text`` describes the outcome, and is empty until that is known.
    """

    at: float
    server: ServerId
    reason: core.RuleApplied
    text: str
    sequence: int = 0
    """The sequence number of the event that reported the rule."""
    has_outcome: bool = False
    """Whether an event has reported the outcome."""
    statement: str = ""
    """The rule in words, where a membership change makes it differ from the usual statement."""

    def explains(self, at: float, reason: core.RuleApplied) -> bool:
        """Return whether ``reason``, applied at time ``at``, only passes on this decision's error.

        That is so if this decision's rule is broken and gave a wrong result, and the rule in
        ``reason`` uses that result at the same instant.
        """
        mine = self.reason
        is_wrong = mine.broken and mine.result != mine.right
        follows = reason.rule in _DEPENDENTS.get(mine.rule, ())
        return bool(is_wrong and follows and at == self.at and not self.text)


@value
class _Rule:
    """How a rule is explained: its statement, and the events that show its outcome."""

    statement: str
    leads_to: tuple[type, ...]
    """The events that can report the outcome, apart from changes of role."""
    otherwise: str = ""
    """The text that describes the outcome if no event of a type in ``leads_to`` follows.

    If this text is empty, such a decision is not shown.
    """
    role_reasons: tuple[core.RoleReason, ...] = ()
    """The reasons of the changes of role that the rule can cause."""
    refusal: str | None = None
    """The result, if any, after which the server changes nothing, so that no event follows."""


_VOTES = (core.VoteCast, core.PreVoteCast)
_WINS = (core.RoleReason.WON_ELECTION, core.RoleReason.PRE_VOTES_WON)
_CAMPAIGNS = (core.RoleReason.ELECTION_TIMEOUT, core.RoleReason.ASKED, core.RoleReason.TRANSFER)

_ACCEPTANCES: Mapping[tuple[str, str], str] = {
    ("matches", "True"): "accepts the leader's request",
    ("is_stale_request", "False"): "does not reject a request for its term",
}
"""By rule and result, the texts that replace a ``_Rule.otherwise`` that describes a rejection."""

_DEPENDENTS = {"quorum": ("is_quorum", "may_commit"), "may_vote_for": ("is_log_up_to_date",)}
"""For each rule, the rules that use its result in the same decision."""

_RULES = {
    "quorum": _Rule(
        "A decision needs a majority of the servers: any two majorities overlap (§5.2).",
        (core.CommitAdvanced,),
        role_reasons=(*_WINS, core.RoleReason.QUORUM_LOST),
    ),
    "next_term": _Rule(
        "A server that times out, or is told to, campaigns for the next term. It starts with only "
        "its own vote (§5.2).",
        (),
        "chooses the term of its election",
        role_reasons=_CAMPAIGNS,
    ),
    "is_newer_term": _Rule(
        "A server that sees a higher term adopts it and becomes a follower (§5.1).",
        (core.TermChanged,),
        role_reasons=(core.RoleReason.HIGHER_TERM,),
    ),
    "is_stale_request": _Rule(
        "A server rejects a request with a stale term (§5.1).",
        _VOTES,
        "rejects a request with a stale term",
    ),
    "is_quorum": _Rule(
        "A candidate needs votes from a majority: any two majorities overlap (§5.2).",
        (),
        role_reasons=_WINS,
    ),
    "may_vote_for": _Rule("A server votes for at most one candidate per term (§5.2).", _VOTES),
    "is_log_up_to_date": _Rule(
        "A server votes only for a log at least as up-to-date as its own: the later last term "
        "wins; with equal last terms, the longer log wins (§5.4.1).",
        _VOTES,
    ),
    "is_disruptive": _Rule(
        "A server that hears from a leader ignores RequestVote and its term (thesis §4.2.3).",
        _VOTES,
    ),
    "pre_vote": _Rule(
        "A server denies a pre-vote if it hears from a leader or has already reached that "
        "term (thesis §9.6).",
        _VOTES,
    ),
    "matches": _Rule(
        "A follower accepts entries only if its log has the preceding entry, with the same index "
        "and term (§5.3).",
        (core.EntriesAppended,),
        "rejects the leader's entries",
        refusal="False",
    ),
    "may_commit": _Rule(
        "A leader commits by counting replicas only entries of its current term: an older entry "
        "can be overwritten even if a majority stores it (§5.4.2).",
        (core.CommitAdvanced,),
        "does not commit an entry that a majority stores",
        refusal="False",
    ),
    "follower_commit": _Rule(
        "A follower commits up to the leader's commitIndex, as far as their logs are known to "
        "match (§5.3).",
        (core.CommitAdvanced,),
    ),
}


def rule_statement(rule: str) -> str:
    """Return a rule's one-sentence statement with its section, or "" for an unknown rule."""
    return WORDED_RULES.get(rule) or _rule(rule).statement


def _rule(name: str) -> _Rule:
    """Return how a rule is explained. A user's program may name a rule that is unknown here."""
    if name in _RULES:
        return _RULES[name]
    return _Rule(statement="", leads_to=(), otherwise=f"applies rule {printable(name, LONG)}")


def _is_outcome(what: Payload, decision: Decision) -> bool:
    """Return whether a server's event at the instant of a decision results from that decision.

    The time alone does not tell: in frozen time, one instant can hold several elections.
    """
    rule = _rule(decision.reason.rule)
    if isinstance(what, core.RoleChanged):
        return what.reason in rule.role_reasons
    if decision.has_outcome or decision.reason.result == rule.refusal:
        return False
    return isinstance(what, rule.leads_to)


def _restate_by_membership(decision: Decision, outcome: Payload, view: ClusterView) -> None:
    """Explain an outcome by §6, where that applies. A broken rule matters more."""
    server = view.servers.get(decision.server)
    if server is None or server.host.broken:
        return
    if isinstance(outcome, core.RoleChanged) and outcome.reason in _WINS:
        decision.statement = counting_statement(votes_of(server, view), server)
    elif isinstance(outcome, core.EntriesAppended):
        if any(entry.kind is EntryKind.CONFIGURATION for entry in outcome.entries):
            decision.statement = f"{USED_AT_ONCE} {rule_statement(decision.reason.rule)}"
    elif isinstance(outcome, core.CommitAdvanced):
        commit = view.commit_by(server, outcome.index)
        if commit is not None and (statement := counting_statement(commit.tally, server)):
            decision.reason, decision.statement = commit_rule(commit, server), statement


def _campaign_rule(campaign: core.RoleChanged) -> core.RuleApplied:
    """Return the call of ``Rules.next_term`` behind a campaign, which servers do not report."""
    if campaign.role is core.Role.PRE_CANDIDATE:  # it keeps its term for now
        term_before = int(campaign.term)
    else:
        term_before = campaign.term - 1
    inputs = (core.RuleValue("current_term", str(term_before)),)
    return core.RuleApplied("next_term", inputs, str(term_before + 1))


@dataclass(slots=True)
class Decisions:
    """A record of the Raft rules that servers recently applied, with outcomes, oldest first."""

    all: deque[Decision] = field(default_factory=lambda: deque(maxlen=MAX_DECISIONS))
    _open: dict[ServerId, Decision] = field(default_factory=dict)
    """Each server's latest decision, whose outcome its next events may report."""

    def apply(self, event: Event, view: ClusterView) -> None:
        """Record an event; ``view`` is the cluster just before it."""
        what = event.what
        shown = client_decision(event, view) or snapshot_decision(event, view)
        if shown is not None:
            at = event.virtual_time
            self.all.append(Decision(at, shown.server, shown.reason, shown.text, event.sequence))
            return
        if (step := membership_decision(event, view)) is not None:
            decision = Decision(
                event.virtual_time,
                event.source,
                step.reason,
                step.text,
                event.sequence,
                statement=step.statement,
            )
            self.all.append(decision)
        if isinstance(what, core.RoleChanged) and what.reason in _CAMPAIGNS:
            self._begin(event, _campaign_rule(what))
        pending = self._open.get(event.source)
        if isinstance(what, core.RuleApplied):
            if pending is None or not pending.explains(event.virtual_time, what):
                self._begin(event, what)
        elif pending is not None and event.virtual_time > pending.at:
            del self._open[event.source]
        elif pending is not None and _is_outcome(what, pending):
            if not pending.text:
                self.all.append(pending)
            pending.text = describe(event, view)
            pending.has_outcome = True
            _restate_by_membership(pending, what, view)
            if isinstance(what, core.RoleChanged):  # the last effect of any decision
                del self._open[event.source]

    def _begin(self, event: Event, reason: core.RuleApplied) -> None:
        """Open a decision. It is listed at once if it has a text for the case of no outcome."""
        otherwise = _ACCEPTANCES.get((reason.rule, reason.result), _rule(reason.rule).otherwise)
        text = f"S{event.source} {otherwise}" if otherwise else ""
        decision = Decision(event.virtual_time, event.source, reason, text, event.sequence)
        self._open[event.source] = decision
        if text:
            self.all.append(decision)

    def behind(self, news: News) -> Decision | None:
        """Return the decision that led to a caption's event, if a rule decided it."""
        event = news.event
        earlier = (known for known in reversed(self.all) if known.sequence <= event.sequence)
        for decision in earlier:
            if decision.sequence == event.sequence:
                return decision
            if decision.reason.rule in WORDED_RULES:
                continue
            if isinstance(event.what, core.VoteReceived):  # the voter decided a while ago
                is_vote = _rule(decision.reason.rule).leads_to == _VOTES
                if is_vote and decision.server == event.what.voter:
                    return decision
            elif decision.at < event.virtual_time:
                break
            elif decision.server == news.server:
                return decision
        return None

    def of(self, server: ServerId | None) -> Sequence[Decision]:
        """Return the decisions of ``server``, or of all servers if it is None."""
        return [decision for decision in self.all if server in (None, decision.server)]
