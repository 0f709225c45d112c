"""Serves the files of the web explorer to guests who inspect the cluster on their own."""

from __future__ import annotations

import asyncio
import gzip
import re
from pathlib import Path

from raft.printable import printable
from raft.system.shell import quote_path
from raftviz.share.endpoint import ShareError
from raftviz.share.guests import GuestConnection

KINDS = {
    ".html": "text/html; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".json": "application/json",
    ".svg": "image/svg+xml",
    ".film": "application/octet-stream",
    ".gz": "application/gzip",
}
REQUIRED = {"index.html", "page.css", "python.zip.gz"}
"""The files that identify a folder as the output of ``raftviz page``."""
MAX_TRANSFERS = 8
"""The most concurrent downloads. Others wait, which leaves bandwidth for screen updates."""
POLICY = (
    "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'{scripts}; "
    "style-src 'self' 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)
INLINE_SCRIPT = re.compile(rb" 'sha256-[A-Za-z0-9+/=]+'")
"""The checksum by which a page's own policy allows a script inside it. ``POLICY`` repeats it."""
CHUNK = 64 * 1024
"""The number of bytes of a file that are written to a browser's connection at a time."""
CHUNK_TIMEOUT, FILE_TIMEOUT = 20.0, 300.0
"""The download timeouts, in seconds. The first is for a browser to read one chunk. The second is
for a whole file, including the wait for a free download slot."""


class PageFiles:
    """The files of the web explorer, as built by ``raftviz page``, for browsers to download.

    Each file is compressed and cached on its first request.
    """

    def __init__(self, folder: Path) -> None:
        """List the folder. Raises ShareError if it does not hold the page."""
        shown = printable(str(folder), 200)
        try:
            self._paths = {path.name: path for path in folder.iterdir() if path.suffix in KINDS}
        except OSError as error:
            raise ShareError(f"cannot read {shown}: {error.strerror}") from None
        if not self._paths.keys() >= REQUIRED:
            command = printable(f"raftviz page {quote_path(str(folder))}")
            raise ShareError(f"the explorer's page is not in {shown}; {command} makes it")
        self._packed: dict[str, asyncio.Task[bytes]] = {}
        self._transfers = asyncio.Semaphore(MAX_TRANSFERS)

    def __contains__(self, name: str) -> bool:
        return name in self._paths

    async def send(self, name: str, guest: GuestConnection) -> None:
        """Send a file as the HTTP response, and close the connection."""
        guest.set_deadline(FILE_TIMEOUT)
        async with self._transfers:
            if name not in self._packed:
                work = asyncio.to_thread(_pack, self._paths[name])
                self._packed[name] = asyncio.create_task(work)
            try:
                data = memoryview(await asyncio.shield(self._packed[name]))
            except OSError:  # the page may be in the middle of a rebuild
                self._packed.pop(name, None)
                raise
            for at in range(0, len(data), CHUNK):
                if guest.transport.is_closing():
                    break
                guest.transport.write(data[at : at + CHUNK])
                try:
                    async with asyncio.timeout(CHUNK_TIMEOUT):
                        await guest.drain()
                except TimeoutError:
                    guest.transport.abort()
        guest.transport.close()
        await guest.wait_closed()


def _pack(path: Path) -> bytes:
    """Return a complete HTTP response with the gzipped file as its body.

    A ``.gz`` file is sent as it is, because WebKit does not decode a second layer.
    """
    content = path.read_bytes()
    scripts = INLINE_SCRIPT.findall(content) if path.suffix == ".html" else []
    policy = POLICY.format(scripts=b"".join(scripts).decode())
    if path.suffix == ".gz":
        data, encoding = content, []
    else:
        data, encoding = gzip.compress(content, 6, mtime=0), ["Content-Encoding: gzip"]
    head = (
        "HTTP/1.1 200 OK",
        f"Content-Type: {KINDS[path.suffix]}",
        f"Content-Length: {len(data)}",
        *encoding,
        "Cache-Control: private, max-age=3600",
        f"Content-Security-Policy: {policy}",
        "Referrer-Policy: no-referrer",
        "X-Content-Type-Options: nosniff",
        "Connection: close",
    )
    return "\r\n".join((*head, "", "")).encode() + data
