"""Reads the list of lessons and the glossary soon after the start, so that they open at once."""

from __future__ import annotations

import asyncio
from contextlib import suppress

DELAY = 1.0
"""The real seconds that are left to the start of the lab and to the first frames."""
GAP = 0.1
"""The real seconds between two steps. Each delays a frame or a key, so they are kept short."""


async def preload() -> None:
    """Import and read what the keys ``L`` and ``;`` would at their first press."""
    await asyncio.sleep(DELAY)
    from raftviz.text_search.glossary import definitions

    definitions()
    await asyncio.sleep(GAP)
    from raftviz.lesson import LessonError, library

    await asyncio.sleep(GAP)
    with suppress(LessonError, OSError, UnicodeError):  # the key reports a damaged installation
        library.outlines()
