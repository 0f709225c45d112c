"""How much a text of the picture stands out, and whether it is good or bad news."""

import enum


class Emphasis(enum.Enum):
    """What a text's colour and weight convey. Its words say the same without them."""

    QUIET = enum.auto()
    PLAIN = enum.auto()
    STRONG = enum.auto()
    GOOD = enum.auto()
    WARNING = enum.auto()
    BAD = enum.auto()

    @property
    def colour(self) -> str:
        """The name of its colour in a theme."""
        return _COLOURS[self]


_COLOURS = {
    Emphasis.QUIET: "rv-dim",
    Emphasis.PLAIN: "foreground",
    Emphasis.STRONG: "foreground",
    Emphasis.GOOD: "success",
    Emphasis.WARNING: "warning",
    Emphasis.BAD: "error",
}
