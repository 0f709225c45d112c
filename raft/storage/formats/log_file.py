"""The format of a log segment. This module encodes and decodes bytes and does no IO.

The log is a chain of segments. A segment is a header, one batch per ``save``, and zeros up to the
segment's preallocated size::

    header │ opening batch │ batch │ batch │ … │ zeros

    header    magic 8s │ version u32 │ length of cluster u32 │ server u64 │ sequence u64 │ salt u64
              previous u64 (0: none) │ previous end u64 │ last index u64 │ size u64
              previous chain u32 │ after damage u32 (0 or 1)
              cluster, UTF-8, zeros up to a multiple of 8
              checksum u32 over all of it │ zero u32

    batch     position u64 │ first index u64 │ length u32 │ count u32 │ flags u32
              sum u32 │ chain u32 │ head checksum u32
              ``length`` bytes, with only those of these parts that the batch needs:
                  hard state (flag 1)  currentTerm u64 │ votedFor u64 (0: none) │ recovering u64
                  snapshot (flag 2)    index u64 │ checksum of its header u32 │ zero u32
                  entries              term u64 of each │ size u32 of each │ kind u8 of each │ data
              ones, at least 8, up to a multiple of 64 bits

All numbers are little-endian. ``position`` is the batch's offset in the file. A batch applies
atomically: its hard state replaces the previous one (§5.2: never partially), and its snapshot
replaces the entries up to that index. A nonzero first index truncates the log at that index and
appends ``count`` entries. Nothing is overwritten; the later batch wins. The opening batch repeats
the hard state and the snapshot, so a segment can be read without its predecessors.

A header names the previous segment, that segment's end offset, and the chain checksum and ``last
index`` at that offset. Bytes of the previous segment past that offset are ignored: they are zeros
or a torn write. The first segment after damage has no predecessor.

``sum`` is the Adler-32 of the body, including the ones. ``chain`` is a running CRC-32 over the
heads and bodies of all batches so far, so a batch is valid only after the batches that it was
written after. The head checksum is a CRC-32 of the head. Both CRCs are seeded with the header's
checksum, which covers the salt, so client data cannot pass for a batch of this log.

**Torn tails and damage.** A batch is a single write, and the next write starts only after its
fsync. A power cut can therefore corrupt only the last batch, any of whose sectors may be missing,
zero or garbage. That is a *torn tail*: it was never acknowledged, and the reader drops it. Anything
else is *damage*: dropping it would lose acknowledged data, including entries that this server
helped to commit. Bad bytes are damage if

* their segment has a successor: the whole segment was synced before the successor was created;
* a valid batch follows them: they were synced before that batch was written;
* they are in the header or the opening batch: both were synced before the file got its name;
* the file is shorter than its preallocated ``size``, for the same reason;
* a single flipped bit explains them: that is bit rot, not a power cut. The head is small enough
  to try every bit. In the body, the chain mismatch locates the bit, and ``sum``, which is
  independent of the chain, confirms it. (A batch ends in ones, so a lost end differs by more than
  one bit.)

Larger damage to the last batch looks like a torn tail. So an idle or stopping server *seals* its
last write with a further batch, which only repeats the hard state. Two cases remain: damage to a
write that a crash left unsealed, and damage that destroys the seal too. The batch is then dropped,
although it may have been acknowledged. The vote file sometimes reveals that (see ``reading``), and
it always preserves the term and vote. In addition, a leader reports to each follower how much of
the log that follower has acknowledged (``raft.core.disk_loss``).
"""

from __future__ import annotations

import struct
import zlib
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import accumulate, pairwise
from typing import NamedTuple

from raft.core.log import HardState
from raft.core.messages import Entry, EntryKind, Index, ServerId, Term
from raft.core.value import value
from raft.storage.formats.checksums import flip, flipped_bit

MAGIC = b"raft-log"
VERSION = 4
"""The segment format's version. ``raft.storage.formats.versions`` says when to increment it."""

ALIGNMENT = 8
"""The parts of a stored file, such as batches, start at multiples of this many bytes."""

_FILE_HEAD = struct.Struct("<8sIIQQQQQQQII")
"""The layout of ``_FixedHeader``."""
_CHECKSUM = struct.Struct("<II")
_WHOLE_HEAD = struct.Struct("<QQIIIIII")
"""The layout of ``_Head``."""
_HEAD = struct.Struct("<QQIIII")
"""The part of a batch's head that the chain checksum covers: all but the last two fields."""
_CHECK = struct.Struct("<I")
_POSITION = struct.Struct("<Q")
BATCH_HEAD = _WHOLE_HEAD.size
_CHECKED = BATCH_HEAD - _CHECK.size
"""How many bytes of a batch's head the head checksum covers."""

_HARD_STATE = struct.Struct("<QQQ")
_SNAPSHOT = struct.Struct("<QII")
_HAS_HARD_STATE = 1
_HAS_SNAPSHOT = 2
_KNOWN_FLAGS = _HAS_HARD_STATE | _HAS_SNAPSHOT
_TERM_BYTES = 8
_ROW = _TERM_BYTES + 4 + 1
"""The encoded size of an entry without its data, in bytes: term, size and kind."""
_ONE_ROW = struct.Struct("<QIB")
_KINDS = {kind.value: kind for kind in EntryKind}


class DamagedError(Exception):
    """Raised if the bytes at ``offset`` in a stored file differ from what was written there."""

    def __init__(self, offset: int, what: str) -> None:
        super().__init__(f"byte {offset}: {what}")
        self.offset = offset
        self.what = what


@value
class Header:
    """A segment's header, which identifies its owner and its predecessor.

    ``sequence`` numbers the segments and is never reused. ``previous`` is the predecessor's number,
    or 0. Its first ``previous_end`` bytes are valid; ``previous_chain`` and ``last_index`` are the
    chain checksum and the last log index at that offset. ``size`` is this file's preallocated size.
    With ``after_damage``, older segments are ignored and kept only for inspection. ``salt`` is
    random and differs in every file.
    """

    cluster: str
    server: ServerId
    sequence: int
    salt: int
    previous: int = 0
    previous_end: int = 0
    previous_chain: int = 0
    last_index: Index = Index(0)
    size: int = 0
    after_damage: bool = False
    version: int = VERSION


@value
class SnapshotMark:
    """A record in the log that refers to the snapshot file whose last entry is ``index``.

    ``check`` is the checksum of that file's header, by which the right file is recognized.
    """

    index: Index
    check: int


class Batch(NamedTuple):
    """A decoded record of the log file, holding all changes of one ``LogStore.save`` call.

    A ``first_index`` of 0 means that the call changed no entries.
    """

    position: int
    hard_state: HardState | None
    snapshot: SnapshotMark | None
    first_index: Index
    entry_count: int
    rows: int
    """The file offset at which the batch's encoded entries begin."""
    size: int
    """The total size of the batch's encoded log entries, in bytes."""
    chain: int
    end: int


class _FixedHeader(NamedTuple):
    """The fields of a segment's header that precede the cluster's name, in their stored order."""

    magic: bytes
    version: int
    cluster_length: int
    server: ServerId
    sequence: int
    salt: int
    previous: int
    previous_end: int
    last_index: Index
    size: int
    previous_chain: int
    after_damage: int


class _Head(NamedTuple):
    """The fields of a batch's head, in their stored order. The module docstring explains them."""

    position: int
    first_index: Index
    length: int
    entry_count: int
    flags: int
    body_sum: int
    chain: int
    checksum: int


_make_head: Callable[[tuple[int, ...]], _Head] = partial(tuple.__new__, _Head)
"""``_Head._make`` without its Python call, which would slow down the loading of every batch."""


# --- Writing ---------------------------------------------------------------------------------


def encode_header(header: Header) -> bytes:
    """Encode a header. ``seed_of`` derives the initial chain checksum from the result."""
    cluster = header.cluster.encode()
    fixed = _FILE_HEAD.pack(
        MAGIC,
        header.version,
        len(cluster),
        header.server,
        header.sequence,
        header.salt,
        header.previous,
        header.previous_end,
        header.last_index,
        header.size,
        header.previous_chain,
        header.after_damage,
    )
    body = fixed + padded(cluster)
    return body + encode_checksum(body)


def seed_of(header: bytes) -> int:
    """Return an encoded header's checksum, which seeds the checksums of the segment's batches."""
    checksum: int = _CHECKSUM.unpack_from(header, len(header) - _CHECKSUM.size)[0]
    return checksum


@value
class Body:
    """The encoded payload of one log record (a batch), which holds ``count`` entries.

    Unlike the record's head, the payload does not depend on the record's offset in the file.
    """

    flags: int
    count: int
    length: int
    data: bytes

    @property
    def batch_size(self) -> int:
        """The size of the batch in bytes, including its head."""
        return BATCH_HEAD + len(self.data)


def encode_body(
    hard_state: HardState | None, snapshot: SnapshotMark | None, entries: Sequence[Entry]
) -> Body:
    """Encode the part of a batch that does not depend on its position in the log."""
    flags, parts = 0, []
    if hard_state is not None:
        flags |= _HAS_HARD_STATE
        voted_for = hard_state.voted_for or 0
        parts.append(_HARD_STATE.pack(hard_state.term, voted_for, hard_state.recovering))
    if snapshot is not None:
        flags |= _HAS_SNAPSHOT
        parts.append(_SNAPSHOT.pack(snapshot.index, snapshot.check, 0))
    count = len(entries)
    if count:
        data = [entry.data for entry in entries]
        parts.append(struct.pack(f"<{count}Q", *[entry.term for entry in entries]))
        parts.append(struct.pack(f"<{count}I", *map(len, data)))
        parts.append(bytes([entry.kind for entry in entries]))
        parts += data
    length = sum(map(len, parts))
    parts.append(b"\xff" * (ALIGNMENT - length % ALIGNMENT))
    return Body(flags, count, length, b"".join(parts))


def encode_batch(
    position: int, first_index: Index, body: Body, seed: int, chain: int
) -> tuple[bytes, int]:
    """Return the bytes of a batch at offset ``position``, and the chain checksum after it."""
    head = _HEAD.pack(
        position, first_index, body.length, body.count, body.flags, zlib.adler32(body.data)
    )
    chain = zlib.crc32(body.data, zlib.crc32(head, chain))
    head += _CHECK.pack(chain)
    return b"".join((head, _CHECK.pack(zlib.crc32(head, seed)), body.data)), chain


def written_size(segment: bytes | bytearray) -> int:
    """Return the length of a segment without its trailing zeros. It does not depend on the salt.

    A torn write can end with a checksum of its batch's head, whose last bytes may be zero.
    """
    size = len(segment.rstrip(b"\0"))
    head = padded_size(size) - _HEAD.size - 2 * _CHECK.size
    ends_in_checksum = head > 0 and _HEAD.unpack_from(segment, head)[0] == head
    return size + -size % _CHECK.size if ends_in_checksum else size


def padded(data: bytes) -> bytes:
    """Return ``data`` with zeros up to a multiple of ALIGNMENT."""
    return data + bytes(-len(data) % ALIGNMENT)


def padded_size(size: int) -> int:
    """Return the length of ``size`` bytes after ``padded``."""
    return size + -size % ALIGNMENT


def encode_checksum(data: bytes) -> bytes:
    """Return the eight bytes that end a header: the CRC-32 of its ``data``, and zeros."""
    return _CHECKSUM.pack(zlib.crc32(data), 0)


def decode_hard_state(term: int, voted_for: int, recovering: int) -> HardState:
    """Return the hard state with these stored fields. A ``voted_for`` of 0 means no vote."""
    return HardState(Term(term), ServerId(voted_for) if voted_for else None, Term(recovering))


# --- Reading ---------------------------------------------------------------------------------


def sequence_of(start: bytes) -> int | None:
    """Return the sequence number if ``start`` begins a segment of this version, else None."""
    if len(start) < _FILE_HEAD.size:
        return None
    fixed = _FixedHeader(*_FILE_HEAD.unpack_from(start))
    return fixed.sequence if (fixed.magic, fixed.version) == (MAGIC, VERSION) else None


def decode_header(data: bytes) -> tuple[Header, bytes]:
    """Return the header at the start of ``data``, decoded and as bytes. Raises DamagedError.

    The header was durable before the file got its name, so a bad one is never a torn write.
    """
    if data[: len(MAGIC)] != MAGIC:
        raise DamagedError(0, "this is not a raft log")
    if len(data) < _FILE_HEAD.size:
        raise DamagedError(len(data), "the header is truncated")
    fixed = _FixedHeader(*_FILE_HEAD.unpack_from(data))
    if 0 < fixed.version < VERSION:
        # Older versions have a different layout. No single bit flip turns VERSION into one of them.
        return Header("", ServerId(0), sequence=0, salt=0, version=fixed.version), b""
    checksum_at = _FILE_HEAD.size + padded_size(fixed.cluster_length)
    end = checksum_at + _CHECKSUM.size
    if end > len(data):
        raise DamagedError(len(data), "the header is truncated")
    if data[checksum_at:end] != encode_checksum(data[:checksum_at]):
        raise DamagedError(0, "the header's checksum does not match it")
    header = Header(
        cluster=data[_FILE_HEAD.size : _FILE_HEAD.size + fixed.cluster_length].decode(),
        server=fixed.server,
        sequence=fixed.sequence,
        salt=fixed.salt,
        previous=fixed.previous,
        previous_end=fixed.previous_end,
        previous_chain=fixed.previous_chain,
        last_index=fixed.last_index,
        size=fixed.size,
        after_damage=bool(fixed.after_damage),
        version=fixed.version,
    )
    return header, data[:end]


class Reader:
    """Reads the batches of one segment from offset ``start``. ``seed`` is the header's checksum.

    If the segment has a successor, ``end`` and ``chain`` are the end offset and the chain checksum
    that the successor's header records.
    """

    def __init__(
        self, data: bytes, start: int, seed: int, end: int | None = None, chain: int = 0
    ) -> None:
        self._data = data
        self._view = memoryview(data)
        self._start = start
        self._seed = seed
        self._sealed_end = end
        self._sealed_chain = chain
        self._limit = len(data) if end is None else min(end, len(data))

    def batches(self) -> Iterator[Batch]:
        """Yield the intact batches, stopping at the segment's end, at zeros or at a torn tail.

        Raises DamagedError if anything else follows the last intact batch.
        """
        offset, chain = self._start, self._seed
        while offset < self._limit:
            batch = self._batch(offset, chain)
            if batch is None:
                self._require_end(offset, chain)
                return
            yield batch
            offset, chain = batch.end, batch.chain
        if offset == self._start:
            raise DamagedError(offset, "the first batch is missing")
        sealed = self._sealed_end
        if sealed is not None and (offset, chain) != (sealed, self._sealed_chain):
            raise DamagedError(
                offset, f"the segment ends here, but the next one continues from byte {sealed}"
            )

    def _batch(self, offset: int, chain: int) -> Batch | None:
        """Return the batch at ``offset``, or None if it is incomplete or fails a checksum.

        ``chain`` is the chain checksum after the previous batch.
        """
        raw = self._view[offset : offset + BATCH_HEAD]
        head = self._decode_head(raw, offset)
        if head is None:
            return None
        end = _end(offset, head.length)
        if end > self._limit or not self._is_whole(raw, head, end, chain):
            return None
        count = head.entry_count
        length = head.length
        if head.flags or count * _ROW > length:
            return self._decode_parts(head, end)
        # The usual case, which decides how fast a log loads: nothing but entries.
        rows = offset + BATCH_HEAD
        return Batch(offset, None, None, head.first_index, count, rows, length, head.chain, end)

    def _decode_parts(self, head: _Head, end: int) -> Batch:
        """Decode the optional parts of the intact batch that ends at ``end``.

        Raises DamagedError if they do not fit its head.
        """
        at = head.position + BATCH_HEAD
        body_end = at + head.length
        hard_state = snapshot = None
        if head.flags & _HAS_HARD_STATE and at + _HARD_STATE.size <= body_end:
            hard_state = decode_hard_state(*_HARD_STATE.unpack_from(self._data, at))
            at += _HARD_STATE.size
        if head.flags & _HAS_SNAPSHOT and at + _SNAPSHOT.size <= body_end:
            index, check, _ = _SNAPSHOT.unpack_from(self._data, at)
            snapshot = SnapshotMark(Index(index), check)
            at += _SNAPSHOT.size
        count = head.entry_count
        size = body_end - at
        if head.flags & ~_KNOWN_FLAGS or count * _ROW > size or (size and not count):
            # The checksums match, so a different program wrote this batch.
            raise DamagedError(head.position, f"{count} entries do not fit into {size} bytes")
        return Batch(
            position=head.position,
            hard_state=hard_state,
            snapshot=snapshot,
            first_index=head.first_index,
            entry_count=count,
            rows=at,
            size=size,
            chain=head.chain,
            end=end,
        )

    def _decode_head(self, raw: memoryview | bytes, position: int) -> _Head | None:
        """Decode the bytes ``raw``, or return None if they are no valid head at ``position``."""
        if len(raw) < BATCH_HEAD:
            return None
        head = _make_head(_WHOLE_HEAD.unpack(raw))
        if head.position != position or zlib.crc32(raw[:_CHECKED], self._seed) != head.checksum:
            return None
        return head

    def _is_whole(self, raw: memoryview | bytes, head: _Head, end: int, chain: int) -> bool:
        """Return whether a batch matches the chain checksum in its head. See ``_chain``."""
        return self._chain(raw, head, end, chain) == head.chain

    def _chain(self, raw: memoryview | bytes, head: _Head, end: int, chain: int) -> int:
        """Extend the running CRC ``chain`` over a batch: its head ``raw``, its body to ``end``."""
        body = self._view[head.position + BATCH_HEAD : end]
        return zlib.crc32(body, zlib.crc32(raw[: _HEAD.size], chain))

    # --- Distinguishing a torn tail from damage (see the module docstring) -----------------------

    def _require_end(self, offset: int, chain: int) -> None:
        """Raise DamagedError unless the bytes from ``offset`` on are zeros or a torn tail."""
        raw = self._data[offset : offset + BATCH_HEAD]
        head = self._decode_head(raw, offset)
        what = "no batch starts here"
        if head is not None:
            what = "the batch's checksum does not match, or the batch is misplaced"
        if offset == self._start or self._sealed_end is not None:
            raise DamagedError(offset, what)
        if used_bytes(self._data, offset) == 0:
            return
        if self._has_batch_after(offset):
            raise DamagedError(offset, what)
        if head is None:
            bit = self._flipped_in_head(raw, offset, chain)
        else:
            bit = self._flipped_in_body(raw, head, chain)
        if bit is not None:
            raise DamagedError(bit // 8, f"one bit is flipped, so that {what}")

    def _has_batch_after(self, offset: int) -> bool:
        """Return whether a valid head of a batch starts anywhere after ``offset``."""
        end = min(offset + used_bytes(self._data, offset), len(self._data) - BATCH_HEAD + 1)
        for at in range(offset + ALIGNMENT, end, ALIGNMENT):
            (position,) = _POSITION.unpack_from(self._data, at)
            if position == at and self._decode_head(self._view[at : at + BATCH_HEAD], at):
                return True
        return False

    def _flipped_in_head(self, raw: bytes, offset: int, chain: int) -> int | None:
        """Return the bit offset in the file of a single flipped bit in a batch's head, or None."""
        for bit in range(len(raw) * 8):
            repaired = flip(raw, bit)
            head = self._decode_head(repaired, offset)
            if head is not None:
                whole = self._chain(repaired, head, _end(offset, head.length), chain) == head.chain
                return offset * 8 + bit if whole else None
        return None

    def _flipped_in_body(self, raw: bytes, head: _Head, chain: int) -> int | None:
        """Return the bit offset in the file of a single flipped bit in a batch's body, or None."""
        start = head.position + BATCH_HEAD
        end = _end(head.position, head.length)
        if end > len(self._data):
            return None
        bit = flipped_bit(self._chain(raw, head, end, chain) ^ head.chain, end - start)
        if bit is None or zlib.adler32(flip(self._data[start:end], bit)) != head.body_sum:
            return None
        return start * 8 + bit


def used_bytes(data: bytes, offset: int) -> int:
    """Return the number of bytes from ``offset`` on, without the zeros at the end."""
    rest = data[offset:]
    if rest == bytes(len(rest)):  # the usual case, for which stripping is far slower
        return 0
    return len(rest.rstrip(b"\0"))


def decode_entries(data: bytes, batch: Batch, skip: int, take: int) -> list[Entry]:
    """Skip ``skip`` entries of a batch, and return the next ``take``. Raises DamagedError."""
    if batch.entry_count == 1:  # the usual case, which needs no columns
        at = batch.rows
        term, size, kind = _ONE_ROW.unpack_from(data, at)
        if size + _ROW == batch.size and kind in _KINDS:
            return [Entry(term, _KINDS[kind], data[at + _ROW : at + batch.size])]
    terms, kinds, payloads = _decode_columns(data, batch)
    wanted = slice(skip, skip + take)
    return list(map(Entry, terms[wanted], kinds[wanted], payloads[wanted]))


def _decode_columns(
    data: bytes, batch: Batch
) -> tuple[Sequence[Term], Sequence[EntryKind], Sequence[bytes]]:
    """Return the terms, the kinds and the data of a batch's entries. Raises DamagedError."""
    count = batch.entry_count
    terms = struct.unpack_from(f"<{count}Q", data, batch.rows)
    sizes = struct.unpack_from(f"<{count}I", data, batch.rows + _TERM_BYTES * count)
    payloads_at = batch.rows + _ROW * count
    bounds = list(accumulate(sizes, initial=payloads_at))
    if bounds[-1] != batch.rows + batch.size:
        raise DamagedError(batch.rows, "the sizes of the entries do not add up")
    try:
        kinds = [_KINDS[code] for code in data[payloads_at - count : payloads_at]]
    except KeyError as unknown:
        raise DamagedError(batch.rows, f"an entry is of the unknown kind {unknown}") from None
    return terms, kinds, [data[start:end] for start, end in pairwise(bounds)]


def _end(offset: int, length: int) -> int:
    """Return the end offset of a batch that starts at ``offset`` and has ``length`` body bytes."""
    padding = ALIGNMENT - length % ALIGNMENT  # never 0: every batch ends in ones
    return offset + BATCH_HEAD + length + padding
