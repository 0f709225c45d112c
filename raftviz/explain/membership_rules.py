"""Names the rules of §6 behind the steps of a membership change.

Servers do not report these rules, so each call is rebuilt from the view just before its event.
"""

from __future__ import annotations

from typing import NamedTuple

from raft.core import events as core
from raft.core.events import Role, RuleApplied, RuleValue
from raft.core.messages import Granted
from raft.core.words import configuration_text
from raftviz.model.events import Event
from raftviz.model.quorum import count_for
from raftviz.model.server_view import ServerView
from raftviz.model.tally import C_OLD_NEW, Commit, Tally
from raftviz.model.text.servers import servers_text
from raftviz.model.view import ClusterView

_TWO_MAJORITIES = "In joint consensus, a decision needs separate majorities of C_old and C_new (§6)"
_OUTSIDE = "A leader outside C_new does not count itself, and steps down once C_new commits (§6)"
USED_AT_ONCE = "A server uses the latest configuration in its log, committed or not (§6)."
_TWO_PHASES = (
    "A change of several voters goes through C_old,new, so that C_old and C_new can never both "
    f"decide alone. {USED_AT_ONCE}"
)


class MembershipDecision(NamedTuple):
    """A call of a rule, the rule in words, and what the server did."""

    reason: RuleApplied
    statement: str
    text: str


def counting_statement(tally: Tally, server: ServerView) -> str:
    """Return the rule of §6 by which a server has counted, and its count; "" if none applies."""
    if tally.is_joint:
        return f"{_TWO_MAJORITIES}. S{server.id} counts {tally}."
    if server.role is Role.LEADER and server.id not in tally.voters:
        return f"{_OUTSIDE}. S{server.id} counts {tally}."
    return ""


def commit_rule(commit: Commit, leader: ServerView) -> RuleApplied:
    """Return the call of ``Rules.committed_index`` behind a commit."""
    matched = {known.follower: known.match_index for known in leader.progress.values()}
    matched[leader.id] = leader.synced_index
    voters = (voter for voter in commit.tally.voters if voter in matched)
    listing = ", ".join(f"S{voter}: {matched[voter]}" for voter in voters)
    values = _configuration_of(leader), RuleValue("matched", listing)
    return RuleApplied("committed_index", values, str(commit.index))


def membership_decision(event: Event, view: ClusterView) -> MembershipDecision | None:
    """Return the decision to append C_old,new, or that one of its majorities is not enough."""
    what = event.what
    if not isinstance(what, core.ConfigurationChanged | core.VoteReceived | core.ProgressChanged):
        return None
    server = view.servers.get(event.source)
    if server is None or server.host.broken:
        return None
    if isinstance(what, core.ConfigurationChanged):
        return _of_configuration(what, server)
    if not server.configuration.outgoing:
        return None
    if isinstance(what, core.VoteReceived):
        return _of_vote(what, server, view)
    return _of_acknowledgement(what, server, view)


def _of_configuration(
    what: core.ConfigurationChanged, server: ServerView
) -> MembershipDecision | None:
    if server.role is not Role.LEADER or not what.outgoing:
        return None
    now = RuleValue("now", f"voters {servers_text(what.outgoing)}")
    target = RuleValue("target", f"voters {servers_text(what.voters)}")
    reason = RuleApplied("next_configuration", (now, target), configuration_text(what))
    return MembershipDecision(reason, _TWO_PHASES, f"S{server.id} appends {C_OLD_NEW}")


def _of_vote(
    what: core.VoteReceived, candidate: ServerView, view: ClusterView
) -> MembershipDecision | None:
    votes = set(candidate.election.granted)
    if isinstance(what.outcome, Granted):
        votes.add(what.voter)
    tally = count_for(votes, candidate, view)
    if candidate.role is not Role.CANDIDATE or tally.lacking_half is None:
        return None
    values = _configuration_of(candidate), RuleValue("agreeing", servers_text(sorted(votes)))
    reason = RuleApplied("is_quorum", values, "False")
    statement = counting_statement(tally, candidate)
    return MembershipDecision(reason, statement, f"S{candidate.id} has not won")


def _of_acknowledgement(
    what: core.ProgressChanged, leader: ServerView, view: ClusterView
) -> MembershipDecision | None:
    index = what.match_index
    holders = leader.known_holders(index)
    if index <= leader.commit_index or what.forgotten or what.follower in holders:
        return None
    tally = count_for({*holders, what.follower}, leader, view)
    if tally.lacking_half is None:
        return None
    agreeing = RuleValue("agreeing", servers_text(tally.counted))
    reason = RuleApplied("is_quorum", (_configuration_of(leader), agreeing), "False")
    text = f"S{leader.id} cannot commit index {index} yet"
    return MembershipDecision(reason, counting_statement(tally, leader), text)


def _configuration_of(server: ServerView) -> RuleValue:
    return RuleValue("configuration", configuration_text(server.configuration))
