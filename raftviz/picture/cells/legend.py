"""The legend under the cluster, and the tables of symbols in the help screen."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from rich.style import Style
from textual.geometry import Region

from raftviz.model.capabilities import BUILT_IN, Capabilities
from raftviz.picture.cells.boundary import DASH
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.notes import note_forms
from raftviz.picture.cells.cards.parts import fault_mark, fraction_of, timer_sample
from raftviz.picture.content.anomalies import RAN_TWICE, STALE_READ
from raftviz.picture.content.faces import CardStatus, Face
from raftviz.style.palette import Palette
from raftviz.style.widths import Piece, Pieces, width_of_pieces

GAP = 4
"""The columns between two items of a legend."""
SAMPLE_WIDTH = 10
"""The columns of the widest sample in the table of symbols."""
LEGEND_TIMER_WIDTH = 5


class Symbol(NamedTuple):
    """A sample of something in the picture, and what it means."""

    sample: str
    style: Style
    meaning: str


def symbols(palette: Palette, supports: Capabilities = BUILT_IN) -> dict[str, list[Symbol]]:
    """Return the symbols of the picture under their headings, in rows of at most 36 cells."""
    table = {}
    if not supports.raft_messages:
        table["Your program"] = _program_symbols(palette)
    table["Servers (colour = term)"] = _server_symbols(palette)
    table["Messages (colour = term)"] = _message_symbols(palette)
    table["Links"] = _link_symbols(palette)
    table["Logs"] = _log_symbols(palette)
    table["Clients"] = _client_symbols(palette)
    return table


def _program_symbols(palette: Palette) -> list[Symbol]:
    """Return the symbols that appear only if the servers run the user's own program."""
    return [
        Symbol("★ LEADER?", palette.strong, "guessed from messages"),
        Symbol("┃ S1> text", palette.text, "a line of its stderr"),
        Symbol(" my_type ", palette.fill_term(1), "a message of its own"),
    ]


def _server_symbols(palette: Palette) -> list[Symbol]:
    """Return the symbols of the cards, in the colours of terms 1 and 2."""
    candidate = palette.style(palette.colours(2).full, bold=True)
    follower = palette.style("foreground", on=palette.colours(1).tint)
    learner = palette.style(palette.colours(1).full)
    timer, timer_style = timer_sample(1, palette, SAMPLE_WIDTH)
    return [
        Symbol(" ★ LEADER ", palette.fill_term(1), "accepts writes"),
        Symbol("●●○", candidate, "2 of 3 votes, or acks"),
        Symbol(" follower ", follower, "copies the leader's log"),
        Symbol("│learner │", learner, "does not vote"),
        Symbol(" ■ PAUSED ", palette.warn_bold, "alive, but not running"),
        Symbol("× crashed", palette.bad, "keeps only its disk"),
        Symbol(timer, timer_style, "election timer"),
        Symbol("○S4 –S5", palette.text, "learner, non-member"),
        Symbol(" ! ", palette.fill_bad, "bad disk, clock or rule"),
        Symbol("◇S2 ?S3", palette.text, "candidate, pre-candidate"),
        Symbol("▛▀▀▀▀▀▀▀▀▜", palette.strong, "subject of this step"),
        Symbol("┏        ┓", palette.strong, "selected server"),
    ]


def _message_symbols(palette: Palette) -> list[Symbol]:
    return [
        Symbol(" [t1 x=1] ", palette.fill_term(1), "an entry on its way"),
        Symbol(" ✓ ack ", palette.fill_ask, "a reply; × if rejected"),
        Symbol(" heartbeat", palette.fill_term(1), "an empty AppendEntries"),
        Symbol("────×", palette.bad, "lost on its way"),
    ]


def _client_symbols(palette: Palette) -> list[Symbol]:
    return [
        Symbol("════►", palette.text, "a request, or its answer"),
        Symbol("◁════", palette.text, "a redirect or a refusal"),
    ]


def _link_symbols(palette: Palette) -> list[Symbol]:
    return [
        Symbol((DASH * 2).rstrip(), palette.bad, "partition"),
        Symbol("╌ × cut ╌╌", palette.bad, "loses every message"),
        Symbol("╌ ■ held ╌", palette.bad, "keeps messages waiting"),
        Symbol("╌╌ slow ╌╌", palette.warn, "slow or lossy link"),
    ]


def _log_symbols(palette: Palette) -> list[Symbol]:
    committed = palette.style("foreground", on=palette.colours(1).committed)
    uncommitted = palette.style(palette.colours(2).full)
    return [
        Symbol(" t1 x=1 ", committed, "term 1, known committed"),
        Symbol("[t2] ┃t2┃", uncommitted, "term 2, not known yet"),
        Symbol("t1? +t2", palette.fill_term(2), "prevLogTerm, new entry"),
        Symbol("t1, no-op", palette.text, "an entry with no command"),
    ]


MORE_SYMBOLS = {
    "header": {
        "✓ safe": "Raft's five safety properties hold; a client can be misled all the same",
        "stale leader": "it can commit no new write, because too many voters have a later term",
        STALE_READ: "a read in the picture missed a write that had already succeeded",
        RAN_TWICE: "a write of unknown outcome was given again, and both were executed",
    },
    "servers": {
        "2 acks ●●○": "the acknowledgements of a write, including the leader's own",
        "lease 109 ms": "how long, by its own clock, the leader may serve a lease read alone",
        "deposed": "a leader that has just seen a higher term",
        "ex-leader": "a leader that stepped down when it had committed its own removal",
        "removed": "a follower that has not received its own committed removal",
        "none can lead": "a side has enough voters, but too few working links to elect a leader",
    },
    "clients": {
        "get x → S3": "the request, and the server that the client asked last",
        "client→S3": "that server, in the title of a narrow box",
        "#2, serial 2": "the serial number of a write with once",
        "not latest, x=1!": "the read missed an acknowledged write",
        "× on the wire": "the request or the reply did not arrive",
        "a dashed wire": "the link to the client is cut, if the wire has no arrowhead",
    },
    "logs": {
        "·": "this server has no entry at that index",
        "~t2 x=1~": "not synced to disk: it is not counted as a copy, and a power cut loses it",
        "+t2 x=1": "an entry on its way to this server; also a faint, dashed box with +",
        "9:t1?": "the prevLogIndex (9) and the prevLogTerm of an AppendEntries",
        "a shaded column": "what the lesson or the caption is about; also an underlined entry",
        "on 3 of 5": "how many voters are sure to store the entry",
        "commit pending": "on a majority, and no log can replace it, but no leader knows that yet",
        "commit, ✓3": "the server's commitIndex",
        "●match, ↑next": "the newest leader's matchIndex and nextIndex for the server",
        "C_old,new, C_new": "the two configurations of a change of several voters (§6)",
        "learner S4": "a configuration that adds S4 without a vote",
        "promote S4": "a configuration that gives S4 a vote",
        "demote S4": "a configuration that takes S4's vote",
        "remove S4": "a configuration that removes S4",
        "config": "any other configuration, or one whose predecessor is unknown",
        "#2 x=1": "a command with serial number 2 in a client's session",
        "#1 x=1, #2 y=2": "a batch of commands in one entry",
        "executed #2": "the latest serial number executed in a session; also session at #2",
        "#3 (not #2)": "#3 has overtaken #2, which will still be executed if it arrives",
        "skipped": "an entry that the state machine did not execute, such as a duplicate",
        "snapshot 1–5: x=0": "a snapshot, the indexes that it replaces, and the state in it",
        "+snapshot 1–5": "a snapshot that InstallSnapshot carries to this server",
    },
    "timeline": {
        "◇": "an election",
        "★": "a new leader",
        "×": "a fault",
        "■": "a pause",
        "▲": "a restart",
        "·": "another command",
        "!": "a violation",
        "│": "a fork or an undo began a new run",
    },
}
"""By topic, the meanings of the symbols that the help's first page has no room for."""


# --- The legend under the cluster --------------------------------------------------------------


def draw_legend(canvas: Canvas, region: Region, faces: Sequence[Face], palette: Palette) -> None:
    """Explain the election timer, if a card shows one, and one other symbol on the cards.

    ``faces`` are the contents of the cards. In a narrow region, each explanation gets its own row.
    """
    items = _legend_items(faces, palette)
    if _width(items) <= region.width:
        _draw_items(canvas, region, items, ellipsis=())
        return
    for y, item in zip(region.line_range, items, strict=False):
        _draw_items(canvas, region._replace(y=y), [item], ellipsis=())


def _legend_items(faces: Sequence[Face], palette: Palette) -> list[Pieces]:
    """Return the explanations that the legend gives for these cards."""
    latest_term = max((face.term for face in faces), default=0)
    items: list[Pieces] = []
    if any(face.has_timer for face in faces):
        timer = timer_sample(latest_term, palette, LEGEND_TIMER_WIDTH)
        items.append([timer, (" election timer", palette.dim)])
    strong = palette.term(latest_term, bold=True)
    if any(face.doubt for face in faces):
        items.append([("?", strong), (" = guessed from messages", palette.dim)])
    elif nouns := {face.count_noun for face in faces if face.count}:
        noun = f" {nouns.pop()}" if len(nouns) == 1 else ""
        received = [("●", strong), (f"{noun} received  ", palette.dim)]
        needed = [("○", strong), (" still needed", palette.dim)]
        items.append(received + needed)
    return items


def draw_summary(canvas: Canvas, region: Region, faces: Sequence[Face], palette: Palette) -> None:
    """Draw what the smallest cards cannot hold: leaders, candidates, faults and other terms."""
    active = [face for face in faces if face.status is CardStatus.LEADER or face.tally]
    items = [_active_item(face, palette) for face in sorted(active, key=_summary_order)]
    items += fault_items(faces, palette)
    active_terms = {face.term for face in active}
    face_by_term = {face.term: face for face in faces if face.shows_term}
    other_terms = sorted(face_by_term.keys() - active_terms, reverse=True)
    items += [_term_item(face_by_term[term], palette) for term in other_terms]
    _draw_items(canvas, region, items, ellipsis=[("…", palette.dim)])


def fault_items(faces: Sequence[Face], palette: Palette) -> list[Pieces]:
    """Explain the ``!`` on each of these cards that has one, as in ``S1! S2! clock ×2``."""
    names_by_fault: dict[str, list[Piece]] = {}
    for face in faces:
        if face.faults:
            longest, *_ = note_forms(face.faults[0])
            names = names_by_fault.setdefault(longest, [])
            names += [(f"S{face.id}", palette.text), *fault_mark(face, palette), (" ", palette.dim)]
    return [[*names, (fault, palette.dim)] for fault, names in names_by_fault.items()]


def _summary_order(face: Face) -> tuple[bool, int, list[int]]:
    """Return a sort key: leaders before candidates, then later terms first, then more votes."""
    is_candidate = bool(face.tally)
    return is_candidate, -face.term, [-votes.have for votes in face.tally]


def _active_item(face: Face, palette: Palette) -> Pieces:
    """Describe a leader or a candidate, such as "◇ S2 term 3: 1/3 votes"."""
    long_term, _ = face.terms
    text = f"{face.status.sign} S{face.id} {long_term}"
    if len(face.count) > 1:
        counts = " + ".join(f"{half.have} {half.name}" for half in face.count)
        text += f": {counts} {face.count_noun}s"
    elif face.count:
        text += f": {fraction_of(face.count)} {face.count_noun}s"
    return [(text, palette.term(face.term, bold=True))]


def _term_item(face: Face, palette: Palette) -> Pieces:
    """Name a card's term, in that term's colours."""
    long_term, _ = face.terms
    colours = palette.colours(face.term)
    return [(f" {long_term} ", palette.style(colours.full, on=colours.tint))]


def _draw_items(
    canvas: Canvas, region: Region, items: Sequence[Pieces], *, ellipsis: Pieces
) -> None:
    """Centre as many items as fit in a row, followed by ``ellipsis`` if some are left out."""
    shown = _fitting_items(items, ellipsis, region.width)
    x = region.x + (region.width - _width(shown)) // 2
    for item in shown:
        x = canvas.spans(x, region.y, item) + GAP


def _fitting_items(items: Sequence[Pieces], ellipsis: Pieces, width: int) -> list[Pieces]:
    """Return the first items that fit ``width``, and ``ellipsis`` if only some of them do."""
    for count in range(len(items), 0, -1):
        shown = list(items[:count])
        if ellipsis and count < len(items):
            shown.append(ellipsis)
        if _width(shown) <= width:
            return shown
    return []


def _width(items: Sequence[Pieces]) -> int:
    """Return the columns that items take in a row, with the gaps between them."""
    return sum(width_of_pieces(item) for item in items) + GAP * (len(items) - 1)
