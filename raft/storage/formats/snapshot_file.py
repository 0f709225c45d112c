"""The format of a snapshot file. This module encodes and decodes bytes and does no IO.

::

    magic 8s │ version u32 │ length of configuration u32 │ last index u64 │ last term u64
    length of data u64 │ index of configuration u64 │ bytes in a chunk u32 │ zero u32
    configuration, zeros up to a multiple of 8
    CRC-32 u32 of each chunk of the data, zeros up to a multiple of 8
    checksum u32 over all of it │ zero u32
    data

All numbers are little-endian. The file is renamed into place only after it is synced, so a crash
cannot leave a partial snapshot. The log stores the header's checksum, which covers the chunk
checksums. Any mismatch means that the file is damaged, or is not the snapshot that the log refers
to.
"""

from __future__ import annotations

import struct
import zlib

from raft.core.log import Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Index, Term
from raft.storage.formats.log_file import DamagedError, padded
from raft.storage.formats.versions import VersionError

MAGIC = b"raft-snp"
VERSION = 2
"""The snapshot format's version. ``raft.storage.formats.versions`` says when to increment it."""
CHUNK = 64 * 1024

_FIXED = struct.Struct("<8sIIQQQQII")
_CHECKSUM = struct.Struct("<II")


def encode_snapshot(snapshot: Snapshot) -> tuple[bytes, int]:
    """Return the bytes of a snapshot's file and the checksum of its header."""
    configuration = snapshot.configuration.encode()
    data = memoryview(snapshot.data)
    checksums = [zlib.crc32(data[at : at + CHUNK]) for at in range(0, len(data), CHUNK)]
    fixed = _FIXED.pack(
        MAGIC,
        VERSION,
        len(configuration),
        snapshot.index,
        snapshot.term,
        len(data),
        snapshot.configuration_index,
        CHUNK,
        0,
    )
    columns = struct.pack(f"<{len(checksums)}I", *checksums)
    header = fixed + padded(configuration) + padded(columns)
    check = zlib.crc32(header)
    return b"".join((header, _CHECKSUM.pack(check, 0), data)), check


def index_of(start: bytes) -> int | None:
    """Return the last included index if ``start`` begins a snapshot of this version, else None."""
    if len(start) < _FIXED.size:
        return None
    magic, version, _, index, *_ = _FIXED.unpack_from(start)
    return index if (magic, version) == (MAGIC, VERSION) else None


def decode_snapshot(file: bytes, wanted_check: int) -> Snapshot:
    """Decode a snapshot file whose header must have the checksum ``wanted_check``.

    Raises DamagedError or VersionError.
    """
    if file[: len(MAGIC)] != MAGIC:
        raise DamagedError(0, "this is not a raft snapshot")
    if len(file) < _FIXED.size:
        raise DamagedError(len(file), "the header is truncated")
    _, version, length, index, term, size, config_index, chunk, _ = _FIXED.unpack_from(file)
    chunks = -(-size // chunk) if chunk else 0
    checksums_at = _FIXED.size + length + -length % 8
    header_end = checksums_at + 4 * (chunks + chunks % 2)
    start = header_end + _CHECKSUM.size
    if start > len(file):
        raise DamagedError(len(file), "the header is truncated")
    check = zlib.crc32(memoryview(file)[:header_end])
    if file[header_end:start] != _CHECKSUM.pack(check, 0):
        raise DamagedError(0, "the header's checksum does not match it")
    if version != VERSION:
        raise VersionError(version, VERSION)
    if check != wanted_check:
        raise DamagedError(0, "this is not the snapshot that the log refers to")
    checksums = struct.unpack_from(f"<{chunks}I", file, checksums_at)
    data = file[start:]
    _check_data(data, size, chunk, checksums, start)
    configuration = Configuration.decode(file[_FIXED.size : _FIXED.size + length])
    return Snapshot(Index(index), Term(term), configuration, data, Index(config_index))


def _check_data(data: bytes, size: int, chunk: int, checksums: tuple[int, ...], start: int) -> None:
    if len(data) != size:
        at = start + min(size, len(data))
        raise DamagedError(at, f"the data has {len(data)} bytes and should have {size}")
    view = memoryview(data)
    for at, checksum in zip(range(0, size, chunk), checksums, strict=True):
        if zlib.crc32(view[at : at + chunk]) != checksum:
            raise DamagedError(start + at, f"the checksum of the {chunk} bytes from here is wrong")
