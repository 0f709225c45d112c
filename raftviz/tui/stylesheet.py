"""A style sheet that is parsed once for each change of colours."""

from __future__ import annotations

from textual.css.stylesheet import Stylesheet


class CachedStylesheet(Stylesheet):
    """Keeps its parsed rules while its variables stay the same.

    Textual parses all CSS again after a theme is set, even the theme with which the app starts.
    """

    _applied: dict[str, str] | None = None

    def set_variables(self, variables: dict[str, str]) -> None:
        if variables != self._applied:
            self._applied = dict(variables)
            super().set_variables(variables)  # this discards the parsed rules

    def reparse(self) -> None:
        self.parse()
