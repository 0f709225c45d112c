"""Describes a figure for screen readers, in the sentences of the page and the narrator."""

from __future__ import annotations

from collections.abc import Iterator

from raftviz.explain.narrator import spoken_logs
from raftviz.picture.figure.diagram import (
    ArrowHeads,
    Diagram,
    DiagramArrow,
    DiagramLog,
    DiagramServer,
    DiagramTally,
    EntryLook,
)

_LOOKS = {EntryLook.COMMITTED: "committed", EntryLook.STORED: "", EntryLook.IN_FLIGHT: "in flight"}


def description_of(diagram: Diagram) -> str:
    """Return all that a figure shows, in lines. It has no more than the figure, so no secret."""
    lines = [*map(_server, diagram.servers.values()), _logs(diagram), *_surroundings(diagram)]
    return "\n".join(filter(None, lines))


def _listed(*facts: str) -> str:
    return ", ".join(filter(None, facts))


def _server(server: DiagramServer) -> str:
    facts = [server.role, server.term, server.configuration]
    if server.timer is not None:
        facts.append(f"{server.timer:.0%} of its timer left")
    facts += (f"{title} {value}" for title, value in server.values.items() if value)
    facts += (note.text for note in server.notes)
    if server.log is not None and (check := server.log.check) is not None:
        facts.append(f"checked for term {check.term} at index {check.index}")
    if server.log is not None and server.log.next_index is not None:
        facts.append(f"nextIndex {server.log.next_index}")
    return f"{server.name}: {_listed(*facts)}." if any(facts) else f"{server.name}."


def _logs(diagram: Diagram) -> str:
    if not (diagram.is_about_logs and diagram.indexes):
        return ""
    headings = ["server", *(f"index {index}" for index in diagram.indexes)]
    rows = [
        [server.name, *(_entry(server.log, index) for index in diagram.indexes)]
        for server in diagram.servers.values()
        if server.log is not None
    ]
    return spoken_logs([headings, *rows])


def _entry(log: DiagramLog, index: int) -> str:
    if (entry := log.entries.get(index)) is not None:
        term = "" if entry.term is None else f"term {entry.term}"
        skipped = "skipped" if entry.is_skipped else ""
        return _listed(term, entry.command, _LOOKS[entry.look], skipped) or "an entry"
    snapshot = log.snapshot
    if snapshot is None or index > snapshot.last_index:
        return "none"
    if index < snapshot.last_index:
        return "in the snapshot"
    return _listed(snapshot.name, *snapshot.states[:1])


def _surroundings(diagram: Diagram) -> Iterator[str]:
    """Yield the lines on the network, the clients and the counts."""
    names = {number: server.name for number, server in diagram.servers.items()}
    for side in diagram.sides:
        members = (names[server] for server in side.servers)
        label = "" if side.label is None else side.label.text
        yield f"One side of the partition: {_listed(*members, label)}."
    for arrow in diagram.arrows:
        yield _arrow(arrow, names[arrow.hub], names[arrow.peer])
    for request in diagram.requests:
        client = f"Client {request.client}" if request.client else "A client"
        yield f"{client} asks {names[request.server]}: {request.text}, {request.result.text}."
    if diagram.tally is not None:
        yield from _tally(diagram.tally)
    yield from (note.text for note in diagram.all_footnotes)


def _arrow(arrow: DiagramArrow, hub: str, peer: str) -> str:
    if arrow.is_faulty_link:
        return arrow.label.text
    sender, receiver = (hub, peer) if arrow.heads is ArrowHeads.TO_PEER else (peer, hub)
    subject = f"A message from {sender} to {receiver}"
    return f"{subject}: {arrow.label.text}." if arrow.label.text else f"{subject}."


def _tally(tally: DiagramTally) -> Iterator[str]:
    yield f"{tally.title}."
    for majority in tally.majorities:
        counted = (voter.name for voter in majority.voters if voter and voter.is_counted)
        lead = f"In {majority.name}" if majority.name else "Counted"
        yield f"{lead}: {_listed(*counted, majority.verdict.text)}."
