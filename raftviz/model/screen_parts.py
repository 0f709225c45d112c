"""The parts of the screen that a lesson can hide."""

from __future__ import annotations

import enum


class ScreenPart(enum.StrEnum):
    """Something that the terminal, the guests' phones and the page all omit while it is hidden."""

    # A lesson's file hides these by their values, until a step introduces them:
    ROLES = "roles"
    TERMS = "terms"
    TIMERS = "timers"
    LOGS = "logs"
    COMMIT = "commit"
    STATE = "state"
    RPCS = "rpcs"
    CAPTIONS = "captions"
    KEYS = "keys"

    # The explorer withholds these in some stages of a step:
    CAPTION_TEXT = "withheld captions"
    """Unlike ``CAPTIONS``, this leaves the caption its room on a phone."""
    REASONS = "reasons"
    """The events, the decisions and the message diagram."""
    REMARKS = "remarks"
    """The remarks on the logs, and the names of overwritten values."""
    NEXT_STEP = "next step"
    """The preview of the message or timer that is due."""
    SAFETY = "safety"
    BROKEN = "broken"
    """The marks of a broken rule."""
    SIDES = "sides"
    """The labels "majority" and "minority"."""
    FAULTS = "faults"
    """The injected faults, which the reader is to diagnose."""
    ANSWERS = "answers"
    """The search's results from steps and scenes."""
    RATE = "rate"
