"""The options that a lab starts with, and their record in the event ``LabStarted``."""

from __future__ import annotations

import json
import math
import secrets
import shlex
from dataclasses import asdict, replace
from pathlib import Path

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz import __version__
from raftviz.api.lab import RecordingError
from raftviz.api.trust import Trusted
from raftviz.model import events as ev
from raftviz.model.events import LabStarted, Program
from raftviz.model.simulation import SIMULATION_VERSION, UNSTATED_VERSION

MAX_SERVERS = 25
MAX_SERVERS_IN_PROCESS = 101
MAX_RATE = 10.0
SLOW_MOTION = 1 / 10
"""The default rate on a screen: in real time an election is over before it can be seen."""
MIN_HEARTBEAT = 0.001


def max_servers(*, in_process: bool) -> int:
    """Return how many servers a laboratory may have."""
    return MAX_SERVERS_IN_PROCESS if in_process else MAX_SERVERS


_PATHS = ("directory", "record")
_EFFECTS = (*_PATHS, "programs")
"""The options that write to a path or start a program."""


@value
class LabOptions:
    """What a laboratory starts with. Durations are in seconds of the cluster's time.

    A ``rate`` of 0 starts frozen, infinity runs unpaced. Without a ``seed`` one is drawn at random.
    ``directory`` keeps the servers' data. Raises ValueError for options that conflict.
    """

    servers: int = 5
    rate: float = 1.0
    delay: float = 0.010
    election_timeout: tuple[float, float] = (0.150, 0.300)
    heartbeat: float = 0.050
    seed: int | None = None
    directory: Trusted[Path] | None = None
    pre_vote: bool = False
    """Servers ask whether they can win an election before they start one (thesis §9.6)."""
    check_quorum: bool = False
    """Leaders that no majority answers step down; who hears from a leader elects no other."""
    one_entry: bool = False
    """An AppendEntries carries one entry at most, as the paper's figures are drawn."""
    in_process: bool = False
    """All servers run in one process, on a simulated machine, and not in a process each."""
    record: Trusted[Path] | None = None
    """The file that gets all that happens; None: only the newest part is kept, in memory."""
    snapshot_entries: int = 10_000
    """A server takes a snapshot after this many entries; 0: never."""
    programs: Trusted[tuple[Program, ...]] | None = None
    """What runs as servers in place of ``raft serve`` (``schemas/README.md``)."""
    broken: tuple[str, ...] = ()
    """Rules of Raft that no server keeps, from the start on."""
    real_time: bool = False
    """These programs cannot be held: they go by the clock on the wall, and so does all else."""
    simulation: int = SIMULATION_VERSION
    """The simulation version for which the seed was chosen."""

    def __post_init__(self) -> None:
        """Check what a person may have chosen."""
        for name in _EFFECTS:
            if not isinstance(getattr(self, name), Trusted | None):
                raise TypeError(f"{name} must be Trusted: only the command line can set it")
        low, high = self.election_timeout
        most = max_servers(in_process=self.in_process)
        if not 1 <= self.servers <= most:
            raise ValueError(f"a lab has 1 to {most} servers, not {self.servers}")
        if not (0 <= self.rate <= MAX_RATE or self.rate == math.inf):
            raise ValueError(f"time can run at rates from 0 to {MAX_RATE:g}, not {self.rate:g}")
        if not 0 <= self.delay < math.inf:
            raise ValueError(f"a message cannot take {self.delay:g} s")
        if self.programs and self.in_process:
            raise ValueError(
                "a program of your own is a process of its own: it cannot run in a laboratory "
                "that has all servers in one process (--program, --in-process)"
            )
        if self.real_time and not self.programs:
            raise ValueError("--real-time is for servers of your own that --program names")
        if self.real_time and self.rate != 1:
            raise ValueError(f"in real time a laboratory cannot run at a rate of {self.rate:g}")
        if self.snapshot_entries < 0:
            raise ValueError(f"a snapshot cannot come after {self.snapshot_entries} entries")
        if not self.heartbeat >= MIN_HEARTBEAT:
            raise ValueError(
                f"heartbeats must be {MIN_HEARTBEAT * 1000:g} ms apart or more, "
                f"not {self.heartbeat * 1000:g} ms"
            )
        if not self.heartbeat < low <= high < math.inf:
            raise ValueError(
                f"heartbeats every {self.heartbeat:g} s and election timeouts from {low:g} to "
                f"{high:g} s do not fit: heartbeats must come more often than any timeout ends, "
                "and the second timeout must not be shorter than the first"
            )

    @property
    def own_programs(self) -> tuple[Program, ...]:
        """The programs that ``--program`` named."""
        return () if self.programs is None else self.programs.value

    def program_of(self, server: ServerId) -> list[str]:
        """Return the words of the program that runs as this server; none: ``raft serve``."""
        commands = {program.server: program.command for program in self.own_programs}
        return shlex.split(commands.get(server, commands.get(ServerId(0), "")))

    def with_seed(self) -> LabOptions:
        """Return them with a seed: the one that was asked for, or one drawn now."""
        return self if self.seed is not None else replace(self, seed=secrets.randbits(31))

    def to_json(self) -> str:
        """Serialize the options as one line, for the lab process that this viewer starts."""
        plain = asdict(self)
        for name in _PATHS:
            plain[name] = plain[name] and str(plain[name]["value"].absolute())
        plain["programs"] = [asdict(program) for program in self.own_programs]
        return json.dumps(plain)

    @classmethod
    def from_json(cls, line: str | bytes) -> LabOptions:
        """Parse ``to_json``'s line, which the parent process sent. Raises ValueError."""
        try:
            plain = json.loads(line)
            for name in _PATHS:
                plain[name] = None if plain[name] is None else Trusted(Path(plain[name]))
            programs = tuple(Program(**program) for program in plain["programs"])
            plain["programs"] = Trusted(programs) if programs else None
            for name in ("election_timeout", "broken"):
                plain[name] = tuple(plain[name])
            return cls(**plain)
        except (KeyError, TypeError, AttributeError) as error:
            raise ValueError(f"not the options of a laboratory: {error}") from None


CLUSTER = "raftviz"
"""The name of every lab's cluster: data that was kept can be used by a later lab."""


def started_event(options: LabOptions) -> LabStarted:
    """Return the first event of a laboratory: it has all settings."""
    assert options.seed is not None, "chance is decided before anything begins"
    low, high = options.election_timeout
    return LabStarted(
        CLUSTER,
        tuple(map(ServerId, range(1, options.servers + 1))),
        low,
        high,
        options.heartbeat,
        options.seed,
        options.delay,
        options.rate,
        options.pre_vote,
        options.check_quorum,
        options.one_entry,
        options.in_process,
        options.snapshot_entries,
        options.own_programs,
        options.real_time,
        " ".join(options.broken),
        __version__,
        SIMULATION_VERSION,
    )


def options_of(began: ev.LabStarted) -> LabOptions:
    """Return the recorded settings, never the programs. Raises RecordingError if unrepeatable."""
    if began.real_time:
        raise RecordingError("not all servers were held: time was real, and no run repeats that")
    try:
        return _options(began)
    except ValueError as error:
        raise RecordingError(f"no laboratory can have begun so: {error}") from None


def _options(began: ev.LabStarted) -> LabOptions:
    return LabOptions(
        len(began.servers),
        began.rate,
        began.delay,
        (began.election_timeout_min, began.election_timeout_max),
        began.heartbeat_interval,
        began.seed,
        pre_vote=began.pre_vote,
        check_quorum=began.check_quorum,
        one_entry=began.one_entry,
        in_process=began.in_process,
        snapshot_entries=began.snapshot_entries,
        broken=tuple(began.broken.split()),
        simulation=began.simulation or UNSTATED_VERSION,
    )
