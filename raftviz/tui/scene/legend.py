"""The legend under the cluster, and the table of symbols in the help screen."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from rich.style import Style
from textual.geometry import Region

from raftviz.model.capabilities import BUILT_IN, Capabilities
from raftviz.tui.draw.canvas import Canvas, Pieces, width_of_pieces
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.boundary import DASH
from raftviz.tui.scene.cards.face import CardStatus, Face
from raftviz.tui.scene.cards.parts import fractions, timer_sample

GAP = 4
"""The columns between two items of a legend."""


class Symbol(NamedTuple):
    """A sample of something in the picture, and what it means."""

    sample: str
    style: Style
    meaning: str


def symbols(palette: Palette, supports: Capabilities = BUILT_IN) -> dict[str, list[Symbol]]:
    """Return the symbols of the picture under their headings, in rows of at most 36 cells."""
    style, first, second = palette.style, palette.colours(1), palette.colours(2)
    request, reply = palette.fill_term(1), palette.fill_ask
    table = {
        "Servers (colour = term)": [
            (" ★ LEADER ", request, "accepts writes"),
            ("┃ ◇ ●●○  ┃", style(second.full, bold=True), "candidate, 2 of 3 votes"),
            (" follower ", style("foreground", on=first.tint), "copies the leader's log"),
            ("│learner │", style(first.full), "does not vote"),
            (" ■ PAUSED ", palette.warn_bold, "alive, but not running"),
            ("× crashed", palette.bad, "keeps only its disk"),
            (*timer_sample(1, palette, 10), "election timer"),
            ("○S4 –S5", palette.text, "learner, non-member"),
            (" ! ", palette.fill_bad, "bad disk, clock or rule"),
            ("◇S2 ?S3", palette.text, "candidate, pre-candidate"),
            ("▛▀▀▀▀▀▀▀▀▜", palette.strong, "subject of this step"),
            ("┏        ┓", palette.strong, "selected server"),
        ],
        "Messages": [
            (" request ", request, "in its term's colour"),
            (" ✓ ok ", reply, "a reply; × if refused"),
            (" heartbeat", request, "an empty AppendEntries"),
            ("────×", palette.bad, "lost on its way"),
        ],
        "Links": [
            ((DASH * 2).rstrip(), palette.bad, "partition"),
            ("╌ × cut ╌╌", palette.bad, "loses every message"),
            ("╌ ■ held ╌", palette.bad, "keeps messages waiting"),
            ("╌╌ slow ╌╌", palette.warn, "slow or lossy link"),
        ],
        "Logs": [
            (" t1 x=1 ", style("foreground", on=first.committed), "term 1, known committed"),
            ("[t2 x=3]", style(second.full), "term 2, not known yet"),
            ("t1? +t2", palette.fill_term(2), "prevLogTerm, new entry"),
            ("no-op", palette.text, "a leader's first entry"),
        ],
    }
    if supports.prints:
        own = [
            ("★ LEADER?", palette.strong, "guessed from messages"),
            ("┃ S1> text", palette.text, "a line of its stderr"),
            (" my_type ", request, "a message of its own"),
        ]
        table = {"Your program": own, **table}
    return {heading: [Symbol(*row) for row in rows] for heading, rows in table.items()}


def draw_legend(
    canvas: Canvas, region: Region, faces: Sequence[Face], palette: Palette, hidden: frozenset[str]
) -> None:
    """Explain the timer, and the tally during an election or else the heartbeat."""
    term = max((face.term for face in faces), default=0)
    strong = palette.term(term, bold=True)
    timer = [timer_sample(term, palette, 5), (" election timer", palette.dim)]
    if any(face.doubt for face in faces):
        other = [("?", strong), (" = guessed from messages", palette.dim)]
    elif any(face.tally for face in faces):
        other = [("●", strong), (" vote received  ", palette.dim)]
        other += [("○", strong), (" still needed", palette.dim)]
    elif "rpcs" in hidden:
        other = []
    else:
        other = [("heartbeat", strong), (" = an empty AppendEntries", palette.dim)]
    items = [timer, other] if any(face.has_timer for face in faces) else [other]
    _draw_items(canvas, region, list(filter(None, items)), ())


def draw_summary(canvas: Canvas, region: Region, faces: Sequence[Face], palette: Palette) -> None:
    """Draw what the smallest cards cannot hold: leaders, candidates by their votes, other terms."""
    items: list[Pieces] = []
    active = [face for face in faces if face.status is CardStatus.LEADER or face.tally]
    active.sort(key=lambda face: (bool(face.tally), -face.term, [-n.have for n in face.tally]))
    for face in active:
        votes = f": {fractions(face.tally)} votes" if face.tally else ""
        text = f"{face.status.sign} S{face.id} {face.terms[0]}{votes}"
        items.append([(text, palette.term(face.term, bold=True))])
    terms = {face.term: face.terms[0] for face in faces if face.shows_term}
    for term in sorted(terms.keys() - {face.term for face in active}, reverse=True):
        colours = palette.colours(term)
        items.append([(f" {terms[term]} ", palette.style(colours.full, on=colours.tint))])
    _draw_items(canvas, region, items, [("…", palette.dim)])


def _draw_items(canvas: Canvas, region: Region, items: Sequence[Pieces], more: Pieces) -> None:
    """Centre as many items as fit in a row, followed by ``more`` if some are left out."""
    for count in range(len(items), 0, -1):
        shown = [*items[:count], more] if more and count < len(items) else items[:count]
        width = sum(map(width_of_pieces, shown)) + GAP * (len(shown) - 1)
        if width <= region.width:
            x = region.x + (region.width - width) // 2
            for item in shown:
                x = canvas.spans(x, region.y, item) + GAP
            return
