"""Fast encoding and decoding of frames that differ only in a few byte strings.

Most frames that a key-value machine sees are puts, gets and values, and every server decodes each
of them. All frames of one kind have the same first words, then a pointer to each of their byte
strings, then these strings::

    segment table │ words │ pointer … pointer │ string, zeros up to a word │ … │ string, zeros

Cap'n Proto allows other orders, too. A frame that does not match the template exactly must be
decoded by ``raft.wire.codec``; for one that does, the codec would give the same result.
"""

from __future__ import annotations

import functools
import struct
from collections.abc import Callable

_WORD = 8
_BYTES = 2
"""The size of a list's elements, as list pointers write it."""
_KNOWN = 1024
"""The most combinations of sizes that are remembered; few are in use at a time."""


class FrameTemplate:
    """All frames that differ from an example only in their byte strings."""

    def __init__(self, example: bytes, *strings: bytes) -> None:
        """Learn from a frame that ends with these byte strings, none of them empty.

        Raises ValueError if it is not made as this module says.
        """
        size = sum(map(_padded, map(len, strings)))
        begin = len(example) - size - _WORD * len(strings)
        self._words = example[_WORD:begin]
        self._begin = begin
        self._pointers = struct.Struct(f"<{len(strings)}Q")
        self._end = begin + self._pointers.size
        # Few different sizes are in use at a time, so this nearly always hits the cache.
        self._filler = functools.lru_cache(_KNOWN)(self._make_filler)
        self._places: dict[bytes, struct.Struct] = {}
        """The length of a frame and the places of its strings, by the bytes before them."""
        if self.fill(*strings) != example:
            raise ValueError("the example is no frame of strings behind their pointers")

    def _make_head(self, *sizes: int) -> bytes:
        """Return all that stands before the strings."""
        pointers = []
        ahead = len(sizes) - 1
        for size in sizes:
            # An empty string is a null pointer, which is all zeros.
            pointers.append(ahead << 2 | 1 | _BYTES << 32 | size << 35 if size else 0)
            ahead += _padded(size) // _WORD - 1
        body = self._words + self._pointers.pack(*pointers)
        words = (len(body) + sum(map(_padded, sizes))) // _WORD
        return struct.pack("<II", 0, words) + body

    def fill(self, *strings: bytes) -> bytes:
        """Return the frame with these byte strings."""
        return self._filler(*map(len, strings))(*strings)

    def _make_filler(self, *sizes: int) -> Callable[..., bytes]:
        """Return what makes a frame of strings of these sizes; ``struct`` pads them with zeros."""
        layout = struct.Struct(f"{self._end}s" + "".join(f"{_padded(size)}s" for size in sizes))
        return functools.partial(layout.pack, self._make_head(*sizes))

    def strings(self, frame: bytes) -> tuple[bytes, ...] | None:
        """Return the byte strings of a frame, None if it does not match this template."""
        known = self._places.get(frame[: self._end]) or self._learn(frame)
        if known is None or known.size != len(frame):
            return None
        return known.unpack(frame)

    def _learn(self, frame: bytes) -> struct.Struct | None:
        """Return how long a frame with this head is, and where its strings are."""
        head = frame[: self._end]
        if len(head) < self._end:
            return None
        sizes = [pointer >> 35 for pointer in self._pointers.unpack_from(head, self._begin)]
        if head != self._make_head(*sizes):
            return None
        places = struct.Struct(f"{self._end}x" + "".join(f"{n}s{-n % _WORD}x" for n in sizes))
        if len(self._places) >= _KNOWN:
            self._places.clear()
        self._places[head] = places
        return places


def _padded(size: int) -> int:
    return size + -size % _WORD
