"""Chooses the tally that the picture shows server by server, because a count cannot explain it.

That is a commit or an election under a joint configuration, or a commit by a leader that has no
vote (§6). Each tally is the deciding server's own.
"""

from __future__ import annotations

from typing import NamedTuple

from raft.core.events import ConfigurationChanged, Role
from raftviz.explain.ballots import election_term
from raftviz.model.quorum import copies_of, votes_of
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.tally import C_NEW, C_OLD, C_OLD_NEW, Commit, Half, Tally
from raftviz.model.text.servers import listed
from raftviz.model.view import ClusterView
from raftviz.picture.content.membership import describe_change, has_stepped_down, voter_change
from raftviz.viewer.screen import ScreenState

_SPOILED_BY_TALLY = ScreenPart.REMARKS, ScreenPart.COMMIT


class Majorities(NamedTuple):
    """A server's tally, under a heading of two phrases, such as ``S1 committed`` ``C_new``."""

    server: ServerView
    action: str
    object: str
    tally: Tally
    is_of_configuration: bool = False
    """Whether the counted entry is the deciding configuration itself, which the heading names."""

    @property
    def heading(self) -> str:
        return f"{self.action} {self.object}"

    @property
    def exclusions(self) -> tuple[str, ...]:
        """Ways to say that the server has no vote, longest first; none if it has one."""
        if self.server.id in self.tally.voters:
            return ()
        name = f"S{self.server.id}"
        reasons = f"{name} is not in {C_NEW}", f"{name} not in {C_NEW}"
        if self.server.id in self.server.configuration.learners:
            reasons = f"{name} has no vote in {C_NEW}", f"{name} has no vote"
        if not has_stepped_down(self.server):
            return tuple(f"{reason}: not counted" for reason in reasons)
        in_full, in_brief = reasons
        return (
            f"{in_full}, so it stepped down",
            f"stepped down: {in_brief}",
            f"stepped down: {in_brief.removeprefix(f'{name} ')}",
        )

    @property
    def text(self) -> str:
        """All that the picture shows, in sentences."""
        sentences = [self.heading, *map(_half_text, self.tally.halves), *self.exclusions[:1]]
        return " ".join(f"{sentence}." for sentence in sentences)


def name_of_half(half: Half) -> str:
    """Return a half's configuration. A tally of one half is shown only for the new one."""
    return C_OLD if half.name == "old" else C_NEW


def _half_text(half: Half) -> str:
    counted = listed(half.counted) if half.counted else "no server"
    verdict = "a majority" if half.is_majority else "no majority"
    return f"In {name_of_half(half)}, it counts {counted}: {verdict}"


def membership_texts(state: ScreenState) -> list[str]:
    """Describe the names on the cards and the tally in words, for a reader without the picture."""
    change = voter_change(state.view)
    texts = [] if change is None else [describe_change(change, state.view)]
    majorities = shown_majorities(state)
    return texts if majorities is None else [*texts, majorities.text]


def shown_majorities(state: ScreenState) -> Majorities | None:
    """Return the tally to show, unless a lesson withholds it."""
    return majorities_in(state) if state.lesson.hidden.isdisjoint(_SPOILED_BY_TALLY) else None


def majorities_in(state: ScreenState) -> Majorities | None:
    """Return the tally of a highlighted server, or else that of the highest term, if any."""
    view = state.view
    changed = (server for server in view.servers.values() if server.configuration.index)
    found = [each for server in changed if (each := _of_server(server, view))]
    if not found:
        return None
    highlighted = state.lesson.subject.servers

    def rank(majorities: Majorities) -> tuple[bool, int, bool]:
        server = majorities.server
        return server.id in highlighted, server.term, server.role is Role.LEADER

    return max(found, key=rank)


def _of_server(server: ServerView, view: ClusterView) -> Majorities | None:
    if not server.process.alive:
        return None
    if server.role is Role.LEADER:
        return _of_leader(server, view)
    if server.role is not Role.FOLLOWER:
        return _of_candidate(server, view)
    commit = server.last_commit
    has_no_successor = server.log.last_term == view.term
    if commit is not None and has_stepped_down(server) and has_no_successor:
        return _committed(server, commit)
    return None


def _of_candidate(candidate: ServerView, view: ClusterView) -> Majorities | None:
    if not candidate.configuration.outgoing:
        return None
    noun = "pre-votes" if candidate.role is Role.PRE_CANDIDATE else "votes"
    action = f"S{candidate.id} counts {noun}"
    term = f"for term {election_term(candidate)}"
    return Majorities(candidate, action, term, votes_of(candidate, view))


def _of_leader(leader: ServerView, view: ClusterView) -> Majorities | None:
    """Return a leader's joint win or joint commit while it is news, or else its pending commit."""
    own = leader.configuration
    votes = leader.election.winning_tally
    is_acknowledged = any(follower.match_index for follower in leader.progress.values())
    if votes is not None and votes.is_joint and not is_acknowledged:
        return Majorities(leader, f"S{leader.id} won", f"term {leader.term}", votes)
    commit = leader.last_commit
    if commit is not None and commit.tally.is_joint and not _is_replicating(leader, view):
        return _committed(leader, commit)
    if not own.outgoing and leader.id in own.voters:
        return None
    index = _deciding_index(leader)
    action = f"S{leader.id} counts copies"
    entry = _name_of_entry(index, own)
    copies = copies_of(leader, index, view)
    return Majorities(leader, action, f"of {entry}", copies, is_of_configuration=index == own.index)


def _committed(leader: ServerView, commit: Commit) -> Majorities:
    entry = _name_of_entry(commit.index, commit.configuration)
    is_of_configuration = commit.index == commit.configuration.index
    return Majorities(leader, f"S{leader.id} committed", entry, commit.tally, is_of_configuration)


def _name_of_entry(index: int, configuration: ConfigurationChanged) -> str:
    """Name the entry at an index, which may be that of the deciding configuration itself."""
    if index != configuration.index:
        return f"index {index}"
    return C_OLD_NEW if configuration.outgoing else C_NEW


def _is_replicating(leader: ServerView, view: ClusterView) -> bool:
    """Return whether another server already stores the leader's uncommitted configuration."""
    own = leader.configuration
    others = (server for server in view.servers.values() if server is not leader)
    return own.index > leader.commit_index and any(other.configuration == own for other in others)


def _deciding_index(leader: ServerView) -> int:
    """Return the first index whose copies can commit the leader's configuration (§5.4.2)."""
    log = leader.log
    first = max(leader.configuration.index, leader.commit_index + 1)
    for index in range(first, log.last_index):
        entry = log.entry(index)
        if entry is not None and entry.term == leader.term:
            return index
    return log.last_index
