"""``raft secret``: creates the server secret and the client secret of a cluster."""

from __future__ import annotations

from pathlib import Path

import click

from raft.cli import arguments
from raft.cli.subcommand import DONE, Command, fail
from raft.printable import printable


@click.command(cls=Command)
@click.argument("server_file", type=arguments.path, metavar="FILE")
def secret(server_file: Path) -> int:
    """Create a cluster's shared secrets.

    The server secret is written to FILE, and lets its holder act as any server of the cluster. The
    client secret is written to FILE.client, and only allows requests. If FILE exists and
    FILE.client does not, the client secret is derived from FILE. No file is overwritten.
    """
    from raft.security.secret import (
        FileTooLargeError,
        read_secret,
        write_client_secret,
        write_secret,
    )

    client_file = server_file.parent / f"{server_file.name}.client"
    if client_file.exists():
        return fail(f"{server_file if server_file.exists() else client_file}: File exists")
    try:
        if not server_file.exists():
            write_secret(server_file)
        write_client_secret(client_file, read_secret(server_file))
    except OSError as error:
        return fail(f"{error.filename or server_file}: {error.strerror}")
    except FileTooLargeError as error:
        raise click.UsageError(str(error)) from None
    except ValueError as error:
        return fail(error)
    print(f"{printable(str(server_file))}: for servers and their operators")
    print(f"{printable(str(client_file))}: for clients")
    return DONE
