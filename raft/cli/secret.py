"""``raft secret``: creates the server secret and the client secret of a cluster."""

from __future__ import annotations

import argparse
from pathlib import Path

from raft.cli import arguments
from raft.cli.subcommand import DONE, fail, usage_error
from raft.printable import printable

EPILOG = """\
The server secret lets its holder act as any server of the cluster. The client secret only allows
requests. If FILE exists and FILE.client does not, the client secret is derived from FILE. No file
is overwritten.
"""


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Define the options of ``raft secret``."""
    parser.epilog = EPILOG
    parser.add_argument(
        "file",
        type=arguments.path,
        metavar="FILE",
        help="the file for the server secret; the client secret is written to FILE.client",
    )


def main(options: argparse.Namespace) -> int:
    """Run ``raft secret`` and return the exit status."""
    from raft.security import secret

    server_file: Path = options.file
    client_file = server_file.parent / f"{server_file.name}.client"
    if client_file.exists():
        return fail(options, f"{server_file if server_file.exists() else client_file}: File exists")
    try:
        if not server_file.exists():
            secret.write_secret(server_file)
        secret.write_client_secret(client_file, secret.read_secret(server_file))
    except OSError as error:
        return fail(options, f"{error.filename or server_file}: {error.strerror}")
    except secret.FileTooLargeError as error:
        usage_error(options, str(error))
    except ValueError as error:
        return fail(options, error)
    print(f"{printable(str(server_file))}: for servers and their operators")
    print(f"{printable(str(client_file))}: for clients")
    return DONE
