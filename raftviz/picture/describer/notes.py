"""Words the notes of a figure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from raftviz.picture.content.notes import Note, NoteKind
from raftviz.picture.figure.diagram import DiagramNote, NoteTone

_TEXTS = {
    NoteKind.FOLLOWS_FIGURE_2: "Figure 2 only",
    NoteKind.STATE_LOST: "lost its state",
    NoteKind.DATA_LOST: "lost {subject}",
    NoteKind.SYNCING_VOTE: "vote awaits disk",
    NoteKind.REPLY_AWAITS_DISK: "reply awaits disk",
    NoteKind.AWAITS_DISK: "{subject} awaits disk",
    NoteKind.DISK_FAULT: "{subject}",
    NoteKind.CLOCK: "clock ×{amount:g}",
    NoteKind.TRANSFER: "transfer to {subject}",
    NoteKind.SNAPSHOT: "snapshot {amount:.0%}",
    NoteKind.VOTED: "voted for {subject}",
    NoteKind.DENIALS: "{amount} denied",
}
"""The notes that stand in a server's row. A footnote says if the server breaks a rule."""


def server_notes(notes: Iterable[Note], tone: NoteTone = NoteTone.PLAIN) -> Iterator[DiagramNote]:
    """Yield the words for those of a card's notes that a figure shows."""
    for note in notes:
        if text := _TEXTS.get(note.kind):
            yield DiagramNote(text.format(subject=note.subject, amount=note.amount), tone)


def verdict_note(text: str, *, is_success: bool, short: str = "") -> DiagramNote:
    """Return a note after a tick or a cross."""
    return DiagramNote(text, NoteTone.YES if is_success else NoteTone.NO, short)
