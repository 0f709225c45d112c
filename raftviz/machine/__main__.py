"""``python -m raftviz.machine FILE:CLASS OPTION…``, with the options of ``raft serve --held``."""

from __future__ import annotations

import argparse
import os
import random
import sys
from collections.abc import Sequence

from raft.cli import command_line, serve_options
from raft.system.children import reserve_standard_streams, set_process_name
from raftviz.machine.guard import Guard, MachineError, exit_with_finding
from raftviz.machine.inspector import MachineInspector
from raftviz.machine.loading import load_class


def main(machine: str, arguments: Sequence[str]) -> int:
    """Run a server, and return its exit status."""
    parser = argparse.ArgumentParser()
    serve_options.add_arguments(parser)
    options = parser.parse_args(arguments, argparse.Namespace(parser=parser))
    set_process_name(f"raft serve {options.id}")
    command_line.load_server()  # before the user's directory can shadow a module
    reserve_standard_streams()
    random.seed(options.seed)
    guard = Guard()
    guard.enforce_limits()
    try:
        inspector = MachineInspector(load_class(machine, guard), guard)
    except MachineError as error:
        exit_with_finding(str(error))
    status = serve_options.main(options, inspector)
    if guard.failure is not None:
        exit_with_finding(guard.failure)
    return status


if __name__ == "__main__":
    _, machine, *arguments = sys.argv
    status = main(machine, arguments)
    sys.stderr.flush()
    os._exit(status)  # the user's code may have started a thread that never ends
