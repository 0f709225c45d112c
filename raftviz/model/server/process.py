"""A viewer's knowledge of a server's process."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field

from raftviz.model import events as ev


@dataclass(slots=True)
class ProcessView:
    """A server's latest process. Only a live one is paused, and only a dead one has an ``exit``."""

    address: str = ""
    """The address in the lab's simulated network. The host has no such socket: never show it."""
    pid: int = 0
    port: int = 0
    """The real TCP port of the server's latest process; 0 if it has none, or it is unknown."""
    alive: bool = False
    """Whether the server has a process, even a paused one."""
    paused: bool = False
    exit: str | None = None
    """How the last process exited, as text; None while it runs and before the first start."""
    exit_status: int = 0
    """The ``status`` of the ``ServerExited`` event that set ``exit``."""
    hung: bool = False
    """The ``hung`` of that event."""
    removed: bool = False
    """The ``removed`` of that event."""
    exited_unexpectedly: bool = False
    """Whether the last process exited without being killed or stopped."""
    has_stopped: bool = False
    """Whether the last process shut down in order, as opposed to crashing."""
    spawned_in: int = field(default=0, compare=False, repr=False)
    """The ``sequence`` of the event that started the process."""

    @property
    def is_running(self) -> bool:
        """Whether the process exists and is not paused."""
        return self.alive and not self.paused

    @property
    def was_started(self) -> bool:
        """Whether the lab has ever started the server, or tried to."""
        return self.alive or self.exit is not None

    def pause(self) -> None:
        self.paused = self.alive

    def resume(self) -> None:
        self.paused = False

    def end(self, what: ev.ServerExited) -> None:
        self.alive = self.paused = False
        self.exit, self.exited_unexpectedly = what.how, not what.expected
        self.pid, self.exit_status, self.hung = what.pid, what.status, what.hung
        self.removed = what.removed


@dataclass(slots=True)
class ProgramVariables:
    """The variables that a process reports. Each name in ``replaced`` is also in ``current``."""

    current: dict[str, str] = field(default_factory=dict)
    """A Maelstrom program's own variables, as text."""
    replaced: dict[str, str] = field(default_factory=dict)
    """The previous values of the variables that changed last."""

    def update(self, what: ev.VariablesChanged) -> None:
        changed = {variable.name: variable.text for variable in what.variables}
        self.replaced = {name: text for name, text in self.current.items() if name in changed}
        self.current |= changed

    def as_events(self) -> Iterator[ev.VariablesChanged]:
        """Yield the values before the last change, and then that change."""
        latest = {name: self.current[name] for name in self.replaced}
        for values in filter(None, (self.current | self.replaced, latest)):
            yield ev.VariablesChanged.of(values.items())
