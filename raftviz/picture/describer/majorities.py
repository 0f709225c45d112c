"""Shows the majorities that the configurations in a figure need (§6)."""

from __future__ import annotations

from raftviz.model.tally import Half
from raftviz.picture.content.majorities import Majorities, name_of_half
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.notes import verdict_note
from raftviz.picture.figure.diagram import DiagramMajority, DiagramTally, DiagramVoter


def tally_of_majorities(majorities: Majorities, focus: Focus) -> DiagramTally:
    """Return what a server counts, with a line for each configuration."""
    tally = majorities.tally
    is_named_in_heading = not tally.is_joint and majorities.is_of_configuration

    def majority_of(half: Half) -> DiagramMajority:
        voters = tuple(
            DiagramVoter(focus.name(voter), voter in half.counted) if voter in half.voters else None
            for voter in tally.voters
        )
        verdict = "majority" if half.is_majority else "no majority"
        note = verdict_note(f"{half.share}: {verdict}", is_success=half.is_majority)
        return DiagramMajority("" if is_named_in_heading else name_of_half(half), voters, note)

    return DiagramTally(majorities.heading, tuple(map(majority_of, tally.halves)))
