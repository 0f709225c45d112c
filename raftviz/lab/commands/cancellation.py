"""Waits for background work that a command has cancelled."""

from __future__ import annotations

import asyncio


async def until_ended(cancelled: asyncio.Task[None]) -> None:
    """Wait for a cancelled task. Raises CancelledError only if the caller is cancelled too."""
    try:
        await cancelled
    except asyncio.CancelledError:
        caller = asyncio.current_task()
        if caller is not None and caller.cancelling():
            raise
