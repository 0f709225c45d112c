"""Shows AppendEntries at work, on the row of its receiver (§5.3).

A request in flight is marked by the term that the consistency check expects at prevLogIndex, and by
the entries on offer. A reply is marked by its outcome. A request's arrow travels between the rows,
in the left margin. Heartbeats and their replies are shown only if they report something new, or if
the subject names them. InstallSnapshot travels in the same way, together with its name.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    InstallSnapshot,
    ServerId,
)
from raftviz.model.screen_parts import LogMark
from raftviz.model.server_view import ServerView
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.logs.columns import Column
from raftviz.picture.cells.logs.marks.mark import Legend, RowMark, badge
from raftviz.picture.cells.logs.rows import LogRow
from raftviz.picture.cells.logs.table import LogTable
from raftviz.picture.cells.logs.words import Words
from raftviz.picture.content.marks.appends import (
    heartbeat_labels,
    is_notable,
    is_repeat,
    reply_mark,
)
from raftviz.picture.content.marks.text import MarkText
from raftviz.picture.content.marks.votes import named_ballots
from raftviz.viewer.messages import SLOW, arrival
from raftviz.viewer.screen import ScreenState


class Traveller(NamedTuple):
    """A request or a reply on its way between two rows."""

    message: AppendEntries | AppendEntriesReply | InstallSnapshot
    follower: LogRow
    """The row of the request's receiver, or of the reply's sender."""
    y: int
    """The line that the message has reached."""
    is_descending: bool
    way: Sequence[int] = ()
    """The lines between the two rows, for a message that travels with its name."""

    @property
    def follower_id(self) -> ServerId:
        """The one server of the follower's row that the message concerns."""
        is_reply = isinstance(self.message, AppendEntriesReply)
        return self.message.src if is_reply else self.message.dst


# --- The messages that are shown -----------------------------------------------------------------


def travellers(state: ScreenState, table: LogTable) -> list[Traveller]:
    """Return the replies and then the requests that are worth showing, by their arrival."""
    view = state.view
    if view.load or state.rate > SLOW:  # the user could not follow single messages
        return []
    rows = {server.id: row for row in table.rows.shown for server in row.servers}
    notable = [flight for flight in view.flights.values() if is_notable(flight, state)]
    if named_ballots(state):  # the winner's first heartbeats would hide the votes
        notable = [flight for flight in notable if state.lesson.subject.has_message(flight.message)]
    replying = {flight.src for flight in notable if isinstance(flight.message, AppendEntriesReply)}
    replies = []
    requests = []
    snapshots = []
    for flight in sorted(notable, key=arrival):
        sender = rows.get(flight.src)
        receiver = rows.get(flight.dst)
        if sender is None or receiver is None:
            continue
        if flight.dst in replying and is_repeat(flight, view.servers[flight.dst]):
            continue  # its marks would distract from those of the reply
        share = state.pull.drawn_share(flight, state.virtual, animated=state.animation.enabled)
        y = round(sender.y + (receiver.y - sender.y) * share) + table.form.middle
        is_descending = receiver.y > sender.y
        if isinstance(flight.message, AppendEntries):
            requests.append(Traveller(flight.message, receiver, y, is_descending))
        elif isinstance(flight.message, AppendEntriesReply):
            replies.append(Traveller(flight.message, sender, y, is_descending))
        elif isinstance(flight.message, InstallSnapshot):
            way = range(min(sender.y, receiver.y) + 1, max(sender.y, receiver.y))
            snapshots.append(Traveller(flight.message, receiver, y, is_descending, way))
    if not state.shows_mark(LogMark.IN_FLIGHT):  # the sign in the margin goes with the marks
        requests = [request for request in requests if marks_of(request, state, table)]
    requests += snapshots
    return replies + requests if state.shows_mark(LogMark.REPLIES) else requests


# --- Their marks ---------------------------------------------------------------------------------


def draw_traveller(canvas: Canvas, state: ScreenState, traveller: Traveller, x: int) -> None:
    """Draw a request as an arrow in the left margin. A reply has only the mark on its row."""
    message = traveller.message
    arrow = "▼" if traveller.is_descending else "▲"
    if isinstance(message, AppendEntriesReply):
        return
    forms = [(traveller.y, arrow)]
    if isinstance(message, InstallSnapshot):  # its name needs a blank line between the rows
        chip = f"{arrow} InstallSnapshot to S{message.dst} "
        nearest = sorted(traveller.way, key=lambda y: abs(y - traveller.y))
        forms = [(y, chip) for y in nearest] + forms
    for y, text in forms:
        if canvas.is_free(x, y, len(text)):
            canvas.text(x, y, text, state.palette.fill_term(message.term))
            return


def marks_of(traveller: Traveller, state: ScreenState, table: LogTable) -> list[RowMark]:
    """Return the marks of a message on its follower's row, the most important first."""
    message = traveller.message
    if isinstance(message, InstallSnapshot):
        return []  # it is marked even where no message travels
    if isinstance(message, AppendEntries):
        return _request_marks(message, traveller.follower.server, state, table)
    mark = badge(reply_mark(message, state.view.servers[message.dst]), state.palette)
    if isinstance(message.outcome, Appended):
        legend = Legend("✓", mark.style, ("reply, not yet delivered", "reply"))
        mark = mark._replace(legend=legend)
    return [mark]


def _request_marks(
    request: AppendEntries, follower: ServerView, state: ScreenState, table: LogTable
) -> list[RowMark]:
    """Mark a request's consistency check and its entries. Name a heartbeat that is the subject."""
    palette = state.palette
    marks = []
    if request.prev_log_index > 0 and state.shows_mark(LogMark.CHECKS):
        question = f"t{request.prev_log_term}?"
        meanings = "the term that the leader checks for", "check"
        check = RowMark(
            MarkText((f"prev {question}", question), log_index=request.prev_log_index),
            palette.fill_ask,
            fills_column=table.column(request.prev_log_index) is not None,
            legend=Legend(question, palette.fill_ask, meanings),
        )
        marks.append(check)
    for column in table.columns:
        offset = column.log_index - (request.prev_log_index + 1)
        if not 0 <= offset < len(request.entries):
            continue
        is_subject = state.lesson.subject.has_entry(follower.id, column.log_index)
        if is_subject or state.shows_mark(LogMark.IN_FLIGHT):
            marks.append(_offer_mark(request.entries[offset], column, follower, state, table))
    if not request.entries and state.lesson.subject.has_message(request):
        marks.append(badge(MarkText(heartbeat_labels(request, follower)), palette))
    return marks


def _offer_mark(
    entry: Entry, column: Column, follower: ServerView, state: ScreenState, table: LogTable
) -> RowMark:
    """Mark an entry in flight. Among boxes, it gets one of its own if its slot is empty."""
    palette = state.palette
    index = column.log_index
    has_box = table.form.is_boxed and table.has_slots(follower) and index > follower.log.last_index
    wordings: Sequence[str]
    if has_box:
        style = palette.style(palette.colours(entry.term).full, on=table.background(column))
        wordings = "+ in flight", "+in flight", "+ sent", "+"
    else:
        style = palette.fill_term(entry.term)
        wordings = _offer_wordings(entry, column, Words(state, table))
    explains_itself = has_box and column.width >= len("+ sent")
    legend = None if explains_itself else Legend("+", style, ("entry in flight", "sent"))
    in_flight = entry if has_box else None
    text = MarkText(wordings, log_index=index)
    return RowMark(text, style, fills_column=True, legend=legend, in_flight=in_flight)


def _offer_wordings(entry: Entry, column: Column, words: Words) -> Sequence[str]:
    """Return an entry on offer as ``+t2 x=1``, if its command fits, and as ``+t2``."""
    term = f"+t{entry.term}"
    command = words.of(column.log_index, entry, column.width - len(f"{term} "))
    return f"{term} {command}".rstrip(), term
