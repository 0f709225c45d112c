"""Keeps free play in the browser's history entry, as the link that "Copy link" would give.

A reload or Back replays that link. The entry's state is a JSON object whose ``run`` is the link,
or is empty if no link can repeat the run. With ``mayDiffer``, the link lacks a part of the run.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from raftviz.api.lab import RecordingError
from raftviz.web.address import AddressError, PageRequest, parse_link

if TYPE_CHECKING:
    from raftviz.model.events import Event
    from raftviz.viewer.screen import ScreenState
    from raftviz.web.lab import PageLab

COMMAND_INTERVAL = 0.4
"""The least real seconds between two saves of new commands."""
TIME_INTERVAL = 2.0
"""The real seconds after which a run is saved again, although only time has passed.

Both intervals together stay below Safari's limit of 100 changes of the history in 30 seconds.
"""


def is_free_play(place: Mapping[str, Any]) -> bool:
    """Return whether a history entry's state is that of free play, and not a bookmark."""
    return "run" in place


def request_for(place: Mapping[str, Any]) -> PageRequest:
    """Return what repeats the run in a history entry's state. Raises AddressError."""
    link = place["run"]
    if link == "":
        raise AddressError("its commands are too long for a link")
    request = parse_link(link) if isinstance(link, str) else None
    if request is None or request.guide or not request.commands:
        raise AddressError("the browser's record of it is damaged")
    return replace(request, in_class=place.get("inClass") is True)


class RunKeeper:
    """Supplies the history entry's state during free play, no more often than browsers allow."""

    def __init__(self) -> None:
        self.place: dict[str, Any] | None = None
        """The state to keep; None before the first ``update``."""
        self._saved_control: Event | None = None
        self._next_command_save = -math.inf
        self._next_time_save = -math.inf

    def update(self, lab: PageLab, state: ScreenState, now: float) -> None:
        """Renew ``place`` if that is due at the real time ``now``."""
        control = lab.last_control_event
        if control is not self._saved_control:
            if now < self._next_command_save:
                return
            self._next_command_save = now + COMMAND_INTERVAL
        elif now < self._next_time_save:
            return
        self._saved_control = control
        self._next_time_save = now + TIME_INTERVAL
        self.place = {
            "run": _link_to(lab),
            "mayDiffer": lab.may_replay_differ,
            "inClass": state.display.in_class,
            "invites": state.invitation.is_shown,
        }


def _link_to(lab: PageLab) -> str:
    try:
        return lab.address()
    except RecordingError:
        return ""
