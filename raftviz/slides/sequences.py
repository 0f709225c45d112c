"""Draws a sequence diagram for a page, and describes it for screen readers."""

from __future__ import annotations

from collections.abc import Iterable

from raftviz.picture.figure.diagram import DiagramNote, DiagramServer
from raftviz.picture.figure.drawer import draw_sequence
from raftviz.picture.figure.sequence import Lane, SequenceDiagram
from raftviz.slides.colours import figure_colours
from raftviz.slides.deck import Picture


def sequence_picture(diagram: SequenceDiagram, theme: str, height: float) -> Picture:
    drawing = draw_sequence(diagram, figure_colours(theme), height)
    return Picture(drawing, sequence_description(diagram))


def sequence_description(diagram: SequenceDiagram) -> str:
    """Return a line for each lane, and then for what each row shows."""

    def names(lanes: Iterable[Lane]) -> str:
        return ", ".join(diagram.heads[lane].name for lane in dict.fromkeys(lanes))

    lines = [_line(head.name, head) for head in diagram.heads.values()]
    for row in diagram.rows:
        lines += (_line(names([lane]), label) for lane, label in row.labels.items())
        if row.exchange is None:
            continue
        senders, receivers, losses = zip(*row.exchange.messages, strict=True)
        lines.append(_line(f"From {names(senders)} to {names(receivers)}", row.exchange.label))
        if any(losses) and not all(losses):
            missed = (message.dst for message in row.exchange.messages if message.is_lost)
            lines.append(f"Lost on the way to {names(missed)}.")
    return "\n".join(filter(None, [*lines, diagram.footnote]))


def _line(subject: str, label: DiagramServer | DiagramNote) -> str:
    if isinstance(label, DiagramNote):
        return f"{subject}: {label.text}."
    facts = ", ".join(filter(None, (label.role, label.term, label.configuration)))
    return f"{subject}: {facts}." if facts else f"{subject}."
