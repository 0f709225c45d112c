"""Tries the user's code before a lab runs it: a Maelstrom program, or a state machine."""

from __future__ import annotations

from dataclasses import replace

import click

from raftviz.api.lab import LabError
from raftviz.api.options import LabOptions
from raftviz.cli.console import fail
from raftviz.model.pace import rate_fields


def with_protocol(options: LabOptions) -> LabOptions:
    """Return the options with real time, if a Maelstrom program cannot run in lockstep.

    Raises ClickException if no program starts. Call this before an event loop or a thread exists.
    """
    if not options.maelstrom:
        return options
    from raftviz.lab.maelstrom.probe import can_run_in_lockstep

    try:
        in_lockstep = can_run_in_lockstep(options)
    except LabError as error:
        raise click.ClickException(str(error)) from error
    return options if in_lockstep else replace(options, real_time=True, **rate_fields(1.0))


def require_machine(options: LabOptions) -> None:
    """Exit with the reason if the class of ``--machine`` cannot run."""
    if options.machine is None:
        return
    from raftviz.lab.backends.own_machine import obstacle_to

    if obstacle := obstacle_to(options.machine):
        fail(f"--machine: {obstacle}")
