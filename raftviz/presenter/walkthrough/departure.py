"""Notices that a cluster has left its script, while the walkthrough waits for the next press."""

from __future__ import annotations

from raftviz.commands.language import Command, try_parse
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.time import Freeze
from raftviz.commands.traits import Purpose
from raftviz.model.active_faults import active_faults
from raftviz.model.events import CommandBegun, CommandGiven, Event, LabStarted
from raftviz.model.view import ClusterView


class DepartureWatch:
    """Follows the cluster from the end of a playback. Any later command is not the script's.

    ``view`` is the cluster then, or None before the first playback, when it may still be starting.
    """

    def __init__(self, view: ClusterView | None) -> None:
        self._is_frozen = view is None or view.clock.rate == 0
        self._outline = _outline(view) if view is not None and self._is_frozen else None
        self._commands: dict[int, Command | CommandError] = {}
        """The commands that affect the cluster and that the lab has not refused, by number."""
        self.is_replaced = False
        """Whether a fork, an undo or a new cluster has replaced the run."""
        self.awaits_command = False
        """Whether the user has given a command whose events have yet to arrive."""
        self.has_left = False
        """Whether the cluster is no longer the one that the scene's caption describes."""
        self.last_on_script = 0 if view is None else view.sequence
        """The sequence number of the last event before it left."""

    def apply(self, event: Event) -> None:
        what = event.what
        if isinstance(what, LabStarted | CommandBegun):
            self.awaits_command = False
        if isinstance(what, LabStarted):
            self.is_replaced = True
            self._commands.clear()  # an undo may have taken them back, which the outline shows
        elif isinstance(what, CommandBegun):
            command = try_parse(what.text)
            if affects_cluster(command, is_frozen=True):
                self._commands[what.number] = command
        elif isinstance(what, CommandGiven) and not what.ok:
            self._commands.pop(what.number, None)

    @property
    def is_disturbed(self) -> bool:
        """Whether the script may fail from here on."""
        return self.is_replaced or bool(self._commands)

    def settle(self, view: ClusterView) -> None:
        """Compare the cluster with its scene, after the events that ``apply`` has seen."""
        differs = self.is_replaced if self._outline is None else _outline(view) != self._outline
        self.has_left = differs or any(
            affects_cluster(command, is_frozen=self._is_frozen)
            for command in self._commands.values()
        )
        if not self.has_left:
            self.last_on_script = view.sequence


def affects_cluster(command: Command | CommandError, *, is_frozen: bool) -> bool:
    """Return whether a command takes a scene's cluster elsewhere. Running time moves anyway."""
    if isinstance(command, CommandError):  # an event holds only the start of a long command
        return True
    if command.traits.purpose is Purpose.PACE:
        return is_frozen and not isinstance(command, Freeze | ScriptCommand)
    return command.traits.purpose is not Purpose.INSPECT


def _outline(view: ClusterView) -> object:
    """Return a value that changes with the time, a fault, or a server's role, term or log."""
    servers = [
        (server.role, server.term, server.log.last_index, server.log.last_term)
        for server in view.servers.values()
    ]
    return view.time, active_faults(view), servers
