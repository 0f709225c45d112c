"""Who is let into a room, what they get, and that nothing they send does any harm."""

import asyncio
import errno
import json
import os
import random
from collections.abc import Callable
from contextlib import AsyncExitStack, suppress
from dataclasses import replace
from types import SimpleNamespace

import pytest
from websockets.exceptions import ConnectionClosed, InvalidStatus

from raft.transport import parse_address
from raftviz.model.poll import Poll
from raftviz.share.ballot import Vote
from raftviz.share.endpoint import ShareEndpoint, ShareError, listen
from raftviz.share.guests import BURST, MAX_ADDRESSES, MAX_RECEIVED, ConnectionLimiter
from raftviz.share.server import CLASS_ENDED, ShareServer
from tests.raftviz.share.guest import Guest, guest, line_to
from tests.support import sample
from tests.support.deadline import DEADLINE

ENTER = (
    b"GET /{secret} HTTP/1.1\r\nHost: {host}\r\nOrigin: http://{host}\r\nConnection: Upgrade\r\n"
    b"Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
)
POLL = Poll("Who leads then?", ("nobody", "another", "the same"))


def change(text: str) -> str:
    return json.dumps({"known": 1, "looks": [], "runs": [0, 0, 0, text]})


def picture(text: str) -> str:
    head = {"size": [len(text), 1], "ground": ["", ""], "parts": []}
    return json.dumps({**head, "known": 0, "looks": [["", "", 0]], "runs": [0, 0, 0, text]})


async def until(holds: Callable[[], bool]) -> None:
    async with asyncio.timeout(DEADLINE):
        while not holds():
            await asyncio.sleep(0)


async def test_each_guest_has_one_vote_and_sees_how_the_room_voted(room: ShareServer) -> None:
    room.ballot.ask(POLL)
    cookies = ["guest=" + digit * 16 for digit in "123"]
    async with AsyncExitStack() as stack:
        guests = [
            await stack.enter_async_context(guest(room.endpoint, cookie))
            for cookie in [*cookies, cookies[0]]  # the first one has opened the link twice
        ]
        await until(lambda: room.guests == 4)
        assert room.browsers == 3
        room.send_screen(lambda: picture("abcd"), None)
        for student in guests:
            await student.hear()
            await student.hear()
            assert student.ask == {
                "number": 1,
                "text": POLL.question,
                "choices": list(POLL.choices),
            }
        for student, choice in zip(guests, (1, 1, 0, 1), strict=True):
            await student.vote(choice)
        await until(lambda: room.ballot.votes == (1, 2, 0))
        await guests[1].vote(2)  # who changes his mind has still one vote
        await until(lambda: room.ballot.votes == (1, 1, 1))

        for ended in (replace(POLL, is_closed=True), replace(POLL, answer=1)):
            room.ballot.ask(ended)
            room.ballot.vote("latecomer", Vote(number=1, choice=1, stamp=1))
            room.send_screen(lambda: picture("abcd"), "")
            before = guests[0].ask
            while guests[0].ask is before:
                await guests[0].hear()
            assert guests[0].ask["votes"] == [1, 1, 1]
            assert guests[0].ask.get("answer") == ended.answer
        room.ballot.ask(Poll("And now?", ("yes", "no"), identity="another"))
        assert room.ballot.votes == (0, 0)


@pytest.mark.slow
async def test_a_class_of_two_hundred_votes(room: ShareServer) -> None:
    room.ballot.ask(POLL)
    async with AsyncExitStack() as stack:
        guests = [await stack.enter_async_context(guest(room.endpoint)) for _ in range(200)]
        await until(lambda: room.guests == 200)
        room.send_screen(lambda: picture("abcd"), None)
        for number, student in enumerate(guests):
            await student.hear()
            await student.hear()
            await student.vote(number % 3)
        await until(lambda: room.ballot.votes == (67, 67, 66))


async def test_voting_under_many_ids_locks_no_guest_out(
    room: ShareServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("raftviz.share.ballot.MAX_GUESTS", 3)
    room.ballot.ask(POLL)
    for count, choice in enumerate((2, 1, 1), 1):
        async with line_to(room.endpoint) as line:
            await line.send(f"1 {choice} 1")
            await until(lambda count=count: sum(room.ballot.votes) == count)
    await until(lambda: room.guests == 0)
    async with line_to(room.endpoint) as line:
        await line.send("1 0 1")
        await until(lambda: room.ballot.votes[0] == 1)
    assert room.ballot.votes == (1, 1, 1), "the early vote of a guest who has left stays"


async def test_unauthenticated_requests_are_refused(room: ShareServer) -> None:
    async def ask(path: str, host: str) -> bytes:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.write(f"GET {path} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
        answer = await reader.read()
        writer.close()
        return answer

    place = room.endpoint
    port = int(place.address.rpartition(":")[2])
    assert b" 200 " in (page := await ask(f"/{place.secret}", place.address))
    assert len(page) < 50_000
    for path in ("/", f"/{place.secret[:-1]}", f"/{place.secret}/x", "/%00"):
        assert b" 404 " in (answer := await ask(path, place.address))
        assert place.secret.encode() not in answer
    # A foreign name that resolves to this host: another page could read ours under it.
    assert b" 421 " in await ask(f"/{place.secret}", f"rebound.example:{port}")
    for origin in ("http://example.org", "null"):
        with pytest.raises(InvalidStatus, match="403"):
            await line_to(place, origin=origin)
    assert room.guests == 0


@pytest.mark.thorough
async def test_a_slow_guest_skips_frames_and_delays_no_other(room: ShareServer) -> None:
    chance = random.Random(1)
    pictures = [chance.randbytes(30_000).hex() for _ in range(30)]
    async with guest(room.endpoint, max_queue=1) as slow, guest(room.endpoint) as quick:
        await until(lambda: room.guests == 2)
        room.send_screen(lambda: picture(pictures[0]), None)
        await quick.hear()
        await quick.hear()
        for text in pictures:
            room.send_screen(lambda text=text: picture(text), change(text))  # type: ignore[misc]
            await quick.hear()
            assert quick.text == text
        while slow.text != pictures[-1]:
            room.send_screen(lambda: picture(pictures[-1]), "")
            with suppress(TimeoutError):
                await asyncio.wait_for(slow.hear(), 0.01)
        assert (quick.pictures, slow.pictures) == (1, 2)
        assert slow.heard < quick.heard / 2


async def test_a_page_that_lags_gets_the_latest_frame_next(room: ShareServer) -> None:
    async with line_to(room.endpoint) as line:
        student = Guest(line)
        room.ballot.ask(POLL)

        async def send_receipt(frames: int, *, then_votes_for: int) -> None:
            await line.send(f"shown {frames}")
            await line.send(f"1 {then_votes_for} {frames + 1}")
            await until(lambda: room.ballot.votes[then_votes_for] or not room.guests)

        await until(lambda: room.guests == 1)
        await send_receipt(0, then_votes_for=0)
        for number in range(500):  # the buffers on the way could hold them all
            room.send_screen(lambda: picture("000"), change(f"{number:03}"))
        await hear_until(student, "019")
        await send_receipt(20, then_votes_for=1)
        room.send_screen(lambda: picture("500"), "")
        while student.text == "019":
            await student.hear()
        assert student.text == "500"


async def test_receipts_do_not_use_up_what_a_guest_may_send(
    room: ShareServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("raftviz.share.guests.MAX_RECEIVED", 1000)
    async with line_to(room.endpoint) as line:
        student = Guest(line)
        await until(lambda: room.guests == 1)
        for frames in range(1, 200):
            text = f"{frames:03}"
            room.send_screen(lambda text=text: picture(text), change(text))  # type: ignore[misc]
            await hear_until(student, text)
            await line.send(f"shown {frames}")
        with suppress(ConnectionClosed):
            for _ in range(200):  # a repeated receipt counts as any message does
                await line.send("shown 199")
        await until(lambda: room.guests == 0)


async def test_an_idle_connection_is_evicted_for_a_guest(
    room: ShareServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("raftviz.share.guests.MAX_CONNECTIONS", 10)
    async with guest(room.endpoint):
        silent = [
            await asyncio.open_connection(*parse_address(room.endpoint.address)) for _ in "x" * 30
        ]
        async with guest(room.endpoint):
            await until(lambda: room.guests == 2)
        for reader, _ in silent[:20]:
            assert await reader.read() == b""
        for _, writer in silent:
            writer.close()


def test_a_flood_from_one_address_locks_no_other_out() -> None:
    arrivals = ConnectionLimiter()
    allowed = [arrivals.allow("192.0.2.1") for _ in range(5 * BURST)]
    assert all(allowed[:BURST])
    assert not all(allowed)
    assert arrivals.allow("192.0.2.2")
    for number in range(2 * MAX_ADDRESSES):
        arrivals.allow(str(number))
    assert len(arrivals._left) == MAX_ADDRESSES


GARBAGE = (
    b"",
    b"\0" * 100,
    b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03",  # a TLS handshake
    b"GET / HTTP/1.1\r\n\r\n",
    b"POST /{secret} HTTP/1.1\r\nHost: {host}\r\nContent-Length: 99999999\r\n\r\n",
    b"GET /{secret} HTTP/1.1\r\nHost: {host}\r\nHost: {host}\r\n\r\n",
    b"GET /{secret} HTTP/1.1\r\nHost: {host}\r\nCookie: guest=\xff\r\nUpgrade: x\r\n\r\n",
    b"GET /{secret} HTTP/1.1\r\nHost: {host}\r\nUpgrade: websocket\r\nOrigin: http://{host}\r\n\r\n",
    b"GET /" + b"x" * 10_000,
    b"GET / HTTP/1.1\r\n" + b"a: b\r\n" * 1000,
    ENTER,
    ENTER + b"\x81\x85\0\0\0\x009 \xff9\n",  # text that is none
    ENTER + b"\x81\x85\0\0\0\x001 9 1",  # a choice that there is not
    ENTER + b"\x81\xff\x7f\xff\xff\xff\xff\xff\xff\xff" + b"x" * 100,
    ENTER + b"\x89\x80\0\0\0\0" * (MAX_RECEIVED // 3),  # pings without an end
)


async def hear_until(student: Guest, text: str) -> None:
    while student.text != text:
        await student.hear()


async def send(place: ShareEndpoint, garbage: bytes) -> None:
    """Send something and wait for whatever comes of it, but not for long."""
    filled = garbage.replace(b"{secret}", place.secret.encode())
    with suppress(OSError):
        reader, writer = await asyncio.open_connection(*parse_address(place.address))
        writer.write(filled.replace(b"{host}", place.address.encode()))
        with suppress(TimeoutError, OSError):
            await asyncio.wait_for(reader.read(), 0.001)
        writer.transport.abort()


@pytest.mark.thorough
@pytest.mark.parametrize("count", [300, pytest.param(sample.size(100_000), marks=pytest.mark.slow)])
async def test_garbage_leaves_everything_running(
    room: ShareServer, count: int, capfd: pytest.CaptureFixture[str]
) -> None:
    chance = random.Random(sample.seed(count))
    room.ballot.ask(POLL)
    async with guest(room.endpoint) as watching:
        await until(lambda: room.guests == 1)
        last = f"{count - 20:06}"
        watches = asyncio.create_task(hear_until(watching, last))
        for at in range(0, count, 20):
            await asyncio.gather(
                *(send(room.endpoint, _spoiled(chance.choice(GARBAGE), chance)) for _ in range(20))
            )
            room.send_screen(lambda: picture("000000"), change(f"{at:06}"))
        while not watches.done():
            room.send_screen(lambda: picture(last), change(last))
            await asyncio.wait({watches}, timeout=0.1)
        await watches
        await watching.vote(1)
        await until(lambda: room.ballot.votes[1] > 0)
        assert room.ballot.votes[2] == 0
    await until(lambda: room.guests == 0)
    assert capfd.readouterr() == ("", "")


def _spoiled(text: bytes, chance: random.Random) -> bytes:
    """Return some of it as it is, and the rest with a byte that is another."""
    if not text or chance.random() < 0.5:
        return text
    at = chance.randrange(len(text))
    return text[:at] + bytes([chance.randrange(256)]) + text[at + 1 :]


@pytest.mark.parametrize(
    ("address", "why"),
    [
        ("192.0.2.77", f"cannot listen at 192.0.2.77: {os.strerror(errno.EADDRNOTAVAIL)}"),
        ("elections", "cannot listen at elections: "),
        ("a b", "'a b' is not an address"),
        ("1.2.3.4:99999", "'1.2.3.4:99999' is not an address"),
    ],
)
def test_an_unusable_address_is_refused_with_a_suggestion(address: str, why: str) -> None:
    with pytest.raises(ShareError) as told:
        listen(address)
    assert str(told.value).startswith(why)
    assert "this host has" in str(told.value)


async def test_guests_are_told_that_the_class_has_ended(room: ShareServer) -> None:
    async with line_to(room.endpoint) as line:
        while not room.guests:
            await asyncio.sleep(0)
        await room.close()
        await line.wait_closed()
    assert line.close_code == CLASS_ENDED


async def test_an_idle_cluster_sends_its_explorers_a_heartbeat(monkeypatch) -> None:
    now = 0
    sent_at = []
    monkeypatch.setattr("raftviz.share.server.time", SimpleNamespace(monotonic=lambda: now))
    monkeypatch.setattr("raftviz.share.server.broadcast", lambda *_: sent_at.append(now))
    room = await ShareServer.open(listen("127.0.0.1"))
    for now in range(1, 12):  # noqa: B007 - the clock reads it
        room.send_events(bytes, b"")
    await room.close()
    assert sent_at == [5, 10]


async def test_an_idle_screen_sends_a_heartbeat_every_five_seconds(monkeypatch) -> None:
    now = 0
    monkeypatch.setattr("raftviz.share.server.time", SimpleNamespace(monotonic=lambda: now))
    room = await ShareServer.open(listen("127.0.0.1"))
    async with guest(room.endpoint) as student:
        await until(lambda: room.guests == 1)
        room.send_screen(lambda: picture("abcd"), None)
        for now in range(1, 12):  # noqa: B007 - the clock reads it
            room.send_screen(lambda: picture("abcd"), "")
        room.send_screen(lambda: picture("efgh"), change("efgh"))
        texts = []
        while "efgh" not in texts:
            await student.hear()
            texts.append(student.text)
    await room.close()
    assert texts == ["abcd"] * 4 + ["efgh"], "the picture, the status, two heartbeats, the change"
    assert student.pictures == 1


async def test_a_host_name_with_capitals_admits_guests() -> None:
    room = await ShareServer.open(listen("LocalHost"))
    as_browsers_send_it = replace(room.endpoint, address=room.endpoint.address.lower())
    async with guest(as_browsers_send_it):
        await until(lambda: room.guests == 1)
    await room.close()
