"""A room that only this machine can enter."""

from collections.abc import AsyncIterator

import pytest

from raftviz.share.endpoint import listen
from raftviz.share.server import ShareServer
from tests.raftviz.tui.fast_textual import fast_textual  # noqa: F401


@pytest.fixture
async def room() -> AsyncIterator[ShareServer]:
    room = await ShareServer.open(listen("127.0.0.1"))
    yield room
    await room.close()
