"""What the header and the footer need to know of an open lesson or walkthrough."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from raft.core.value import value


@value
class Button:
    """An action that is available now. ``name`` is its name in ``raftviz.tui.state.keys``."""

    name: str
    key: str
    label: str
    is_primary: bool = False
    """Whether the reader is expected to press this button now."""


class Guide(Protocol):
    """The panel of a lesson or a walkthrough."""

    @property
    def heading(self) -> str:
        """A short title, such as "Figure 8"."""

    @property
    def footer_keys(self) -> Sequence[Button]:
        """The keys that help now, most important first."""
