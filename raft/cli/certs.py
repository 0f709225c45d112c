"""``raft certs``: creates, renews and shows the certificates of a cluster."""

from __future__ import annotations

import datetime
import functools
import re
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, ParamSpec

import click

from raft.cli import arguments
from raft.cli.subcommand import DONE, FAILED, Group, fail
from raft.printable import printable

if TYPE_CHECKING:
    from raft.security.authority import Facts

EPILOG = """\
\b
examples:
  raft certs make demo-certs --cluster demo --server 1..3 --client alice
  raft certs make demo-certs --server 4                # add one later
  raft certs show demo-certs/*.pem
  raft certs renew demo-certs                          # all of them, in place

Give each server and client only its own file. Do not distribute ca.pem: it
holds the key that signs certificates. A server loads a renewed file at its
next connection.

There is no revocation: a removed server's certificate stays valid until it
expires. To invalidate it sooner, create a new CA in a new directory, and
restart the servers with certificates from that CA.
"""

_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9._-]{0,39}", re.ASCII)
_MAX_SERVERS = 1000

TOO_LARGE = 2
"""The exit status of ``raft certs`` if an input file is too large."""

Parameters = ParamSpec("Parameters")


def _servers(text: str) -> list[str]:
    first, dots, last = text.partition("..")
    numbers = (first, last if dots else first)
    if not all(re.fullmatch(r"[0-9]{1,19}", number) for number in numbers):
        raise click.BadParameter(f"{text!r} is not a server id; expected 1 or 1..3")
    lowest, highest = map(int, numbers)
    if not 0 < lowest <= highest < 2**63 or highest - lowest >= _MAX_SERVERS:
        raise click.BadParameter(f"{text!r} is not a range of servers; expected 1..3")
    return [str(number) for number in range(lowest, highest + 1)]


def _name(text: str) -> str:
    if not _NAME.fullmatch(text):
        raise click.BadParameter(
            f"{text!r} is not a valid name; expected up to 40 letters, digits, and . _ -"
        )
    return text


def _days(text: str) -> float:
    try:
        days = float(text)
    except ValueError:
        days = 0.0
    if not 0 < days <= 3650:
        raise click.BadParameter(f"{text!r} is not a number of days; expected 1 to 3650")
    return days


_days_option = click.option(
    "--days", type=_days, default="365", metavar="DAYS", help="the validity period (default: 365)"
)


def _reporting_errors(action: Callable[Parameters, None]) -> Callable[Parameters, int]:
    """Make ``action`` print the reason for a failure, and return the exit status."""

    @functools.wraps(action)
    def run(*args: Parameters.args, **kwargs: Parameters.kwargs) -> int:
        try:
            from raft.security.authority import CertsError
        except ImportError as error:
            return fail(f"the package 'cryptography' does not load: {error}")
        from raft.security.secret import FileTooLargeError

        try:
            action(*args, **kwargs)
        except OSError as error:
            reason = error.strerror or str(error)
            return fail(f"{error.filename}: {reason}" if error.filename else reason)
        except CertsError as error:
            is_too_large = isinstance(error.__cause__, FileTooLargeError)
            return fail(error, TOO_LARGE if is_too_large else FAILED)
        return DONE

    return run


@click.group(cls=Group, epilog=EPILOG)
def certs() -> None:
    """Create, renew and show TLS certificates."""


@certs.command()
@click.argument("directory", type=arguments.path, metavar="DIR")
@click.option("--cluster", metavar="NAME", help="the cluster's name; required for a new CA")
@click.option(
    "--server",
    "server_ranges",
    type=_servers,
    multiple=True,
    metavar="ID",
    help="issue a certificate to this server, or to a range like 1..3",
)
@click.option(
    "--client",
    "clients",
    type=_name,
    multiple=True,
    metavar="NAME",
    help="issue a certificate that allows requests",
)
@click.option(
    "--observer",
    "observers",
    type=_name,
    multiple=True,
    metavar="NAME",
    help="issue a certificate that allows observing the servers",
)
@_days_option
@_reporting_errors
def make(
    directory: Path,
    cluster: str | None,
    *,
    server_ranges: Sequence[Sequence[str]],
    clients: Sequence[str],
    observers: Sequence[str],
    days: float,
) -> None:
    """Create certificates, and the cluster's CA if needed.

    DIR holds the CA and the new files (mode 0700).
    """
    from raft.security import authority
    from raft.security.certificate import Holder

    wanted = [
        *((Holder.SERVER, server) for servers in server_ranges for server in servers),
        *((Holder.CLIENT, name) for name in clients),
        *((Holder.OBSERVER, name) for name in observers),
    ]
    ca = authority.open_authority(directory, cluster)
    made = [*authority.make(directory, ca, wanted, days)]
    _print(made or [directory / authority.AUTHORITY_FILE])
    if not made:
        print("no certificate was requested: add --server ID, --client NAME or --observer NAME")


@certs.command()
@click.argument("directory", type=arguments.path, metavar="DIR")
@click.argument("files", type=arguments.path, nargs=-1, metavar="[FILE...]")
@_days_option
@_reporting_errors
def renew(directory: Path, files: Sequence[Path], days: float) -> None:
    """Replace certificates and their keys.

    DIR is the directory with the CA. Without a FILE, all that 'raft certs make' wrote in DIR are
    renewed.
    """
    from raft.security import authority

    paths = files or authority.certificates(directory)
    authority.renew(authority.read_authority(directory), paths, days)
    _print(paths)
    if not files:
        for other in sorted({*directory.glob("*-*.pem")} - {*paths}):
            reason = "'raft certs make' did not write this file; name it to renew it"
            print(printable(f"{other}: not renewed: {reason}"), file=sys.stderr)


@certs.command()
@click.argument("files", type=arguments.path, nargs=-1, required=True, metavar="FILE...")
@_reporting_errors
def show(files: Sequence[Path]) -> None:
    """Print the subject and expiry of certificates."""
    _print(files)


def _print(paths: Sequence[Path]) -> None:
    from raft.security import authority

    for path in paths:
        facts = authority.read(path)
        print(printable(f"{path}: {facts.subject}, {_validity(facts)}"))


def _validity(facts: Facts) -> str:
    from raft.security.certificate import WARN_SECONDS, in_words

    now = datetime.datetime.now(datetime.UTC)
    if now >= facts.ends:
        return f"EXPIRED {in_words(facts.ends)}"
    if now < facts.begins:
        return f"NOT VALID before {in_words(facts.begins)}"
    left = facts.ends - now
    hint = ": renew it" if left.total_seconds() < WARN_SECONDS else ""
    return f"until {in_words(facts.ends)} ({round(left / datetime.timedelta(days=1))} days{hint})"
