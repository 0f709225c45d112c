"""What the header and the footer need to know of an open lesson or walkthrough."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol


class Guide(Protocol):
    """The panel of a lesson or a walkthrough."""

    @property
    def heading(self) -> str:
        """A short title, such as "Figure 8"."""

    @property
    def footer_keys(self) -> Sequence[tuple[str, str, str]]:
        """The keys that help now, most important first: each key's name, its cap and a label."""

    @property
    def primary_key(self) -> str:
        """The name of the key that the reader is expected to press now; empty if there is none."""
