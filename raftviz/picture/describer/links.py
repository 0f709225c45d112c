"""The partitions and the faulty links of a figure."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from typing import NamedTuple

from raftviz.model.groups import groups_of
from raftviz.model.screen_parts import ScreenPart
from raftviz.picture.content.link_faults import LinkFault, client_faults_of, faults_of
from raftviz.picture.content.sides import Side, sides_of
from raftviz.picture.describer.focus import Focus
from raftviz.picture.figure.diagram import (
    ArrowHeads,
    DiagramArrow,
    DiagramNote,
    DiagramSide,
    NoteTone,
)

MAX_ARROWS = 6
"""More blocked links are listed below the figure, where their lines would hide each other."""
MAX_LISTED = 6
"""More links with one fault are only counted."""


class FaultyLinks(NamedTuple):
    """The faults that a partition does not explain."""

    arrows: list[DiagramArrow]
    footnotes: list[DiagramNote]


def partition_in(focus: Focus, *, has_tally: bool, has_votes: bool) -> tuple[DiagramSide, ...]:
    """Return the sides of the network in the order of their lowest ids; none if it is whole.

    Beside a tally, which counts server by server, the sides have no labels. Nor have they beside
    the votes during a change of voters, which are counted by the same configurations.
    """
    sides = sorted(sides_of(focus.view), key=lambda side: side.servers)
    telling = [side for side in sides if _runs(side, focus) or not focus.reproduces_figure]
    if len(telling) <= 1:
        return ()
    is_counted = has_tally or (has_votes and any(side.configuration_name for side in sides))
    has_labels = focus.may_show(ScreenPart.SIDES) and not (focus.reproduces_figure or is_counted)
    return tuple(DiagramSide(side.servers, _label(side) if has_labels else None) for side in sides)


def _runs(side: Side, focus: Focus) -> bool:
    return any(focus.view.servers[server].process.alive for server in side.servers)


def _label(side: Side) -> DiagramNote:
    """Return a side's longest label or, since two counts need a tally's room, a joint verdict."""
    is_joint = side.tally.is_joint and not side.is_deadlocked
    text = side.joint_verdict if is_joint else side.labels[0]
    return DiagramNote(text, NoteTone.GOOD if side.is_majority else NoteTone.BAD)


def faulty_links(focus: Focus, *, has_messages: bool) -> FaultyLinks:
    """Return the blocked links as lines, unless those would tangle, and other faults as notes."""
    if not focus.may_show(ScreenPart.FAULTS) or focus.reproduces_figure:
        return FaultyLinks([], [])
    faults = faults_of(focus.view)
    side_of = {server: group for group in groups_of(focus.view) for server in group}
    within_sides = [fault for fault in faults.links if side_of[fault.src] == side_of[fault.dst]]
    blocked = [fault for fault in within_sides if fault.is_blocked]
    has_room = not has_messages and len(blocked) <= MAX_ARROWS
    drawn = list({frozenset((each.src, each.dst)): each for each in blocked if has_room}.values())
    degree = Counter(end for fault in drawn for end in (fault.src, fault.dst))
    arrows = []
    for fault in drawn:
        hub, peer = sorted((fault.src, fault.dst), key=lambda end: -degree[end])
        (label,) = _notes([fault], focus)
        arrows.append(DiagramArrow(hub, peer, ArrowHeads.NONE, label))
    listed = [*client_faults_of(focus.view), *(each for each in within_sides if each not in drawn)]
    general = [DiagramNote(f"all links: {text}", NoteTone.WARNING) for text in faults.general]
    return FaultyLinks(arrows, _notes(listed, focus) + general)


def _note(fault: LinkFault) -> DiagramNote:
    return DiagramNote(fault.descriptions[0], NoteTone.NO if fault.is_blocked else NoteTone.WARNING)


def _notes(faults: Sequence[LinkFault], focus: Focus) -> list[DiagramNote]:
    """Return a note for each kind of fault, such as ``links S1 → S2, S3–S4: cut``."""
    links_by_note = defaultdict(list)
    for fault in faults:
        name = focus.state.lesson.example.relabel(fault.link_name(" → "))
        links_by_note[_note(fault)].append(name)
    footnotes = []
    for note, links in links_by_note.items():
        footnotes.append(DiagramNote(f"{_list_of(links)}: {note.text}", note.tone))
    return footnotes


def _list_of(links: Sequence[str]) -> str:
    if len(links) > MAX_LISTED:
        return f"{len(links)} links"
    noun = "link" if len(links) == 1 else "links"
    return f"{noun} {', '.join(links)}"
