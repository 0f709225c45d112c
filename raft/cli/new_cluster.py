"""``raft new-cluster``: creates a cluster from one server's data, after a majority is lost."""

from __future__ import annotations

import argparse
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from raft.cli.arguments import dial_address, directory
from raft.cli.subcommand import DONE, fail
from raft.printable import printable

if TYPE_CHECKING:
    from raft.storage.new_cluster import Remains

EPILOG = """\
Use this command only when a majority of the servers is permanently lost. If a
majority can be restarted, restart it instead: that loses nothing.

Among the surviving data directories, choose the one whose log ends in the
highest term; on a tie, choose the longest log (raft inspect DIR). Entries that
it lacks are lost, even if they were acknowledged. Entries that were never
acknowledged may be in it, and will take effect.

  raft new-cluster demo1 --cluster demo-2 --data rescued1 \\
                   --address 127.0.0.1:7001 --accept-loss
  raft serve --cluster demo-2 --id 1 --listen 127.0.0.1:7001 --data rescued1

Then add servers with ids that have never been used (raft serve --join, raft
add). Clients need the new cluster name, and certificates must be issued for it
(raft certs make). The old directory is not changed, and no server of the old
cluster can connect to the new one.
"""

STORAGE_UNUSABLE = 3


def main(options: argparse.Namespace) -> int:
    """Run ``raft new-cluster`` and return the exit status."""
    from raft.storage.base import StorageError
    from raft.storage.new_cluster import begin_cluster, read_remains

    if options.directory.resolve() in options.data.resolve().parents:
        reason = "--data must not be inside the old directory"
        return fail(options, f"{options.data}: {reason}", STORAGE_UNUSABLE)
    try:
        remains = read_remains(options.directory)
        for line in _describe(options.directory, remains):
            print(printable(line))
        if not options.accept_loss:
            return fail(options, "nothing was done: --accept-loss is missing (see --help)")
        begin_cluster(remains, options.cluster, options.address, options.data)
    except StorageError as error:
        return fail(options, error, STORAGE_UNUSABLE)
    made = f"{options.data}: server {remains.server} of cluster {options.cluster}, its only member"
    print(printable(made))
    return DONE


def _describe(old: Path, remains: Remains) -> Iterator[str]:
    """Describe the surviving log, and what will be lost."""
    yield f"{old}: server {remains.server} of cluster {remains.cluster}"
    yield (
        f"its log ends with entry {remains.last_index}, of term {remains.last_term}: all later "
        "entries are lost"
    )
    if remains.damage is not None:
        yield f"there were more entries, but they cannot be read: {remains.damage}"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Define the options of ``raft new-cluster``."""
    parser.epilog = EPILOG
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    add = parser.add_argument
    add("directory", type=directory, metavar="DIR", help="the surviving server's data directory")
    add(
        "--cluster",
        type=_name,
        required=True,
        metavar="NAME",
        help="the new cluster's name, which must differ from the old one",
    )
    add("--data", type=directory, required=True, metavar="DIR", help="the data directory to create")
    add(
        "--address",
        type=dial_address,
        required=True,
        metavar="HOST:PORT",
        help="the address at which others will reach the server",
    )
    add(
        "--accept-loss",
        action="store_true",
        help="confirm that acknowledged entries may be lost; without it, nothing is written",
    )


def _name(text: str) -> str:
    from raft.security.handshake import require_cluster_name

    try:
        require_cluster_name(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None
    return text
