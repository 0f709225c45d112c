"""A lab's history in memory, and recording files."""

import asyncio
import errno
import io
import zlib
from itertools import pairwise
from pathlib import Path

import psutil
import pytest

from raft import read_secret
from raftviz.api.frames import events_of
from raftviz.api.lab import NOT_FORKING, LabError, RecordingError
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.export.from_lab import clusters_of
from raftviz.export.scenario import scenario
from raftviz.lab.launch import embedded, playback
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.playback import RecordedLab
from raftviz.model.events import Warned
from raftviz.model.presentation import MarkKind
from raftviz.model.view import ClusterView
from raftviz.recording.chapters import (
    BEGINS,
    CHAPTER_EVENTS,
    CONTINUES,
    HEAD,
    LOGS,
    MAGIC,
    WITHOUT_CHECKSUMS,
    Recorder,
    last_cluster,
    open_recording,
    read,
    record,
    recorded_events,
)
from raftviz.recording.replay_plan import FORK_CANCELLED
from tests.support.cases import slow


def folded(events):
    view = ClusterView()
    for event in events:
        view.apply(event)
    return view


@pytest.fixture(scope="module")
def recorded(tmp_path_factory):
    """A recording of several chapters, and the stream itself."""
    path = tmp_path_factory.mktemp("recording") / "run.raftviz"

    async def main(lab):
        events = await lab.next_events()
        await lab.command("load 200/s\nwait 2s\nkill leader\nwait 500ms\nload off")
        return events + await lab.next_events()

    options = LabOptions(servers=3, seed=1, in_process=True, record=Trusted(path))
    return path, asyncio.run(run_batch(options, main))


@pytest.mark.thorough
async def test_any_moment_can_be_seen_again(recorded):
    path, events = recorded
    lab = await RecordedLab.open(path)
    numbers = [event.sequence for event in events]
    for moment in (numbers[-1], numbers[len(numbers) // 2], 3 * CHAPTER_EVENTS, 150):
        past = await lab.recall(moment)
        assert past.oldest == 0
        assert [mark.kind for mark in past.marks if mark.kind > MarkKind.FAULT][:2] == [4, 3]
        assert MarkKind.FAULT in {mark.kind for mark in past.marks}
        known = [event for event in past.events if event.sequence <= moment]
        assert known[-1].sequence == moment
        assert folded(known) == folded(event for event in events if event.sequence <= moment)
    assert folded(await lab.next_events()).sequence >= numbers[-1], "the end is recorded, too"
    assert not (await lab.command("kill 1")).ok


@pytest.mark.thorough
def test_every_event_is_recorded_once(recorded):
    path, events = recorded
    chapters = read(io.BytesIO(path.read_bytes()))
    assert len(chapters) > 2
    assert last_cluster(chapters) == chapters, "there was only one"
    again = list(recorded_events(chapters))
    assert [event.sequence for event in again] == list(range(1, len(again) + 1))
    told = [event for event in events if event.sequence > events[0].sequence]
    assert again[told[0].sequence - 1 :][: len(told)] == told


@pytest.mark.thorough
async def test_a_viewer_can_save_all_that_was_done_if_its_beginning_is_remembered(recorded):
    chapters = open_recording(recorded[0])
    (events,) = await clusters_of(RecordedLab(chapters))
    told = list(scenario(events))
    assert told == list(scenario(recorded_events(chapters)))
    assert [line for line in told[3:] if "wait until" not in line] == [
        "load 200/s",
        "kill leader",
        "load off",
    ]
    with pytest.raises(LabError, match="no longer remembered"):
        await clusters_of(RecordedLab(chapters[1:]))


@pytest.mark.thorough
def test_a_file_that_is_cut_off_is_good_up_to_its_last_whole_event(recorded):
    path, events = recorded
    raw = path.read_bytes()
    for end in range(len(raw) - 1, len(raw) // 2, -len(raw) // 9):
        chapters = read(io.BytesIO(raw[:end]))
        last = list(events_of(chapters[-1].pieces))[-1]
        assert last.sequence > end / len(raw) * events[-1].sequence * 0.8
        assert last in events or last.sequence > events[-1].sequence


@pytest.mark.parametrize(
    ("raw", "reason"),
    [
        (b"", "not a recording"),
        (b"#!/bin/sh\necho no\n", "not a recording"),
        (MAGIC, "nothing is recorded"),
        (b"raftviz recording 99\n", "a newer version"),
        (MAGIC + record(CONTINUES, 0, 0.0, b"12345"), f"damaged at byte {len(MAGIC)}"),
        (MAGIC + record(BEGINS, 0, 0.0, b"12345"), "damaged: "),
        (MAGIC + record(LOGS, 0, 0.0, b"12345"), "damaged: "),
    ],
)
async def test_a_file_that_is_not_a_recording_is_refused_with_the_reason(tmp_path, raw, reason):
    path = tmp_path / "other"
    path.write_bytes(raw)
    with pytest.raises(LabError, match=reason):
        await RecordedLab.open(path)


@pytest.mark.thorough
def test_any_bit_that_has_flipped_is_noticed_when_the_file_is_opened(recorded):
    raw = bytearray(recorded[0].read_bytes())
    for place in (*range(len(MAGIC), 100), *range(100, len(raw), len(raw) // 200)):
        raw[place] ^= 1 << place % 8
        with pytest.raises(RecordingError, match="damaged at byte"):
            read(io.BytesIO(raw))
        raw[place] ^= 1 << place % 8


@pytest.mark.thorough
def test_a_file_from_before_the_checksums_can_be_read(recorded):
    chapter = open_recording(recorded[0])[0]
    packed = b"".join(chapter.pieces)
    old = WITHOUT_CHECKSUMS + HEAD.pack(BEGINS, len(packed), 0, 0.0) + packed
    assert [list(stored.events()) for stored in read(io.BytesIO(old))] == [list(chapter.events())]


@pytest.mark.thorough
def test_long_logs_are_kept_once_and_every_chapter_begins_exactly(tmp_path, monkeypatch):
    """Also where logs differ, begin at snapshots, and are those of the dead."""
    monkeypatch.setattr("raftviz.recording.log_parts.PART_ENTRIES", 7)
    monkeypatch.setattr("raftviz.model.storage.prefix.KEPT_ENTRIES", 20)
    monkeypatch.setattr("raftviz.model.server.machine.MAX_REAPPLIED", 5)
    monkeypatch.setattr("raftviz.recording.chapters.CHAPTER_EVENTS", 300)
    monkeypatch.setattr("raftviz.recording.chapters.CHAPTER_SHARE", 0)
    script = "load 100/s\nwait 1s\nisolate leader\nwait 600ms\nkill 2\nheal all\nwait 600ms"

    async def main(lab):
        await lab.command(script)
        return await lab.recall(3000)

    path = tmp_path / "long"
    options = LabOptions(
        servers=3, seed=1, in_process=True, snapshot_entries=40, record=Trusted(path)
    )
    recalled = asyncio.run(run_batch(options, main))
    chapters, view = open_recording(path), ClusterView()
    assert recalled.events in [tuple(chapter.events()) for chapter in chapters]
    for chapter, after in pairwise(chapters):
        for event in recorded_events([chapter]):
            view.apply(event)
        assert (
            folded(
                stored_event
                for stored_event in after.events()
                if stored_event.sequence == after.first
            )
            == view
        )
    told = sum(len(part.packed) * len(part.servers) for stored in chapters for part in stored.logs)
    assert 0 < sum(chapter.logs_size for chapter in chapters) < told / 5


@pytest.mark.thorough
def test_memory_has_a_bound_and_forgets_the_oldest(recorded):
    recorder, view = Recorder(limit=60_000), ClusterView()
    for event in recorded[1]:
        view.apply(event)
        recorder.add(event, view)
    assert recorder.chapters[0].first > 0
    assert sum(chapter.size for chapter in list(recorder.chapters)[:-1]) <= 60_000


async def test_a_live_lab_keeps_its_history(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.do("wait 1s")
    moment = lab.view.sequence // 2
    past = await lab.client.recall(moment)
    assert past.events[-1].sequence >= moment
    assert folded(past.events).servers.keys() == lab.view.servers.keys()


@pytest.mark.thorough
@pytest.mark.processes
async def test_a_lab_process_serves_its_history(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.leader()
    past = await lab.client.recall(10**9)
    assert folded(past.events).leader == lab.view.leader


@pytest.mark.thorough
@pytest.mark.processes
async def test_the_secret_of_the_cluster_is_not_recorded(start_lab, tmp_path):
    lab = await start_lab(seed=1, servers=3, record=Trusted(tmp_path / "run"))
    await lab.do("wait settled\nput x 1\nadd 4")
    secret = read_secret(next(lab.client.socket.parent.rglob("secret")))
    await lab.close()
    pieces = (b"".join(chapter.pieces) for chapter in open_recording(tmp_path / "run"))
    recorded = b"".join(zlib.decompressobj().decompress(piece) for piece in pieces)
    assert b"add 4" in recorded
    assert secret not in recorded
    assert secret.hex().encode() not in recorded


class FullDisk(io.BytesIO):
    """A file that has no room for all of a run."""

    def write(self, raw):
        if self.tell() > 2_000:
            raise OSError(errno.ENOSPC, "No space left on device")
        return super().write(raw)


@pytest.mark.thorough
def test_a_lab_outlives_its_full_disk_and_says_where_the_recording_ends(monkeypatch):
    async def main(lab):
        assert (await lab.command("load 200/s\nwait 700ms")).ok
        return [event.what.text for event in await lab.next_events() if type(event.what) is Warned]

    monkeypatch.setattr(embedded, "recorder_for", lambda *_: Recorder(FullDisk()))
    options = LabOptions(servers=3, seed=1, in_process=True, record=Trusted(Path("full")))
    warned = asyncio.run(run_batch(options, main))
    assert warned == ["the recording ends here: No space left on device"]


@pytest.mark.thorough
@pytest.mark.parametrize("in_process", [True, slow(False)])
async def test_a_recording_can_be_forked(recorded, in_process):
    before = set(psutil.Process().children(recursive=True))
    lab = await RecordedLab.open(recorded[0], in_process=in_process)
    try:
        assert lab.watching
        end = (await lab.next_events())[-1]
        assert "not in the recording" in (await lab.command("fork event 999999")).text
        refused = await lab.command("fork 20ms plus 10ms restart 1")
        assert (refused.ok, lab.watching, lab.forking) == (False, True, NOT_FORKING)
        assert refused.text == "restart 1: S1 is not dead"
        answer = await lab.command("fork 1s without load 200/s")
        assert answer.text == "forked at 00:01.000; time is frozen"
        assert not lab.watching
        view = ClusterView()
        for event in await lab.next_events():
            view.apply(event)
        assert (view.sequence > end.sequence, round(view.time, 3)) == (True, 1)
        assert all(server.process.alive for server in view.servers.values())
        started = {child.pid for child in set(psutil.Process().children(recursive=True)) - before}
        pids = {server.process.pid for server in view.servers.values()}
        assert not started if in_process else pids <= started
        assert (await lab.recall(1)).events[0].sequence == 1
        assert len(await clusters_of(lab)) == 2
    finally:
        await lab.close()


@pytest.mark.thorough
@pytest.mark.parametrize("in_process", [True, False])
@pytest.mark.parametrize("leaves", [True, False])
async def test_a_cancelled_fork_leaves_nothing(recorded, in_process, leaves):
    before = set(psutil.Process().children(recursive=True))
    lab = await RecordedLab.open(recorded[0], in_process=in_process)
    in_progress = asyncio.Event()
    lab._set_fork_progress = lambda done: done > 0 and in_progress.set()
    forking = asyncio.create_task(lab.command("fork now"))
    await in_progress.wait()
    assert lab.recorded
    if leaves:
        forking.cancel()
        await asyncio.wait({forking})
        await lab.close()
    else:
        while not forking.done():  # Esc, Esc, Esc
            await lab.command("fork off")
            await asyncio.wait({forking}, timeout=0.001)
        assert forking.result().text == FORK_CANCELLED
    assert lab.watching
    assert set(psutil.Process().children(recursive=True)) <= before
    await lab.close()


@pytest.mark.thorough
def test_a_cluster_that_is_too_large_for_processes_is_forked_in_process(tmp_path, monkeypatch):
    async def fork():
        lab = await RecordedLab.open(path, in_process=False)
        await lab.next_events()
        assert (await lab.command("fork now")).ok
        view = folded(await lab.next_events())
        await lab.close()
        return view.settings.in_process, len(view.servers)

    monkeypatch.setattr(playback, "MAX_SERVERS", 3)
    path = tmp_path / "grown.raftviz"
    options = LabOptions(servers=3, seed=1, in_process=True, record=Trusted(path))
    asyncio.run(run_batch(options, lambda lab: lab.command("wait settled\nadd 4")))
    assert asyncio.run(fork()) == (True, 4)


@pytest.mark.thorough
def test_a_recorder_can_take_over_the_file_of_another(recorded, tmp_path):
    path = tmp_path / "both"
    first, second = Recorder(path.open("wb")), Recorder()
    for recorder in (first, second):
        view = ClusterView()
        for event in recorded_events(open_recording(recorded[0])):
            view.apply(event)
            recorder.add(event, view)
    second.take_over(first)
    second.close()
    chapters = open_recording(path)
    assert [chapter.pieces for chapter in chapters] == [
        chapter.pieces for chapter in second.chapters
    ]
    assert len(last_cluster(chapters)) == len(chapters) // 2
    assert sum(chapter.size for chapter in chapters) == second._size
