"""Lists what the snapshot in focus holds besides its state, as a grey block below the rows."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from raftviz.model.screen_parts import ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.snapshots import SnapshotContents, snapshot_of
from raftviz.model.text.snapshots import (
    brief_sessions_text,
    configuration_wordings,
    last_included_text,
    sessions_text,
    state_wordings,
)
from raftviz.picture.cells.logs.bars import bar_of
from raftviz.picture.cells.logs.snapshots import (
    GREY_TERM,
    servers_in_focus,
)
from raftviz.picture.cells.logs.table import LogTable
from raftviz.picture.content.entries import ranges
from raftviz.picture.content.machines import owners_of
from raftviz.style.widths import Piece, Pieces, clip, first_that_fits, width_of
from raftviz.viewer.screen import ScreenState

_SEPARATOR = " · "
_STATE_LABEL = "state "


def contents_blocks(state: ScreenState, table: LogTable, width: int) -> Iterator[list[Pieces]]:
    """Yield the lines of ever lower blocks, at most ``width`` wide; none without a focus."""
    if not state.lesson.hidden.isdisjoint((ScreenPart.REMARKS, ScreenPart.TERMS)):
        return
    in_focus = servers_in_focus(state)
    if not in_focus:
        return
    newest = max(in_focus, key=lambda server: server.log.last_included_index)
    snapshot = snapshot_of(newest, state.view)
    assert snapshot is not None
    holders = [server for server in in_focus if server.log.snapshot == newest.log.snapshot]
    snapshot = snapshot.unless_hidden(state.lesson.hidden)
    if _is_state_in_bar(state, table, holders):
        snapshot = snapshot._replace(state=None)
    owners = owners_of(state, holders)
    title = f"snapshot on {owners}"
    position = f"index {snapshot.last_index}, term {snapshot.last_term}"
    last_included = [last_included_text(snapshot), f"last {position}", position]
    shortest = f"snap on {owners}: index {snapshot.last_index}, t{snapshot.last_term}"
    openings = [f"{title}: {position}", f"snap on {owners}: {position}", shortest, position]
    opening = first_that_fits(openings, width)
    parts = _parts(snapshot, width)
    brief_parts = _brief_parts(snapshot, width)
    blocks = [
        [title, first_that_fits(last_included, width), *parts],
        [opening, *parts],
        [opening, *brief_parts],
        [first_that_fits([shortest, position], width), *brief_parts],
    ]
    for texts in blocks:
        yield _styled(state, _flowed(texts, width), title)
    for count in reversed(range(len(brief_parts))):
        *lines, last = _flowed([opening, *brief_parts[:count]], width) or [""]
        yield _styled(state, [*lines, clip(f"{last}{_SEPARATOR}…", width)], title)


def _is_state_in_bar(state: ScreenState, table: LogTable, holders: Sequence[ServerView]) -> bool:
    bars = (bar_of(state, table, server) for server in holders)
    return any(bar is not None and bar.text.has_whole_state for bar in bars)


def _parts(snapshot: SnapshotContents, width: int) -> list[str]:
    """Return the state, the configuration and the sessions, as far as they are known and fit."""
    sessions = sessions_text(snapshot.sessions), brief_sessions_text(snapshot.sessions)
    return _fitting([_states(snapshot), configuration_wordings(snapshot), sessions], width)


def _brief_parts(snapshot: SnapshotContents, width: int) -> list[str]:
    """Return the same parts with the voters as ranges, and without the sessions' ids."""
    configurations = configuration_wordings(snapshot)
    known = snapshot.configuration
    if known is not None and not (known.outgoing or known.learners):
        configurations = ["voters S" + ranges(known.voters, shortest=2).replace(" ", ",")]
    sessions = [brief_sessions_text(snapshot.sessions)]
    return _fitting([_states(snapshot), configurations[-1:], sessions], width)


def _states(snapshot: SnapshotContents) -> list[str]:
    return [_STATE_LABEL + wording for wording in state_wordings(snapshot.state)]


def _fitting(parts: Sequence[Sequence[str]], width: int) -> list[str]:
    """Return the first wording of each part that has one that fits."""
    return [text for wordings in parts if (text := first_that_fits(wordings, width))]


def _flowed(texts: Sequence[str], width: int) -> list[str]:
    """Return the texts as lines, with as many in each as fit."""
    lines: list[str] = []
    for text in filter(None, texts):
        if lines and width_of(lines[-1] + _SEPARATOR + text) <= width:
            lines[-1] += _SEPARATOR + text
        else:
            lines.append(text)
    return lines


def _styled(state: ScreenState, lines: Sequence[str], title: str) -> list[Pieces]:
    """Return equally wide lines in the colour of the bars, with a bold title."""
    palette = state.palette
    grey = palette.colours(GREY_TERM).committed
    plain = palette.style("foreground", on=grey)
    bold = palette.style("foreground", on=grey, bold=True)
    width = max(map(width_of, lines), default=0)
    styled: list[Pieces] = []
    for line in lines:
        rest = line.removeprefix(title)
        pieces: list[Piece] = [(line.removesuffix(rest), bold), (rest, plain)]
        styled.append([*pieces, (" " * (width - width_of(line)), plain)])
    return styled
