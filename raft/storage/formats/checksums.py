"""Determines whether a single flipped bit explains a CRC-32 mismatch."""

from __future__ import annotations

import zlib

# CRC-32 updates a register of 32 bits. This is the effect of each byte on an empty register.
_TABLE = [zlib.crc32(bytes([byte]), 0xFFFFFFFF) ^ 0xFFFFFFFF for byte in range(256)]
# Every element has a distinct high byte, so each step of the CRC can be reversed.
_BY_HIGHEST = {element >> 24: byte for byte, element in enumerate(_TABLE)}
_ONE_BIT = {_TABLE[1 << bit]: bit for bit in range(8)}


def flipped_bit(difference: int, size: int) -> int | None:
    """Return the position of the bit, in ``size`` bytes, whose flip causes this CRC-32 mismatch.

    ``difference`` is the XOR of the two checksums. Return None if no single bit explains it.
    CRC-32 is linear, so the difference does not depend on the data: it is the effect of the flipped
    bit followed by zero bytes. The loop reverses those bytes one at a time until only the effect
    of a single bit remains.
    """
    if not difference:
        return None
    for offset in range(size - 1, -1, -1):
        if difference in _ONE_BIT:
            return offset * 8 + _ONE_BIT[difference]
        byte = _BY_HIGHEST[difference >> 24]
        difference = ((difference ^ _TABLE[byte]) << 8 | byte) & 0xFFFFFFFF
    return None


def flip(data: bytes, bit: int) -> bytes:
    """Return ``data`` with one bit flipped."""
    flipped = bytearray(data)
    flipped[bit // 8] ^= 1 << bit % 8
    return bytes(flipped)
