"""Runs Python files in forks of itself, for ``tests.support.forked_programs``.

Standard input is a socket. Each request on it is a line of JSON, with a command line, a working
directory and an environment, and four descriptors: the program's standard streams, and a pipe for
reports. The server writes two lines to that pipe: the pid, and later the exit status. It exits at
the end of its input. Its arguments name modules, which it imports for all forks.
"""

import copy  # noqa: F401 - the kit's imports take most of the time of a start
import json
import os
import random  # noqa: F401 - it seeds itself again in each fork
import select
import signal
import socket
import sys
from contextlib import suppress
from functools import cache
from importlib import import_module

READ_SIZE = 65_536

compile_once = cache(compile)


def serve():
    """Fork for each request. Return the request and its streams in the fork."""
    reports = {}  # the pipe of each running program, by pid
    exits, exit_writer = os.pipe()
    os.set_blocking(exit_writer, False)
    signal.set_wakeup_fd(exit_writer)
    signal.signal(signal.SIGCHLD, lambda *_: None)
    with socket.socket(fileno=os.dup(0)) as requests:
        while True:
            if exits in select.select([exits, requests], [], [])[0]:
                os.read(exits, 1)
                reap(reports)
                continue
            request, (*streams, pipe) = receive(requests)
            with suppress(OSError, SyntaxError):  # the fork tries again, and reports the error
                code_of(request)
            pid = os.fork()
            if pid == 0:
                signal.set_wakeup_fd(-1)
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                for descriptor in (exits, exit_writer, pipe, *reports.values()):
                    os.close(descriptor)
                return request, streams
            with suppress(OSError):  # the fork does the same, and may have exited since
                os.setpgid(pid, pid)
            for stream in streams:
                os.close(stream)
            reports[pid] = pipe
            report(pipe, pid)


def receive(requests):
    """Return the next request and its descriptors, or exit if there will be none."""
    line, descriptors, _, _ = socket.recv_fds(requests, READ_SIZE, 4)
    while not line.endswith(b"\n"):
        more = requests.recv(READ_SIZE)
        if not more:
            sys.exit()
        line += more
    return json.loads(line), descriptors


def code_of(request):
    """Return the compiled program. Later forks inherit it, until the file changes."""
    path = os.path.join(request["directory"], request["argv"][0])
    with open(path, "rb") as file:
        return compile_once(file.read(), path, "exec")


def reap(reports):
    """Report the exit status of each program that has exited."""
    while reports:
        pid, status = os.waitpid(-1, os.WNOHANG)
        if pid == 0:
            return
        pipe = reports.pop(pid)
        report(pipe, os.waitstatus_to_exitcode(status))
        os.close(pipe)


def report(pipe, number):
    os.write(pipe, b"%d\n" % number)


def run(request, streams):
    """Do what ``python FILE ARGUMENTS`` does, as the leader of a new process group."""
    os.setpgid(0, 0)
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
        os.close(stream)
    os.chdir(request["directory"])
    os.environ.clear()
    os.environ.update(request["environment"])
    sys.argv = request["argv"]
    sys.path[0] = os.path.dirname(os.path.realpath(sys.argv[0]))
    code = code_of(request)
    exec(code, {"__name__": "__main__", "__file__": code.co_filename})


for module in sys.argv[1:]:
    import_module(module)
run(*serve())
