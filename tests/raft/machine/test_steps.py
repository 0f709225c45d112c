"""Large snapshots are taken and restored in short steps, and their bytes are the codecs' bytes."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from raft.machine import kv, sessions, steps
from raft.machine.base import StateMachineError
from raft.machine.batch import EntryMachine, encode_batch
from raft.machine.checked import CheckedMachine
from raft.machine.kv import KeyValue, Put, encode_command
from raft.machine.sessions import OpenSession, Perform, Sessions, encode_request
from raft.machine.steps import restore_steps
from raft.wire import large
from raft.wire.codec import DecodeError

PAIRS = st.dictionaries(st.binary(max_size=20), st.binary(max_size=20), max_size=12)


class Words:
    """Yields its snapshot word by word, and restores it likewise."""

    def __init__(self, *words: Any) -> None:
        self.words = list(words)

    def check(self, command: bytes) -> None:
        return None

    def apply(self, index: int, command: bytes) -> bytes:
        self.words.append(command + b" ")
        return b""

    def query(self, query: bytes) -> bytes:
        return b"".join(self.words)

    def snapshot(self) -> Iterator[bytes]:
        yield from self.words

    def restore(self, snapshot: bytes) -> Iterator[None]:
        words = []
        for word in snapshot.split():
            words.append(word.decode().encode() + b" ")
            yield
        self.words = words


def wrapped(machine: Any) -> EntryMachine:
    return EntryMachine(Sessions(CheckedMachine(machine)))


def store_of(pairs: dict[bytes, bytes]) -> KeyValue:
    store = KeyValue()
    for key, value in pairs.items():
        store.apply(1, encode_command(Put(key, value)))
    return store


def by_the_codec(pairs: list[tuple[bytes, bytes]]) -> bytes:
    return kv._snapshots.encode(kv._Snapshot(tuple(Put(*pair) for pair in pairs)))


def test_pieces_are_joined_and_restored_through_every_wrapper(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(steps, "COPY_BYTES", 5)
    source, target = wrapped(Words()), wrapped(Words(b"old "))
    list(source.apply_batch(1, encode_batch([b"one", b"two", b"three"])))
    seen = {
        (target.query(b""), target.has_batches) for _ in restore_steps(target, source.snapshot())
    }
    assert seen == {(b"old ", False)}, "nothing changes before the last step"
    assert (target.query(b""), target.has_batches) == (b"one two three ", True)


def test_a_plain_call_of_a_wrapper_restores_everything() -> None:
    target = wrapped(Words())
    target.restore(wrapped(Words(b"a ", b"b ")).snapshot())
    assert target.query(b"") == b"a b "


def test_a_faulty_piece_or_step_is_the_machines_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(StateMachineError, match="snapshot must yield bytes, not str"):
        CheckedMachine(Words(b"a", "b")).snapshot()
    with pytest.raises(StateMachineError, match="restored a snapshot of 3 bytes: UnicodeDecode"):
        CheckedMachine(Words()).restore(b"a \xff")
    endless = Words()
    endless.words = itertools.repeat(b"abc")
    monkeypatch.setattr(steps, "MAX_STATE_BYTES", 10)
    with pytest.raises(StateMachineError, match="it has 12 bytes; at most 10 fit"):
        CheckedMachine(endless).snapshot()


def test_an_overriding_restore_is_not_bypassed() -> None:
    class Counting(KeyValue):
        restores = 0

        def restore(self, snapshot: bytes) -> None:
            super().restore(snapshot)
            self.restores += 1

    machine = Counting()
    CheckedMachine(machine).restore(store_of({b"k": b"v"}).snapshot())
    assert (machine.restores, machine.values) == (1, {b"k": b"v"})


@given(PAIRS)
@example({b"": b""})
@example({b"%d" % (number * 7919 % 5003): b"v" * (number % 9) for number in range(5003)})
def test_a_key_value_snapshot_has_the_codecs_bytes(pairs: dict[bytes, bytes]) -> None:
    snapshot = store_of(pairs).snapshot()
    assert snapshot == by_the_codec(sorted(pairs.items()))
    restored = store_of({b"old": b"old"})
    restored.restore(snapshot)
    assert restored.values == pairs


@given(st.binary(max_size=20), st.integers(0, 3))
def test_a_sessions_snapshot_has_the_codecs_bytes(state: bytes, count: int) -> None:
    inner = Words()
    machine = Sessions(inner)
    for session in range(1, count + 1):
        machine.apply(session, encode_request(OpenSession()))
        machine.apply(9, encode_request(Perform(session, 1, 1, b"x")))
    inner.words = [state]
    wanted = sessions._snapshots.encode(sessions._Snapshot(machine._states(), state))
    assert machine.snapshot() == wanted
    assert large.split_tail(wanted)[1] == state


def test_a_damaged_snapshot_is_read_as_the_codec_reads_it() -> None:
    snapshot = Sessions(store_of({b"a": b"", b"key": b"a longer value"})).snapshot()
    for at, bit in itertools.product(range(len(snapshot)), range(8)):
        damaged = bytearray(snapshot)
        damaged[at] ^= 1 << bit
        wanted = seen = None
        with suppress(DecodeError):
            inner = sessions._snapshots.decode(bytes(damaged)).machine
            wanted = {pair.key: pair.value for pair in kv._snapshots.decode(inner).pairs}
        with suppress(DecodeError):
            Sessions(store := KeyValue()).restore(bytes(damaged))
            seen = store.values
        assert seen == wanted, (at, bit)


def test_a_large_store_never_passes_through_one_call(monkeypatch: pytest.MonkeyPatch) -> None:
    count = 2 * kv._SORTED_AT_ONCE
    source = Sessions(store_of({b"%d" % number: b"v" for number in range(count)}))
    sorted_at_once, pauses = [], []

    def counting_sorted(keys: list[bytes]) -> list[bytes]:
        sorted_at_once.append(len(keys))
        return sorted(keys)

    monkeypatch.setattr(kv, "sorted", counting_sorted, raising=False)
    monkeypatch.setattr(kv, "_snapshots", None)
    monkeypatch.setattr(steps, "PAUSE_EVERY", 0.0)
    monkeypatch.setattr(steps.time, "sleep", pauses.append)
    snapshot = source.snapshot()
    restoring = list(restore_steps(Sessions(target := KeyValue()), snapshot))
    assert max(sorted_at_once) == kv._SORTED_AT_ONCE
    assert min(len(pauses), len(restoring)) >= count // large.PAIRS_AT_ONCE
    assert len(target.values) == count
