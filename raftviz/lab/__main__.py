"""The lab process: ``python -m raftviz.lab``, started by ``LabClient.spawn``.

It reads its options as one line of JSON from standard input, unless ``run_forked`` passes them. An
optional argument gives the size of a pickled ``ForkRequest`` that follows that line; the lab then
starts at a moment of a recording. The last line of output names the socket for viewers.

The process exits on SIGTERM, SIGINT and SIGHUP, and at the end of standard input, so it cannot
outlive its parent. It stops every server first.
"""

import gc
import os
import signal
import sys
from typing import NoReturn

from raft.system.daemon import terminate_with_parent
from raft.system.files import close_others
from raft.system.limits import ProcessLimitError


def main(options: bytes | None) -> int:
    """Run a lab and return the exit status."""
    gc.disable()  # imports create no garbage, and looking for it takes a tenth of their time
    size = 0
    if options is None:
        options = sys.stdin.buffer.readline()
        size = int(sys.argv[1]) if sys.argv[1:] else 0
    from raftviz.lab.backends.launcher import start_launcher

    launcher = start_launcher()  # before any thread exists: forking a threaded process is unsafe
    fork_request = sys.stdin.buffer.read(size) if size else b""
    if len(fork_request) < size:  # the parent has exited
        launcher.close()
        return 1
    # Start this before the slow import, during which the parent may exit.
    terminate_with_parent()
    from raftviz.lab.launch.daemon import run

    gc.freeze()
    gc.enable()
    return run(options, launcher, fork_request)


def run_and_exit(options: bytes | None = None) -> NoReturn:
    status = 1
    try:
        status = main(options)
    except ProcessLimitError as error:
        print(error, file=sys.stderr)
    except BaseException as error:
        from raftviz.api.lab import Ending  # not earlier: the launcher starts before slow imports

        ending = Ending.of_error(error)
        print(ending.details + ending.cause, file=sys.stderr)  # the viewer shows the last line
    finally:
        sys.stderr.flush()
        # The lab has cleaned up and the parent is waiting. Interpreter shutdown would take longer
        # than the whole cleanup.
        os._exit(status)


def run_forked(options: bytes) -> NoReturn:
    """Run the lab in a child process that was just forked, in place of its ``exec``.

    This is meant as a ``preexec_fn``: the lab inherits the modules that the viewer has imported,
    and asyncio manages it like any subprocess. The viewer must not have started a thread.
    """
    # This also closes the pipe on which the viewer waits for the ``exec``.
    close_others()
    signal.set_wakeup_fd(-1)
    run_and_exit(options)


if __name__ == "__main__":
    run_and_exit()
