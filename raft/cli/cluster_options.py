"""Reads a cluster's name, credentials and addresses from the options or the environment.

Missing or invalid settings raise UsageError.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, TypeVar

import click

from raft.cli import arguments
from raft.core.messages import ServerId

if TYPE_CHECKING:
    from raft.security.certificate import Certificate

Function = TypeVar("Function", bound=Callable[..., object])

_cluster = click.option(
    "--cluster",
    metavar="NAME",
    help="the cluster's name (default: $RAFT_CLUSTER, or the name in the certificate)",
)
_secret_file = click.option(
    "--secret-file",
    type=arguments.path,
    metavar="FILE",
    help="authenticate with a secret from 'raft secret'; unencrypted, so on loopback only "
    "(default: $RAFT_SECRET_FILE)",
)
_certificate = click.option(
    "--certificate",
    type=arguments.path,
    metavar="FILE",
    help="authenticate and encrypt with a certificate from 'raft certs' (default: "
    "$RAFT_CERTIFICATE, which takes precedence over $RAFT_SECRET_FILE)",
)


def options(function: Function) -> Function:
    """Add the options whose values ``cluster_name`` and ``credentials`` take."""
    return _cluster(_secret_file(_certificate(function)))


def cluster_name(given: str | None, secret: bytes | Certificate) -> str:
    """Return the name from ``--cluster``, RAFT_CLUSTER or the certificate, in that order."""
    name = given or os.environ.get("RAFT_CLUSTER", "")
    if not name and not isinstance(secret, bytes):
        return secret.subject.cluster
    if not name:
        raise click.UsageError("no cluster name: give --cluster NAME, or set RAFT_CLUSTER")
    return name


def credentials(secret_file: Path | None, certificate_file: Path | None) -> bytes | Certificate:
    """Read the file given with ``--certificate`` or ``--secret-file``.

    Only if neither option is given, use RAFT_CERTIFICATE or RAFT_SECRET_FILE.
    """
    from raft.security.certificate import Certificate
    from raft.security.secret import read_secret

    if secret_file and certificate_file:
        raise click.UsageError("--certificate is not allowed with --secret-file")
    certificate: Path | str | None = certificate_file
    secret: Path | str | None = secret_file
    if certificate is None and secret is None:
        certificate = os.environ.get("RAFT_CERTIFICATE")
        secret = os.environ.get("RAFT_SECRET_FILE")
    if not (path := certificate or secret):
        raise click.UsageError(
            "no credentials: give --secret-file FILE or --certificate FILE, "
            "or set RAFT_SECRET_FILE or RAFT_CERTIFICATE",
        )
    try:
        return Certificate(path) if certificate else read_secret(path)
    except OSError as error:
        raise click.UsageError(f"{path}: {error.strerror}") from None
    except ValueError as error:
        raise click.UsageError(str(error)) from None


def servers(given: Sequence[tuple[ServerId, str]]) -> dict[ServerId, str]:
    """Return the servers' addresses from ``--server``, or else from RAFT_SERVERS."""
    source = "--server" if given else "RAFT_SERVERS"
    text = os.environ.get("RAFT_SERVERS", "")
    if not given and text:
        try:
            given = [arguments.server_address(part.strip()) for part in text.split(",")]
        except click.BadParameter as error:
            raise click.UsageError(f"{source}: {error.message}") from None
    if not given:
        raise click.UsageError("no servers: give --server ID=HOST:PORT, or set RAFT_SERVERS")
    addresses = addresses_by_id(given, source)
    require_distinct_addresses(addresses, source)
    return addresses


def addresses_by_id(given: Iterable[tuple[ServerId, str]], source: str) -> dict[ServerId, str]:
    """Return (id, address) pairs as a dict. Raise UsageError if an id occurs twice.

    ``source`` says where the pairs came from, and begins the error message.
    """
    addresses: dict[ServerId, str] = {}
    for server, address in given:
        if server in addresses:
            raise click.UsageError(f"{source}: server {server} is given twice")
        addresses[server] = address
    return addresses


def require_distinct_addresses(addresses: dict[ServerId, str], source: str) -> None:
    """Raise UsageError if two servers have the same address.

    ``source`` says where the addresses came from, and begins the error message.
    """
    owners: dict[str, ServerId] = {}
    for server, address in addresses.items():
        other = owners.setdefault(address, server)
        if other != server:
            conflict = f"servers {other} and {server} cannot both be at {address}"
            raise click.UsageError(f"{source}: {conflict}; correct the one that is outdated")
