"""Keeps this computer's paths out of the state of a shared screen, and out of a web page.

Panels wrap and shorten their texts, after which no path can be recognized. So the paths are removed
from the lab's events, before the screen folds them and before the guests' explorers get them.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import fields, is_dataclass, replace
from typing import Any, TypeVar

from raft.wire.frames import MachineReport
from raftviz.environment.host_paths import HostPaths, has_separator, paths_in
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
        self._programs: tuple[str, ...] = ()
        """The paths of the user's state machine and programs."""
        self._paths: HostPaths | None = None
        """It is created for the first text that could have a path, because that lists folders."""

    def note_programs(self, started: ev.LabStarted) -> None:
        """Take note of where the user's code is, so that its folders are hidden whole."""
        file, _, _class = started.machine.rpartition(":")
        paths = [path for program in started.programs for path in paths_in(program.command)]
        # Earlier paths stay known: a screen that is rebuilt sees these only in their hidden form.
        programs = tuple(dict.fromkeys(filter(None, (*self._programs, file, *paths))))
        if programs != self._programs:
            self._programs = programs
            self._paths = None

    def admit(self, events: Iterable[ev.Event]) -> list[ev.Event]:
        """Return events as the screen may fold them."""
        return [
            self._admit(event) if type(event.what) in WITH_FREE_TEXT else event for event in events
        ]

    def _admit(self, event: ev.Event) -> ev.Event:
        if isinstance(event.what, ev.LabStarted):
            self.note_programs(event.what)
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
            if has_separator(value) and (text := self._hide_text(value)) != value:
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

    def _hide_text(self, text: str) -> str:
        if self._paths is None:
            self._paths = HostPaths(self._programs)
        return self._paths.hide(text)
