"""Formats the values that events carry: times, rates, settings, operations and programs' output."""

from __future__ import annotations

import math

from raft.printable import abridged, printable
from raft.wire.frames import Consistency
from raftviz.model import events as ev
from raftviz.model.link_rules import milliseconds_argument
from raftviz.model.operation_view import OperationView
from raftviz.model.text.durations import duration_text
from raftviz.model.text.messages import LONG, SHORT
from raftviz.model.view import ClusterView

MAX_PRINTED = 1000
"""The maximum length of a line that a program printed."""


def unused_programs(view: ClusterView) -> list[str]:
    """Return a warning for each ``--program`` whose server does not exist."""
    return [
        f"there is no S{program.server}: its program starts with `add {program.server}`"
        for program in view.settings.programs
        if program.server and program.server not in view.servers
    ]


def program_warnings(view: ClusterView) -> list[str]:
    """Return warnings about ``--program`` commands that failed to start or match no server."""
    dead = (
        node
        for node in view.servers.values()
        if node.process.exited_unexpectedly and not node.process.pid
    )
    failed = [
        f"S{node.id} did not start: {printable(node.process.exit or '', LONG)}" for node in dead
    ]
    return failed + unused_programs(view)


def clock_text(seconds: float) -> str:
    """Format a simulated time as minutes and seconds: ``00:12.340``."""
    milliseconds = round(seconds * 1000)
    return f"{milliseconds // 60_000:02d}:{milliseconds % 60_000 / 1000:06.3f}"


def proof_lines(verdict: ev.Verdict) -> list[str]:
    """Return the indented lines of a verdict's proof, safe to print."""
    return [f"  │ {printable(line, 2 * LONG)}" for line in verdict.proof.splitlines()[:80]]


def enabled_options(settings: ev.LabStarted) -> list[str]:
    """Return a label for each enabled option, and one for each ``--program`` command."""
    switches = {
        "pre-vote": settings.pre_vote,
        "check-quorum": settings.check_quorum,
        "one entry per message": settings.one_entry,
        "textbook": settings.textbook,
        "in one process": settings.in_process,
        "Maelstrom's protocol": settings.maelstrom,
        "exact": settings.maelstrom and settings.exact,
        "in real time: this run is not reproducible": settings.real_time,
    }
    programs = (
        f"{f'S{program.server}' if program.server else 'all servers'}: "
        f"{abridged(program.command, 2 * SHORT)}"
        for program in settings.programs
    )
    machine = [f"state machine {abridged(settings.machine, 2 * SHORT)}"] if settings.machine else []
    return [*(name for name, is_on in switches.items() if is_on), *programs, *machine]


def seed_text(settings: ev.LabStarted) -> str:
    """Return the seed and any spread, in the words with which ``begin`` repeats the run."""
    if not settings.delay_spread:
        return f"seed {settings.seed}"
    return f"seed {settings.seed} delay-spread {milliseconds_argument(settings.delay_spread)}"


def settings_text(settings: ev.LabStarted) -> str:
    """Describe the settings that a cluster started with."""
    low = duration_text(settings.election_timeout_min, is_setting=True)
    high = duration_text(settings.election_timeout_max, is_setting=True)
    return ", ".join(
        (
            seed_text(settings),
            f"election timeouts from {low} to {high}",
            f"a heartbeat every {duration_text(settings.heartbeat_interval, is_setting=True)}",
            f"initial message delay {duration_text(settings.delay, is_setting=True)}",
            *(enabled_options(settings) or ["no pre-vote, no check-quorum"]),
        )
    )


def rate_text(rate: float, is_auto: bool = False) -> str:
    """Return a rate as ``×1/20``, ``×1``, ``full speed`` or ``the automatic rate``."""
    if is_auto:
        return "the automatic rate"
    if rate == math.inf:
        return "full speed"
    if 0 < rate < 1 and abs(1 / rate - round(1 / rate)) < 1e-6:
        return f"×1/{round(1 / rate)}"
    return f"×{rate:g}"


def printed_text(what: ev.Printed) -> str:
    """Return a line that a program printed, in a form that is safe to display."""
    return printable(what.text.expandtabs(4), MAX_PRINTED)


def exit_text(exited: ev.ServerExited, settings: ev.LabStarted) -> str:
    """Return how a server exited. A simulated process is killed without a signal."""
    is_killed = exited.expected and not exited.is_orderly
    return "killed" if is_killed and settings.in_process else exited.how


def operation_text(operation: OperationView | ev.OperationInvoked, limit: int = SHORT) -> str:
    """Format an operation as ``put x=1``, ``get x``, ``cas x 1 2`` or ``propose A7 Ann``."""
    text = f"{operation.kind.name.lower()} {printable(operation.key, limit)}"
    if operation.consistency is not Consistency.LINEARIZABLE:
        text += f" {operation.consistency.name.lower()}"
    if operation.kind is ev.OperationKind.PUT:
        text += f"={value_text(operation.value, limit)}"
    if operation.kind is ev.OperationKind.CAS:
        text += f" {value_text(operation.expected, limit)} {value_text(operation.value, limit)}"
    return text


def value_text(value: bytes, limit: int) -> str:
    """Format a client's value in at most ``limit`` characters, so that an empty one is visible."""
    return printable(value, limit) or '""'
