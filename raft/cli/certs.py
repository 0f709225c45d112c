"""``raft certs``: creates, renews and shows the certificates of a cluster."""

from __future__ import annotations

import argparse
import datetime
import re
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from raft.cli import arguments
from raft.printable import printable

if TYPE_CHECKING:
    from raft.security.authority import Facts

EPILOG = """\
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

DONE, FAILED, TOO_LARGE = 0, 1, 2
"""The exit statuses of ``raft certs``: success, failure, and an input file that is too large."""


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Define the options of ``raft certs``."""
    parser.epilog = EPILOG
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    actions = parser.add_subparsers(dest="action", required=True, metavar="ACTION")
    make = actions.add_parser("make", help="create certificates, and the cluster's CA if needed")
    make.add_argument(
        "directory",
        type=arguments.path,
        metavar="DIR",
        help="holds the CA and the new files (mode 0700)",
    )
    make.add_argument("--cluster", metavar="NAME", help="the cluster's name; required for a new CA")
    for holder, kind, metavar, what in (
        ("server", _servers, "ID", "issue a certificate to this server, or to a range like 1..3"),
        ("client", _names, "NAME", "issue a certificate that allows requests"),
        ("observer", _names, "NAME", "issue a certificate that allows observing the servers"),
    ):
        make.add_argument(
            f"--{holder}", type=kind, action="extend", default=[], metavar=metavar, help=what
        )
    renew = actions.add_parser("renew", help="replace certificates and their keys")
    renew.add_argument(
        "directory", type=arguments.path, metavar="DIR", help="the directory with the CA"
    )
    renew.add_argument(
        "files",
        type=arguments.path,
        nargs="*",
        metavar="FILE",
        help="the files to renew (default: all that 'make' wrote in DIR)",
    )
    for command in (make, renew):
        command.add_argument(
            "--days", type=_days, default=365, help="the validity period (default: 365)"
        )
    show = actions.add_parser("show", help="print the subject and expiry of certificates")
    show.add_argument(
        "files", type=arguments.path, nargs="+", metavar="FILE", help="a certificate file"
    )


def main(options: argparse.Namespace) -> int:
    """Run ``raft certs`` and return the exit status."""
    try:
        from raft.security.authority import CertsError
    except ImportError as error:
        print(f"raft certs: the package 'cryptography' does not load: {error}", file=sys.stderr)
        return FAILED
    from raft.security.secret import FileTooLargeError

    action = {"make": _make, "renew": _renew, "show": _show}[options.action]
    status = FAILED
    try:
        action(options)
    except OSError as error:
        reason = error.strerror or str(error)
        if error.filename:
            reason = f"{error.filename}: {reason}"
    except CertsError as error:
        reason = str(error)
        if isinstance(error.__cause__, FileTooLargeError):
            status = TOO_LARGE
    else:
        return DONE
    print(f"raft certs {options.action}: {printable(reason)}", file=sys.stderr)
    return status


def _make(options: argparse.Namespace) -> None:
    from raft.security import authority
    from raft.security.certificate import Holder

    wanted = [(holder, name) for holder in Holder for name in getattr(options, holder, ())]
    ca = authority.open_authority(options.directory, options.cluster)
    made = [*authority.make(options.directory, ca, wanted, options.days)]
    _print(made or [options.directory / authority.AUTHORITY_FILE])
    if not made:
        print("no certificate was requested: add --server ID, --client NAME or --observer NAME")


def _renew(options: argparse.Namespace) -> None:
    from raft.security import authority

    paths = options.files or authority.certificates(options.directory)
    authority.renew(authority.read_authority(options.directory), paths, options.days)
    _print(paths)
    if not options.files:
        for other in sorted({*options.directory.glob("*-*.pem")} - {*paths}):
            reason = "'raft certs make' did not write this file; name it to renew it"
            print(printable(f"{other}: not renewed: {reason}"), file=sys.stderr)


def _show(options: argparse.Namespace) -> None:
    _print(options.files)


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


def _servers(text: str) -> list[str]:
    first, dots, last = text.partition("..")
    numbers = (first, last if dots else first)
    if not all(re.fullmatch(r"[0-9]{1,19}", number) for number in numbers):
        raise argparse.ArgumentTypeError(f"{text!r} is not a server id; expected 1 or 1..3")
    lowest, highest = map(int, numbers)
    if not 0 < lowest <= highest < 2**63 or highest - lowest >= _MAX_SERVERS:
        raise argparse.ArgumentTypeError(f"{text!r} is not a range of servers; expected 1..3")
    return [str(number) for number in range(lowest, highest + 1)]


def _names(text: str) -> list[str]:
    if not _NAME.fullmatch(text):
        raise argparse.ArgumentTypeError(
            f"{text!r} is not a valid name; expected up to 40 letters, digits, and . _ -"
        )
    return [text]


def _days(text: str) -> float:
    try:
        days = float(text)
    except ValueError:
        days = 0.0
    if not 0 < days <= 3650:
        raise argparse.ArgumentTypeError(f"{text!r} is not a number of days; expected 1 to 3650")
    return days
