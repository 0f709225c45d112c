"""The options of the subcommands that act as a client. ``client_commands`` executes them."""

from __future__ import annotations

import functools
import os
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Concatenate, ParamSpec

import click

from raft.cli import arguments, cluster_options
from raft.cli.subcommand import DONE, Command, fail
from raft.core.messages import ServerId

if TYPE_CHECKING:
    from raft.client.handle import Raft
    from raft.wire.frames import Consistency

Parameters = ParamSpec("Parameters")
Callback = Callable[..., int]


@dataclass(frozen=True)
class Client:
    """The values of the options that every client subcommand has."""

    cluster: str | None
    secret_file: Path | None
    certificate: Path | None
    servers: Sequence[tuple[ServerId, str]]
    timeout: float

    def run(
        self,
        operation: Callable[Concatenate[Raft, float, Parameters], Awaitable[None]],
        *args: Parameters.args,
        **kwargs: Parameters.kwargs,
    ) -> int:
        """Run a function of ``client_commands``, and return the exit status."""
        from raft.cli.client_commands import CannotError, use
        from raft.errors import RaftError

        raft = self._handle()
        try:
            use(raft, lambda: operation(raft, self.timeout, *args, **kwargs))
        except RaftError as error:
            return fail(f"{error} ({error.advice})" if error.advice else error)
        except CannotError as error:
            return fail(error)
        return DONE

    def _handle(self) -> Raft:
        from raft.client.handle import Raft

        addresses = cluster_options.servers(self.servers)
        secret = cluster_options.credentials(self.secret_file, self.certificate)
        try:
            return Raft(addresses, cluster_options.cluster_name(self.cluster, secret), secret)
        except ValueError as error:
            raise click.UsageError(str(error)) from None


def _client_options(default_timeout: str = "5s") -> Callable[[Callback], Callback]:
    """Add the options that every client needs, and pass a Client in place of their values."""

    def decorate(function: Callback) -> Callback:
        @cluster_options.options
        @click.option(
            "--server",
            "servers",
            type=arguments.server_address,
            multiple=True,
            metavar="ID=HOST:PORT",
            help="a server of the cluster; repeat for each one (default: $RAFT_SERVERS, a "
            "comma-separated list)",
        )
        @click.option(
            "--timeout",
            type=arguments.duration,
            default=default_timeout,
            metavar="DURATION",
            help=f"give up after this time, such as 500ms or 2s (default: {default_timeout})",
        )
        @functools.wraps(function)
        def with_client(
            cluster: str | None,
            secret_file: Path | None,
            certificate: Path | None,
            servers: Sequence[tuple[ServerId, str]],
            timeout: float,
            **own: Any,
        ) -> int:
            return function(Client(cluster, secret_file, certificate, servers, timeout), **own)

        return with_client

    return decorate


# --- Keys and values -------------------------------------------------------------------------

_lease = click.option(
    "--lease",
    is_flag=True,
    help="let the leader answer under its lease, which relies on the servers' clocks",
)
_stale = click.option(
    "--stale",
    is_flag=True,
    help="let any server answer from its own state, which may be far out of date",
)


def _consistency(*, lease: bool, stale: bool) -> Consistency:
    from raft.wire.frames import Consistency

    if lease and stale:
        raise click.UsageError("--lease is not allowed with --stale")
    if lease:
        return Consistency.LEASE
    return Consistency.STALE if stale else Consistency.LINEARIZABLE


@click.command(cls=Command)
@_client_options()
@click.argument("key", type=os.fsencode)
@click.argument("value", type=os.fsencode)
@click.option("--new", is_flag=True, help="fail if the key already exists")
def put(client: Client, key: bytes, value: bytes, new: bool) -> int:
    """Store a value under a key."""
    from raft.cli import client_commands

    return client.run(client_commands.put, key, value, new=new)


@click.command(cls=Command)
@_client_options()
@click.argument("key", type=os.fsencode)
@_lease
@_stale
def get(client: Client, key: bytes, lease: bool, stale: bool) -> int:
    """Print the value of a key.

    On a terminal, control characters are escaped. Otherwise the value is written unchanged, without
    a newline. The exit status is 1 if the key does not exist.
    """
    from raft.cli import client_commands

    return client.run(client_commands.get, key, _consistency(lease=lease, stale=stale))


@click.command(cls=Command)
@_client_options()
@click.argument("key", type=os.fsencode)
def delete(client: Client, key: bytes) -> int:
    """Delete a key."""
    from raft.cli import client_commands

    return client.run(client_commands.delete, key)


@click.command(cls=Command)
@_client_options()
@click.argument("key", type=os.fsencode)
@click.argument("expected", type=os.fsencode)
@click.argument("value", type=os.fsencode)
def cas(client: Client, key: bytes, expected: bytes, value: bytes) -> int:
    """Store a value if the key has the expected value."""
    from raft.cli import client_commands

    return client.run(client_commands.cas, key, expected, value)


@click.command(cls=Command)
@_client_options()
@click.argument("key", type=os.fsencode)
@click.argument("value", type=os.fsencode)
def append(client: Client, key: bytes, value: bytes) -> int:
    """Append to the value of a key."""
    from raft.cli import client_commands

    return client.run(client_commands.append, key, value)


@click.command(cls=Command)
@_client_options()
@click.argument("key", type=os.fsencode)
@click.argument("amount", type=arguments.int64, default="1")
def incr(client: Client, key: bytes, amount: int) -> int:
    """Add to the integer value of a key, and print the result.

    AMOUNT may be negative (default: 1).
    """
    from raft.cli import client_commands

    return client.run(client_commands.incr, key, amount)


@click.command(cls=Command)
@_client_options()
@click.argument("prefix", type=os.fsencode, default="")
@click.option(
    "--limit",
    type=arguments.count,
    default="0",
    metavar="N",
    help="print at most N pairs (default: 0, no limit)",
)
@_lease
@_stale
def scan(client: Client, prefix: bytes, limit: int, lease: bool, stale: bool) -> int:
    """Print keys and their values, one pair per line.

    With PREFIX, only the keys that begin with it are printed. A tab separates key and value. All
    pairs are of one state, even while writes go on.

    A backslash is doubled, and unprintable bytes are escaped as in C, so bash's printf %b gives
    back each key and value exactly.
    """
    from raft.cli import client_commands

    return client.run(client_commands.scan, prefix, limit, _consistency(lease=lease, stale=stale))


# --- Servers ---------------------------------------------------------------------------------


@click.command(cls=Command)
@_client_options()
@click.option(
    "--check",
    is_flag=True,
    help="fail unless every member follows the leader, and every voter helps to commit an entry",
)
def status(client: Client, check: bool) -> int:
    """Print every server's role, term and log position.

    In the members column, 4? is a learner, and 1 2 3 → 1 2 4 is a configuration change in progress.
    A server that is recovering has lost log entries, and does not vote until it has received them
    again. Problems that the servers report follow the table.

    The exit status is 1 if no server answers, if the servers belong to different histories
    (separate foundings of the cluster), or if --check fails.
    """
    from raft.cli import client_commands

    return client.run(client_commands.print_status, check=check)


@click.command(cls=Command)
@_client_options()
@click.argument("server", type=arguments.server_id, required=False, metavar="[ID]")
def transfer(client: Client, server: ServerId | None) -> int:
    """Transfer leadership to another server.

    ID is the new leader (default: the most up-to-date responsive voter).
    """
    from raft.cli import client_commands

    return client.run(client_commands.transfer, server)


@click.command(cls=Command)
@_client_options(default_timeout="30s")
@click.argument("server", type=arguments.server_id, required=False, metavar="[ID]")
def snapshot(client: Client, server: ServerId | None) -> int:
    """Take a snapshot and compact the log.

    ID is the server that does so (default: the leader).
    """
    from raft.cli import client_commands

    return client.run(client_commands.snapshot, server)


# --- Members ---------------------------------------------------------------------------------

_force = click.option(
    "--force",
    is_flag=True,
    help="proceed even if the new configuration depends on unresponsive servers, which "
    "may stall the cluster until they return",
)


@click.command(cls=Command)
@_client_options()
def members(client: Client) -> int:
    """Print the configuration and each member's replication progress."""
    from raft.cli import client_commands

    return client.run(client_commands.list_members)


@click.command(cls=Command)
@_client_options(default_timeout="60s")
@click.argument("server", type=arguments.server_id, metavar="ID")
@click.argument("address", type=arguments.dial_address, metavar="HOST:PORT")
@click.option("--learner", is_flag=True, help="do not promote the server to voter")
def add(client: Client, server: ServerId, address: str, learner: bool) -> int:
    """Add a server to the cluster.

    Start the server at HOST:PORT with 'raft serve --join' first. Its ID must never have been used.
    It is added as a learner, and promoted to voter once it has caught up with the log. A server of
    another history is refused.
    """
    from raft.cli import client_commands

    return client.run(client_commands.add, server, address, learner=learner)


@click.command(cls=Command)
@_client_options()
@click.argument("server", type=arguments.server_id, metavar="ID")
@_force
def promote(client: Client, server: ServerId, force: bool) -> int:
    """Make a learner a voter."""
    from raft.cli import client_commands

    return client.run(client_commands.promote, server, force=force)


@click.command(cls=Command)
@_client_options()
@click.argument("server", type=arguments.server_id, metavar="ID")
@_force
def demote(client: Client, server: ServerId, force: bool) -> int:
    """Make a voter a learner."""
    from raft.cli import client_commands

    return client.run(client_commands.demote, server, force=force)


@click.command(cls=Command)
@_client_options()
@click.argument("server", type=arguments.server_id, metavar="ID")
@_force
def remove(client: Client, server: ServerId, force: bool) -> int:
    """Remove a server, even the leader, from the cluster."""
    from raft.cli import client_commands

    return client.run(client_commands.remove, server, force=force)
