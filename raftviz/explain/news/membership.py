"""States the steps of a membership change (Figure 11), and the removal of a server (§6)."""

from __future__ import annotations

from raft.core import events as core
from raft.core.events import Role
from raft.core.words import configuration_text
from raftviz.explain.news.item import News, NewsContext
from raftviz.explain.statement import Statement
from raftviz.model.presentation import Weight
from raftviz.model.tally import C_NEW, Commit, Tally


def of_configuration(what: core.ConfigurationChanged, at: NewsContext) -> Statement | None:
    """State that a leader has appended a configuration, which it uses at once."""
    leader = at.server
    if leader.role is not Role.LEADER or leader.configuration != what or not what.index:
        return None
    name = leader.configuration_name
    action = f"appends {name}" if name else "uses a new configuration"
    entries = frozenset({(None, what.index)})
    return at.says(action, configuration_text(what), Weight.TURN, entries=entries)


def committed_configuration(commit: Commit, at: NewsContext) -> Statement:
    """State that a leader has committed C_old,new or C_new. The former lets it append C_new."""
    copies = copies_text(commit.tally, at)
    statement = at.says(
        f"commits {commit.configuration_name}",
        copies,
        Weight.TURN,
        entries=frozenset({(at.server.id, commit.index)}),
        is_decisive=True,
    )
    if commit.configuration_name == C_NEW:
        return statement.adding("the change is complete")
    has_appended = at.server.configuration_name == C_NEW
    return statement.adding(f"it appends {C_NEW}") if has_appended else statement


def copies_text(tally: Tally, at: NewsContext) -> str:
    """Return the copies with which a leader has committed. It may not be a voter itself."""
    if at.server.id in tally.voters:
        return f"{tally} store it"
    return f"{tally} store it, not counting {at.me}"


def stepped_down(commit: Commit, at: NewsContext) -> Statement:
    """State that a leader has committed a configuration in which it has no vote."""
    return at.says(
        f"commits {C_NEW} and steps down",
        copies_text(commit.tally, at),
        Weight.TURN,
        entries=frozenset({(at.server.id, commit.index)}),
    ).adding(f"{at.me} has no vote in {C_NEW}")


def of_removal(news: News) -> Statement:
    """State that the lab has stopped a removed server, which is no longer in the view.

    That outranks the commit of C_new in the same instant: it explains why a card is gone.
    A leader that removes itself commits, steps down and is stopped in one instant.
    """
    headline = f"S{news.server} is removed"
    if not news.committed_own_removal:
        return Statement(headline, "the lab has stopped it", Weight.TURN, is_decisive=True)
    commit = f"it committed {C_NEW} without counting itself"
    stepped = Statement(headline, f"{commit}, and stepped down").or_briefly(commit)
    reason = f"{commit}, stepped down, and was stopped"
    return Statement(headline, reason, Weight.TURN, brief=stepped)
