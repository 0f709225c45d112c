"""Turns the bytes of a user's file into text. Every reader of such a file uses this module.

Text is UTF-8, unless a byte-order mark says UTF-16 or UTF-32. Any other encoding is refused,
because a file does not say which one it has.
"""

from __future__ import annotations

import codecs
import io
import json
import re
from collections.abc import Iterator
from typing import BinaryIO

MARK = "\ufeff"
_LONGEST_MARK = len(codecs.BOM_UTF32)
_WIDE_PADDING = re.compile(rb"\0(?<!\0\0)\0{0,2}(?!\0)")
"""The NUL bytes of an ASCII character in UTF-16 or UTF-32. A power cut leaves longer runs."""


class DecodingError(ValueError):
    """A file is not text in a supported encoding. ``line`` counts from 1."""

    remedy = "save the file as UTF-8"

    def __init__(self, line: int, reason: str) -> None:
        super().__init__(line, reason)
        self.line = line
        self.reason = reason

    def __str__(self) -> str:
        return f"line {self.line}: {self.reason}; {self.remedy}"


def encoding_of(data: bytes) -> str:
    """Return the codec of a file that starts with ``data``. It neither drops nor writes a mark."""
    encoding = json.detect_encoding(data).removesuffix("-sig")
    if encoding not in ("utf-16", "utf-32"):
        return encoding
    is_little_endian = data.startswith(codecs.BOM_UTF16_LE)
    return f"{encoding}-le" if is_little_endian else f"{encoding}-be"


def mark_of(data: bytes) -> bytes:
    """Return the byte-order mark with which ``data`` starts, or nothing."""
    mark = MARK.encode(encoding_of(data))
    return mark if data.startswith(mark) else b""


def decode(data: bytes, errors: str = "strict") -> str:
    """Return the text of a file, without its byte-order mark. Raises DecodingError.

    ``errors`` is an error handler of ``bytes.decode``.
    """
    _refuse_nul_bytes(data)
    try:
        return data.decode(encoding_of(data), errors).lstrip(MARK)
    except UnicodeDecodeError as error:
        raise _invalid_byte(error, is_marked=bool(mark_of(data))) from None


def decode_lines(file: BinaryIO, limit: int) -> Iterator[str]:
    """Yield the lines of a seekable file, in pieces of at most ``limit`` characters.

    Raises DecodingError and OSError.
    """
    file.seek(0)
    head = file.read(_LONGEST_MARK)
    _refuse_nul_bytes(head)
    file.seek(len(mark_of(head)))
    text = io.TextIOWrapper(file, encoding_of(head))
    lines_read = 0
    try:
        while line := text.readline(limit):
            lines_read += line.endswith("\n")
            yield line
    except UnicodeDecodeError as error:
        raise _invalid_byte(error, is_marked=bool(mark_of(head)), lines_read=lines_read) from None
    finally:
        if not file.closed:
            text.detach()  # the caller owns the file


def preview(data: bytes) -> str:
    """Return what any bytes look like as text, in order to recognize a file. It may be garbled."""
    return data.decode(encoding_of(data), "replace").removeprefix(MARK)


def _refuse_nul_bytes(data: bytes) -> None:
    """Raise DecodingError for UTF-16 without a mark, whose ASCII characters are valid UTF-8."""
    is_marked_as_wide = mark_of(data) not in (b"", codecs.BOM_UTF8)
    padding = None if is_marked_as_wide else _WIDE_PADDING.search(data)
    if padding is None:
        return
    line = _line_after(data[: padding.start()].decode(errors="replace"))
    cause = "binary data, or UTF-16 without a byte-order mark"
    raise DecodingError(line, f"not UTF-8: byte 0x00 ({cause})")


def _invalid_byte(
    error: UnicodeDecodeError, *, is_marked: bool, lines_read: int = 0
) -> DecodingError:
    """Describe an error in a piece of a file, before which ``lines_read`` lines have ended."""
    valid_text = error.object[: error.start].decode(error.encoding)
    cause = "the file is damaged" if is_marked else 'a legacy encoding such as Windows "ANSI"?'
    reason = f"not {error.encoding.upper()}: byte 0x{error.object[error.start]:02X} ({cause})"
    return DecodingError(lines_read + _line_after(valid_text), reason)


def _line_after(text: str) -> int:
    """Return the number of the line in which ``text`` stops. Lines end in LF, or else in CR."""
    return (text.count("\n") or text.count("\r")) + 1
