"""Closes a connection that asyncio accepted just before its server was closed.

asyncio builds the transport of an accepted connection one iteration of the loop later. If the
server is closed in between, an assertion fails there, and only the garbage collector closes the
socket. That does no harm to a program, but the ResourceWarning fails
whichever test runs at the next collection.
"""

from asyncio.selector_events import BaseSelectorEventLoop

import pytest


@pytest.fixture(scope="session", autouse=True)
def close_late_connections():
    accept = BaseSelectorEventLoop._accept_connection2

    async def accept_or_close(loop, factory, connection, extra, tls, server, *rest, **options):
        if server.is_serving():
            await accept(loop, factory, connection, extra, tls, server, *rest, **options)
        else:
            connection.close()

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(BaseSelectorEventLoop, "_accept_connection2", accept_or_close)
        yield
