"""The bytes of a snapshot file. Pure: bytes in, values out.

::

    magic 8s │ version u32 │ length of configuration u32 │ last index u64 │ last term u64
    length of data u64 │ index of configuration u64 │ bytes in a chunk u32 │ zero u32
    configuration, zeros up to a multiple of 8
    CRC-32 u32 of each chunk of the data, zeros up to a multiple of 8
    checksum u32 over all of it │ zero u32
    data

All numbers are little-endian. The file gets its name when its bytes are durable, so a crash cannot
leave a part of it. The log has the checksum of the header, which covers the checksums of the
chunks. If any of them is wrong, the file is damaged, or is another snapshot than the one that the
log continues.
"""

from __future__ import annotations

import struct
import zlib

from raft.core.log import Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Index, Term
from raft.storage.log_file import DamagedError, padded
from raft.storage.versions import VersionError

MAGIC = b"raft-snp"
VERSION = 2
"""``raft.storage.versions`` says when to raise it."""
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
    """Return the last index in the first bytes of a snapshot of this version, else None."""
    if len(start) < _FIXED.size:
        return None
    magic, version, _, index, *_ = _FIXED.unpack_from(start)
    return index if (magic, version) == (MAGIC, VERSION) else None


def decode_snapshot(file: bytes, wanted_check: int) -> Snapshot:
    """Return the snapshot in a file whose header has this checksum.

    Raises DamagedError, VersionError.
    """
    if file[: len(MAGIC)] != MAGIC:
        raise DamagedError(0, "this is not a snapshot of raft")
    if len(file) < _FIXED.size:
        raise DamagedError(len(file), "the header ends here, too early")
    _, version, length, index, term, size, placed, chunk, _ = _FIXED.unpack_from(file)
    chunks = -(-size // chunk) if chunk else 0
    checksums_at = _FIXED.size + length + -length % 8
    header_end = checksums_at + 4 * (chunks + chunks % 2)
    start = header_end + _CHECKSUM.size
    if start > len(file):
        raise DamagedError(len(file), "the header ends here, too early")
    check = zlib.crc32(memoryview(file)[:header_end])
    if file[header_end:start] != _CHECKSUM.pack(check, 0):
        raise DamagedError(0, "the header's checksum does not match it")
    if version != VERSION:
        raise VersionError(version, VERSION)
    if check != wanted_check:
        raise DamagedError(0, "this is another snapshot than the log continues")
    checksums = struct.unpack_from(f"<{chunks}I", file, checksums_at)
    data = file[start:]
    _check_data(data, size, chunk, checksums, start)
    configuration = Configuration.decode(file[_FIXED.size : _FIXED.size + length])
    return Snapshot(Index(index), Term(term), configuration, data, Index(placed))


def _check_data(data: bytes, size: int, chunk: int, checksums: tuple[int, ...], start: int) -> None:
    if len(data) != size:
        at = start + min(size, len(data))
        raise DamagedError(at, f"the data has {len(data)} bytes and should have {size}")
    view = memoryview(data)
    for at, checksum in zip(range(0, size, chunk), checksums, strict=True):
        if zlib.crc32(view[at : at + chunk]) != checksum:
            raise DamagedError(start + at, f"the checksum of the {chunk} bytes from here is wrong")
