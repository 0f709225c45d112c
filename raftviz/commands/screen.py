"""Commands for the look of the screen: layout, theme, ascii and screenshot.

They write the settings file or a screenshot, so only the user can run them.
"""

from __future__ import annotations

from dataclasses import replace

from raft.core.value import value
from raftviz.commands.syntax.reader import Reader
from raftviz.commands.syntax.spec import CommandSpec, written
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits
from raftviz.model.text.lists import alternatives

LAYOUT_NAMES = ("auto", "cluster", "logs", "lesson", "projector", "everything")
THEME_NAMES = ("dark", "light", "high-contrast", "colour-blind")
SCREENSHOT_PARTS = ("cluster", "logs")

_WRITES_FILE = Traits(
    purpose=Purpose.MANAGE,
    access=Access.TYPED,
    is_public=True,
    needs=(),
    adds=NOTHING,
    concerns_faults=False,
    may_be_pending=False,
)


@written("layout {name}")
class SetLayout:
    """``layout logs``: arrange the panels for one purpose."""

    name: str

    traits = _WRITES_FILE


@written("theme {name}")
class SetTheme:
    """``theme light``: change the colours."""

    name: str

    traits = _WRITES_FILE


@value
class SetAscii:
    """``ascii on`` · ``ascii off``: draw with ASCII characters only, or with all."""

    on: bool

    traits = _WRITES_FILE

    def __str__(self) -> str:
        return "ascii on" if self.on else "ascii off"


@value
class Screenshot:
    """``screenshot`` · ``screenshot logs``: save the screen, or one panel, as an image."""

    part: str | None = None

    traits = replace(_WRITES_FILE, is_public=False)

    def __str__(self) -> str:
        return f"screenshot {self.part}" if self.part else "screenshot"


ScreenCommand = SetLayout | SetTheme | SetAscii | Screenshot


def _one_of(reader: Reader, names: tuple[str, ...]) -> str:
    return reader.choice({name: name for name in names}, alternatives(names))


SETTING_SPECS: tuple[CommandSpec[ScreenCommand], ...] = (
    CommandSpec(
        "layout NAME",
        f"arrange the panels: {alternatives(LAYOUT_NAMES)}",
        "layout logs",
        lambda reader: SetLayout(_one_of(reader, LAYOUT_NAMES)),
        words=LAYOUT_NAMES,
    ),
    CommandSpec(
        "theme NAME",
        f"change the colours: {alternatives(THEME_NAMES)}",
        "theme light",
        lambda reader: SetTheme(_one_of(reader, THEME_NAMES)),
        words=THEME_NAMES,
    ),
    CommandSpec(
        "ascii on | off",
        "draw with ASCII characters only, for a font that lacks the symbols",
        "ascii on",
        lambda reader: SetAscii(_one_of(reader, ("on", "off")) == "on"),
        words=("on", "off"),
    ),
)
SPECS: tuple[CommandSpec[ScreenCommand], ...] = (
    *SETTING_SPECS,
    CommandSpec(
        "screenshot [cluster | logs]",
        "save the screen as an image, or only the cluster or the logs, for a slide",
        "screenshot cluster",
        lambda reader: Screenshot(None if reader.at_end else _one_of(reader, SCREENSHOT_PARTS)),
        words=SCREENSHOT_PARTS,
    ),
)
