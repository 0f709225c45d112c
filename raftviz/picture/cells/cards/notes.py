"""Words the notes on a card's edge."""

from __future__ import annotations

from raftviz.model.tally import C_OLD_NEW
from raftviz.picture.content.faces import Face
from raftviz.picture.content.notes import Note, NoteKind

_FORMS = {
    NoteKind.BREAKS_RULES: ("breaks {rules}", "broken"),
    NoteKind.FOLLOWS_FIGURE_2: ("Figure 2 only", "Figure 2"),
    NoteKind.STATE_LOST: ("lost its state", "state lost", "wiped"),
    NoteKind.DATA_LOST: ("lost {subject}", "lost data", "lost"),
    NoteKind.SYNCING_VOTE: ("vote awaits disk", "syncing vote", "syncing", "fsync"),
    NoteKind.REPLY_AWAITS_DISK: ("reply awaits disk", "reply waits", "syncing", "fsync"),
    NoteKind.AWAITS_DISK: ("{subject} awaits disk", "syncing", "fsync"),
    NoteKind.DISK_FAULT: ("{subject}", "disk fault", "disk"),
    NoteKind.CLOCK: ("clock ×{amount:g}", "clock"),
    NoteKind.TRANSFER: ("transfer to {subject}", "► {subject}"),
    NoteKind.SNAPSHOT: ("snapshot {amount:.0%}", "snap {amount:.0%}", "snap"),
    NoteKind.VOTED: ("voted for {subject}", "voted {subject}", "for {subject}"),
    NoteKind.DENIED: ("denied {subject}",),
    NoteKind.DENIALS: ("{amount} denied", "{amount}×"),
    NoteKind.VOTES_IN_FLIGHT: ("+{amount} on the way", "+{amount} coming"),
    NoteKind.WON: ("{subject} votes", "{amount} votes"),
    NoteKind.WRITE_PENDING: ("{subject} pending", "pending"),
    NoteKind.WRITE_COMMITTED: ("{subject} committed", "committed"),
}


def note_forms(note: Note) -> list[str]:
    """Return the forms of a note, longest first."""
    rules = "a rule" if note.amount == 1 else "rules"
    forms = _FORMS[note.kind]
    return [form.format(subject=note.subject, amount=note.amount, rules=rules) for form in forms]


def configuration_forms(face: Face) -> tuple[str, ...]:
    """Name the configuration that a server uses, and say so if the server is not in it."""
    name = face.configuration
    if name == C_OLD_NEW:
        return name, "old,new"
    return (f"{name} excludes S{face.id}", name) if face.is_excluded else (name,)
