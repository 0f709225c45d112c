"""Writes and reads the two frames that hold a whole state, without long calls into C.

pycapnp copies a frame several times, and holds the interpreter lock meanwhile. These functions
produce the same bytes as the codecs. They read only that layout; a caller passes any other frame to
its codec, which also words the errors.

``bytes.join`` releases the lock for a large result, provided that every part is a ``bytes``.
"""

from __future__ import annotations

import struct
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain

from raft.wire.codec import HEADER_SIZE

PAIRS_AT_ONCE = 128
"""The number of pairs that make one step: at most 8 MiB of a key-value store."""

_WORD = 8
_HEADER = struct.Struct("<II")
_POINTER = struct.Struct("<Q")
_TWO_POINTERS = struct.Struct("<QQ")
_PADDING = tuple(bytes(-size % _WORD) for size in range(_WORD))
"""The zeros that fill the last word of a byte string, by its length modulo a word."""

# The fields of a pointer: https://capnproto.org/encoding.html
_LIST = 1
_OFFSET_SHIFT = 2
_OF_BYTES = 2 << 32
_OF_STRUCTS = 7 << 32
_LENGTH_SHIFT = 35
_POINTER_COUNT_SHIFT = 48


class OtherLayoutError(Exception):
    """A frame is not laid out as this module writes it. It may still be valid."""


def _words(size: int) -> int:
    return (size + _WORD - 1) // _WORD


def _header(frame_size: int) -> bytes:
    return _HEADER.pack(0, (frame_size - HEADER_SIZE) // _WORD)


def _data_pointer(words_between: int, size: int) -> int:
    """Return a pointer to ``size`` bytes that begin ``words_between`` words after its end."""
    if size == 0:
        return 0
    return _LIST | words_between << _OFFSET_SHIFT | _OF_BYTES | size << _LENGTH_SHIFT


# --- A struct of two pointers, the second to a large byte string (SessionsSnapshot) ------------

_ROOT = _POINTER.pack(2 << _POINTER_COUNT_SHIFT)
_TAIL_POINTER_AT = HEADER_SIZE + 2 * _WORD
_ROOT_END = _TAIL_POINTER_AT + _WORD


def with_tail(head: bytes, tail: bytes) -> bytes:
    """Return the frame ``head``, whose second field is empty, with ``tail`` in that field."""
    assert head.startswith(_ROOT, HEADER_SIZE)
    padding = _PADDING[len(tail) % _WORD]
    pointer = _data_pointer(_words(len(head) - _ROOT_END), len(tail))
    parts = (
        _header(len(head) + len(tail) + len(padding)),
        head[HEADER_SIZE:_TAIL_POINTER_AT],
        _POINTER.pack(pointer),
        head[_ROOT_END:],
        tail,
        padding,
    )
    return b"".join(parts)


def split_tail(frame: bytes) -> tuple[bytes, memoryview]:
    """Return the two arguments of ``with_tail``. Raises OtherLayoutError."""
    if len(frame) < _ROOT_END or len(frame) % _WORD:
        raise OtherLayoutError
    if not frame.startswith(_header(len(frame)) + _ROOT):
        raise OtherLayoutError
    (pointer,) = _POINTER.unpack_from(frame, _TAIL_POINTER_AT)
    size = pointer >> _LENGTH_SHIFT
    begin = len(frame) - _WORD * _words(size)
    if begin < _ROOT_END or pointer != _data_pointer(_words(begin - _ROOT_END), size):
        raise OtherLayoutError
    parts = (
        _header(begin),
        frame[HEADER_SIZE:_TAIL_POINTER_AT],
        _POINTER.pack(0),
        frame[_ROOT_END:begin],
    )
    return b"".join(parts), memoryview(frame)[begin : begin + size]


# --- A struct with a list of pairs of byte strings (KvSnapshot) --------------------------------

_TABLE_AT = HEADER_SIZE + 3 * _WORD
"""The offset of the pairs' pointers, after the root pointer, the list's pointer and its tag."""


def _pairs_head(count: int, frame_size: int) -> bytes:
    root = 1 << _POINTER_COUNT_SHIFT
    pairs = _LIST | _OF_STRUCTS | 2 * count << _LENGTH_SHIFT
    tag = count << _OFFSET_SHIFT | 2 << _POINTER_COUNT_SHIFT
    return _header(frame_size) + _POINTER.pack(root) + _TWO_POINTERS.pack(pairs, tag)


def encode_pairs(count: int, steps: Iterable[Sequence[tuple[bytes, bytes]]]) -> bytes:
    """Return the frame of ``count`` pairs, at least one, which arrive in ``steps``."""
    table: list[bytes] = []
    strings: list[bytes] = []
    words_between = 2 * count - 1
    for pairs in steps:
        pointers = []
        padded = []
        for string in chain.from_iterable(pairs):
            size = len(string)
            pointers.append(_data_pointer(words_between, size))
            padded.append(string)
            padded.append(_PADDING[size % _WORD])
            # The next string begins after this one, and its pointer is one word further on.
            words_between += (size - 1) // _WORD
        table.append(struct.pack(f"<{len(pointers)}Q", *pointers))
        strings.append(b"".join(padded))
    frame_size = _TABLE_AT + sum(map(len, table)) + sum(map(len, strings))
    return b"".join((_pairs_head(count, frame_size), *table, *strings))


def decode_pairs(frame: bytes) -> Iterator[list[tuple[bytes, bytes]]]:
    """Yield the pairs of ``encode_pairs`` in steps. Raises OtherLayoutError, at any step."""
    if len(frame) < _TABLE_AT or len(frame) % _WORD:
        raise OtherLayoutError
    (list_pointer,) = _POINTER.unpack_from(frame, HEADER_SIZE + _WORD)
    count = (list_pointer >> _LENGTH_SHIFT) // 2
    table_end = _TABLE_AT + count * _TWO_POINTERS.size
    if table_end > len(frame) or not frame.startswith(_pairs_head(count, len(frame))):
        raise OtherLayoutError
    step = PAIRS_AT_ONCE * _TWO_POINTERS.size
    at = table_end
    words_between = 2 * count - 1
    for begin in range(_TABLE_AT, table_end, step):
        strings = []
        for (pointer,) in _POINTER.iter_unpack(frame[begin : min(begin + step, table_end)]):
            size = pointer >> _LENGTH_SHIFT
            if pointer != _data_pointer(words_between, size) or at + size > len(frame):
                raise OtherLayoutError
            strings.append(frame[at : at + size])
            words = _words(size)
            at += _WORD * words
            words_between += words - 1
        yield list(zip(strings[::2], strings[1::2], strict=True))
