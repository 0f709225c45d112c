"""The command ``raftviz``, and ``python -m raftviz``."""

import gc
import os
import signal
import sys
from typing import NoReturn


def main() -> NoReturn:
    """Load the program, run it, and end this process.

    Ctrl-C simply ends it, but where there is something to put in order: there it is asked to.
    Python would raise an exception instead, at any moment, and print where that was.
    """
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
    gc.disable()  # what is loaded is no garbage: to look for some takes a tenth of the time
    from raft.process import streams
    from raftviz.cli.main import main

    gc.enable()
    gc.set_threshold(10_000)  # a cluster in this process makes much, and little of it is garbage
    streams.prepare()
    status: object = 1
    try:
        try:
            main(prog_name="raftviz")
        except SystemExit as end:
            status = end.code
        sys.stdout.flush()
    except OSError as error:
        status = 1
        where = error.filename or "standard output"
        print(f"raftviz: {where}: {error.strerror or error}", file=sys.stderr)
    # All is in order, and somebody waits. Python would need longer to take itself apart than it
    # takes to end five servers.
    os._exit(status if isinstance(status, int) else 0)


if __name__ == "__main__":
    main()
