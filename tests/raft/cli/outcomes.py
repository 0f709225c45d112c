"""Runs a command line of ``raft`` up to its first effect, and returns what it would have done.

Nothing here depends on the parser, so the same code records the outcomes of another release.
"""

import io
import os
import shlex
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from pathlib import Path
from types import SimpleNamespace

import pytest

from raft.cli import client_commands, command_line
from raft.security.secret import write_secret

ENVIRONMENT = {
    "RAFT_CLUSTER": "c",
    "RAFT_SERVERS": "1=127.0.0.1:1",
    "RAFT_SECRET_FILE": "secret",
    "RAFT_CERTIFICATE": "",
}
SECRETS = ("secret", "other")
MEMBERS = SimpleNamespace(
    voters=(1, 2),
    learners=(),
    outgoing=(),
    addresses=(),
    progress=(),
    leader=1,
    last_index=1,
    committed=True,
)

_effects = []


class Reached(BaseException):
    """Ends a command at its first effect."""


def outcome(line):
    """Return the effects of a shell line such as ``RAFT_CLUSTER=x raft get k``, or its status."""
    words = shlex.split(line)
    program = words.index("raft")
    variables = dict(word.split("=", 1) for word in words[:program])
    _effects.clear()
    printed = io.StringIO()
    with pytest.MonkeyPatch.context() as patch:
        for name, value in {**ENVIRONMENT, **variables}.items():
            patch.setenv(name, value)
        try:
            with redirect_stdout(printed), redirect_stderr(io.StringIO()):
                status = command_line.main(words[program + 1 :])
        except SystemExit as end:
            status = end.code
        except Reached:
            status = None
    if printed.getvalue().lower().startswith("usage:"):
        _effects.append("help")
    if status is not None:
        _effects.append(f"exit {status}")
    return "; ".join(_effects).replace(os.getcwd(), ".")


def _record(name, *values, **named):
    shown = [*values, *named.values()]
    shown = [str(value) if isinstance(value, Path) else value for value in shown]
    _effects.append(" ".join([name, *map(ascii, shown)]))


def _reach(name, *values, **named):
    _record(name, *values, **named)
    raise Reached


def _recording(name, result=None):
    return lambda *values: _record(name, *values) or result


class _Client:
    def __init__(self, servers, cluster, secret):
        self.servers = servers
        secret_file = next(name for name in SECRETS if name.encode() * 8 == secret)
        _record("client", servers, cluster, secret_file)

    async def __aenter__(self):
        return self

    async def __aexit__(self, *_):
        pass

    async def members(self, timeout):
        _record("members", timeout)
        return MEMBERS

    async def add_learner(self, *values):
        _record("add_learner", *values)
        return MEMBERS

    async def propose(self, command, timeout):
        _reach("propose", client_commands.kv.decode_command(command), timeout)

    async def read(self, query, timeout, server=None, consistency=None):
        _reach("read", client_commands.kv.decode_query(query), timeout, consistency.name)

    def __getattr__(self, name):
        return lambda *values, **named: _reach(name, *values, **named)


def _serve(config, data, broken, **_):
    core = config.core
    _reach(
        "serve",
        *(core.server, core.members, config.cluster, config.listen, config.advertise, data),
        *(dict(config.peers), config.seed, config.held, broken),
        *(core.election_timeout_min, core.election_timeout_max, core.heartbeat_interval),
        *(core.pre_vote, core.check_quorum, core.max_append_bytes, core == core.textbook()),
        *(config.snapshots.entries, config.snapshots.bytes),
    )


def _campaign(order, seeds, jobs, _):
    _reach(
        "sim",
        *(seeds, jobs, order.servers, order.seconds, order.kinds, order.mutant),
        *(order.keep, order.until, order.operations, order.textbook),
    )


def _make(directory, _, wanted, days):
    _reach("make", directory, [f"{holder.value} {name}" for holder, name in wanted], float(days))


def _renew(_, paths, days):
    _reach("renew", *paths, float(days))


@contextmanager
def effects_recorded(directory):
    """Work in ``directory``, and replace all that would use the network or change a file."""
    remains = SimpleNamespace(server=1, cluster="old", last_index=1, last_term=1, damage=None)
    replacements = {
        "raft.client.handle.Raft": _Client,
        "raft.cli.serve.serve": _serve,
        "raft.cli.inspect.read_steadily": _recording("read", SimpleNamespace(is_new=False)),
        "raft.cli.inspect.lines": lambda _, first, last: _reach("entries", first, last),
        "raft.security.secret.write_secret": lambda path: _reach("write", path),
        "raft.security.authority.open_authority": _recording("open"),
        "raft.security.authority.read_authority": _recording("open"),
        "raft.security.authority.certificates": lambda _: ["all"],
        "raft.security.authority.make": _make,
        "raft.security.authority.renew": _renew,
        "raft.cli.certs._print": lambda paths: _reach("show", *paths),
        "raft.storage.new_cluster.read_remains": _recording("read", remains),
        "raft.storage.new_cluster.begin_cluster": lambda _, *values: _reach("begin", *values),
        "raft.testing.sim.search.command.campaign": _campaign,
        "raft.system.signals.die_with_parent": lambda: None,
        "raft.system.signals.interruptible": lambda: None,
    }
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(directory)
        for name in SECRETS:
            write_secret(Path(name))
            Path(name).write_text(name * 8)
        for target, replacement in replacements.items():
            patch.setattr(target, replacement)
        yield
