"""What a sequence diagram shows, as plain data. Time runs down, but not to scale."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple

from raftviz.picture.figure.diagram import DiagramNote, DiagramServer

Lane = int
"""A server's id, or a negative number for a client."""


class SequenceMessage(NamedTuple):
    """One message."""

    src: Lane
    dst: Lane
    is_lost: bool = False


@dataclass(frozen=True, slots=True)
class SequenceExchange:
    """Equal messages from one lane to several, or from several to one."""

    label: DiagramNote
    colour: int | None
    """None for a client's request or its reply."""
    messages: tuple[SequenceMessage, ...]
    is_in_flight: bool = False


@dataclass(frozen=True, slots=True)
class SequenceRow:
    """An exchange, or else what stands on some lifelines: new cards, or notes."""

    exchange: SequenceExchange | None
    labels: Mapping[Lane, DiagramServer | DiagramNote]
    states: Mapping[Lane, DiagramServer]
    """The lifelines whose look changes in this row."""


class OperationBar(NamedTuple):
    """The rows in which a client waits. None lies outside the figure."""

    lane: Lane
    first: int | None
    last: int | None


@dataclass(frozen=True, slots=True)
class SequenceDiagram:
    """All that one figure shows."""

    heads: Mapping[Lane, DiagramServer]
    """From the left, each lane in its first state."""
    rows: tuple[SequenceRow, ...]
    bars: tuple[OperationBar, ...]
    footnote: str
