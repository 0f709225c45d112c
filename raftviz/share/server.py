"""Everybody who watches: each gets the picture, and may vote; none can slow down anybody else.

Whoever wants to look around alone gets the whole explorer, and the events of the cluster in place
of the picture.

Nobody is trusted. Who does not know the secret gets nothing. Of what a guest sends only a vote is
read, which is two numbers; and a command, over TLS, while the teacher wants that. Connections,
their number in a second and what each may send are bounded; the page opens a new one by itself.
"""

from __future__ import annotations

import asyncio
import hashlib
import json
import logging
import re
import secrets
from base64 import b64encode
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from functools import cache, partial
from hmac import compare_digest
from importlib import resources
from typing import cast

from websockets.asyncio.server import Server, ServerConnection, serve
from websockets.exceptions import ConnectionClosed
from websockets.http11 import Request, Response

from raft.printable import printable
from raftviz.api.open_files import raise_open_file_limit
from raftviz.share.arrivals import ConnectionLimiter
from raftviz.share.commands import MAX_COMMAND, GuestCommands
from raftviz.share.endpoint import ShareEndpoint
from raftviz.share.files import PageFiles
from raftviz.share.guests import Audience, GuestConnection
from raftviz.share.poll import MAX_GUESTS, Ballot

MAX_CONNECTIONS = 1000
"""Guests and others."""
MAX_ANSWER = 500
"""Characters of the answer to a guest's command."""
EXPLORER_PATH = "explorer/"
"""Where the whole explorer is, behind the secret."""
NO_LINK = 'id="alone" hidden'
"""What the page has in place of the link to it."""

_VOTE = re.compile(r"([0-9]{1,9}) ([0-9])")
_COOKIE = re.compile(r"(?:^|; ?)guest=([0-9a-f]{16})(?:;|$)")
_SILENT = logging.getLogger("raftviz.share")
_SILENT.addHandler(logging.NullHandler())
_SILENT.propagate = False  # a terminal on which somebody draws is no place for a stranger's errors


class ShareServer:
    """Shows a picture to guests, and counts their votes. ``open`` makes one."""

    def __init__(self, place: ShareEndpoint, files: PageFiles | None = None) -> None:
        self.endpoint = place
        self.ballot = Ballot()
        self.commands = GuestCommands()
        self._obeying: dict[GuestConnection, asyncio.Task[None]] = {}
        self.screen_audience, self.event_audience = Audience(), Audience()
        """Who sees the picture, and who hears of the events and looks around alone."""
        self._present = Counter[str]()
        """How many connections each guest has."""
        self._files = files
        self._server: Server
        self._arrivals = ConnectionLimiter()
        self._strangers: dict[GuestConnection, None] = {}
        """Connections that have not shown the secret, the oldest first."""
        self._known: set[GuestConnection] = set()
        """Those that have: guests, and who only loads a page."""

    @classmethod
    async def open(cls, place: ShareEndpoint, files: PageFiles | None = None) -> ShareServer:
        """Let guests in. With ``files`` they can look around alone."""
        raise_open_file_limit()
        room = cls(place, files)
        # What the library calls a type is only ever called.
        visitor = cast("type[ServerConnection]", partial(GuestConnection, room, place.tls))
        (listener,) = place.sockets
        room._server = await serve(
            room._attend,
            sock=listener,
            process_request=room._receive,
            create_connection=visitor,
            open_timeout=None,  # a visitor has its own
            compression=None,
            max_size=1 + MAX_COMMAND,
            max_queue=4,
            server_header=None,
            logger=_SILENT,
        )
        return room

    async def close(self) -> None:
        """Send everybody away, and let nobody in any more."""
        self._server.close(close_connections=False)
        for visitor in (*self._strangers, *self._known):
            visitor.transport.abort()
        for task in self._obeying.values():
            task.cancel()
        await self._server.wait_closed()

    @property
    def guests(self) -> int:
        """How many watch."""
        return len(self.screen_audience) + len(self.event_audience)

    def send_screen(self, whole: Callable[[], str], change: str | None) -> None:
        """Show the next picture: what has changed since the last one. None: everything has.

        Both are JSON as the page reads it.
        """
        packed = None if change is None else change.encode()
        self.screen_audience.show(lambda: whole().encode(), packed, self._told())

    def send_events(self, whole: Callable[[], bytes], events: bytes) -> None:
        """Tell those who look around alone what has happened; ``whole`` says how all stands.

        Both are frames as viewers of a laboratory get them.
        """
        self.event_audience.show(whole, events, self._told())

    def _told(self) -> str:
        """Return what guests can do now, as JSON."""
        told = {"ask": self.ballot.public_state(), "commands": self.commands.handler is not None}
        return json.dumps(told, ensure_ascii=False)

    # --- Guests ------------------------------------------------------------------------------

    def enter(self, visitor: GuestConnection) -> bool:
        """Tell whether there is room for one more connection.

        If there is none, it is made: whoever has come first without saying what for has to go.
        """
        if not visitor.remote_address or not self._arrivals.allow(visitor.remote_address[0]):
            return False
        self._strangers[visitor] = None
        if len(self._strangers) + len(self._known) > MAX_CONNECTIONS:
            first = next(iter(self._strangers))
            del self._strangers[first]
            first.transport.abort()
        return True

    def leave(self, visitor: GuestConnection) -> None:
        """Take note that a connection has ended."""
        self._strangers.pop(visitor, None)
        self._known.discard(visitor)

    async def _receive(self, connection: ServerConnection, request: Request) -> Response | None:
        """Answer a request; None lets a guest in."""
        host = _only(request, "Host")
        if host is None or host not in (self.endpoint.address, _address_of(connection)):
            return connection.respond(421, "This is not the address in the link.\n")
        secret, _, name = request.path.partition("?")[0].removeprefix("/").partition("/")
        is_known = compare_digest(secret.encode(errors="replace"), self.endpoint.secret.encode())
        is_file = self._files is not None and name.startswith(EXPLORER_PATH)
        if not is_known or (name and not is_file):
            return connection.respond(404, "There is nothing here. Is the link complete?\n")
        visitor = cast(GuestConnection, connection)
        if visitor in self._strangers:
            del self._strangers[visitor]
            self._known.add(visitor)
        known = _COOKIE.search(_only(request, "Cookie") or "")
        guest = known[1] if known else secrets.token_hex(8)
        if "Upgrade" not in request.headers:
            if is_file:
                return await self._file(name.removeprefix(EXPLORER_PATH) or "index.html", visitor)
            return self._page(connection, host, guest)
        if _only(request, "Origin") != f"{self.endpoint.scheme}://{host}":
            return connection.respond(403, "Only this machine's own page may watch.\n")
        if self.guests >= MAX_GUESTS:
            return connection.respond(503, "The room is full.\n")
        visitor.guest, visitor.alone = guest, is_file
        visitor.allow(None)
        return None

    async def _file(self, name: str, visitor: GuestConnection) -> Response:
        assert self._files is not None
        if name in self._files:
            await self._files.send(name, visitor)
        return visitor.respond(404, "There is no such file.\n")

    def _page(self, connection: ServerConnection, host: str, guest: str) -> Response:
        text, script = _read_page()
        if self._files is not None:
            text = text.replace(
                NO_LINK, f'id="alone" href="/{self.endpoint.secret}/{EXPLORER_PATH}?watch"'
            )
        line = f"{self.endpoint.scheme.replace('http', 'ws')}://{host}"
        policy = (
            f"default-src 'none'; script-src '{script}'; style-src 'unsafe-inline'; img-src data:; "
            f"connect-src {line}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
        )
        response = connection.respond(200, text)
        cookie = f"guest={guest}; Path=/{self.endpoint.secret}; HttpOnly; SameSite=Strict"
        del response.headers["Content-Type"]
        response.headers.update(
            {
                "Content-Type": "text/html; charset=utf-8",
                "Content-Security-Policy": policy,
                "Set-Cookie": cookie,
                "Cache-Control": "no-store",
                "Referrer-Policy": "no-referrer",  # the link is a secret
                "X-Content-Type-Options": "nosniff",
            }
        )
        return response

    async def _attend(self, connection: ServerConnection) -> None:
        visitor = cast(GuestConnection, connection)
        audience = self.event_audience if visitor.alone else self.screen_audience
        audience.add(visitor)
        self._present[visitor.guest] += 1
        try:
            with suppress(ConnectionClosed):
                async for message in visitor:
                    if not isinstance(message, str) or not self._hear(visitor, message):
                        break
        finally:
            audience.remove(visitor)
            self._present -= Counter([visitor.guest])

    def _hear(self, visitor: GuestConnection, message: str) -> bool:
        """Take a vote, or a command behind a colon; False: it is neither."""
        if vote := _VOTE.fullmatch(message):
            self.ballot.vote(visitor.guest, int(vote[1]), int(vote[2]), self._present)
        elif not message.startswith(":") or self.endpoint.tls is None:
            return False
        elif visitor not in self._obeying:  # one at a time; its votes need not wait for it
            self._obeying[visitor] = asyncio.create_task(self._obey(visitor, message[1:]))
        return True

    async def _obey(self, visitor: GuestConnection, command: str) -> None:
        try:
            answer = await self.commands.execute(command)
            text = printable(answer.text.replace("\n", "; "), MAX_ANSWER)
            with suppress(ConnectionClosed):
                await visitor.send(json.dumps({"ok": answer.ok, "answer": text}))
        finally:
            del self._obeying[visitor]


def _only(request: Request, name: str) -> str | None:
    """Return a header that stands there once."""
    values = request.headers.get_all(name)
    return values[0] if len(values) == 1 else None


def _address_of(connection: ServerConnection) -> str:
    host, port = connection.local_address[:2]
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


@cache
def _read_page() -> tuple[str, str]:
    """Return the page, and how a browser knows its script from any other."""
    text = resources.files("raftviz.share").joinpath("page.html").read_text(encoding="utf-8")
    script = text.partition("<script>")[2].partition("</script>")[0]
    return text, f"sha256-{b64encode(hashlib.sha256(script.encode()).digest()).decode()}"
