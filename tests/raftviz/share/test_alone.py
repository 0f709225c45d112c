"""Guests who look around alone: they get the whole explorer, and in it the teacher's cluster."""

from __future__ import annotations

import asyncio
import gzip
import zlib
from collections.abc import AsyncIterator
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace

import pytest
from textual.pilot import Pilot
from websockets.exceptions import InvalidStatus

from raft.core.events import Role, RoleChanged, RoleReason
from raft.core.messages import Term
from raft.transport import parse_address
from raftviz.api.frames import encode_event
from raftviz.model.events import StepTaught
from raftviz.model.view import ClusterView
from raftviz.share import files
from raftviz.share.endpoint import ShareEndpoint, ShareError, listen
from raftviz.share.files import REQUIRED, PageFiles
from raftviz.share.server import EXPLORER_PATH, ShareServer
from raftviz.tui import sharing
from raftviz.web import watched
from raftviz.web.watched import WatchedLab
from tests.raftviz.share.guest import line_to
from tests.raftviz.tui.harness import explorer, show
from tests.support.deadline import DEADLINE
from tests.support.fake_lab import FakeLab, Stream, cluster

TEXT = "what a page has in it, " * 40_000


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    for name in REQUIRED:
        (tmp_path / name).write_text(f"{name}: {TEXT}")
    return tmp_path


@pytest.fixture
async def room(folder: Path) -> AsyncIterator[ShareServer]:
    room = await ShareServer.open(listen("127.0.0.1"), PageFiles(folder))
    yield room
    await room.close()


async def until_led(pilot: Pilot[None], line, lab: WatchedLab, leader: int) -> ClusterView:
    """Draw, and let a guest hear, until a server leads; return what the guest sees."""
    view = ClusterView()
    async with asyncio.timeout(DEADLINE):
        while view.leader != leader:
            await show(pilot)
            with suppress(TimeoutError):
                data = await asyncio.wait_for(line.recv(), 0.1)
                if isinstance(data, bytes):
                    assert b"Let them guess." not in zlib.decompress(data)
                    assert lab.receive(data)
                    while lab._waiting:
                        for event in await lab.next_events():
                            view.apply(event)
    return view


@pytest.mark.thorough
async def test_a_guest_looks_around_alone_in_the_same_cluster(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sharing, "CHAPTER", 1)
    lab = FakeLab(*cluster(5, leader=2, term=3))
    lab.feed(StepTaught("A lesson", "step 1", "Let them guess."))  # only for the teacher
    async with explorer(lab) as pilot:
        room = await pilot.app.sharing.start("127.0.0.1", str(folder))
        before = pilot.app.state.view.sequence
        lab.feed((4, RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)))
        lab.feed((4, RoleChanged(Role.LEADER, Term(4), RoleReason.WON_ELECTION)))
        await show(pilot)
        heard = WatchedLab()
        async with line_to(room.endpoint, EXPLORER_PATH) as line:
            seen = await until_led(pilot, line, heard, 4)
            assert seen.servers == pilot.app.state.view.servers
            past = await heard.recall(before)  # when the guest was not there yet
            assert past.events[0].sequence == before
        for term in (5, 6):
            lab.feed((1, RoleChanged(Role.LEADER, Term(term), RoleReason.WON_ELECTION)))
            await show(pilot)
        async with line_to(
            room.endpoint, EXPLORER_PATH
        ) as line:  # the network was lost for a moment
            again = await until_led(pilot, line, heard, 1)
            assert again.servers == pilot.app.state.view.servers
        assert not (await heard.command("kill 1")).ok
        assert EXPLORER_PATH in await link_in(await pilot.app.sharing.start("127.0.0.1"))


def test_time_freezes_when_the_teacher_disconnects(monkeypatch: pytest.MonkeyPatch) -> None:
    real = SimpleNamespace(monotonic=lambda: 0.0)
    monkeypatch.setattr(watched, "time", real)
    heard, told = WatchedLab(), Stream().events(*cluster(3))
    packed = zlib.compress(b"".join(map(encode_event, told)))
    heard.receive(packed)
    heard.disconnect()
    real.monotonic = lambda: 60.0
    assert heard.now() == told[-1].monotonic_time
    heard.receive(packed)  # the line is back
    real.monotonic = lambda: 120.0
    assert heard.now() > told[-1].monotonic_time


async def link_in(room: ShareServer) -> str:
    """Return what the light page has behind its link."""
    _, page = await fetch(room.endpoint, f"/{room.endpoint.secret}")
    return page.decode().partition('id="alone" ')[2].partition(">")[0]


async def fetch(place: ShareEndpoint, path: str) -> tuple[bytes, bytes]:
    """Return the head and the body of an answer."""
    reader, writer = await asyncio.open_connection(*parse_address(place.address))
    writer.write(f"GET {path} HTTP/1.1\r\nHost: {place.address}\r\n\r\n".encode())
    head, _, body = (await reader.read()).partition(b"\r\n\r\n")
    writer.close()
    return head, body


async def test_the_explorer_comes_from_the_room_itself(room: ShareServer) -> None:
    secret = room.endpoint.secret
    assert f'href="/{secret}/{EXPLORER_PATH}?watch"' in await link_in(room)
    for path, name in (
        (f"{EXPLORER_PATH}?watch", "index.html"),
        (f"{EXPLORER_PATH}page.css", "page.css"),
    ):
        head, body = await fetch(room.endpoint, f"/{secret}/{path}")
        assert gzip.decompress(body).decode() == f"{name}: {TEXT}"
        assert b"Content-Encoding: gzip" in head
    head, body = await fetch(room.endpoint, f"/{secret}/{EXPLORER_PATH}python.zip.gz")
    assert body.decode() == f"python.zip.gz: {TEXT}"
    assert b"Content-Encoding" not in head
    for path in (
        f"/{EXPLORER_PATH}",
        f"/{secret}/{EXPLORER_PATH}../x",
        f"/{secret}/{EXPLORER_PATH}x",
        f"/{secret}/x",
    ):
        head, _ = await fetch(room.endpoint, path)
        assert b" 404 " in head


async def test_a_file_that_was_away_for_a_moment_can_be_had_again(
    room: ShareServer, folder: Path
) -> None:
    path, file = f"/{room.endpoint.secret}/{EXPLORER_PATH}page.css", folder / "page.css"
    file.rename(folder / "away")
    assert b" 500 " in (await fetch(room.endpoint, path))[0]
    (folder / "away").rename(file)
    assert b" 200 " in (await fetch(room.endpoint, path))[0]


async def test_a_stalled_download_blocks_no_other_guest(
    room: ShareServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(files, "CHUNK_TIMEOUT", 0.05)
    monkeypatch.setattr(files, "_pack", lambda path: b"x" * 10_000_000)
    host = parse_address(room.endpoint.address)
    lines = [await asyncio.open_connection(*host, limit=1) for _ in range(2 * files.MAX_TRANSFERS)]
    path, address = f"/{room.endpoint.secret}/{EXPLORER_PATH}", room.endpoint.address
    ask = f"GET {path} HTTP/1.1\r\nHost: {address}\r\n\r\n"
    for _, writer in lines:
        writer.write(ask.encode())
    _, body = await fetch(room.endpoint, f"/{room.endpoint.secret}/{EXPLORER_PATH}")
    for _, writer in lines:
        writer.transport.abort()
    assert body == b""  # there is no head in what was sent


def test_a_folder_without_the_page_is_refused_with_a_remedy(tmp_path: Path) -> None:
    with pytest.raises(ShareError, match=r"the explorer's page is not in .*; raftviz page"):
        PageFiles(tmp_path)
    with pytest.raises(ShareError, match=r"cannot read .*: No such file"):
        PageFiles(tmp_path / "x")


def test_a_site_without_todays_python_archive_must_be_rebuilt(folder: Path) -> None:
    (folder / "python.zip.gz").rename(folder / "python.zip")
    with pytest.raises(ShareError, match=r"; raftviz page .* makes it"):
        PageFiles(folder)


async def test_without_the_page_there_is_no_link_to_it() -> None:
    room = await ShareServer.open(listen("127.0.0.1"))
    assert "hidden" in await link_in(room)
    with pytest.raises(InvalidStatus, match="404"):
        await line_to(room.endpoint, EXPLORER_PATH)
    await room.close()
