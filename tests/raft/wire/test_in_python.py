"""The codec for web pages against pycapnp: whatever one writes the other would write, too."""

from __future__ import annotations

import json
import random

import pytest
from hypothesis import given, settings

from raft.core.messages import AppendEntries, Entry
from raft.wire import in_python
from raft.wire.codec import DecodeError, UnionCodec
from raft.wire.encoding import decode, encode
from raft.wire.frames import Frame
from raftviz.api.frames import VIEWER_FRAMES, ViewerFrame
from tests.raft.wire.generate import USES_PYCAPNP, layouts
from tests.raft.wire.samples import ENTRIES, SAMPLES, any_value
from tests.support import sample
from tests.support.fake_lab import Stream, cluster

if not USES_PYCAPNP:
    pytest.skip("these tests compare the codec with pycapnp", allow_module_level=True)

SCHEMAS = in_python.load(json.loads(json.dumps(layouts())))
FRAMES = UnionCodec(SCHEMAS["raft"].Envelope, Frame)
TO_VIEWERS = UnionCodec(SCHEMAS["lab"].ViewerFrame, ViewerFrame)


def differs(frame: object) -> bool:
    data = encode(frame)
    return FRAMES.encode(frame) != data or FRAMES.decode(data) != frame


def differs_to_viewers(frame: object) -> bool:
    data = VIEWER_FRAMES.encode(frame)
    return TO_VIEWERS.encode(frame) != data or TO_VIEWERS.decode(data) != frame


def test_every_sample_has_the_same_bytes() -> None:
    large = AppendEntries(1, 2, 5, 9, 4, (Entry(5, data=b"x" * 500),) * 1000, 8, 77)
    assert [frame for frame in (*SAMPLES, large) if differs(frame)] == []


@pytest.mark.thorough
@given(any_value(Frame), any_value(ViewerFrame))
def test_so_has_every_frame(frame, to_viewer) -> None:
    assert not differs(frame)
    assert not differs_to_viewers(to_viewer)


@pytest.mark.slow
@settings(max_examples=sample.size(50_000, one_in=100))
@given(any_value(Frame), any_value(ViewerFrame))
def test_a_hundred_thousand_frames(frame, to_viewer) -> None:
    assert not differs(frame)
    assert not differs_to_viewers(to_viewer)


def verdict(decode, data: bytes) -> str:
    """Return what bytes mean, and a number differs from one that is only equal: 0 from 0.0."""
    try:
        return repr(decode(data))
    except DecodeError:
        return "refused"


def damaged(frames: list[bytes], chance: random.Random) -> bytes:
    """Return a frame with a few bytes changed, words of it in other places, or random content."""
    frame = bytearray(chance.choice(frames))
    if chance.random() < 0.1:
        return bytes(frame[:8]) + chance.randbytes(len(frame) - 8)
    for _ in range(chance.randint(1, 4)):
        at, other = chance.randrange(8, len(frame)), chance.randrange(1, len(frame) // 8) * 8
        if chance.random() < 0.75:
            frame[at] = chance.choice((chance.randrange(256), frame[at] ^ 1 << chance.randrange(8)))
        else:
            frame[at & -8 : (at & -8) + 8] = frame[other : other + 8]
    return bytes(frame)


@pytest.mark.thorough
@pytest.mark.parametrize("count", [2000, pytest.param(1_000_000, marks=pytest.mark.slow)])
def test_damaged_bytes_mean_the_same_or_are_refused_by_both(count: int) -> None:
    chance = random.Random(sample.seed(count))
    frames = [encode(frame) for frame in SAMPLES]
    stream = Stream()
    events = (stream.event(told) for told in cluster(5, leader=2, term=3, log=ENTRIES))
    told = [VIEWER_FRAMES.encode(event) for event in events]
    for _ in range(sample.size(count) // 2):
        data = damaged(frames, chance)
        assert verdict(FRAMES.decode, data) == verdict(decode, data), data.hex()
        data = damaged(told, chance)
        assert verdict(TO_VIEWERS.decode, data) == verdict(VIEWER_FRAMES.decode, data), data.hex()


def test_a_hundred_million_empty_structs_are_refused() -> None:
    """They need no room in the frame, but would take minutes to read."""
    members = next(frame for frame in SAMPLES if "Members(index" in repr(frame))
    data = encode(members)
    two_addresses = (2 << 2 | 1 << 32 | 1 << 48).to_bytes(8, "little")
    assert data.count(two_addresses) == 1
    empty = (100_000_000 << 2).to_bytes(8, "little")
    with pytest.raises(DecodeError, match="traversal limit"):
        FRAMES.decode(data.replace(two_addresses, empty))
