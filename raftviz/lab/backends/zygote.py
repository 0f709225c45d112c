"""The launcher that forks servers from a zygote: a process that has imported all they need.

A server therefore starts in milliseconds and shares the modules' memory with the others.
"""

from __future__ import annotations

import sys

from raft.cli import command_line
from raft.system.children import fork
from raftviz.lab.backends.spare import CANNOT_RUN, cannot_run, serve


def start_zygote() -> fork.Zygote:
    """Start the zygote. Raises OSError."""
    # -P: a file named like a module in the user's directory is not ours to import.
    command = [sys.executable, "-P", "-m", "raftviz.lab.backends.zygote"]
    return fork.Zygote.start(command_line.load_server, _run_server, command)


def _run_server(arguments: list[str], program: list[str]) -> int:
    """In a forked process: run ``raft serve`` or ``program``, and return the exit status."""
    if not program:
        return serve(arguments)
    try:
        fork.execute([*program, *arguments])
    except OSError as error:
        print(cannot_run(program, error), file=sys.stderr)
        return CANNOT_RUN


if __name__ == "__main__":
    fork.run_zygote(0, command_line.load_server, _run_server)
