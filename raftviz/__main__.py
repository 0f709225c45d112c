"""The entry point of ``raftviz`` and ``python -m raftviz``."""

import gc
import os
import signal
import sys
from contextlib import nullcontext
from typing import NoReturn

from raftviz.environment import start_notice


def main() -> NoReturn:
    """Import the command line, run it, and exit the process.

    Ctrl-C terminates the process without a ``KeyboardInterrupt`` traceback. Commands that have to
    clean up install their own handler.
    """
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
    gc.disable()  # imports create no garbage, and collecting costs a tenth of the start-up time
    # With arguments, a program may read the output, so each subcommand decides about the notice.
    is_explorer = len(sys.argv) == 1
    with start_notice.shown() if is_explorer else nullcontext():
        from raft.system import streams
        from raftviz.cli.main import main

    gc.freeze()  # or the first collection would still visit all that was imported
    gc.enable()
    gc.set_threshold(10_000)  # an in-process cluster allocates many objects but few cycles
    streams.prepare()
    status: object = 1
    try:
        try:
            # On Windows, click expands ~, wildcards and variables even in quotes. That suits file
            # names, but would corrupt the keys and values of a command.
            main(prog_name="raftviz", windows_expand_args="do" not in sys.argv)
        except SystemExit as end:
            status = end.code
        sys.stdout.flush()
    except OSError as error:
        status = 1
        print(f"raftviz: {_describe(error)}", file=sys.stderr)
    # Skip the interpreter's teardown: all cleanup is done, and the teardown would take longer than
    # stopping five servers.
    os._exit(status if isinstance(status, int) else 0)


def _describe(error: OSError) -> str:
    """Say what failed. Errors of the current directory and of standard output name no file."""
    from raft.system.limits import ProcessLimitError

    if isinstance(error, ProcessLimitError):
        return str(error)
    if isinstance(error, FileNotFoundError) and not error.filename and _is_in_deleted_directory():
        return "the current directory has been deleted: change to another one"
    where = error.filename or "standard output"
    return f"{where}: {error.strerror or error}"


def _is_in_deleted_directory() -> bool:
    try:
        os.getcwd()
    except FileNotFoundError:
        return True
    return False


if __name__ == "__main__":
    main()
