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
"""More faulty links are listed below the figure, where their arrows would hide each other."""
MAX_ALIKE = 2
"""More links with one long label are listed too, so that the label stands only once."""
SHORT_LABEL = len("slow 100 ms")
MAX_LISTED = 6
"""More links with one fault are only counted."""


class FaultyLinks(NamedTuple):
    """The faults that a partition does not explain."""

    arrows: list[DiagramArrow]
    footnotes: list[DiagramNote]


def partition_in(focus: Focus, *, has_tally: bool) -> tuple[DiagramSide, ...]:
    """Return the sides of the network in the order of their lowest ids; none if it is whole.

    Beside a tally, which counts server by server, the sides have no labels.
    """
    sides = sorted(sides_of(focus.view), key=lambda side: side.servers)
    telling = [side for side in sides if _runs(side, focus) or not focus.reproduces_figure]
    if len(telling) <= 1:
        return ()
    has_labels = focus.may_show(ScreenPart.SIDES) and not (focus.reproduces_figure or has_tally)
    return tuple(DiagramSide(side.servers, _label(side) if has_labels else None) for side in sides)


def _runs(side: Side, focus: Focus) -> bool:
    return any(focus.view.servers[server].process.alive for server in side.servers)


def _label(side: Side) -> DiagramNote:
    """Return a side's longest label or, since two counts need a tally's room, a joint verdict."""
    is_joint = side.tally.is_joint and not side.is_deadlocked
    text = side.joint_verdict if is_joint else side.labels[0]
    return DiagramNote(text, NoteTone.GOOD if side.is_majority else NoteTone.BAD)


def faulty_links(focus: Focus, *, has_messages: bool) -> FaultyLinks:
    """Return the faulty links as arrows or, if those would tangle with messages, as notes."""
    if not focus.may_show(ScreenPart.FAULTS) or focus.reproduces_figure:
        return FaultyLinks([], [])
    faults = faults_of(focus.view)
    side_of = {server: group for group in groups_of(focus.view) for server in group}
    within_sides = [fault for fault in faults.links if side_of[fault.src] == side_of[fault.dst]]
    degree = Counter(end for fault in within_sides for end in (fault.src, fault.dst))
    uses = Counter(fault.descriptions[0] for fault in within_sides)
    taken = set()
    arrows = []
    listed = list(client_faults_of(focus.view))
    for fault in within_sides:
        pair = frozenset((fault.src, fault.dst))
        label = fault.descriptions[0]
        is_repetitive = uses[label] > MAX_ALIKE and len(label) > SHORT_LABEL
        if has_messages or pair in taken or is_repetitive or len(within_sides) > MAX_ARROWS:
            listed.append(fault)
        else:
            taken.add(pair)
            arrows.append(_arrow(fault, is_from_hub=degree[fault.src] >= degree[fault.dst]))
    general = [DiagramNote(f"all links: {text}", NoteTone.WARNING) for text in faults.general]
    return FaultyLinks(arrows, _footnotes(listed, focus) + general)


def _note(fault: LinkFault) -> DiagramNote:
    return DiagramNote(fault.descriptions[0], NoteTone.NO if fault.is_blocked else NoteTone.WARNING)


def _arrow(fault: LinkFault, *, is_from_hub: bool) -> DiagramArrow:
    hub, peer = (fault.src, fault.dst) if is_from_hub else (fault.dst, fault.src)
    heads = ArrowHeads.TO_PEER if is_from_hub else ArrowHeads.TO_HUB
    return DiagramArrow(hub, peer, ArrowHeads.BOTH if fault.is_mutual else heads, _note(fault))


def _footnotes(faults: Sequence[LinkFault], focus: Focus) -> list[DiagramNote]:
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
