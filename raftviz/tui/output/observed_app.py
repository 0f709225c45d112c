"""A Textual app that can observe its own output."""

from __future__ import annotations

from typing import Any

from rich.console import RenderableType
from textual._compositor import CompositorUpdate
from textual.app import App
from textual.screen import Screen

from raftviz.tui.output.alignment import AlignedUpdate


class ObservedApp(App[None]):
    """Passes every screen update to ``observe_update`` before writing it, ``aligned``."""

    def observe_update(self, update: RenderableType) -> None:
        """Receive an update. Subclasses override this."""

    def _display(self, screen: Screen[Any], renderable: RenderableType | None) -> None:
        # Textual discards updates during a batch, and repaints when the batch ends. It also
        # discards those of a screen that is not on top.
        if renderable is not None and not self._batch_count and screen.is_active:
            self.observe_update(renderable)
        written: Any = renderable
        if isinstance(written, CompositorUpdate):
            written = AlignedUpdate(written)
        super()._display(screen, written)
