"""Records whom the servers' cores count, at the moment when they count.

The lab is idle only between instants. By then, a commit may have changed the configuration, and
the leader may be gone.
"""

from collections import defaultdict
from contextlib import ExitStack, contextmanager
from typing import NamedTuple
from unittest.mock import patch

from raft.core.candidate import Election, PreElection
from raft.core.leader import Leadership


class Count(NamedTuple):
    """The sets of voters that a core used, the old one first, and the servers that agreed."""

    electorates: list
    agreeing: frozenset

    @property
    def share(self):
        return [(len(voters & self.agreeing), len(voters)) for voters in self.electorates]

    @property
    def voters(self):
        return set().union(*self.electorates)

    @property
    def counted(self):
        return self.voters & self.agreeing

    @property
    def is_joint(self):
        return len(self.electorates) > 1


class CommitCount(NamedTuple):
    count: Count
    includes_configuration: bool
    """Whether the commit included the configuration by which the leader counted."""


def electorates_of(configuration):
    return [set(voters) for voters in (configuration.outgoing, configuration.voters) if voters]


def _count(state, agreeing):
    return Count(electorates_of(state.configuration), frozenset(agreeing))


def copies(leadership, index):
    state = leadership._state
    matched = {peer: known.match_index for peer, known in leadership._counted_followers()}
    matched[state.me] = state.saves.stable_index
    return _count(state, (server for server, last in matched.items() if last >= index))


class CoreCounts:
    """The counts of all cores, while they are ``watched``. Of equal keys, the latest is kept."""

    def __init__(self):
        self.votes = {}
        """The ``Count`` after each vote, by (candidate, voter)."""
        self.pre_votes = {}
        self.latest_votes = {}
        """Each server's last ``Count`` of votes or pre-votes."""
        self.wins = {}
        """The ``Count`` that made a leader, by (leader, term)."""
        self.commits = {}
        """Each ``CommitCount``, by (leader, its new commitIndex)."""
        self._committed_configurations = set()
        self.repeated_commits = set()
        """The keys of those ``commits`` that include a configuration which was committed before."""
        self.undecided = defaultdict(list)
        """Each server's counts after a vote or an acknowledgement, since ``forget_undecided``."""

    def forget_undecided(self):
        self.undecided.clear()

    @contextmanager
    def watched(self):
        with ExitStack() as stack:
            for owner, name, listener in (
                (Election, "__init__", self._note_campaign),
                (Election, "on_reply", self._note_vote),
                (PreElection, "__init__", self._note_pre_campaign),
                (PreElection, "on_reply", self._note_pre_vote),
                (Leadership, "__init__", self._note_win),
                (Leadership, "_acknowledge", self._note_acknowledgement),
            ):
                stack.enter_context(
                    patch.object(owner, name, _then(getattr(owner, name), listener))
                )
            after_commit = _then(self._note_commit, Leadership._after_commit)
            stack.enter_context(patch.object(Leadership, "_after_commit", after_commit))
            yield

    def _note_campaign(self, election, *_):
        self._note_vote_of(election._state.me, election)

    def _note_vote(self, election, reply):
        self._note_vote_of(reply.src, election)

    def _note_vote_of(self, voter, election):
        state = election._state
        count = _count(state, election.granted)
        self.votes[state.me, voter] = self.latest_votes[state.me] = count
        self.undecided[state.me].append(count)

    def _note_pre_campaign(self, election, *_):
        self._note_pre_vote_of(election._state.me, election)

    def _note_pre_vote(self, election, reply):
        self._note_pre_vote_of(reply.src, election)

    def _note_pre_vote_of(self, voter, election):
        state = election._state
        count = _count(state, election.granted)
        self.pre_votes[state.me, voter] = self.latest_votes[state.me] = count
        self.undecided[state.me].append(count)

    def _note_win(self, leadership, state, now):
        self.wins[state.me, state.current_term] = self.latest_votes[state.me]

    def _note_acknowledgement(self, leadership, follower, progress, match_index):
        self.undecided[leadership._state.me].append(copies(leadership, match_index))

    def _note_commit(self, leadership, previous_commit, now):
        state = leadership._state
        index = state.commit_index
        includes_configuration = previous_commit < state.configurations.index <= index
        count = copies(leadership, index)
        self.commits[state.me, index] = CommitCount(count, includes_configuration)
        self.repeated_commits.discard((state.me, index))
        if includes_configuration:
            entry = state.configurations.index, state.configuration
            if entry in self._committed_configurations:
                self.repeated_commits.add((state.me, index))
            self._committed_configurations.add(entry)


def _then(first, second):
    """Return a method that passes its arguments to two functions in turn."""

    def both(*arguments):
        first(*arguments)
        second(*arguments)

    return both
