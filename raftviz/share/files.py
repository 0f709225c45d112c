"""The files of the whole explorer, for guests who look around alone."""

from __future__ import annotations

import asyncio
import gzip
from pathlib import Path

from raft.printable import printable
from raftviz.share.endpoint import ShareError
from raftviz.share.guests import GuestConnection

KINDS = {
    ".html": "text/html; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".mjs": "text/javascript; charset=utf-8",
    ".json": "application/json",
    ".svg": "image/svg+xml",
    ".wasm": "application/wasm",
    ".zip": "application/zip",
}
REQUIRED = {"index.html", "page.mjs", "worker.mjs", "python.zip"}
"""By which the folder is known."""
AT_ONCE = 8
"""Files that are on their way at the same time; the others wait. The pictures need the network."""
POLICY = (
    "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self' 'unsafe-inline'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)
PIECE = 64 * 1024
"""Bytes that are handed on at a time."""
PATIENCE, WHOLE = 20.0, 300.0
"""Seconds that a guest has to take a piece, and to wait for a file and get it."""


class PageFiles:
    """What ``raftviz page`` has written into a folder, compressed when somebody first wants it."""

    def __init__(self, folder: Path) -> None:
        """Look at what is there. Raises ShareError."""
        shown = printable(str(folder), 200)
        try:
            self._paths = {path.name: path for path in folder.iterdir() if path.suffix in KINDS}
        except OSError as error:
            raise ShareError(f"cannot read {shown}: {error.strerror}") from None
        if not self._paths.keys() >= REQUIRED:
            raise ShareError(
                f"the explorer's page is not in {shown}; raftviz page {shown} makes it"
            )
        self._packed: dict[str, asyncio.Task[bytes]] = {}
        self._turns = asyncio.Semaphore(AT_ONCE)

    def __contains__(self, name: str) -> bool:
        """Tell whether there is such a file."""
        return name in self._paths

    async def send(self, name: str, guest: GuestConnection) -> None:
        """Send a file as the answer to a guest's request, and end the connection."""
        guest.allow(WHOLE)
        async with self._turns:
            if name not in self._packed:
                work = asyncio.to_thread(_pack, self._paths[name])
                self._packed[name] = asyncio.create_task(work)
            try:
                data = memoryview(await asyncio.shield(self._packed[name]))
            except OSError:  # perhaps the page is being made anew
                self._packed.pop(name, None)
                raise
            for at in range(0, len(data), PIECE):
                if guest.transport.is_closing():
                    break
                guest.transport.write(data[at : at + PIECE])
                try:
                    async with asyncio.timeout(PATIENCE):
                        await guest.drain()
                except TimeoutError:
                    guest.transport.abort()
        guest.transport.close()
        await guest.wait_closed()


def _pack(path: Path) -> bytes:
    """Return a whole answer with a file in it."""
    data = gzip.compress(path.read_bytes(), 6, mtime=0)
    head = (
        "HTTP/1.1 200 OK",
        f"Content-Type: {KINDS[path.suffix]}",
        f"Content-Length: {len(data)}",
        "Content-Encoding: gzip",
        "Cache-Control: private, max-age=3600",
        f"Content-Security-Policy: {POLICY}",
        "Referrer-Policy: no-referrer",
        "X-Content-Type-Options: nosniff",
        "Connection: close",
    )
    return "\r\n".join((*head, "", "")).encode() + data
