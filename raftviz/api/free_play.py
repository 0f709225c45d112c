"""The default that only free play has: unequal links, on which a majority can be seen to form."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

FREE_PLAY_SPREAD = 0.003
"""With the default delay, every request of a broadcast then arrives before the first reply."""
_KEEP_LINKS_EQUAL = {"seed", "delay", "programs", "machine"}
"""The settings that may stand for a known run, or come with code that was tested on equal links."""


def for_free_play(stated: Mapping[str, Any]) -> dict[str, Any]:
    """Return the stated settings of a lab with the default spread, unless they need equal links."""
    if stated.keys() & _KEEP_LINKS_EQUAL:
        return dict(stated)
    return {"delay_spread": FREE_PLAY_SPREAD, **stated}
