"""A fast path for encoding and decoding the most frequent frames.

All frames of one *form* have the same bytes, except for a few numbers and at most one byte string
at the end::

    constant bytes and numbers │ pointer to the string │ string, padded to a word

pycapnp rebuilds these bytes for every frame, and needs several calls to read each number. A
template needs one ``struct`` call for the whole frame, which is five to ten times as fast.

A form is a value with gaps, such as ``ClientRequest(NUMBER, Propose(DATA))``. A template has the
codec encode one example and locates the gaps in the result, so it needs no knowledge of schemas. It
then compiles a write function and a read function, as ``dataclasses`` does for a class. A value or
frame that does not match exactly falls back to the codec. For one that matches, the codec would
give the same result.

``raft.wire.string_templates`` handles frames with several byte strings and no varying numbers.
"""

from __future__ import annotations

import math
import struct
from collections.abc import Callable, Iterable
from dataclasses import fields, is_dataclass
from typing import Any, Final, Generic, NamedTuple, TypeVar

from raft.core.bounds import CERTAIN
from raft.wire.codec import UnionCodec

T = TypeVar("T")


class _Gap(NamedTuple):
    """A placeholder for a number that varies between the frames of one template."""

    code: str
    """The ``struct`` format character with which the number is packed."""
    example: float
    """A sample value that is encoded once, to locate this number's bytes in the frame.

    It is too large for any narrower field, and its bytes are easy to find.
    """
    written: str = "{}"
    """The Python expression that the generated encoder packs; ``{}`` stands for the number."""
    check: str = ""
    """A Python expression that tests the number ``{}`` in the generated code, or empty.

    If the test fails, the general Cap'n Proto codec handles the frame instead.
    """


NUMBER: Final[Any] = _Gap("Q", 0x7A7B7C7D00, check=f"{{}} <= {CERTAIN}")
"""A placeholder that stands for any UInt64 in the example value that defines a fast codec.

It must not be used for a field in which 0 stands for None.
"""
SIZE: Final[Any] = _Gap("I", 0x6A6B6C00)
"""A placeholder that stands for any UInt32 in the example value that defines a fast codec."""
TIME: Final[Any] = _Gap("d", math.pi, "{} or 0.0", "isfinite({})")
"""A placeholder that stands for any Float64 in the example value that defines a fast codec.

Like the general codec, the fast one writes -0.0 as 0.0.
"""
DATA: Final = b"any data"
"""A placeholder for any non-empty byte string in the example value that defines a fast codec.

The string must come last in the frame.
"""

_WORD: Final = 8
_KIND: Final = 16
"""The offset of the byte that identifies a frame's type."""

_SOURCE: Final = """
def write(value):
    if {fits}:
        return pack({written}){tail}

def read(frame):
    if len(frame) {is_long} {head}:
        {parts}, = unpack(frame)
        if {is_whole}:
            return {value}
"""


class Template(Generic[T]):
    """A generated encoder and decoder for frames that differ only in a few numbers and a string."""

    write: Callable[[T], bytes | None]
    """The generated encoder. It returns None for a value that does not have the expected shape.

    It raises struct.error for a number that is out of range.
    """
    read: Callable[[bytes], T | None]
    """The generated decoder. It returns None for a frame that does not have the expected shape."""

    def __init__(self, form: T, codec: UnionCodec[T]) -> None:
        """Compile the template. Raises ValueError if the form's frames have another layout."""
        self._scope: dict[str, Any] = {"isfinite": math.isfinite}
        self._fits: list[str] = []
        """The Python expressions that the generated encoder evaluates to check a value's shape.

        The expressions also bind the variables that the encoder then packs.
        """
        self._gaps: dict[str, _Gap] = {}
        self._has_data = False
        example, value = self._destructure(form, "value")
        frame = codec.encode(example)
        self.kind = frame[_KIND]
        exec(self._source(frame, value), self._scope)  # noqa: S102 - made of the form alone
        self.write, self.read = self._scope["write"], self._scope["read"]
        if self.write(example) != frame or self.read(frame) != example:
            raise ValueError(f"{example} is not a frame of numbers and one final byte string")

    def _destructure(self, form: Any, path: str) -> tuple[Any, str]:
        """Walk ``form`` recursively, and add to ``_fits`` the tests that a value must pass.

        ``path`` is the Python expression for the value. Return ``form`` with examples in place of
        its placeholders, and the Python source that rebuilds the value from a decoded frame.
        """
        name = f"part{len(self._fits)}"
        if isinstance(form, _Gap):
            self._gaps[name] = gap = form._replace(example=form.example + len(self._gaps))
            self._fits.append((gap.check or "{} >= 0").format(f"({name} := {path})"))
            return gap.example, name
        if form is DATA:
            self._has_data = True
            self._fits.append(f"(size := len(data := {path}))")
            return DATA, "frame[head : head + size]"
        if isinstance(form, tuple):
            self._fits.append(f"len({name} := {path}) == {len(form)}")
            parts = [self._destructure(item, f"{name}[{at}]") for at, item in enumerate(form)]
            return tuple(example for example, _ in parts), _listed(parts)
        if is_dataclass(form):
            kind: Any = type(form)
            self._scope[f"{name}_type"] = kind
            self._fits.append(f"type({name} := {path}) is {name}_type")
            names = (field.name for field in fields(form))
            parts = [
                self._destructure(getattr(form, field_name), f"{name}.{field_name}")
                for field_name in names
            ]
            return kind(*(example for example, _ in parts)), f"{name}_type{_listed(parts)}"
        self._scope[name] = form
        self._fits.append(f"{path} == {name}")
        return form, name

    def _source(self, frame: bytes, value: str) -> str:
        """Generate the Python source of ``write`` and ``read`` from an encoded example ``frame``.

        ``value`` is the expression that ``read`` returns.
        """
        head = len(frame) - len(DATA) * self._has_data
        offsets = {
            frame.index(struct.pack(f"<{gap.code}", gap.example)): (name, gap)
            for name, gap in self._gaps.items()
        }
        if self._has_data:  # its size is encoded in the segment table and in its pointer
            words = f"{head // _WORD - 1} + (size + 7) // 8"
            offsets[4] = "words", _Gap("I", 0, words, "len(frame) == 8 + 8 * words")
            is_right = f"pointer & 7 == 2 and (size := pointer >> 3) and words == {words}"
            offsets[head - 4] = "pointer", _Gap("I", 0, "2 | size << 3", is_right)
        parts = dict(_with_constants(frame[:head], offsets))
        layout = struct.Struct("<" + "".join(gap.code for gap in parts.values()))
        self._scope.update(pack=layout.pack, unpack=layout.unpack_from, head=head)
        return _SOURCE.format(
            fits=" and ".join(self._fits),
            written=", ".join(gap.written.format(name) for name, gap in parts.items()),
            tail=" + data + bytes(-size % 8)" if self._has_data else "",
            is_long=">" if self._has_data else "==",
            head=head,
            parts=", ".join(parts),
            is_whole=" and ".join(gap.check.format(n) for n, gap in parts.items() if gap.check),
            value=value,
        )


def _listed(parts: Iterable[tuple[Any, str]]) -> str:
    return "(" + "".join(f"{source}, " for _, source in parts) + ")"


def _with_constants(
    head: bytes, offsets: dict[int, tuple[str, _Gap]]
) -> Iterable[tuple[str, _Gap]]:
    """Split ``head`` into named ``struct`` fields, and yield them in order.

    The fields are the placeholders at ``offsets`` and the runs of constant bytes between them.
    """
    at = 0
    for offset in (*sorted(offsets), len(head)):
        if offset > at:
            constant = "b'" + "".join(f"\\x{byte:02x}" for byte in head[at:offset]) + "'"
            yield f"bytes{at}", _Gap(f"{offset - at}s", 0, constant, f"{{}} == {constant}")
        if offset in offsets:
            yield offsets[offset]
            at = offset + struct.calcsize(f"<{offsets[offset][1].code}")


class FrameCodec(Generic[T]):
    """A codec for all frames, with a generated fast path for the most frequent ones.

    ``forms`` are example values with placeholders, each of which gets a fast path. They are tried
    in order, so the most frequent should come first. ``codec`` handles all other frames.
    """

    def __init__(self, codec: UnionCodec[T], forms: Iterable[T]) -> None:
        self._codec = codec
        self._writers: dict[type[T], list[Callable[[T], bytes | None]]] = {}
        self._readers: dict[int, list[Callable[[bytes], T | None]]] = {}
        for form in forms:
            template = Template(form, codec)
            self._writers.setdefault(type(form), []).append(template.write)
            self._readers.setdefault(template.kind, []).append(template.read)

    def encode(self, value: T) -> bytes:
        """Return the value as one frame.

        Raises ValueError when a float is not finite or a str is not Unicode text.
        """
        for write in self._writers.get(type(value), ()):
            try:
                if (frame := write(value)) is not None:
                    return frame
            except struct.error:  # The codec reports which number is out of range.
                break
        return self._codec.encode(value)

    def decode(self, frame: bytes) -> T:
        """Return the value of one whole frame. Raises DecodeError, whatever the bytes are."""
        for read in self._readers.get(frame[_KIND], ()) if len(frame) > _KIND else ():
            if (value := read(frame)) is not None:
                return value
        return self._codec.decode(frame)
