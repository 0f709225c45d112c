"""Commands on processes: kill, stop, restart, pause, resume, time out."""

from __future__ import annotations

from raft.core.value import value
from raftviz.commands.syntax.reader import Servers, format_duration, format_servers
from raftviz.commands.syntax.spec import CommandSpec, OnServers, Takes, on_servers


@value
class Kill(OnServers):
    """``kill 2`` · ``kill leader``: crash a server, as with SIGKILL."""


@value
class Restart(OnServers):
    """``restart 2`` · ``restart all``: restart a dead server from the data on its disk."""


@value
class Pause(OnServers):
    """``pause leader``: suspend a server, as with SIGSTOP."""


@value
class Resume(OnServers):
    """``resume 2``: continue a paused server, as with SIGCONT."""


@value
class Timeout(OnServers):
    """``timeout 3``: the server starts an election now."""


@value
class Stop(OnServers):
    """``stop leader``: shut a server down (SIGTERM). A leader first transfers its leadership."""


@value
class StallThreads:
    """``stall 2 40ms``: a program delays some threads. ``network`` has the spec of ``stall``."""

    servers: Servers
    seconds: float

    def __str__(self) -> str:
        return f"stall {format_servers(self.servers)} {format_duration(self.seconds)}"


ServerCommand = Kill | Stop | Restart | Pause | Resume | Timeout | StallThreads

SPECS: tuple[CommandSpec[ServerCommand], ...] = (
    CommandSpec(
        "kill SERVERS",
        "crash server processes (SIGKILL)",
        "kill leader",
        on_servers(Kill),
        Takes.SERVERS,
    ),
    CommandSpec(
        "stop SERVERS",
        "shut servers down (SIGTERM); a leader first transfers its leadership",
        "stop leader",
        on_servers(Stop),
        Takes.SERVERS,
    ),
    CommandSpec(
        "restart SERVERS",
        "restart dead servers from the data on their disks",
        "restart all",
        on_servers(Restart),
        Takes.SERVERS,
    ),
    CommandSpec(
        "pause SERVERS",
        "suspend server processes (SIGSTOP); their connections stay open",
        "pause 2",
        on_servers(Pause),
        Takes.SERVERS,
    ),
    CommandSpec(
        "resume SERVERS",
        "resume paused processes (SIGCONT)",
        "resume 2",
        on_servers(Resume),
        Takes.SERVERS,
    ),
    CommandSpec(
        "timeout SERVERS",
        "trigger an election timeout now",
        "timeout 3",
        on_servers(Timeout),
        Takes.SERVERS,
        aliases=("time out",),
    ),
)
