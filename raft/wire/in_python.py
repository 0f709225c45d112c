"""A pure-Python Cap'n Proto implementation for platforms without pycapnp, such as a browser.

It implements the part of pycapnp's API that ``raft.wire.codec`` uses, and produces the same bytes.
It reads the schemas as plain data, which ``tests.raft.wire.generate`` writes with pycapnp.

Like every frame of this protocol, a message has a single segment::

    struct   = data words │ pointers
    pointer  = kind (2 bits) │ offset in words from the pointer's end to its target (30) │ size (32)
    size     = of a struct: data words (16) │ pointers (16)
               of a list: element size code (3) │ element count, or words for a list of structs (29)
"""

from __future__ import annotations

import struct
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

WORD = 8
NO_TAG = 0xFFFF
"""The discriminant value of a field that is not in a union."""

_POINTER = struct.Struct("<Q")
_TAG = struct.Struct("<H")
_TABLE = struct.Struct("<II")
FORMS = {
    "uint8": "B",
    "uint16": "H",
    "uint32": "I",
    "uint64": "Q",
    "int8": "b",
    "int16": "h",
    "int32": "i",
    "int64": "q",
    "float64": "d",
}
_STRUCT, _LIST, _FAR = 0, 1, 2
_BITS, _BYTES, _POINTERS, _STRUCTS = 1, 2, 6, 7
"""Cap'n Proto's codes for a list's element type, as stored in a list pointer.

A list of numbers of 2ⁿ bytes each has the code 2 + n.
"""
_NUMBER_SIZES = (0, 0, 1, 2, 4, 8, 0)
"""The bytes of data in one list element, indexed by Cap'n Proto's element size code."""
_KIND_MASK = 0b11
_OFFSET_MASK = (1 << 30) - 1
"""A pointer's offset, once it is shifted past the kind. The offset is in two's complement."""
_OFFSET_BITS = _OFFSET_MASK << 2
"""A pointer's offset, in place. Alone, these bits point to an empty struct: the offset is -1."""
_29_BITS = (1 << 29) - 1
_WRONG_ELEMENT_TYPE = "a list's element type does not match the schema"


class MalformedError(ValueError):
    """The bytes do not conform to the schema."""


class Plain:
    """A substitute for a schema node of pycapnp. It holds any attributes and a union's member."""

    def __init__(self, which: str = "", **parts: Any) -> None:
        self._which = which
        self.__dict__.update(parts)

    def __getattr__(self, name: str) -> Any:
        """Raise AttributeError. Defined so that type checkers accept any attribute."""
        raise AttributeError(name)

    def which(self) -> str:
        """Return the name of the union's active member."""
        return self._which


# --- The schema ------------------------------------------------------------------------------


class Schema:
    """The layout of one struct or group."""

    def __init__(self, schemas: dict[str, Schema], key: str, layout: dict[str, Any]) -> None:
        self.words: int = layout["words"]
        self.pointers: int = layout["pointers"]
        self.tag: int | None = layout["tag"]
        """The byte offset of the union's discriminant, or None without a union."""
        union = Plain(
            discriminantOffset=(self.tag or 0) // 2, discriminantCount=self.tag is not None
        )
        # The id is a str while pycapnp's are ints, so the codec can cache layouts for both.
        self.node = Plain(id=key, displayName=layout["name"], struct=union)
        self.fields = {field[0]: Field(schemas, self, *field) for field in layout["fields"]}
        self.names = {field.tag: name for name, field in self.fields.items()}


class Field:
    """One field of a struct: its offset, and functions to read and write it.

    ``kind`` is its Cap'n Proto type, and ``offset`` is in multiples of that type's size. ``inner``
    is a list's element type, or the key in ``schemas`` of a struct or a group. ``tag`` is the
    field's discriminant in a union, or NO_TAG.
    """

    def __init__(
        self,
        schemas: dict[str, Schema],
        owner: Schema,
        name: str,
        tag: int,
        kind: str,
        offset: int,
        inner: str | None,
    ) -> None:
        self.name = name
        self.tag = tag
        self.owner = owner
        self.offset = offset
        self.is_pointer = kind in ("text", "data", "list", "struct")
        self._schemas = schemas
        self._inner = inner
        element = Plain(inner if inner in FORMS or inner in ("text", "data") else "struct")
        type_ = Plain(kind, list=Plain(elementType=element))
        slot = Plain(type=type_, offset=offset)
        which = "group" if kind == "group" else "slot"
        self.proto = Plain(which, name=name, discriminantValue=tag, slot=slot)
        self.read: Callable[[Reader], Any] = _reader_of(self, kind, inner)
        self.write: Callable[[Builder, Any], None] = _writer_of(self, kind, inner)

    @property
    def schema(self) -> Any:
        """The schema of this struct or group field. For a list, see its ``elementType``."""
        assert self._inner is not None
        schema = self._schemas[self._inner]
        return Plain(elementType=schema) if self.proto.slot.type.which() == "list" else schema


# --- Reading ---------------------------------------------------------------------------------


class _Message:
    """A frame being read: its bytes, and how many more words the traversal limit allows reading."""

    def __init__(self, data: bytes, limit: int) -> None:
        self.data = data
        self.left = limit

    def target(self, at: int, pointer: int, kind: int, size: int, cost: int = 0) -> int:
        """Return the byte offset that ``pointer``, stored at offset ``at``, points to.

        Raises MalformedError unless the pointer is of this ``kind`` and the target's ``size`` bytes
        are in the frame. At least ``cost`` words are charged to the traversal limit.
        """
        if pointer & _KIND_MASK != kind:
            raise MalformedError("a pointer's kind does not match the schema")
        distance = pointer >> 2 & _OFFSET_MASK
        if distance >> 29:  # the sign bit
            distance -= 1 << 30
        begin = at + WORD + WORD * distance
        if not WORD <= begin <= len(self.data):
            begin = len(self.data)  # An empty target may have any offset.
        if begin + size > len(self.data):
            raise MalformedError("Message contains out-of-bounds pointer")
        self.visit(max(cost, -(-size // WORD)))
        return begin

    def visit(self, words: int) -> None:
        """Charge ``words`` to the traversal limit. Even empty elements take time to read."""
        self.left -= words
        if self.left < 0:
            raise MalformedError("Exceeded message traversal limit")

    def pointer(self, at: int) -> int:
        """Return the pointer at offset ``at``, as a near pointer. 0 is the null pointer."""
        pointer: int = _POINTER.unpack_from(self.data, at)[0]
        return self._follow(pointer, at) if pointer & _KIND_MASK == _FAR else pointer

    def _follow(self, far: int, at: int) -> int:
        """Resolve a far pointer to the equivalent near pointer at offset ``at``.

        A frame with one segment does not need far pointers, but may contain them::

            far  = kind │ is double │ word of the segment (29 bits) │ segment (32)
            landing pad: a pointer; if double, a far pointer and then a pointer without an offset
        """
        position = _far_target(far)
        is_double = far >> 2 & 1
        pad_words = 2 if is_double else 1
        segment = far >> 32
        if segment != 0 or position + WORD * pad_words > len(self.data):
            raise MalformedError("Message contains out-of-bounds far pointer")
        self.visit(pad_words)
        pointer: int = _POINTER.unpack_from(self.data, position)[0]
        if is_double:
            if pointer & _KIND_MASK != _FAR or pointer >> 32:
                raise MalformedError("Message contains far pointer to unknown segment")
            begin = _far_target(pointer)
            pointer = _POINTER.unpack_from(self.data, position + WORD)[0]
        else:
            begin = position + WORD + WORD * _signed_offset(pointer)
        if pointer & _KIND_MASK > _LIST:
            raise MalformedError("a pointer's kind does not match the schema")
        distance = (begin - at) // WORD - 1
        near = pointer & ~_OFFSET_BITS | (distance & _OFFSET_MASK) << 2
        return near or _OFFSET_BITS  # An empty struct must not become a null pointer.

    def read_bytes(self, at: int) -> bytes:
        """Return the bytes that the pointer at offset ``at`` points to."""
        pointer = self.pointer(at)
        if pointer == 0:
            return b""
        size = pointer >> 35
        begin = self.target(at, pointer, _LIST, size)
        if pointer >> 32 & 7 != _BYTES:
            raise MalformedError("expected a list of bytes")
        return self.data[begin : begin + size]

    def read_text(self, at: int) -> str:
        """Return the text that the pointer at offset ``at`` points to."""
        data = self.read_bytes(at)
        if data[-1:] != b"\0" and self.pointer(at):
            raise MalformedError("Message contains text that is not NUL-terminated")
        return str(data[:-1], "utf-8")


def _far_target(far: int) -> int:
    """Return the byte offset that a far pointer points to. The segment follows a one-word table."""
    return WORD + WORD * (far >> 3 & _29_BITS)


def _signed_offset(pointer: int) -> int:
    """Return the distance in words from a pointer's end to its target.

    ``_Message.target`` inlines this, because it runs for every pointer.
    """
    distance = pointer >> 2 & _OFFSET_MASK
    return distance - (1 << 30) if distance >> 29 else distance


class Reader:
    """A read-only view of one Cap'n Proto struct in a frame, like pycapnp's struct reader."""

    __slots__ = ("end", "message", "numbers", "pointers", "schema")

    def __init__(self, schema: Schema, message: _Message, at: int, words: int, count: int) -> None:
        self.schema = schema
        self.message = message
        self.numbers = at
        """The offset of the struct's data section."""
        self.pointers = at + WORD * words
        self.end = self.pointers + WORD * count

    def __enter__(self) -> Reader:
        return self

    def __exit__(self, *_: object) -> None:
        """Do nothing: a reader holds no resources."""

    def _which_str(self) -> str:
        tag = self.schema.tag
        assert tag is not None
        at = self.numbers + tag
        number = _TAG.unpack_from(self.message.data, at)[0] if at < self.pointers else 0
        name: str = self.schema.names[number]
        return name

    def _has_by_field(self, field: Field) -> bool:
        at = self.pointers + WORD * field.offset
        return not field.is_pointer or (at < self.end and self.message.pointer(at) != 0)

    def _get_by_field(self, field: Field) -> Any:
        return field.read(self)


def _reader_of(field: Field, kind: str, inner: str | None) -> Callable[[Reader], Any]:
    """Return the function that reads a field."""
    if kind in FORMS:
        return _number_reader(struct.Struct(f"<{FORMS[kind]}"), field.offset)
    if kind == "bool":
        position, bit = divmod(field.offset, 8)

        def read_bool(reader: Reader) -> bool:
            at = reader.numbers + position
            return at < reader.pointers and bool(reader.message.data[at] >> bit & 1)

        return read_bool
    if kind == "group":
        return lambda reader: _as_group(reader, field.schema)
    if kind == "void":
        return lambda reader: None
    reads: dict[str, Callable[[_Message, int], Any]] = {
        "text": _Message.read_text,
        "data": _Message.read_bytes,
        "struct": lambda message, at: _read_struct(message, at, field.schema),
        "list": lambda message, at: _read_list(message, at, inner, field),
    }
    read = reads[kind]
    absent = {"text": "", "data": b"", "list": ()}.get(kind)

    def read_pointer(reader: Reader) -> Any:
        at = reader.pointers + WORD * field.offset
        if at < reader.end:
            return read(reader.message, at)
        return Reader(field.schema, reader.message, 0, 0, 0) if kind == "struct" else absent

    return read_pointer


def _number_reader(form: struct.Struct, offset: int) -> Callable[[Reader], Any]:
    """Return the reader of a number field. A struct too short to hold the field yields zero."""
    size = form.size
    position = offset * size
    unpack = form.unpack_from
    (zero,) = form.unpack(bytes(size))

    def read(reader: Reader) -> Any:
        at = reader.numbers + position
        return unpack(reader.message.data, at)[0] if at + size <= reader.pointers else zero

    return read


def _as_group(reader: Reader, schema: Schema) -> Reader:
    """Return a reader for a group, whose fields are stored in the struct that contains it."""
    group = Reader(schema, reader.message, reader.numbers, 0, 0)
    group.pointers, group.end = reader.pointers, reader.end
    return group


def _read_struct(message: _Message, at: int, schema: Schema) -> Reader:
    """Read the struct that the pointer at offset ``at`` points to. Null is an empty struct."""
    pointer = message.pointer(at)
    if pointer == 0:
        return Reader(schema, message, 0, 0, 0)
    words = pointer >> 32 & 0xFFFF
    count = pointer >> 48
    begin = message.target(at, pointer, _STRUCT, WORD * (words + count))
    return Reader(schema, message, begin, words, count)


def _read_list(message: _Message, at: int, element: str | None, field: Field) -> Sequence[Any]:
    """Read the list that the pointer at offset ``at`` points to.

    ``element`` is a number type in FORMS, ``data``, ``text``, or the key of a struct's schema.
    """
    pointer = message.pointer(at)
    if pointer == 0:
        return ()
    size_code = pointer >> 32 & 7
    count = pointer >> 35
    if element in FORMS:
        form = FORMS[element]
        size = struct.calcsize(f"<{form}")
        if size_code == _size_code_of_numbers(size):
            begin = message.target(at, pointer, _LIST, size * count)
            return struct.unpack_from(f"<{count}{form}", message.data, begin)
    elif element in ("data", "text"):
        if size_code == _POINTERS:
            begin = message.target(at, pointer, _LIST, WORD * count)
            read = message.read_bytes if element == "data" else message.read_text
            return [read(position) for position in range(begin, begin + WORD * count, WORD)]
    elif size_code == _STRUCTS:
        begin = message.target(at, pointer, _LIST, WORD + WORD * count)
        return _read_structs(message, begin, count, field.schema.elementType)
    return _read_other_list(message, at, pointer, element, field)


def _size_code_of_numbers(size: int) -> int:
    """Return the element size code of a list of numbers that have ``size`` bytes each."""
    return 1 + size.bit_length()


def _read_structs(message: _Message, at: int, room: int, schema: Schema) -> list[Reader]:
    """Decode a list of structs, of at most ``room`` words after the tag word at offset ``at``.

    The tag is laid out like a struct pointer, with the number of structs in place of the offset.
    """
    tag: int = _POINTER.unpack_from(message.data, at)[0]
    length = tag >> 2 & _29_BITS
    words = tag >> 32 & 0xFFFF
    pointers = tag >> 48
    if length * (words + pointers) > room or tag & _KIND_MASK != _STRUCT:
        raise MalformedError("the structs of a list are larger than the list")
    step = WORD * (words + pointers)
    message.visit(0 if step else length)
    begin = at + WORD
    return [Reader(schema, message, begin + n * step, words, pointers) for n in range(length)]


class _Elements(NamedTuple):
    """The elements of any list, each viewed as a struct of the same size."""

    structs: list[Reader]
    data_bytes: int
    pointer_count: int


def _read_other_list(
    message: _Message, at: int, pointer: int, element: str | None, field: Field
) -> Sequence[Any]:
    """Read a list whose elements are wider than the schema's, or are structs that begin with them.

    Another version of the schema may encode the list this way. See ``_read_list`` for ``element``.
    """
    if element in FORMS:
        number = struct.Struct(f"<{FORMS[element]}")
        elements = _view_as_structs(message, at, pointer, field.owner)
        if elements.data_bytes >= number.size:
            return [number.unpack_from(message.data, item.numbers)[0] for item in elements.structs]
    elif element in ("data", "text"):
        elements = _view_as_structs(message, at, pointer, field.owner)
        if elements.pointer_count > 0:
            read = message.read_bytes if element == "data" else message.read_text
            return [read(item.pointers) for item in elements.structs]
    else:
        return _view_as_structs(message, at, pointer, field.schema.elementType).structs
    raise MalformedError(_WRONG_ELEMENT_TYPE)


def _view_as_structs(message: _Message, at: int, pointer: int, schema: Schema) -> _Elements:
    """Return the elements of the list that ``pointer``, stored at offset ``at``, points to.

    A number or a pointer becomes a struct with that one field. Raises MalformedError for bits.
    """
    size_code = pointer >> 32 & 7
    count = pointer >> 35
    if size_code == _STRUCTS:
        begin = message.target(at, pointer, _LIST, WORD + WORD * count)
        tag: int = _POINTER.unpack_from(message.data, begin)[0]
        structs = _read_structs(message, begin, count, schema)
        return _Elements(structs, data_bytes=WORD * (tag >> 32 & 0xFFFF), pointer_count=tag >> 48)
    data_bytes = _NUMBER_SIZES[size_code]
    pointer_count = 1 if size_code == _POINTERS else 0
    step = data_bytes + WORD * pointer_count
    begin = message.target(at, pointer, _LIST, step * count)
    message.visit(0 if step else count)
    if size_code == _BITS:
        raise MalformedError(_WRONG_ELEMENT_TYPE)
    structs = [Reader(schema, message, begin + n * step, 0, pointer_count) for n in range(count)]
    for item in structs:  # A Reader takes whole words, but these numbers may be smaller.
        item.pointers += data_bytes
        item.end += data_bytes
    return _Elements(structs, data_bytes, pointer_count)


# --- Writing ---------------------------------------------------------------------------------


class Builder:
    """A struct in a frame under construction. A pointer field's data is appended when it is set."""

    __slots__ = ("frame", "numbers", "pointers", "schema")

    def __init__(self, schema: Schema, frame: bytearray, at: int) -> None:
        self.schema = schema
        self.frame = frame
        self.numbers = at
        self.pointers = at + WORD * schema.words

    def _set_by_field(self, field: Field, value: Any) -> None:
        self._choose(field)
        field.write(self, value)

    def _choose(self, field: Field) -> None:
        """Make ``field`` the active member of its union, if it is in one."""
        if field.tag != NO_TAG:
            assert field.owner.tag is not None
            _TAG.pack_into(self.frame, self.numbers + field.owner.tag, field.tag)

    def _init_by_field(self, field: Field) -> Builder:
        self._choose(field)
        schema = field.schema
        if field.proto.which() == "group":
            group = Builder(schema, self.frame, self.numbers)
            group.pointers = self.pointers
            return group
        return _new_struct(schema, self.frame, self.pointers + WORD * field.offset)

    def init(self, name: str, length: int) -> list[Builder]:
        """Allocate ``length`` structs for the list field ``name``, and return their builders."""
        field = self.schema.fields[name]
        self._choose(field)
        schema = field.schema.elementType
        words = schema.words + schema.pointers
        at = _append(self.frame, bytes(WORD * (1 + words * length)))
        tag = length << 2 | schema.words << 32 | schema.pointers << 48
        _POINTER.pack_into(self.frame, at, tag)
        _point(self.frame, self.pointers + WORD * field.offset, at, _STRUCTS, words * length)
        return [Builder(schema, self.frame, at + WORD * (1 + words * n)) for n in range(length)]

    def to_bytes(self) -> bytes:
        """Return the whole frame."""
        _TABLE.pack_into(self.frame, 0, 0, len(self.frame) // WORD - 1)
        return bytes(self.frame)


def _writer_of(field: Field, kind: str, inner: str | None) -> Callable[[Builder, Any], None]:
    """Return the function that writes a field. It assumes that the field's bytes are zero."""
    if kind in FORMS:
        form = struct.Struct(f"<{FORMS[kind]}")
        position = field.offset * form.size
        return lambda builder, value: _pack(form, builder.frame, builder.numbers + position, value)
    if kind == "bool":
        byte, bit = divmod(field.offset, 8)

        def write_bool(builder: Builder, value: Any) -> None:
            builder.frame[builder.numbers + byte] |= bool(value) << bit

        return write_bool
    if kind not in ("text", "data", "list"):
        return lambda builder, value: None
    write = _list_writer(inner) if kind == "list" else _WRITERS[kind]
    position = WORD * field.offset
    return lambda builder, value: write(builder.frame, builder.pointers + position, value)


def _list_writer(element: str | None) -> Callable[[bytearray, int, Any], None]:
    if element in FORMS:
        form = FORMS[element]
        size_code = _size_code_of_numbers(struct.calcsize(f"<{form}"))

        def write_numbers(frame: bytearray, at: int, values: Sequence[Any]) -> None:
            numbers = bytearray(struct.calcsize(f"<{len(values)}{form}"))
            _pack(struct.Struct(f"<{len(values)}{form}"), numbers, 0, *values)
            _point(frame, at, _append(frame, numbers), size_code, len(values))

        return write_numbers
    write = _WRITERS.get(element or "", _write_bytes)

    def write_each(frame: bytearray, at: int, values: Sequence[Any]) -> None:
        begin = _append(frame, bytes(WORD * len(values)))
        _point(frame, at, begin, _POINTERS, len(values))
        for position, value in enumerate(values):
            write(frame, begin + WORD * position, value)

    return write_each


def _pack(form: struct.Struct, frame: bytearray, at: int, *values: Any) -> None:
    try:
        form.pack_into(frame, at, *values)
    except struct.error as error:
        raise ValueError(f"a number does not fit into its field: {error}") from None


def _write_text(frame: bytearray, at: int, text: str) -> None:
    _write_bytes(frame, at, text.encode() + b"\0")


def _write_bytes(frame: bytearray, at: int, data: bytes) -> None:
    _point(frame, at, _append(frame, data), _BYTES, len(data))


_WRITERS: dict[str, Callable[[bytearray, int, Any], None]] = {
    "text": _write_text,
    "data": _write_bytes,
}


def _append(frame: bytearray, data: bytes | bytearray) -> int:
    """Append ``data``, padded to a whole word. Return its offset."""
    at = len(frame)
    frame += data
    frame += bytes(-len(data) % WORD)
    return at


def _point(frame: bytearray, at: int, target: int, size_code: int, count: int) -> None:
    """Write at byte offset ``at`` a pointer to the list that starts at byte offset ``target``."""
    distance = (target - at) // WORD - 1
    _POINTER.pack_into(frame, at, _LIST | distance << 2 | size_code << 32 | count << 35)


def _new_struct(schema: Schema, frame: bytearray, at: int) -> Builder:
    """Append a struct, and write a pointer to it at offset ``at``."""
    size = schema.words + schema.pointers
    begin = _append(frame, bytes(WORD * size))
    distance = (begin - at) // WORD - 1 if size else -1  # An empty struct has the offset -1.
    pointer = _STRUCT | (distance & _OFFSET_MASK) << 2 | schema.words << 32 | schema.pointers << 48
    _POINTER.pack_into(frame, at, pointer)
    return Builder(schema, frame, begin)


# --- What a schema file defines --------------------------------------------------------------


class Root:
    """A struct type that can be the root of a Cap'n Proto message."""

    def __init__(self, schema: Schema) -> None:
        self.schema = schema

    def new_message(self, num_first_segment_words: int = 0) -> Builder:
        """Return an empty message."""
        return _new_struct(self.schema, bytearray(2 * WORD), WORD)

    def from_bytes(self, data: bytes, limit: int, nesting_limit: int = 0) -> Reader:
        """Return a reader for the root struct of a Cap'n Proto message.

        ``limit`` is the traversal limit: how many 8-byte words the reader may read in total.
        No schema here is recursive, so ``nesting_limit`` is not needed.
        """
        if len(data) < 2 * WORD:
            raise MalformedError("Message did not contain a root pointer")
        # pycapnp charges two words for the root pointer; do the same to refuse the same frames.
        return _read_struct(_Message(bytes(data), limit - 2), WORD, self.schema)


def load(layouts: dict[str, Any]) -> dict[str, Plain]:
    """Return what each schema file defines, from the data in ``layouts.json``."""
    schemas: dict[str, Schema] = {}
    for key, layout in layouts["structs"].items():
        schemas[key] = Schema(schemas, key, layout)
    return {
        file: Plain("", **{name: Root(schemas[key]) for name, key in roots.items()})
        for file, roots in layouts["files"].items()
    }
