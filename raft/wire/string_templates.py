"""A fast path for frames that differ only in a few byte strings.

Most frames that a key-value machine sees are puts, gets and values, and every server decodes each
of them. All frames of one kind have the same first words, then a pointer to each of their byte
strings, then the strings::

    segment table │ words │ pointer … pointer │ string, padded to a word │ … │ string, padded

Cap'n Proto allows other orders too. The caller must decode a frame that does not match exactly with
``raft.wire.codec``. For a frame that matches, the codec would give the same result.

This engine is separate from ``raft.wire.templates`` because the two exploit different regularities.
Here only the strings vary, so the bytes before them depend on the string sizes alone and serve as a
cache key: one lookup validates a frame and one ``struct`` call returns its strings. In the other
engine's frames numbers vary too, so it must unpack and check each frame, and build a value from it.
"""

from __future__ import annotations

import functools
import struct
from collections.abc import Callable

_WORD = 8
_BYTES = 2
"""Cap'n Proto's element size code for a list of bytes, as stored in a list pointer."""
_CACHE_SIZE = 1024
"""The maximum number of frame layouts to cache. Each combination of string sizes has one."""

_Unpacker = Callable[[bytes], tuple[bytes, ...]]


class FrameTemplate:
    """A fast codec for the frames that differ from an example only in their byte strings."""

    def __init__(self, example: bytes, *strings: bytes) -> None:
        """Derive the template from a frame that ends with these non-empty byte strings.

        Raises ValueError if the frame has another layout.
        """
        size = sum(map(_padded, map(len, strings)))
        begin = len(example) - size - _WORD * len(strings)
        self._words = example[_WORD:begin]
        self._begin = begin
        self._pointers = struct.Struct(f"<{len(strings)}Q")
        self._end = begin + self._pointers.size
        self.filler = functools.lru_cache(_CACHE_SIZE)(self._make_filler)
        """Returns a quicker ``fill`` for strings of given sizes, of which few are in use."""
        self._unpackers: dict[bytes, _Unpacker] = {}
        """A cache of the functions that unpack whole frames.

        The key is the bytes of a frame before its strings, which determine the sizes of the
        strings.
        """
        if self.fill(*strings) != example:
            raise ValueError("the example does not end with pointers and their strings")

    def _make_head(self, *sizes: int) -> bytes:
        """Return the bytes that precede strings of these sizes."""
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
        return self.filler(*map(len, strings))(*strings)

    def _make_filler(self, *sizes: int) -> Callable[..., bytes]:
        """Return a function that packs strings of these sizes, zero-padded, into a frame."""
        layout = struct.Struct(f"{self._end}s" + "".join(f"{_padded(size)}s" for size in sizes))
        return functools.partial(layout.pack, self._make_head(*sizes))

    def strings(self, frame: bytes) -> tuple[bytes, ...] | None:
        """Return the byte strings of a frame, None if it does not match this template."""
        unpack = self._unpackers.get(frame[: self._end]) or self._learn(frame)
        try:
            return unpack(frame) if unpack else None
        except struct.error:  # the frame has another length than its head says
            return None

    def _learn(self, frame: bytes) -> _Unpacker | None:
        """Build and cache the function that unpacks the strings of frames sized like this one.

        Return None if the frame does not match the template.
        """
        head = frame[: self._end]
        if len(head) < self._end or head[_WORD : self._begin] != self._words:
            return None
        sizes = [pointer >> 35 for pointer in self._pointers.unpack_from(head, self._begin)]
        if head != self._make_head(*sizes):
            return None
        layout = struct.Struct(f"{self._end}x" + "".join(f"{n}s{-n % _WORD}x" for n in sizes))
        if len(self._unpackers) >= _CACHE_SIZE:
            self._unpackers.clear()
        self._unpackers[head] = layout.unpack
        return layout.unpack


def _padded(size: int) -> int:
    return size + -size % _WORD
