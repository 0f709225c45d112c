"""Keeps this computer's paths out of the state of a shared screen, and out of a web page.

Panels wrap and shorten their texts, after which no path can be recognized. So the paths are removed
from the lab's events, before the screen folds them and before the guests' explorers get them.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import fields, is_dataclass, replace
from functools import cached_property
from typing import Any, TypeVar

from raft.wire.frames import MachineReport
from raftviz.environment.host_paths import HostPaths, has_separator
from raftviz.model import events as ev

T = TypeVar("T")

WITH_FREE_TEXT = frozenset(
    {
        ev.LabStarted,
        ev.CommandBegun,
        ev.CommandGiven,
        ev.Warned,
        ev.Verdict,
        ev.ServerExited,
        ev.Printed,
        ev.VariablesChanged,
        ev.ViolationReported,
        ev.AdviceOffered,
        ev.OperationReturned,
        MachineReport,
    }
)
"""The events whose texts can quote a command line, an error or a user's program."""


class PathGuard:
    """Removes paths while ``is_on``. Otherwise it only notes that the screen has got one."""

    def __init__(self) -> None:
        self.is_on = False
        self.has_admitted_path = False
        """Whether the screen may still hold a path from an event."""

    @cached_property
    def _paths(self) -> HostPaths:
        return HostPaths()

    def admit(self, events: Iterable[ev.Event]) -> list[ev.Event]:
        """Return events as the screen may fold them."""
        return [
            self._admit(event) if type(event.what) in WITH_FREE_TEXT else event for event in events
        ]

    def _admit(self, event: ev.Event) -> ev.Event:
        if self.is_on:
            return self.hide(event)
        self.has_admitted_path = self.has_admitted_path or self.has_path(event.what)
        return event

    def shown(self, value: T) -> T:
        """Return a text or a value with texts, as the screen may show it now."""
        return self.hide(value) if self.is_on else value

    def has_path(self, value: object) -> bool:
        return self.hide(value) is not value

    def hide(self, value: T) -> T:
        """Return a text, tuple or dataclass without paths: the same object, if it has none."""
        hidden: Any = value
        if isinstance(value, str):
            if has_separator(value) and (text := self._paths.hide(value)) != value:
                hidden = text
        elif isinstance(value, tuple):
            if any(map(self.has_path, value)):
                hidden = tuple(map(self.hide, value))
        elif is_dataclass(value):
            parts = {field.name: getattr(value, field.name) for field in fields(value)}
            changed = {name: self.hide(part) for name, part in parts.items() if self.has_path(part)}
            if changed:
                hidden = replace(hidden, **changed)
        result: T = hidden
        return result
