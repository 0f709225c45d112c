"""The way into the room: a link to type, and the same as a code to scan."""

from __future__ import annotations

from itertools import zip_longest
from typing import TYPE_CHECKING, ClassVar

import segno
from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container
from textual.screen import ModalScreen
from textual.widgets import Static

from raftviz.share.endpoint import own_address

if TYPE_CHECKING:
    from raftviz.share.server import ShareServer

MARGIN = 2
"""Light modules around a code, by which a camera finds it."""
INK = "#000000 on #ffffff"
"""Whatever the theme: cameras expect a dark code on a light ground."""


class ShareScreen(ModalScreen[None]):
    """Shows the link to a room, and how many have found it."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("escape,q,enter,space", "dismiss", "close")]

    def __init__(self, room: ShareServer) -> None:
        super().__init__()
        self._room = room
        self._words = Static(markup=False, id="share-words")

    def compose(self) -> ComposeResult:
        """Lay the code beside the words."""
        yield Container(Static(code(self._room.endpoint.link), id="share-code"), self._words)

    def on_mount(self) -> None:
        """Count the guests as they come."""
        self._count()
        self.set_interval(0.5, self._count)

    def _count(self) -> None:
        room = self._room
        words = Text("Watch on your own screen, and vote:\n\n")
        words.append(room.endpoint.link, "bold")
        words.append(f"\n\n{room.guests} watching")
        if room.endpoint.tls is not None:
            words.append("\n\nYour browser may warn that it does not know the certificate.")
        if room.endpoint.is_loopback:
            own, tls = own_address(), "" if room.endpoint.tls is None else " tls"
            words.append("\n\nOnly this machine can open it. ")
            words.append(f"For the room:\n:share {own}{tls}" if own else "It has no network.")
        words.append("\n\nEsc closes this, :share shows it again, :share off ends it.", "dim")
        self._words.update(words)

    def on_click(self) -> None:
        """Close."""
        self.dismiss()


def code(link: str) -> Text:
    """Return a QR code of a link, two of its rows in a row of text."""
    matrix = segno.make_qr(link, error="l").matrix_iter(border=MARGIN)
    rows = [[bool(module) for module in row] for row in matrix]
    pairs = zip_longest(rows[::2], rows[1::2], fillvalue=[False] * len(rows[0]))
    signs = {(False, False): " ", (True, False): "▀", (False, True): "▄", (True, True): "█"}
    lines = ("".join(signs[pair] for pair in zip(*two, strict=True)) for two in pairs)
    return Text("\n".join(lines), INK)
