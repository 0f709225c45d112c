"""No recording, however damaged, causes a traceback or a hang."""

import io
import zlib
from contextlib import suppress
from functools import cache

import pytest

from raft.wire.schema import KjException
from raftviz.api.frames import Recalled, encode_frame
from raftviz.api.lab import RecordingError
from raftviz.explain.timeline import mark_of
from raftviz.recording.chapters import (
    BEGINS,
    CONTINUES,
    HEAD,
    LOGS,
    MAGIC,
    MARKS,
    WITHOUT_CHECKSUMS,
    last_cluster,
    past_at,
    read,
    record,
    recorded_events,
)
from raftviz.recording.log_parts import LogPacker
from raftviz.viewer.moment import Moment
from tests.fuzz.event_streams import consume, mutate_events, streams
from tests.fuzz.mutations import BINARY, flip_bit, fuzz, mutate, randomize_span
from tests.support import sample
from tests.support.cases import slow

IN_PLACE = (flip_bit, flip_bit, randomize_span, *BINARY)


def records_of(events):
    """Return the records of one chapter as [kind, first, time, content], not yet packed."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("raftviz.recording.log_parts.PART_ENTRIES", 3)
        events, logs, _ = LogPacker().extract(events)
    frames, half = list(map(encode_frame, events)), len(events) // 2
    marks = tuple(filter(None, map(mark_of, events)))
    contents = [
        (LOGS, encode_frame(Recalled(0, 0, b"", logs=logs))),
        (BEGINS, b"".join(frames[:half])),
        (CONTINUES, b"".join(frames[half:])),
        (MARKS, encode_frame(Recalled(0, 0, b"", marks))),
    ]
    return [[kind, 0, 0.0, content] for kind, content in contents]


@cache
def sample_records(index):
    return records_of(streams()[index])


def file_of(records, magic=MAGIC):
    data, packer = magic, zlib.compressobj(1)
    for kind, first, time, content in records:
        if kind == BEGINS:
            packer = zlib.compressobj(1)
        if kind in (BEGINS, CONTINUES):
            content = packer.compress(content) + packer.flush(zlib.Z_SYNC_FLUSH)
        if magic == MAGIC:
            data += record(kind, first, time, content)
        else:
            data += HEAD.pack(kind, len(content), first, time) + content
    return data


def some_records(rng):
    chapters = [rng.randrange(len(streams())) for _ in range(rng.choice((1, 1, 2)))]
    return [
        list(record_fields) for chapter in chapters for record_fields in sample_records(chapter)
    ]


def damage_bytes(_, rng):
    data = file_of(some_records(rng), rng.choice((MAGIC, WITHOUT_CHECKSUMS)))
    return mutate([data], rng, BINARY)


def damage_frames(_, rng):
    """Damage the content of a record, and give it valid checksums."""
    records = some_records(rng)
    chosen = rng.choice(records)
    chosen[3] = mutate([chosen[3]], rng, IN_PLACE)
    return file_of(records)


def damage_records(_, rng):
    """Change the head or the position of a record, and give it valid checksums."""
    records = some_records(rng)
    chosen = rng.choice(records)
    match rng.randrange(4):
        case 0:
            chosen[0] = rng.randrange(6)
        case 1:
            chosen[1] = rng.choice((1, 30, 500, 2**64 - 1))
        case 2:
            chosen[2] = rng.choice((-1.0, 1e308, float("inf"), float("nan")))
        case 3:
            records.remove(chosen)
            for _ in range(rng.randrange(3)):
                records.insert(rng.randint(0, len(records)), chosen)
    return file_of(records)


def change_events(_, rng):
    while True:
        # The encoder refuses an integer that its field cannot hold.
        with suppress(KjException):
            return file_of(records_of(mutate_events(rng.choice(streams()), rng)))


MUTATIONS = (damage_bytes, damage_frames, damage_frames, damage_records, change_events)


def open_and_use(data):
    try:
        chapters = read(io.BytesIO(data))
        consume(list(recorded_events(last_cluster(chapters))))
        Moment.after(past_at(chapters)[0].events)
    except RecordingError:
        return "refused"
    return "opened"


@pytest.mark.parametrize(
    "count", [40, slow(sample.size(200_000, one_in=100))], ids=["brief", "long"]
)
def test_a_mutated_recording_is_opened_or_refused(count):
    outcomes = fuzz(open_and_use, [b""], count, MUTATIONS)
    print(outcomes)
    assert min(outcomes["opened"], outcomes["refused"]) > count // 10
