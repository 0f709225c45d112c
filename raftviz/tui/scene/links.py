"""The state of a link, for the command that a click on it runs."""

from raftviz.tui.scene.wires.faults import has_fault as mark_of

__all__ = ["mark_of"]
