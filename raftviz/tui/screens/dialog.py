"""The base of all dialogs, through which they open and close."""

from __future__ import annotations

from textual.app import App
from textual.await_complete import AwaitComplete
from textual.events import ScreenResume
from textual.geometry import Region
from textual.screen import ModalScreen

from raftviz.recording.path_guard import PathGuard


class Dialog(ModalScreen[None]):
    """A screen that covers the panels. Opening or closing it a second time does nothing."""

    def open(self, app: App[None]) -> None:
        """Show the dialog, unless one of its class and name is open or the app has exited."""
        screens = app.screen_stack
        is_open = any(type(other) is type(self) and other.name == self.name for other in screens)
        if screens and not is_open:
            app.push_screen(self)

    def on_screen_resume(self, event: ScreenResume) -> None:
        """Keep the styles, which Textual has just applied to the new dialog's widgets."""
        is_new = not self.stack_updates
        if is_new:
            event.refresh_styles = False

    def is_private(self, paths: PathGuard) -> bool:
        """Return whether the dialog may show a path, so that guests do not get it."""
        return False

    @property
    def areas(self) -> dict[str, Region]:
        """The regions that a guest's phone shows of the dialog, by name. They may be empty."""
        regions = [child.region for child in self.children if child.region]
        return {"dialog": Region.from_union(regions)} if regions else {}

    def follow(self, *, has_new_events: bool) -> None:
        """Keep up with the cluster, in each frame. By default a dialog does not change."""

    def dismiss(self, result: None = None) -> AwaitComplete:
        """Close the dialog if it is on top. Textual would close whichever screen is."""
        if not self.is_active:
            return AwaitComplete()
        return super().dismiss(result)
