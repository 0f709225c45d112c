"""The options of the subcommands that act as a client. ``client_commands`` executes them."""

from __future__ import annotations

import argparse
import os

from raft.cli import arguments, cluster_options
from raft.cli.subcommand import DONE, Commands, add_command, fail, usage_error


def main(options: argparse.Namespace) -> int:
    """Run a client subcommand and return the exit status."""
    from raft.cli.client_commands import CannotError, use
    from raft.client.handle import Raft
    from raft.errors import RaftError

    servers, secret = cluster_options.servers(options), cluster_options.credentials(options)
    try:
        raft = Raft(servers, cluster_options.cluster_name(options, secret), secret)
    except ValueError as error:
        usage_error(options, str(error))
    try:
        use(raft, options)
    except RaftError as error:
        return fail(options, f"{error} ({error.advice})" if error.advice else error)
    except CannotError as error:
        return fail(options, error)
    return DONE


def add_commands(commands: Commands) -> None:
    """Register all client subcommands."""
    _add_key_value(commands)
    _add_status(commands)
    _add_membership(commands)
    _add_maintenance(commands)


def _add_key_value(commands: Commands) -> None:
    put = _add(commands, "put", "store a value under a key")
    get = _add(commands, "get", "print the value of a key")
    delete = _add(commands, "delete", "delete a key")
    cas = _add(commands, "cas", "store a value if the key has the expected value")
    append = _add(commands, "append", "append to the value of a key")
    incr = _add(commands, "incr", "add to the integer value of a key, and print the result")
    for command in (put, get, delete, cas, append, incr):
        command.add_argument("key", type=os.fsencode, help="the key")
    cas.add_argument("expected", type=os.fsencode, help="the value that the key must have now")
    for command in (put, cas):
        command.add_argument("value", type=os.fsencode, help="the new value")
    append.add_argument("value", type=os.fsencode, help="the bytes to append")
    put.add_argument("--new", action="store_true", help="fail if the key already exists")
    incr.add_argument(
        "amount", type=arguments.int64, nargs="?", default=1, help="may be negative (default: 1)"
    )
    get.epilog = (
        "On a terminal, control characters are escaped. Otherwise the value is written unchanged, "
        "without a newline. The exit status is 1 if the key does not exist."
    )
    scan = _add(commands, "scan", "print keys and their values, one pair per line")
    scan.add_argument(
        "prefix", type=os.fsencode, nargs="?", default=b"", help="only keys with this prefix"
    )
    scan.add_argument(
        "--limit",
        type=arguments.count,
        default=0,
        metavar="N",
        help="print at most N pairs (default: 0, no limit)",
    )
    scan.epilog = (
        "A tab separates key and value. A long result is read in pages, and each page may reflect "
        "a later state than the previous one."
    )
    _add_consistency(get)
    _add_consistency(scan)


def _add_consistency(command: argparse.ArgumentParser) -> None:
    choice = command.add_mutually_exclusive_group()
    choice.set_defaults(consistency="LINEARIZABLE")
    for name, summary in (
        ("lease", "let the leader answer under its lease, which relies on the servers' clocks"),
        ("stale", "let any server answer from its own state, which may be far out of date"),
    ):
        choice.add_argument(
            f"--{name}", dest="consistency", action="store_const", const=name.upper(), help=summary
        )


def _add_status(commands: Commands) -> None:
    status = _add(commands, "status", "print every server's role, term and log position")
    status.add_argument(
        "--check",
        action="store_true",
        help="fail unless there is a leader, and every member answers, follows it and counts",
    )
    status.epilog = (
        "In the members column, 4? is a learner, and 1 2 3 → 1 2 4 is a configuration change in "
        "progress. A server that is recovering has lost log entries, and does not vote until it "
        "has received them again. Problems that the servers report follow the table. The exit "
        "status is 1 if no server answers, if the servers belong to different histories "
        "(separate foundings of the cluster), or if --check fails."
    )
    _add(commands, "members", "print the configuration and each member's replication progress")


def _add_membership(commands: Commands) -> None:
    add = _add(commands, "add", "add a server to the cluster", timeout=60.0)
    add.epilog = (
        "Start the server with 'raft serve --join' first. It is added as a learner, and promoted "
        "to voter once it has caught up with the log. A server of another history is refused."
    )
    add.add_argument(
        "id", type=arguments.server_id, help="the server's id, which must never have been used"
    )
    add.add_argument(
        "address", type=arguments.dial_address, metavar="HOST:PORT", help="the server's address"
    )
    add.add_argument("--learner", action="store_true", help="do not promote the server to voter")
    for name, summary in (
        ("promote", "make a learner a voter"),
        ("demote", "make a voter a learner"),
        ("remove", "remove a server, even the leader, from the cluster"),
    ):
        change = _add(commands, name, summary)
        change.add_argument("id", type=arguments.server_id, help=f"the server to {name}")
        change.add_argument(
            "--force",
            action="store_true",
            help="proceed even if the new configuration depends on unresponsive servers, which "
            "may stall the cluster until they return",
        )


def _add_maintenance(commands: Commands) -> None:
    transfer = _add(commands, "transfer", "transfer leadership to another server")
    transfer.add_argument(
        "id",
        type=arguments.server_id,
        nargs="?",
        help="the new leader (default: the most up-to-date responsive voter)",
    )
    snapshot = _add(commands, "snapshot", "take a snapshot and compact the log", timeout=30.0)
    snapshot.add_argument(
        "id", type=arguments.server_id, nargs="?", help="on this server (default: the leader)"
    )


def _add(
    commands: Commands, name: str, summary: str, timeout: float = 5.0
) -> argparse.ArgumentParser:
    """Register a subcommand with the options that every client needs."""
    command = add_command(commands, name, main, summary)
    cluster_options.add_arguments(command)
    command.add_argument(
        "--server",
        type=arguments.server_address,
        action="append",
        metavar="ID=HOST:PORT",
        help="a server of the cluster; repeat for each one (default: $RAFT_SERVERS, a "
        "comma-separated list)",
    )
    command.add_argument(
        "--timeout",
        type=arguments.duration,
        default=timeout,
        metavar="DURATION",
        help=f"give up after this time, such as 500ms or 2s (default: {timeout:g}s)",
    )
    return command
