"""Makes diagrams smaller, for figures that lack room. Each function returns plain diagrams."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import replace

from raft.core.messages import ServerId
from raftviz.picture.content.entries import runs_of
from raftviz.picture.figure.cards import request_text
from raftviz.picture.figure.density import Density
from raftviz.picture.figure.diagram import (
    ArrowHeads,
    Diagram,
    DiagramArrow,
    DiagramLog,
    DiagramNote,
    DiagramServer,
)
from raftviz.picture.figure.order import partition_in, side_number

MAX_ROWS = 9
"""The most servers that all get a row of their own."""
MAX_MERGED_NAME = 16
MAX_LISTED_LINKS = 4
MAX_HUBS = 2
"""The most servers whose arrows have a trunk beside the rows."""


def with_merged_rows(diagrams: Sequence[Diagram]) -> Sequence[Diagram]:
    """Give servers one row, such as ``S2–S10``, if their rows are equal on every page."""
    servers = sorted({server for diagram in diagrams for server in diagram.servers})
    if len(servers) <= MAX_ROWS:
        return diagrams
    groups: dict[str, list[ServerId]] = {}
    for server in servers:
        rows = [_row_of(server, diagram) for diagram in diagrams]
        groups.setdefault(repr(rows), []).append(server)
    by_first = {group[0]: group for group in groups.values()}
    return [_merged(diagram, by_first) for diagram in diagrams]


def _row_of(server: ServerId, diagram: Diagram) -> object:
    """Return all that a server's row shows but its timer, and its id if it must stand alone."""
    shown = diagram.servers.get(server)
    if shown is None:
        return None
    is_hub = any(arrow.hub == server for arrow in diagram.arrows)
    has_request = any(request.server == server for request in diagram.requests)
    if is_hub or has_request or shown.name != f"S{server}":
        return server
    arrows = [
        (arrow.hub, arrow.heads, arrow.label, arrow.colour)
        for arrow in diagram.arrows
        if arrow.peer == server
    ]
    return replace(shown, name="", timer=None), side_number(server, partition_in(diagram)), arrows


def _merged(diagram: Diagram, groups: dict[ServerId, list[ServerId]]) -> Diagram:
    servers = {
        first: _merged_server(server, groups[first])
        for first, server in diagram.servers.items()
        if first in groups
    }
    sides = (
        replace(side, servers=tuple(server for server in side.servers if server in servers))
        for side in diagram.sides
    )
    arrows = tuple(arrow for arrow in diagram.arrows if arrow.peer in servers)
    return replace(diagram, servers=servers, sides=tuple(sides), arrows=arrows)


def _merged_server(server: DiagramServer, group: Sequence[ServerId]) -> DiagramServer:
    if len(group) == 1:
        return server
    name = _short_list(group)
    if len(name) > MAX_MERGED_NAME:
        name = f"{server.name} and {len(group) - 1} more"
    return replace(server, name=name, timer=None, merged=tuple(group))


def names_of_rows(rows: Sequence[ServerId], diagram: Diagram) -> str:
    """List the servers of some rows. Those of merged rows are sorted in among the others."""
    shown = {row: diagram.servers[row] for row in rows}
    is_numbered = all(each.merged or each.name == f"S{row}" for row, each in shown.items())
    if not (is_numbered and any(each.merged for each in shown.values())):
        return ", ".join(each.name for each in shown.values())
    return _short_list([server for row, each in shown.items() for server in each.merged or [row]])


def _short_list(servers: Sequence[ServerId]) -> str:
    """Return a list such as ``S1, S4, S6–S9``."""
    runs = runs_of(sorted(servers))
    return ", ".join(f"S{run[0]}–S{run[-1]}" if run[1:] else f"S{run[0]}" for run in runs)


def untangled(diagram: Diagram, per_row: int) -> Diagram:
    """Turn into footnotes the arrows that have no room beside rows, and notes in a client's way."""
    kept: list[DiagramArrow] = []
    links: dict[DiagramNote, list[str]] = {}
    faults = []
    for arrow in diagram.arrows:
        if _have_room([*kept, arrow], per_row):
            kept.append(arrow)
        elif arrow.is_faulty_link:
            faults.append(arrow.label)
        else:
            links.setdefault(arrow.label, []).append(_link_name(arrow, diagram))
    notes = (
        DiagramNote(f"{label.text or 'message'}: {_listed(names)}", label.tone)
        for label, names in links.items()
    )
    diagram = replace(diagram, arrows=tuple(kept), footnotes=(*notes, *faults, *diagram.footnotes))
    return _with_notes_below(diagram, {request.server for request in diagram.requests})


def _listed(links: Sequence[str]) -> str:
    return ", ".join(links) if len(links) <= MAX_LISTED_LINKS else f"on {len(links)} links"


def _have_room(arrows: Sequence[DiagramArrow], per_row: int) -> bool:
    hubs = {arrow.hub for arrow in arrows}
    ends = Counter([*hubs, *(arrow.peer for arrow in arrows)])
    return len(hubs) <= MAX_HUBS and max(ends.values()) <= per_row


def _link_name(arrow: DiagramArrow, diagram: Diagram) -> str:
    hub, peer = diagram.servers[arrow.hub].name, diagram.servers[arrow.peer].name
    return f"{hub} → {peer}" if arrow.heads is ArrowHeads.TO_PEER else f"{peer} → {hub}"


def with_short_arrows(diagram: Diagram) -> Diagram:
    arrows = tuple(replace(arrow, label=_short(arrow.label)) for arrow in diagram.arrows)
    return replace(diagram, arrows=arrows)


def abridged(diagram: Diagram, density: Density) -> Diagram:
    """Return what a page shows at a density."""
    if density.has_short_words:
        diagram = _in_short_words(diagram)
    if density.max_commands is not None and not diagram.is_unabridged:
        diagram = _with_fewer_commands(diagram, density.max_commands)
    if density.has_notes_below:
        diagram = _with_notes_below(_with_requests_below(diagram), diagram.servers)
    if density.max_indexes is not None and not diagram.is_unabridged:
        diagram = _with_fewer_indexes(diagram, density.max_indexes)
    return diagram


def _in_short_words(diagram: Diagram) -> Diagram:
    servers = {
        server: replace(shown, notes=tuple(map(_short, shown.notes)))
        for server, shown in diagram.servers.items()
    }
    requests = tuple(replace(each, result=_short(each.result)) for each in diagram.requests)
    return replace(diagram, servers=servers, requests=requests)


def _short(note: DiagramNote) -> DiagramNote:
    return DiagramNote(note.short or note.text, note.tone)


def _with_fewer_commands(diagram: Diagram, count: int) -> Diagram:
    """Keep the latest commands, and those that are the subject, skipped or tell entries apart."""
    kept = {*diagram.indexes[-count:], *diagram.subject_indexes}
    commands: dict[tuple[int, int], str] = {}
    for index, entry in diagram.shown_entries:
        first_command = commands.setdefault((index, entry.colour), entry.command)
        if entry.is_skipped or entry.command != first_command:
            kept.add(index)
    servers = {
        server: replace(shown, log=shown.log and _with_commands_at(kept, shown.log))
        for server, shown in diagram.servers.items()
    }
    return replace(diagram, servers=servers)


def _with_commands_at(indexes: set[int], log: DiagramLog) -> DiagramLog:
    entries = {
        index: entry if index in indexes else replace(entry, command="")
        for index, entry in log.entries.items()
    }
    return replace(log, entries=entries)


def _with_notes_below(diagram: Diagram, rows: Collection[ServerId]) -> Diagram:
    """Turn the notes of some rows into footnotes, also where other rows repeat them."""
    rows_by_note: dict[DiagramNote, list[ServerId]] = {}
    moved = {note for row in rows for note in diagram.servers[row].notes}
    servers = {}
    for row, server in diagram.servers.items():
        kept = tuple(note for note in server.notes if note not in moved)
        servers[row] = replace(server, notes=kept)
        for note in server.notes:
            if note in moved:
                rows_by_note.setdefault(note, []).append(row)
    notes = (
        DiagramNote(f"{names_of_rows(noted, diagram)}: {note.text}", note.tone)
        for note, noted in rows_by_note.items()
    )
    return replace(diagram, servers=servers, footnotes=(*notes, *diagram.footnotes))


def _with_requests_below(diagram: Diagram) -> Diagram:
    """Turn the clients' requests into footnotes."""
    notes = []
    for request in diagram.requests:
        asked = f"{request_text(request)} → {diagram.servers[request.server].name}"
        notes.append(DiagramNote(f"{asked}: {request.result.text}", request.result.tone))
    return replace(diagram, requests=(), footnotes=(*notes, *diagram.footnotes))


def _with_fewer_indexes(diagram: Diagram, count: int) -> Diagram:
    """Keep the latest indexes that include the first one that the page is about."""
    indexes = diagram.indexes
    subjects = [index for index in diagram.subject_indexes if index in indexes]
    start = max(indexes.start, min([indexes.stop - count, *subjects]))
    return replace(diagram, indexes=range(start, indexes.stop)[:count])
