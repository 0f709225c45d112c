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
from typing import NamedTuple

from raft.core.log import Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Index, Term
from raft.storage.formats.log_file import DamagedError, padded, padded_size
from raft.storage.formats.versions import VersionError

MAGIC = b"raft-snp"
VERSION = 2
"""The snapshot format's version. ``raft.storage.formats.versions`` says when to increment it."""
CHUNK = 64 * 1024
"""How many bytes of data each checksum covers, so that an error can locate the damage."""

_FIXED = struct.Struct("<8sIIQQQQII")
_CHECKSUM = struct.Struct("<II")
_CRC_BYTES = 4


class _FixedHeader(NamedTuple):
    """The fields of the header that precede the configuration, in their stored order."""

    magic: bytes
    version: int
    configuration_length: int
    last_index: Index
    last_term: Term
    data_length: int
    configuration_index: Index
    chunk_size: int
    zero: int

    @property
    def chunk_count(self) -> int:
        """The number of chunks of the data, each of which has a checksum."""
        if self.chunk_size == 0:
            return 0
        return (self.data_length + self.chunk_size - 1) // self.chunk_size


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
    # ``join`` releases the interpreter lock only if every part is a ``bytes``, not a view.
    return b"".join((header, _CHECKSUM.pack(check, 0), snapshot.data)), check


def index_of(start: bytes) -> int | None:
    """Return the last included index if ``start`` begins a snapshot of this version, else None."""
    if len(start) < _FIXED.size:
        return None
    fixed = _FixedHeader(*_FIXED.unpack_from(start))
    return fixed.last_index if (fixed.magic, fixed.version) == (MAGIC, VERSION) else None


def decode_snapshot(file: bytes, wanted_check: int) -> Snapshot:
    """Decode a snapshot file whose header must have the checksum ``wanted_check``.

    Raises DamagedError or VersionError.
    """
    if file[: len(MAGIC)] != MAGIC:
        raise DamagedError(0, "this is not a raft snapshot")
    if len(file) < _FIXED.size:
        raise DamagedError(len(file), "the header is truncated")
    fixed = _FixedHeader(*_FIXED.unpack_from(file))
    checksums_at = _FIXED.size + padded_size(fixed.configuration_length)
    header_end = checksums_at + padded_size(_CRC_BYTES * fixed.chunk_count)
    data_at = header_end + _CHECKSUM.size
    if data_at > len(file):
        raise DamagedError(len(file), "the header is truncated")
    check = zlib.crc32(memoryview(file)[:header_end])
    if file[header_end:data_at] != _CHECKSUM.pack(check, 0):
        raise DamagedError(0, "the header's checksum does not match it")
    if fixed.version != VERSION:
        raise VersionError(fixed.version, VERSION)
    if check != wanted_check:
        raise DamagedError(0, "this is not the snapshot that the log refers to")
    checksums = struct.unpack_from(f"<{fixed.chunk_count}I", file, checksums_at)
    data = file[data_at:]
    _check_data(data, data_at, fixed, checksums)
    configuration = file[_FIXED.size : _FIXED.size + fixed.configuration_length]
    return Snapshot(
        index=fixed.last_index,
        term=fixed.last_term,
        configuration=Configuration.decode(configuration),
        data=data,
        configuration_index=fixed.configuration_index,
    )


def _check_data(data: bytes, start: int, fixed: _FixedHeader, checksums: tuple[int, ...]) -> None:
    """Raise DamagedError unless ``data``, from file offset ``start``, matches the header."""
    size = fixed.data_length
    if len(data) != size:
        at = start + min(size, len(data))
        raise DamagedError(at, f"the data has {len(data)} bytes and should have {size}")
    view = memoryview(data)
    chunk = fixed.chunk_size
    for at, checksum in zip(range(0, size, chunk), checksums, strict=True):
        if zlib.crc32(view[at : at + chunk]) != checksum:
            raise DamagedError(start + at, f"the checksum of the {chunk} bytes from here is wrong")
