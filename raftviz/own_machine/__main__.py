"""``python -m raftviz.own_machine FILE:CLASS OPTION…``, with the options of ``raft serve --held``.

Without options, it only checks that the class can run.
"""

from __future__ import annotations

import argparse
import os
import random
import sys
from collections.abc import Sequence
from typing import NoReturn

from raft.cli import serve_options
from raft.system.children import reserve_standard_streams, set_process_name
from raftviz.own_machine.guard import Guard, MachineError, exit_with_finding
from raftviz.own_machine.inspector import MachineInspector
from raftviz.own_machine.loading import load_class


def _refuse_debugger(*_: object, **__: object) -> NoReturn:
    raise RuntimeError("a server has no terminal for a debugger")


def _inspector_of(machine: str, guard: Guard) -> MachineInspector:
    """Create the state machine, or end the process."""
    reserve_standard_streams()
    sys.breakpointhook = _refuse_debugger
    guard.enforce_limits()
    try:
        return MachineInspector(load_class(machine, guard), guard)
    except MachineError as error:
        exit_with_finding(str(error))


def _check(machine: str) -> int:
    _inspector_of(machine, Guard())
    return 0


def _serve(machine: str, arguments: Sequence[str]) -> int:
    """Run a server, and return its exit status."""
    parser = argparse.ArgumentParser()
    serve_options.add_arguments(parser)
    options = parser.parse_args(arguments, argparse.Namespace(parser=parser))
    set_process_name(f"raft serve {options.id}")
    random.seed(options.seed)
    guard = Guard()
    status = serve_options.main(options, _inspector_of(machine, guard))
    if guard.failure is not None:
        exit_with_finding(guard.failure)
    return status


if __name__ == "__main__":
    _, machine, *arguments = sys.argv
    status = _serve(machine, arguments) if arguments else _check(machine)
    sys.stderr.flush()
    os._exit(status)  # the user's code may have started a thread that never ends
