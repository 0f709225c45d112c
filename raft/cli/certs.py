"""``raft certs``: make, renew and show the certificates of a cluster."""

from __future__ import annotations

import argparse
import datetime
import re
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from raft.printable import printable

if TYPE_CHECKING:
    from raft.security.authority import Facts

EPILOG = """\
  raft certs make demo-certs --cluster demo --server 1..3 --client alice
  raft certs make demo-certs --server 4                # later, one more
  raft certs show demo-certs/*.pem
  raft certs renew demo-certs                          # all of them, in place

Each server gets its own file and no other, each client likewise; ca.pem stays where it was
made, since whoever has it can make certificates. A server reads a renewed file at its next
connection. Who leaves the cluster keeps a valid certificate until that ends; if that must not
be, make a new CA in a new directory, and start the servers with certificates of that.
"""

_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9._-]{0,39}", re.ASCII)
_MOST = 1000

DONE, FAILED, TOO_LARGE = 0, 1, 2
"""Exit statuses."""


def add_arguments(parser: argparse.ArgumentParser, path: Callable[[str], Path]) -> None:
    """Describe the command line of ``raft certs``, with a type that other commands have."""
    parser.epilog = EPILOG
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    actions = parser.add_subparsers(dest="action", required=True, metavar="ACTION")
    make = actions.add_parser("make", help="make certificates, and the cluster's CA if needed")
    make.add_argument("directory", type=path, metavar="DIR", help="for its owner's eyes alone")
    make.add_argument("--cluster", metavar="NAME", help="the cluster's name, for a new CA")
    for holder, kind, metavar, what in (
        ("server", _servers, "ID", "a server (1..3: one each for 1, 2 and 3)"),
        ("client", _names, "NAME", "somebody who uses the cluster"),
        ("observer", _names, "NAME", "somebody who watches its servers"),
    ):
        make.add_argument(
            f"--{holder}", type=kind, action="extend", default=[], metavar=metavar, help=what
        )
    renew = actions.add_parser("renew", help="replace certificates by new ones, with new keys")
    renew.add_argument("directory", type=path, metavar="DIR", help="where the CA is")
    renew.add_argument(
        "files",
        type=path,
        nargs="*",
        metavar="FILE",
        help="which ones (default: all that make wrote in DIR)",
    )
    for command in (make, renew):
        command.add_argument("--days", type=_days, default=365, help="valid for (default 365)")
    show = actions.add_parser("show", help="print whom certificates name, and until when")
    show.add_argument("files", type=path, nargs="+", metavar="FILE")


def main(options: argparse.Namespace) -> int:
    """Carry out ``raft certs`` and return the exit status."""
    from raft.security.authority import CertsError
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
        print("nobody was named: add --server ID, --client NAME or --observer NAME")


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
    if not 0 < lowest <= highest < 2**63 or highest - lowest >= _MOST:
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
