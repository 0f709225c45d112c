"""The laboratory process: ``python -m raftviz.lab``, started by ``LabClient.spawn``.

Its options come as one JSON line on standard input, or from whoever forked it. An argument says how
many bytes follow that line: a pickled ``Sequel``, from which it goes on. Its last line of output
says where viewers attach.

It ends when standard input does, so that it cannot outlive whoever started it, and on SIGTERM,
SIGINT and SIGHUP; it stops every server before that.
"""

import gc
import os
import signal
import sys
import threading
import traceback
from typing import NoReturn

from raft.process import streams


def main(options: bytes | None) -> int:
    """Run a laboratory and return the exit status."""
    gc.disable()  # what is loaded is no garbage: to look for some takes a tenth of the time
    size = 0
    if options is None:
        options = sys.stdin.buffer.readline()
        size = int(sys.argv[1]) if sys.argv[1:] else 0
    from raftviz.lab.backends.zygote import Zygote

    forks = Zygote.start()  # before there is a thread: those do not go well with a fork
    fork_request = sys.stdin.buffer.read(size) if size else b""
    if len(fork_request) < size:  # whoever started us has gone
        forks.close()
        return 1
    # Before the rest is loaded: whoever started us may be gone before it is there.
    threading.Thread(target=_end_with_owner, name="owner", daemon=True).start()
    from raftviz.lab.launch.daemon import run

    gc.freeze()
    gc.enable()
    return run(options, forks, fork_request)


def _end_with_owner() -> None:
    """Wait until whoever started us lets go of our standard input, and end as by a signal."""
    while os.read(0, 4096):
        pass
    signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGTERM)


def live(options: bytes | None = None) -> NoReturn:
    """Run a laboratory, and end this process."""
    status = 1
    try:
        status = main(options)
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stderr.flush()
        # All is in order, and its owner waits. Python would need longer to take itself apart than
        # all else took.
        os._exit(status)


def run_forked(options: bytes) -> NoReturn:
    """Be the laboratory in a process that was just forked to run another program.

    For ``preexec_fn``: so a viewer's laboratory has at once what the viewer has loaded, and asyncio
    takes care of it as of any process. The viewer must not have a thread yet.
    """
    # Among these is the pipe by which the viewer waits until the other program runs.
    streams.close_others()
    signal.set_wakeup_fd(-1)
    live(options)


if __name__ == "__main__":
    live()
