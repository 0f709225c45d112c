"""The claims of the lines of Events, and of the panel Why, that count votes or copies.

A whole line is one clause. It describes the moment of its event, so the cores' counts decide.
"""

import re

from raft.core.events import CommitAdvanced, PreVoteReceived, RoleChanged, VoteReceived
from raftviz.model.events import ServerExited
from tests.truth.claims import claim, numbers_in
from tests.truth.reality import is_majority

COUNTING = re.compile(r"\d+ of \d+|majorit|votes of|ha(?:s|ve) (?:it|index)|C_(?:old|new)")
LISTED = r"(?P<listed>S\d+(?: S\d+)*)"
BOTH_COUNTS = r"(?: \({share}\))?"


def is_audited(line):
    """Return whether a line of Events must have a claim."""
    if isinstance(line.what, ServerExited):
        return line.what.expected
    counts = CommitAdvanced | PreVoteReceived | RoleChanged | VoteReceived
    return isinstance(line.what, counts) and COUNTING.search(line.text)


def _states(count, listed, share):
    """Return whether a line names those that count, and has both counts if there are two."""
    has_counts = share == (count.share if count.is_joint else None)
    return has_counts and numbers_in(listed) == sorted(count.counted)


@claim(f"{{id}} wins term {{term}} with the votes of {LISTED}{BOTH_COUNTS}")
def won_with(real, id, term, listed, share=None):
    return _states(real.counts.wins[id, term], listed, share)


@claim(r"{id} (?:votes for itself in term {term}|has the vote of S(?P<voter>\d+)) \({share}\)")
def counted_vote(real, id, share, voter=None):
    return real.counts.votes[id, int(voter or id)].share == share


@claim(r"{id} would (?:vote for itself in term {term}|get the vote of S(?P<voter>\d+)) \({share}\)")
def counted_pre_vote(real, id, share, voter=None):
    return real.counts.pre_votes[id, int(voter or id)].share == share


@claim(
    rf"{{id}} commits up to {{index}}(?: \({{configuration}}\))?: {LISTED} ha(?:s|ve) it"
    f"{BOTH_COUNTS}",
    f"{{id}} commits (?:{{configuration}}|up to \\d+) (?P<outside>without itself): {LISTED} "
    f"ha(?:s|ve) index {{index}}{BOTH_COUNTS}",
)
def committed_with(real, id, index, listed, share=None, configuration=None, outside=None):
    count, _ = real.counts.commits[id, index]
    if configuration and not committed_configuration(real, id, index, configuration):
        return False
    return _states(count, listed, share) and bool(outside) == (id not in count.voters)


@claim(r"{id} commits up to {index} \({configuration}\)")
def committed_configuration(real, id, index, configuration):
    count, includes_configuration = real.counts.commits[id, index]
    is_first = includes_configuration and (id, index) not in real.counts.repeated_commits
    return is_first and count.is_joint == (configuration == "C_old,new")


@claim(
    "{id} (?:starts an(?:other)? election|asks whether it could win an election) in term {term}: "
    "(?:it got no majority|it did not get (?P<both>both) majorities)(?: for .+)?",
    "{id} starts an election in term {term}: "
    "(?:a majority|(?P<both>both) majorities) would vote for it",
)
def campaigns_by_its_rule(real, id, both=None):
    return real.counts.latest_votes[id].is_joint == bool(both)


@claim(
    "{server} steps down: "
    "it (?:lost contact with the majority|no longer hears from (?P<both>both) majorities)"
)
def lost_its_quorum(real, server, both=None):
    return server.core.configuration.is_joint == bool(both)


@claim("{id} is stopped: it was removed")
def ended_by_removal(real, id):
    return id not in real.machines


@claim("{id} (?:crashed|stopped): (?:killed|exit status).*")
def ended_by_a_fault(real, id):
    return id in real.machines


# --- Why ---------------------------------------------------------------------------------------

TWO_MAJORITIES = r"In joint consensus, a decision needs separate majorities .* \(§6\)"
OUTSIDE = r"A leader outside C_new does not count itself, .* \(§6\)"
RULE = re.compile(rf"(?:(?P<joint>{TWO_MAJORITIES})|{OUTSIDE})\. S\d+ counts (?P<share>.+)\.")
COMMIT = re.compile(r"S\d+ commits (?:up to|C_new without itself: .* index) (\d+)")
WIN = re.compile(r"S\d+ wins term (\d+)")


def is_explained_by_its_count(real, decision):
    """Return whether a decision cites §6 if that applied, and then has the core's count.

    Return None for a decision that is no count.
    """
    stated = RULE.fullmatch(decision.statement)
    deciding = _deciding_count(real, decision)
    if stated is None:
        if deciding is None:
            return None
        is_outside = COMMIT.match(decision.text) and decision.server not in deciding.voters
        return real.has_broken_a_rule or not (deciding.is_joint or is_outside)
    numbers = numbers_in(stated["share"])
    share = list(zip(numbers[::2], numbers[1::2], strict=True))
    if bool(stated["joint"]) != (len(share) > 1):
        return False
    if deciding is not None:
        return deciding.share == share
    is_counted = any(count.share == share for count in real.counts.undecided[decision.server])
    return is_counted and is_majority(share) == (decision.reason.result == "True")


def _deciding_count(real, decision):
    if win := WIN.match(decision.text):
        return real.counts.wins[decision.server, int(win[1])]
    commit = COMMIT.match(decision.text)
    if commit and decision.reason.rule != "follower_commit":
        return real.counts.commits[decision.server, int(commit[1])].count
    return None
