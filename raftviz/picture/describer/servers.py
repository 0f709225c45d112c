"""A server's card in a figure, and the numbers and notes in its row."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from raft.core.events import EntriesTruncated, Role
from raftviz.exam.reading.labels import leadership
from raftviz.model.screen_parts import FigureMark, LogMark, PictureOption, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.text.durations import duration_text
from raftviz.model.text.snapshots import state_wordings
from raftviz.picture.content.faces import Body, CardStatus, Face, lease_left, time_left
from raftviz.picture.content.machines import latest_write, shows_machines, word_for_state
from raftviz.picture.content.marks.overwrites import loss_of
from raftviz.picture.content.notes import NoteKind
from raftviz.picture.content.sides import is_stale
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.notes import server_notes
from raftviz.picture.describer.votes import shows_own_vote
from raftviz.picture.figure.diagram import DiagramNote, DiagramServer, NoteTone, ServerLook
from raftviz.style.widths import fit_or_clip

MAX_SUBJECTS = 2
"""If a subject names more servers, highlighting them would single out none."""
MAX_STATE = 28
"""The most characters of a state machine's contents."""
_LOOKS = {
    Body.SOLID: ServerLook.LEADER,
    Body.TINTED: ServerLook.FOLLOWER,
    Body.FRAMED: ServerLook.CANDIDATE,
    Body.OUTLINED: ServerLook.OUTSIDER,
    Body.DASHED: ServerLook.DOWN,
}
_ROLES = {CardStatus.SERVER: "", CardStatus.PRE_CANDIDATE: "pre-candidate"}
"""The statuses for which a figure has another word than the terminal's card."""


def card_of(face: Face, focus: Focus) -> DiagramServer:
    """Return a server with its card and its numbers, but without its log and its notes."""
    server = focus.view.servers[face.id]
    card = bare_card_of(face, focus)
    if _is_left_over(face, focus):
        card = replace(
            card,
            look=ServerLook.FOLLOWER,
            role="paused stale leader" if face.is_paused else "stale leader",
        )
    is_follower = server.role is Role.FOLLOWER
    is_term_invented = is_follower and focus.state.lesson.example.invents_votes(face.term)
    has_timer = face.has_timer and focus.has_mark(FigureMark.TIMERS)
    return replace(
        card,
        term="" if is_term_invented else card.term,
        timer=time_left(server, focus.state.virtual) if has_timer else None,
        values=_numbers(server, focus) | _contents(server, focus),
    )


def bare_card_of(face: Face, focus: Focus) -> DiagramServer:
    """Return what a card says of a face alone, which may be that of an earlier moment."""
    label = dict(focus.subject.labels).get(face.id)
    role = _role(face, focus)
    return DiagramServer(
        name=f"{label} {face.name}" if label else face.name,
        look=_LOOKS[face.status.body],
        colour=face.term,
        role=f"paused {role}".rstrip() if face.is_paused else role,
        term=face.terms.long,
        configuration=face.configuration if focus.has_mark(FigureMark.CONFIGURATIONS) else "",
        is_subject=face.is_subject and len(focus.subject.servers) <= MAX_SUBJECTS,
    )


def _role(face: Face, focus: Focus) -> str:
    """Return the word on a card. Given logs name no follower, and a label may name the leader."""
    if face.status is CardStatus.FOLLOWER and focus.reproduces_figure:
        return ""
    if face.status is CardStatus.LEADER and leadership(face.name) is not None:
        return ""
    return _ROLES.get(face.status, face.word.lower())


def _is_left_over(face: Face, focus: Focus) -> bool:
    """Return whether a server leads only because an earlier scene has built its given log."""
    is_leader = face.status is CardStatus.LEADER
    return is_leader and focus.reproduces_figure and is_stale(focus.view, face.term)


def _numbers(server: ServerView, focus: Focus) -> dict[str, str]:
    """Return the marked indexes of Figure 2. The leader keeps two of them for each follower."""
    view = focus.view
    if not focus.may_show(ScreenPart.COMMIT, ScreenPart.LOGS):
        return {}
    numbers = {}
    if focus.has_mark(LogMark.COMMIT_INDEX):
        numbers["commitIndex"] = _commit_index(server)
    progress = view.servers[view.leader].progress.get(server.id) if view.leader else None
    if focus.has_mark(LogMark.MATCH_INDEX):
        numbers["matchIndex"] = "" if progress is None else str(progress.match_index)
    if focus.has_mark(LogMark.NEXT_INDEX):
        numbers["nextIndex"] = "" if progress is None else str(progress.next_index)
    return numbers


def _commit_index(server: ServerView) -> str:
    if not server.process.alive or server.is_guessed:
        return ""
    return f"{server.commit_index}?" if server.log.is_guessed else str(server.commit_index)


def _contents(server: ServerView, focus: Focus) -> dict[str, str]:
    """Return what a server's state machine holds, or only its latest write."""
    state = focus.state
    if not (focus.has_mark(LogMark.STATE) and focus.may_show(ScreenPart.STATE)):
        return {}
    if PictureOption.RESULTS_ON_CARDS in state.lesson.options:
        return {"data": latest_write(server, state)}
    if not shows_machines(state):
        return {}
    if not server.process.alive:
        return {"state": ""}
    word = word_for_state(server)
    return {"state": word or fit_or_clip(state_wordings(server.machine.kv), MAX_STATE)}


def activity_notes(face: Face, focus: Focus, *, with_votes: bool) -> Iterator[DiagramNote]:
    """Yield what a server is in the middle of, and how long a leader's lease lasts."""
    server = focus.view.servers[face.id]
    state = focus.state
    omitted = set()
    if not (with_votes and focus.has_mark(FigureMark.VOTES)):
        omitted.add(NoteKind.DENIALS)
    if not (with_votes and shows_own_vote(server, focus)):
        omitted.add(NoteKind.VOTED)
    yield from server_notes(note for note in face.activities if note.kind not in omitted)
    lease = lease_left(server, state.virtual, state.lesson.hidden)
    if lease and face.status is CardStatus.LEADER and focus.has_mark(FigureMark.LEASES):
        yield DiagramNote(f"lease {duration_text(lease)}")


def overwrite_notes(server: ServerView, focus: Focus) -> Iterator[DiagramNote]:
    """Yield which entries a server has lost."""
    if not focus.may_show(ScreenPart.LOGS, ScreenPart.TERMS):
        return
    truncations = (each for each in focus.news if isinstance(each.what, EntriesTruncated))
    if focus.is_sequel and all(each.source != server.id for each in truncations):
        return  # an earlier page has shown them
    if loss := loss_of(focus.state, server, is_busy=False):
        what = f"{loss.names[0]} " if loss.names else ""
        yield DiagramNote(f"{what}overwritten {loss.preposition} {loss.first_index}", NoteTone.BAD)
