"""A client that makes one request and leaves, as ``raft get`` does, is no news to any server."""

import asyncio
import logging

import pytest

from raft.client.connection import Channel
from raft.testing import simulate
from tests.raft.server.identity.hosts import GIVE_UP, THREE, hosts


@pytest.fixture
def dialing(monkeypatch):
    """The connections that clients have begun, and not completed."""
    begun = set()
    connect = Channel.connect

    async def spy(self, *arguments):
        begun.add(self)
        await connect(self, *arguments)
        begun.remove(self)

    monkeypatch.setattr(Channel, "connect", spy)
    return begun


@pytest.mark.parametrize("leader", THREE)
@pytest.mark.parametrize("request_name", ["read", "propose"])
def test_a_client_abandons_no_handshake(request_name, leader, dialing, caplog):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            async with cluster.client() as operator:
                await operator.transfer_leadership(leader, GIVE_UP)
            await asyncio.sleep(1)
            dialing.clear()
            with caplog.at_level(logging.INFO):
                caplog.clear()
                async with cluster.client() as client:
                    await getattr(client, request_name)(b"x", GIVE_UP)
                await asyncio.sleep(1)
                return caplog.messages

    assert simulate(main()) == []
    assert not dialing
