"""``raft new-cluster``: creates a cluster from one server's data, after a majority is lost."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import click

from raft.cli.arguments import dial_address, directory
from raft.cli.subcommand import DONE, Command, fail
from raft.printable import printable

if TYPE_CHECKING:
    from raft.storage.new_cluster import Remains

EPILOG = """\
Use this command to restore a backup, or when a majority is permanently lost. If
a majority can be restarted, restart it instead: that loses nothing.

Among the surviving data directories, choose the one whose log ends in the
highest term; on a tie, choose the longest log (raft inspect DIR). Entries that
it lacks are lost, even if they were acknowledged. Entries that were never
acknowledged may be in it, and will take effect.

\b
  raft new-cluster demo1 --cluster demo-2 --data rescued1 \\
                   --address 127.0.0.1:7001 --accept-loss
  raft serve --cluster demo-2 --id 1 --listen 127.0.0.1:7001 --data rescued1

Then add servers with ids that have never been used (raft serve --join, raft
add). Clients need the new cluster name, and certificates must be issued for it
(raft certs make). The old directory is not changed, and no server of the old
cluster can connect to the new one.
"""

STORAGE_UNUSABLE = 3


def _name(text: str) -> str:
    from raft.security.handshake import require_cluster_name

    try:
        require_cluster_name(text)
    except ValueError as error:
        raise click.BadParameter(str(error)) from None
    return text


@click.command("new-cluster", cls=Command, epilog=EPILOG)
@click.argument("old", type=directory, metavar="DIR")
@click.option(
    "--cluster",
    type=_name,
    required=True,
    metavar="NAME",
    help="the new cluster's name, which must differ from the old one",
)
@click.option(
    "--data", type=directory, required=True, metavar="DIR", help="the data directory to create"
)
@click.option(
    "--address",
    type=dial_address,
    required=True,
    metavar="HOST:PORT",
    help="the address at which others will reach the server",
)
@click.option(
    "--accept-loss",
    is_flag=True,
    help="confirm that acknowledged entries may be lost; without it, nothing is written",
)
def new_cluster(old: Path, cluster: str, data: Path, address: str, accept_loss: bool) -> int:
    """Create a new cluster from one server's data after a majority is permanently lost.

    DIR is the surviving server's data directory.
    """
    from raft.storage.base import StorageError
    from raft.storage.new_cluster import begin_cluster, read_remains

    if old.resolve() in data.resolve().parents:
        reason = "--data must not be inside the old directory"
        return fail(f"{data}: {reason}", STORAGE_UNUSABLE)
    try:
        remains = read_remains(old)
        for line in _describe(old, remains):
            print(printable(line))
        if not accept_loss:
            return fail("nothing was done: --accept-loss is missing (see --help)")
        begin_cluster(remains, cluster, address, data)
    except StorageError as error:
        return fail(error, STORAGE_UNUSABLE)
    made = f"{data}: server {remains.server} of cluster {cluster}, its only member"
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
