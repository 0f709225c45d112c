"""Reads a cluster's name, credentials and addresses from the options or the environment.

Missing or invalid settings end the program with a usage error.
"""

from __future__ import annotations

import argparse
import os
from collections.abc import Iterable
from typing import TYPE_CHECKING

from raft.cli import arguments
from raft.cli.subcommand import usage_error
from raft.core.messages import ServerId

if TYPE_CHECKING:
    from raft.security.certificate import Certificate


def add_arguments(command: argparse.ArgumentParser) -> None:
    """Add the options that ``cluster_name`` and ``credentials`` read."""
    command.add_argument(
        "--cluster",
        metavar="NAME",
        help="the cluster's name (default: $RAFT_CLUSTER, or the name in the certificate)",
    )
    choice = command.add_mutually_exclusive_group()
    choice.add_argument(
        "--secret-file",
        type=arguments.path,
        metavar="FILE",
        help="authenticate with a secret from 'raft secret'; unencrypted, so on loopback only "
        "(default: $RAFT_SECRET_FILE)",
    )
    choice.add_argument(
        "--certificate",
        type=arguments.path,
        metavar="FILE",
        help="authenticate and encrypt with a certificate from 'raft certs' (default: "
        "$RAFT_CERTIFICATE, which takes precedence over $RAFT_SECRET_FILE)",
    )


def cluster_name(options: argparse.Namespace, secret: bytes | Certificate) -> str:
    """Return the name from ``--cluster``, RAFT_CLUSTER or the certificate, in that order."""
    name: str = options.cluster or os.environ.get("RAFT_CLUSTER", "")
    if not name and not isinstance(secret, bytes):
        return secret.subject.cluster
    if not name:
        usage_error(options, "no cluster name: give --cluster NAME, or set RAFT_CLUSTER")
    return name


def credentials(options: argparse.Namespace) -> bytes | Certificate:
    """Read the file given with ``--certificate`` or ``--secret-file``.

    Only if neither option is given, use RAFT_CERTIFICATE or RAFT_SECRET_FILE.
    """
    from raft.security.certificate import Certificate
    from raft.security.secret import read_secret

    certificate, secret = options.certificate, options.secret_file
    if certificate is None and secret is None:
        certificate = os.environ.get("RAFT_CERTIFICATE")
        secret = os.environ.get("RAFT_SECRET_FILE")
    if not (path := certificate or secret):
        usage_error(
            options,
            "no credentials: give --secret-file FILE or --certificate FILE, "
            "or set RAFT_SECRET_FILE or RAFT_CERTIFICATE",
        )
    try:
        return Certificate(path) if certificate else read_secret(path)
    except OSError as error:
        usage_error(options, f"{path}: {error.strerror}")
    except ValueError as error:
        usage_error(options, str(error))


def servers(options: argparse.Namespace) -> dict[ServerId, str]:
    """Return the servers' addresses from ``--server``, or else from RAFT_SERVERS."""
    given: list[tuple[ServerId, str]] = options.server or []
    source = "--server" if given else "RAFT_SERVERS"
    text = os.environ.get("RAFT_SERVERS", "")
    if not given and text:
        try:
            given = [arguments.server_address(part.strip()) for part in text.split(",")]
        except argparse.ArgumentTypeError as error:
            usage_error(options, f"{source}: {error}")
    if not given:
        usage_error(options, "no servers: give --server ID=HOST:PORT, or set RAFT_SERVERS")
    addresses = addresses_by_id(options, given, source)
    require_distinct_addresses(options, addresses, source)
    return addresses


def addresses_by_id(
    options: argparse.Namespace, given: Iterable[tuple[ServerId, str]], source: str
) -> dict[ServerId, str]:
    """Return (id, address) pairs as a dict. Exit with a usage error if an id occurs twice.

    ``source`` says where the pairs came from, and begins the error message.
    """
    addresses: dict[ServerId, str] = {}
    for server, address in given:
        if server in addresses:
            usage_error(options, f"{source}: server {server} is given twice")
        addresses[server] = address
    return addresses


def require_distinct_addresses(
    options: argparse.Namespace, addresses: dict[ServerId, str], source: str
) -> None:
    """Exit with a usage error if two servers have the same address.

    ``source`` says where the addresses came from, and begins the error message.
    """
    owners: dict[str, ServerId] = {}
    for server, address in addresses.items():
        other = owners.setdefault(address, server)
        if other != server:
            conflict = f"servers {other} and {server} cannot both be at {address}"
            usage_error(options, f"{source}: {conflict}; correct the one that is outdated")
