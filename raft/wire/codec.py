"""Converts dataclasses to and from Cap'n Proto frames, with converters built once per type.

A dataclass maps to a struct as follows::

    snake_case field           camelCase field
    int                        an integer          (``X | None``: 0 stands for None)
    float                      Float64             (finite: NaN and infinities are refused)
    Unbounded                  Float64             (infinity is allowed)
    bool, str, bytes           Bool, Text, Data
    IntEnum                    UInt16              (an unknown value is refused)
    dataclass                  struct
    A | B | C                  struct or group with a union of ``a``, ``b``, ``c``;
                               a dataclass without fields is Void
    tuple[int, ...]            List of integers; tuple[bytes, ...] List(Data)
    tuple[dataclass, ...]      List of structs, or one struct of columns: a List for every
                               field of the dataclass, named by its plural

Zero values are not written, since an absent field reads as zero. An absent struct is an error;
otherwise a missing vote outcome would be read as "granted".

On some malformed bytes, pycapnp aborts the whole process in ``read``, ``total_size``,
``as_builder`` and the packed calls. So untrusted bytes are passed only to ``from_bytes``, one whole
frame at a time, with a validated segment table and a traversal limit. All fields are copied before
the reader is released. Fields are read with ``_get_by_field`` and a cached field object, because
access by name takes three times as long.
"""

from __future__ import annotations

import dataclasses
import enum
import math
import struct
import sys
import time
import types
import typing
from collections.abc import Callable
from typing import Any, Generic, TypeVar

from raft.core.bounds import CERTAIN, MAX_SERVER, highest
from raft.core.messages import Index, ServerId, Term
from raft.core.value import Unbounded
from raft.wire.schema import KjException

T = TypeVar("T")

HEADER_SIZE = 8
"""The size in bytes of a frame's header: the Cap'n Proto segment table for a single segment."""

UNUSED = "unused"
"""The name prefix of retired schema members, which only reserve their ordinal."""

_HEADER = struct.Struct("<II")
_NESTING_LIMIT = 16
# Reading a well-formed frame visits each word at most once. A malicious frame could cause more
# visits, with cyclic pointers or a list of millions of empty elements.
_SPARE_WORDS = 8
_MIN_SEGMENT_WORDS = 1024
_MAX_SEGMENT_WORDS = 64 * 1024
"""The largest first segment that is allocated to encode a message, in 8-byte words (512 KiB)."""


class DecodeError(ValueError):
    """The bytes cannot be decoded. The message says why, and does not quote them."""


class SchemaMismatchError(TypeError):
    """A dataclass does not match its struct in the schema. This is a programming error."""


# --- Frames ----------------------------------------------------------------------------------


def frame_size(header: bytes | bytearray, limit: int = sys.maxsize, at: int = 0) -> int:
    """Return the size of the frame that begins with the 8 bytes at offset ``at``.

    Raises DecodeError unless it has exactly one segment and at most ``limit`` bytes.
    """
    more_segments, words = _HEADER.unpack_from(header, at)
    if more_segments:
        raise DecodeError(f"a frame must have one segment; this one claims {more_segments + 1}")
    size: int = HEADER_SIZE + 8 * words
    if size > limit:
        raise DecodeError(f"a frame of {size} bytes is over the limit of {limit}")
    return size


def _frame(builder: Any) -> bytes:
    """Return a built message as one frame of one segment."""
    frame: bytes = builder.to_bytes()
    if frame.startswith(b"\0\0\0\0"):
        return frame
    builder.clear_write_flag()
    # A single segment needs no far pointers, so the copy fits in this many words.
    words = len(frame) // 8
    return bytes(builder.copy(num_first_segment_words=words).to_bytes())


def _reason(error: Exception) -> str:
    """Return the part of a pycapnp error that describes the bytes."""
    if isinstance(error, KjException):
        description: str = getattr(error, "description", str(error))
        return description.split("; ", 1)[-1].split(". ", 1)[0]
    if isinstance(error, UnicodeDecodeError):
        return "text is not UTF-8"
    return str(error)


# --- The codecs ------------------------------------------------------------------------------


class _Layout(typing.Protocol):
    """The interface of an object that reads and writes one Python type as a Cap'n Proto struct."""

    def read(self, reader: Any) -> Any: ...
    def write(self, builder: Any, value: Any) -> None: ...


class _Codec(Generic[T]):
    """The base class of the codecs, which convert values of one type to and from whole frames."""

    def __init__(self, struct_schema: Any, layout: _Layout) -> None:
        self._struct = struct_schema
        self._layout = layout
        self._segment_words: dict[type[Any], int] = {}

    def encode(self, value: T) -> bytes:
        """Return the value as one frame.

        Raises ValueError when a float is not finite or a str is not Unicode text.
        """
        # Size the segment by the last frame of this type. If it is too small, ``_frame`` copies.
        words = self._segment_words.get(type(value), _MIN_SEGMENT_WORDS)
        builder = self._struct.new_message(num_first_segment_words=words)
        self._layout.write(builder, value)
        frame = _frame(builder)
        self._segment_words[type(value)] = min(
            max(_MIN_SEGMENT_WORDS, len(frame) // 8 * 5 // 4), _MAX_SEGMENT_WORDS
        )
        return frame

    def decode(self, data: bytes) -> T:
        """Return the value of one whole frame. Raises DecodeError, whatever the bytes are."""
        if len(data) < HEADER_SIZE or frame_size(data) != len(data):
            raise DecodeError(f"{len(data)} bytes are not one whole frame")
        limit = len(data) // 8 + _SPARE_WORDS
        try:
            with self._struct.from_bytes(data, limit, _NESTING_LIMIT) as reader:
                value: T = self._layout.read(reader)
                return value
        except DecodeError:
            raise
        except (KjException, ValueError, RuntimeError, LookupError) as error:
            name = self._struct.schema.node.displayName.rpartition(":")[2]
            raise DecodeError(f"malformed {name}: {_reason(error)}") from None


class RecordCodec(_Codec[T]):
    """The codec for one dataclass and its struct: ``RecordCodec(schema.Event, Event)``."""

    def __init__(self, struct_schema: Any, record: type[T]) -> None:
        super().__init__(struct_schema, _Record(struct_schema.schema, record))


class UnionCodec(_Codec[T]):
    """The codec for a union of dataclasses and a struct with a union.

    ``members`` is the union type itself: ``UnionCodec[A | B](schema.AorB, A | B)``.
    """

    def __init__(self, struct_schema: Any, members: object) -> None:
        super().__init__(struct_schema, _Union(struct_schema.schema, members))


class _Record:
    """The mapping between the fields of a dataclass and those of a Cap'n Proto struct."""

    def __init__(self, schema: Any, record: type[Any]) -> None:
        hints = typing.get_type_hints(record, include_extras=True)
        names = [field.name for field in dataclasses.fields(record)]
        _check_names(record.__name__, schema, {_camel(name) for name in names})
        fields = [schema.fields[_camel(name)] for name in names]
        kinds = [_kind(hints[name], field) for name, field in zip(names, fields, strict=True)]
        self._make = record
        self._fields = fields
        self._reads = [(at, kind.read) for at, kind in enumerate(kinds) if kind.read]
        self._required = [(fields[at], names[at]) for at, kind in enumerate(kinds) if kind.required]
        self._writes = [(names[at], fields[at], kind.write) for at, kind in enumerate(kinds)]
        self._bounded = [
            (at, kind) for at, name in enumerate(names) if (kind := _bounded_type(hints[name]))
        ]

    def read(self, reader: Any) -> Any:
        for field, name in self._required:
            if not reader._has_by_field(field):
                raise DecodeError(f"{self._make.__name__}.{name} is absent")
        get = reader._get_by_field
        values = [get(field) for field in self._fields]
        for at, kind in self._bounded:
            if values[at] > CERTAIN:
                _require_in_bounds(kind, values[at])
        for at, convert in self._reads:
            values[at] = convert(values[at])
        return self._make(*values)

    def write(self, builder: Any, value: Any) -> None:
        put = builder._set_by_field
        for name, field, write in self._writes:
            part = getattr(value, name)
            if not part:
                continue
            if write is None:
                put(field, part)
            else:
                write(builder, part)


_records: dict[tuple[int, type[Any]], _Record] = {}


def _record(schema: Any, record: type[Any]) -> _Record:
    """Return the layout of a dataclass in a struct. It is cached, because building it is slow."""
    key = schema.node.id, record
    if key not in _records:
        _records[key] = _Record(schema, record)
    return _records[key]


_Member = tuple[Any, _Record | None, Any]
"""A union member's field, its layout, and its only value if it has no layout."""


class _Union:
    """The mapping between a union of dataclasses and a Cap'n Proto struct that has a union.

    A member's layout is built at its first use: most programs use few of a hundred.
    """

    def __init__(self, schema: Any, members: object) -> None:
        classes: tuple[type[Any], ...] = typing.get_args(members) or (members,)
        self._classes = {_tag(member): member for member in classes}
        _check_names(schema.node.displayName, schema, set(self._classes))
        self._schema = schema
        self._name = schema.node.displayName.rpartition(":")[2]
        self._by_tag: dict[str, _Member] = {}
        self._by_type: dict[type[Any], _Member] = {}

    def _prepare(self, tag: str) -> _Member:
        kind, field = self._classes[tag], self._schema.fields[tag]
        member: _Member
        if dataclasses.fields(kind):
            member = field, _record(_struct_of(field, kind), kind), None
        else:
            _expect(field, kind, {"void"})
            member = field, None, kind()
        self._by_tag[tag] = self._by_type[kind] = member
        return member

    def read(self, reader: Any) -> Any:
        try:
            tag = reader._which_str()
        except (KjException, LookupError):
            raise DecodeError(f"{self._name} is of an unknown kind") from None
        if tag not in self._classes:
            raise DecodeError(f"{self._name} is of a kind that is no longer used")
        field, layout, constant = self._by_tag.get(tag) or self._prepare(tag)
        if layout is None:
            return constant
        if not reader._has_by_field(field):
            raise DecodeError(f"{self._name}.{tag} is absent")
        return layout.read(reader._get_by_field(field))

    def write(self, builder: Any, value: Any) -> None:
        field, layout, _ = self._by_type.get(type(value)) or self._prepare(_tag(type(value)))
        if layout is None:
            builder._set_by_field(field, None)
        else:
            layout.write(builder._init_by_field(field), value)


# --- Kinds of fields -------------------------------------------------------------------------


@dataclasses.dataclass(frozen=True, slots=True)
class _Kind:
    """The functions that convert one field between its dataclass value and pycapnp's value.

    A function is None if the value needs no conversion.
    """

    read: Callable[[Any], Any] | None = None
    """A function from the value that pycapnp read to the field's value; None if they are equal."""
    write: Callable[[Any, Any], None] | None = None
    """A function that writes a nonzero value into a struct builder; None to write it as it is."""
    required: bool = False


_INTEGERS = {"uint8", "uint16", "uint32", "uint64", "int8", "int16", "int32", "int64"}
_PLAIN: dict[Any, set[str]] = {
    int: _INTEGERS,
    bool: {"bool"},
    str: {"text"},
    bytes: {"data"},
}


def _kind(hint: Any, field: Any) -> _Kind:
    """Return the converters for a field of type ``hint``. Raises SchemaMismatchError."""
    hint = _plain_type(hint)
    if hint in _PLAIN:
        _expect(field, hint, _PLAIN[hint])
        return _Kind()
    if hint in (float, Unbounded):
        _expect(field, hint, {"float64"})
        check = _finite if hint is float else _unbounded
        return _Kind(check, lambda builder, value: builder._set_by_field(field, check(value)))
    if isinstance(hint, type) and issubclass(hint, enum.IntEnum):
        return _enum_kind(hint, field)
    if typing.get_origin(hint) is tuple:
        return _tuple_kind(typing.get_args(hint)[0], field)
    if typing.get_origin(hint) in (typing.Union, types.UnionType):
        members = typing.get_args(hint)
        if types.NoneType in members:
            return _optional_kind(members, field)
        return _struct_kind(_Union(_struct_of(field, hint), hint), field)
    if dataclasses.is_dataclass(hint):
        kind = _struct_kind(_record(_struct_of(field, hint), typing.cast(Any, hint)), field)
        return dataclasses.replace(kind, required=False) if _may_be_empty(hint) else kind
    raise SchemaMismatchError(f"cannot store {hint} in {field.proto.name}")


def _may_be_empty(record: Any) -> bool:
    """Return whether all fields of a dataclass default to zero or empty, as in an absent struct."""
    return all(field.default in (0, "", ()) for field in dataclasses.fields(record))


def _bounded_type(hint: Any) -> Any:
    """Return Term, Index or ServerId if the annotation ``hint`` is or allows one; else None."""
    kinds = (hint,) if typing.get_origin(hint) is tuple else (hint, *typing.get_args(hint))
    return next((kind for kind in kinds if kind in (Term, Index, ServerId)), None)


def _require_in_bounds(kind: Any, number: int) -> None:
    """Raise DecodeError for a number over the limit of its kind (``raft.core.bounds``)."""
    limit = MAX_SERVER if kind is ServerId else highest(time.time())
    if number > limit:
        raise DecodeError(f"{kind.__name__} {number} is over the limit of {limit}")


def _unbounded(value: float) -> float:
    return value if value == math.inf else _finite(value)


def _finite(value: float) -> float:
    if not math.isfinite(value):
        raise DecodeError(f"{value} is not a finite number")
    return value


def _enum_kind(hint: type[enum.IntEnum], field: Any) -> _Kind:
    _expect(field, hint, {"uint16"})
    members = {member.value: member for member in hint}

    def read(number: int) -> enum.IntEnum:
        if number not in members:
            raise DecodeError(f"{number} is not a {hint.__name__}")
        return members[number]

    return _Kind(read, lambda builder, member: builder._set_by_field(field, member.value))


def _optional_kind(members: tuple[Any, ...], field: Any) -> _Kind:
    inner = [_plain_type(member) for member in members if member is not types.NoneType]
    if inner != [int]:
        raise SchemaMismatchError(f"only an int can be absent, in {field.proto.name}")
    _expect(field, int, _INTEGERS)
    return _Kind(read=lambda number: number or None)


def _struct_kind(layout: _Layout, field: Any) -> _Kind:
    return _Kind(
        layout.read,
        lambda builder, value: layout.write(builder._init_by_field(field), value),
        required=_wire_type(field) == "struct",
    )


def _tuple_kind(element: Any, field: Any) -> _Kind:
    if _wire_type(field) == "struct":
        kind = _struct_kind(_Columns(field.schema, element), field)
        return dataclasses.replace(kind, required=False)  # absent columns are an empty tuple
    _expect(field, tuple, {"list"})
    if _plain_type(element) in (int, bytes, str):
        return _plain_list_kind(element, field)
    of_many = typing.get_origin(element) in (typing.Union, types.UnionType)
    layout = (_Union if of_many else _record)(field.schema.elementType, element)
    name = field.proto.name

    def write(builder: Any, values: tuple[Any, ...]) -> None:
        items = builder.init(name, len(values))
        for at, value in enumerate(values):
            layout.write(items[at], value)

    return _Kind(lambda items: tuple(map(layout.read, items)), write)


def _plain_list_kind(element: Any, field: Any) -> _Kind:
    bounded = _bounded_type(element)

    def read(items: Any) -> tuple[Any, ...]:
        values = tuple(items)
        if bounded and values:
            _require_in_bounds(bounded, max(values))
        return values

    return _Kind(read, lambda builder, values: builder._set_by_field(field, list(values)))


class _Columns:
    """The mapping between a tuple of dataclasses and a struct that has one list for each field."""

    def __init__(self, schema: Any, record: type[Any]) -> None:
        hints = typing.get_type_hints(record)
        names = [field.name for field in dataclasses.fields(record)]
        _check_names(record.__name__, schema, {f"{_camel(name)}s" for name in names})
        self._make = record
        self._names = names
        self._fields = [schema.fields[f"{_camel(name)}s"] for name in names]
        self._bounded = [
            (at, kind) for at, name in enumerate(names) if (kind := _bounded_type(hints[name]))
        ]
        enums = [_plain_type(hints[name]) for name in names]
        self._enums = [
            (at, {member.value: member for member in hint}.__getitem__)
            for at, hint in enumerate(enums)
            if hint not in _PLAIN
        ]

    def read(self, reader: Any) -> tuple[Any, ...]:
        if not any(map(reader._has_by_field, self._fields)):
            return ()
        columns = [list(reader._get_by_field(field)) for field in self._fields]
        for at, kind in self._bounded:
            _require_in_bounds(kind, max(columns[at], default=0))
        for at, make in self._enums:
            columns[at] = list(map(make, columns[at]))
        if len(set(map(len, columns))) > 1:
            raise DecodeError(f"columns of {self._make.__name__} differ in length")
        return tuple(map(self._make, *columns))

    def write(self, builder: Any, values: tuple[Any, ...]) -> None:
        columns = [[getattr(value, name) for value in values] for name in self._names]
        for at, _ in self._enums:
            columns[at] = list(map(int, columns[at]))
        for field, column in zip(self._fields, columns, strict=True):
            builder._set_by_field(field, column)


# --- Introspection ---------------------------------------------------------------------------


def _camel(name: str) -> str:
    head, *rest = name.split("_")
    return head + "".join(part.capitalize() for part in rest)


def _tag(member: type[Any]) -> str:
    return member.__name__[0].lower() + member.__name__[1:]


def _plain_type(hint: Any) -> Any:
    """Return the type behind a NewType."""
    return getattr(hint, "__supertype__", hint)


def _wire_type(field: Any) -> str:
    """Return the type of a schema's field, such as "uint64", "list" or "group"."""
    kind: str = field.proto.which()
    return kind if kind == "group" else str(field.proto.slot.type.which())


def _struct_of(field: Any, hint: Any) -> Any:
    _expect(field, hint, {"struct", "group"})
    return field.schema


def _expect(field: Any, hint: Any, allowed: set[str]) -> None:
    if _wire_type(field) not in allowed:
        raise SchemaMismatchError(
            f"{field.proto.name} is {_wire_type(field)} in the schema, "
            f"but {hint} needs {' or '.join(sorted(allowed))}"
        )


def _check_names(owner: str, schema: Any, wanted: set[str]) -> None:
    there = {name for name in schema.fields if not name.startswith(UNUSED)}
    if there != wanted:
        raise SchemaMismatchError(
            f"{owner}: only in the schema {sorted(there - wanted)}, "
            f"only in the dataclass {sorted(wanted - there)}; "
            "give the dataclass and its struct in schemas/ the same fields"
        )
