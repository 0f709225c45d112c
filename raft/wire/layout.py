"""Annotates each word of a frame, for displaying the bytes of a message.

Cap'n Proto stores every field at an offset that the schema fixes, in 8-byte words: first a struct's
data section, then a pointer for each of its structs, lists and texts. This module follows that
layout using only the schema.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from typing import Any

from raft.wire.in_python import FORMS, NO_TAG
from raft.wire.schema import load_schema

WORD = 8


@dataclass(frozen=True, slots=True)
class Word:
    """Eight bytes of a frame, and their meaning."""

    data: bytes
    meaning: str


def words_of(frame: bytes) -> list[Word]:
    """Explain a frame word by word. It must be one that ``decode`` has accepted."""
    meanings = enumerate(_Layout(frame).meanings)
    return [Word(frame[at * WORD : (at + 1) * WORD], ", ".join(parts)) for at, parts in meanings]


class _Layout:
    def __init__(self, frame: bytes) -> None:
        self._frame = frame
        self.meanings: list[list[str]] = [[] for _ in range(len(frame) // WORD)]
        self._annotate(0, f"the frame: {_count(len(self.meanings) - 1, 'word')} follow")
        self._struct(1, "Envelope", load_schema("raft").Envelope.schema)

    def _annotate(self, at: int, meaning: str) -> None:
        self.meanings[at].append(meaning)

    def _read(self, form: str, place: int) -> Any:
        return struct.unpack_from(f"<{form}", self._frame, place)

    def _struct(self, at: int, name: str, schema: Any) -> None:
        """Annotate the pointer in word ``at`` and the struct that it points to."""
        offset, numbers, pointers = self._read("iHH", at * WORD)
        self._annotate(at, f"→ {name}: {_count(numbers, 'word')}, {_count(pointers, 'pointer')}")
        self._fields(schema, at + 1 + (offset >> 2), numbers, pointers)

    def _fields(self, schema: Any, begin: int, numbers: int, pointers: int) -> None:
        """Annotate the fields of the struct or group that begins at word ``begin``.

        The struct has ``numbers`` data words, followed by ``pointers`` pointers.
        """
        chosen, place = NO_TAG, begin * WORD + 2 * schema.node.struct.discriminantOffset
        if schema.node.struct.discriminantCount and numbers:
            (chosen,) = self._read("H", place)
        for field in schema.fields.values():
            number = field.proto.discriminantValue
            if number == chosen != NO_TAG:
                self._annotate(place // WORD, f"it is {field.proto.name} ({number})")
            if number not in (chosen, NO_TAG):
                continue
            if field.proto.which() == "group":
                self._fields(field.schema, begin, numbers, pointers)
            else:
                self._field(field, begin, numbers, pointers)

    def _field(self, field: Any, begin: int, numbers: int, pointers: int) -> None:
        """Annotate one field of the struct at word ``begin``, unless the struct is too short.

        The struct has ``numbers`` data words, followed by ``pointers`` pointers.
        """
        name, slot = field.proto.name, field.proto.slot
        kind = slot.type.which()
        if kind in FORMS or kind == "bool":
            place = slot.offset // 8 if kind == "bool" else slot.offset * _size(kind)
            if place < numbers * WORD:
                self._annotate(
                    begin + place // WORD, f"{name} {self._number(kind, begin, slot.offset)}"
                )
        elif kind != "void" and slot.offset < pointers:
            at = begin + numbers + slot.offset
            if self._read("Q", at * WORD) == (0,):
                self._annotate(at, f"{name}: none")
            elif kind == "struct":
                self._struct(at, name, field.schema)
            else:
                self._list(at, name, slot.type)

    def _number(self, kind: str, begin: int, offset: int) -> str:
        if kind == "bool":
            (byte,) = self._read("B", begin * WORD + offset // 8)
            return "yes" if byte >> offset % 8 & 1 else "no"
        (number,) = self._read(FORMS[kind], begin * WORD + offset * _size(kind))
        return f"{number}"

    def _list(self, at: int, name: str, kind: Any) -> None:
        """Annotate the pointer in word ``at`` and the list, text or data that it points to."""
        offset, size = self._read("iI", at * WORD)
        begin, count = at + 1 + (offset >> 2), size >> 3
        if kind.which() != "list":
            self._annotate(at, f"→ {name}: {_count(count, 'byte')}")
            return self._bytes(begin, count)
        self._annotate(at, f"→ {name}: a list of {count}")
        element = kind.list.elementType
        for place in range(count):
            if element.which() in FORMS:
                word = begin + place * _size(element.which()) // WORD
                self._annotate(
                    word, f"{name}[{place}] {self._number(element.which(), begin, place)}"
                )
            elif element.which() in ("data", "text"):
                self._list(begin + place, f"{name}[{place}]", element)
        return None

    def _bytes(self, begin: int, count: int) -> None:
        for at in range(begin, begin + -(-count // WORD)):
            data = self._frame[at * WORD : (at + 1) * WORD]
            text = "".join(chr(byte) if 32 < byte < 127 else "·" for byte in data)
            self._annotate(at, text)


def _size(kind: str) -> int:
    return struct.calcsize(f"<{FORMS[kind]}")


def _count(number: int, what: str) -> str:
    return f"{number} {what}" if number == 1 else f"{number} {what}s"
