"""Names the configurations in a figure's logs, and shows the majorities that they need (§6)."""

from __future__ import annotations

from raft.core.membership import Configuration
from raft.core.messages import Entry
from raftviz.model.screen_parts import FigureMark
from raftviz.model.server_view import ServerView
from raftviz.model.snapshots import Members
from raftviz.model.tally import C_NEW, C_OLD_NEW, Half
from raftviz.model.view import ClusterView
from raftviz.picture.content.entries import configuration_in, ranges
from raftviz.picture.content.majorities import Majorities, name_of_half
from raftviz.picture.content.membership import voter_change
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.notes import verdict_note
from raftviz.picture.figure.diagram import DiagramMajority, DiagramTally, DiagramVoter

UNNAMED = "config"


def configuration_label(holder: ServerView, index: int, entry: Entry, focus: Focus) -> str:
    """Name an entry by its effect or, in joint consensus and if that is marked, as §6 does."""
    new = configuration_in(entry)
    if new is not None and new.outgoing:
        return C_OLD_NEW
    old = _configuration_before(index, holder, focus.view)
    if new is None or old is None:
        return UNNAMED
    change = voter_change(focus.view)
    is_under_way = change is not None and change.new == new.voters != old.voters
    if old.outgoing or (is_under_way and focus.has_mark(FigureMark.CONFIGURATIONS)):
        return C_NEW
    return _effect(old, new)


def _effect(old: Members, new: Configuration) -> str:
    """Return what a configuration changes, such as ``remove S4``, if that is one thing.

    A new learner is named as one, because ``add S4`` would read as a change of the majority.
    """
    before, after = {*old.voters, *old.learners}, {*new.voters, *new.learners}
    changes = {
        "add": set(new.voters) - before,
        "learner": set(new.learners) - before,
        "remove": before - after,
        "promote": set(old.learners).intersection(new.voters),
        "demote": set(old.voters).intersection(new.learners),
    }
    effects = [
        f"{verb} S{ranges(sorted(servers), shortest=2).replace(' ', ',')}"
        for verb, servers in changes.items()
        if servers
    ]
    return effects[0] if len(effects) == 1 else UNNAMED


def _configuration_before(index: int, holder: ServerView, view: ClusterView) -> Members | None:
    """Return the configuration that precedes an entry of a log, if the view knows it."""
    log = holder.log
    for earlier in map(log.known_entry, reversed(range(log.known_from, index))):
        if earlier is not None and (configuration := configuration_in(earlier)) is not None:
            return configuration
    if log.known_from > 1:
        return None
    initial = (server.initial_configuration for server in view.servers.values())
    return next((each for each in initial if each is not None and each.voters), None)


def tally_of_majorities(majorities: Majorities, focus: Focus) -> DiagramTally:
    """Return what a server counts, with a line for each configuration."""
    tally = majorities.tally
    is_named_in_heading = not tally.is_joint and majorities.heading.endswith(C_NEW)

    def majority_of(half: Half) -> DiagramMajority:
        voters = tuple(
            DiagramVoter(focus.name(voter), voter in half.counted) if voter in half.voters else None
            for voter in tally.voters
        )
        verdict = "majority" if half.is_majority else "no majority"
        note = verdict_note(f"{half.share}: {verdict}", is_success=half.is_majority)
        return DiagramMajority("" if is_named_in_heading else name_of_half(half), voters, note)

    return DiagramTally(majorities.heading, tuple(map(majority_of, tally.halves)))
