"""Commands on simulated time: its rate, and single steps while it is frozen."""

from __future__ import annotations

import enum
import re
from dataclasses import replace

from raft.core.value import value
from raftviz.commands import needs
from raftviz.commands.syntax.reader import RATE, Reader, Servers, format_servers, read_rate
from raftviz.commands.syntax.spec import (
    CommandSpec,
    OnServers,
    Takes,
    alone,
    on_servers,
    written,
)
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits
from raftviz.model.pace import StatedRate

MAX_STEPS = 1000
RUN_SECONDS = 30.0
"""The default timeout of ``run until`` in simulated seconds, which ``within`` overrides."""
_DIGIT = re.compile("[0-9]")

_PACING = Traits(
    purpose=Purpose.PACE,
    access=Access.USER,
    is_public=True,
    needs=(needs.SIMULATED_TIME,),
    adds=NOTHING,
    concerns_faults=False,
    may_be_pending=False,
)


@written("rate {rate:rate}")
class Rate:
    """``rate 1/20`` · ``rate auto`` · ``rate 0`` · ``rate max``: set the speed of simulated time.

    A number is 0, between 1/1000 and 10, or infinite (as fast as the lab can run).
    """

    rate: StatedRate

    traits = _PACING


@written("freeze")
class Freeze:
    """``freeze``: freeze time, so that no message arrives and no timer fires."""

    traits = _PACING


@value
class FreezeAt:
    """``freeze at violation``: freeze time at the first violation that a checker reports.

    ``freeze at nothing`` cancels that.
    """

    violation: bool

    traits = _PACING

    def __str__(self) -> str:
        return f"freeze at {'violation' if self.violation else 'nothing'}"


@written("thaw")
class Thaw:
    """``thaw``: resume time at the rate that it had before it was frozen."""

    traits = _PACING


class Due(enum.Enum):
    """What the ``step`` command advances to: the next message, timer, either of them, or event.

    An event here is a notable one, such as a vote or a commit (``raftviz.model.text.events``), and
    may be many messages away.
    """

    ANY = ""
    MESSAGE = "message"
    TIMER = "timer"
    EVENT = "event"


@value
class StepCommand:
    """The ``step`` command, as in ``step 5``, ``step timer``, ``step server 3``, ``step event``.

    While time is frozen, advance to the next message, timer or event. With ``servers``, advance to
    the next one at any of those servers.
    """

    count: int = 1
    due: Due = Due.ANY
    servers: Servers | None = None

    traits = _PACING

    def __str__(self) -> str:
        which = ""
        if self.servers is not None:
            which = f" server {format_servers(self.servers, ',')}"
        due = f" {self.due.value}" if self.due is not Due.ANY else ""
        return f"step{which}{due}" if self.count == 1 else f"step{which}{due} {self.count}"


@written("step until {condition}")
class StepUntil:
    """``step until CONDITION``: while time is frozen, step until the condition holds."""

    condition: str

    traits = _PACING


@written("advance {seconds:duration}")
class Advance:
    """``advance 50ms``: while time is frozen, run everything that is due in the next 50 ms."""

    seconds: float

    traits = _PACING


@written("run until {condition} within {within:duration}")
class RunUntil:
    """``run until CONDITION [within 5s]``: resume time, and freeze it when the condition holds.

    Time also freezes after ``within`` simulated seconds.
    """

    condition: str
    within: float

    traits = _PACING


@value
class Fire(OnServers):
    """``fire 3``: fire a server's election or heartbeat timer now."""

    traits = replace(_PACING, purpose=Purpose.CHANGE, needs=(needs.TIMERS,))


TimeCommand = Rate | Freeze | FreezeAt | Thaw | StepCommand | StepUntil | Advance | RunUntil | Fire

_DUE = {due.value: due for due in Due if due.value}


def _freeze(reader: Reader) -> Freeze | FreezeAt:
    if not reader.take("at"):
        return Freeze()
    return FreezeAt(reader.choice({"violation": True, "nothing": False}, "violation or nothing"))


def _step(reader: Reader) -> StepCommand | StepUntil:
    if reader.take("until"):
        return StepUntil(reader.condition())
    servers = reader.servers(joined=True) if reader.take("server") else None
    due = Due.ANY
    if not reader.at_end and not reader.comes(_DIGIT):
        words = _DUE if servers is not None else {**_DUE, "server": Due.ANY, "until": Due.ANY}
        due = reader.choice(words, "a number of steps, message, timer, event, server or until")
    return StepCommand(1 if reader.at_end else reader.count(MAX_STEPS), due, servers)


def _run(reader: Reader) -> RunUntil:
    reader.require("until")
    return RunUntil(*reader.condition_within(RUN_SECONDS))


SPECS: tuple[CommandSpec[TimeCommand], ...] = (
    CommandSpec(
        "rate RATE",
        "set the speed: auto follows the action, 1 is real time, 0 is frozen, max is full speed",
        "rate 1/20",
        lambda reader: Rate(reader.quantity(RATE, read_rate)),
        more=("rate auto",),
        words=("auto", "0", "1/100", "1/50", "1/20", "1/10", "1/5", "1/2", "1", "2", "5", "10"),
    ),
    CommandSpec(
        "freeze [at violation | at nothing]",
        "freeze time, now or when an invariant is violated: no message arrives and no timer fires",
        "freeze",
        _freeze,
        more=("freeze at violation",),
        words=("at", "violation", "nothing"),
    ),
    CommandSpec(
        "thaw",
        "resume time at its previous rate",
        "thaw",
        alone(Thaw),
    ),
    CommandSpec(
        "step [server SERVER] [message | timer | event] [COUNT] | step until CONDITION",
        "while frozen: advance to the next message or timer, or to the next notable "
        "event (a vote, a new leader, an appended or committed entry)",
        "step",
        _step,
        Takes.STEP,
        more=("step message", "step event", "step server 3", "step until leader != 0"),
        words=("message", "timer", "event", "server", "until"),
    ),
    CommandSpec(
        "advance DURATION",
        "while frozen: run everything that is due within the duration, in order",
        "advance 50ms",
        lambda reader: Advance(reader.duration()),
        words=("10ms", "20ms", "50ms", "100ms", "200ms"),
    ),
    CommandSpec(
        "run until CONDITION [within DURATION]",
        f"resume time, and freeze it when a condition holds (or after {RUN_SECONDS:g} s)",
        "run until leader != 0",
        _run,
        Takes.RUN,
        words=("until",),
    ),
    CommandSpec(
        "fire SERVERS",
        "fire the election or heartbeat timers of servers now",
        "fire leader",
        on_servers(Fire),
        Takes.SERVERS,
    ),
)
