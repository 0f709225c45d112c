"""A room that only this machine can enter."""

from collections.abc import AsyncIterator

import pytest

from raftviz.share.place import listen
from raftviz.share.room import Room


@pytest.fixture
async def room() -> AsyncIterator[Room]:
    room = await Room.open(listen("127.0.0.1"))
    yield room
    await room.close()
