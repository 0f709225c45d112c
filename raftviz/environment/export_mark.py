"""The mark by which a picture proves that raftviz exported it, and that nobody has changed it.

The mark is a comment near the end of the file, such as ``raftviz export pdf sha256:…``. It names
the subcommand and the format, and has the checksum of the file without that comment. An editor that
keeps the comment therefore still invalidates it.
"""

from __future__ import annotations

import hashlib
import os
import zlib
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

_TAIL_BYTES = 1024
"""The mark is within this many bytes of the file's end."""


def _svg_comment(text: bytes) -> bytes:
    return b"<!-- " + text + b" -->"


def _pdf_comment(text: bytes) -> bytes:
    """Return an entry of the trailer's dictionary, because some readers reject a comment there."""
    return b"/Raftviz (" + text + b")\n"


def _png_comment(text: bytes) -> bytes:
    data = b"Comment\0" + text
    chunk = b"tEXt" + data
    return len(data).to_bytes(4) + chunk + zlib.crc32(chunk).to_bytes(4)


def _gif_comment(text: bytes) -> bytes:
    return b"\x21\xfe" + len(text).to_bytes(1) + text + b"\0"


class _Syntax(NamedTuple):
    """How a format writes a comment, and the closing bytes that the comment precedes."""

    comment: Callable[[bytes], bytes]
    trailer: bytes


_SYNTAX = {
    "svg": _Syntax(_svg_comment, b"</svg>"),
    "pdf": _Syntax(_pdf_comment, b">>"),
    "png": _Syntax(_png_comment, b"\0\0\0\0IEND"),
    "gif": _Syntax(_gif_comment, b";"),
}
PICTURE_FORMATS = tuple(_SYNTAX)


class ExportKind(NamedTuple):
    """A kind of picture: the subcommand that makes it, and one of ``PICTURE_FORMATS``."""

    subcommand: str
    file_format: str

    def marked(self, picture: bytes) -> bytes:
        """Return a picture with the mark of this kind."""
        body, trailer, end = picture.rpartition(_SYNTAX[self.file_format].trailer)
        return body + self._mark_of(picture) + trailer + end

    def is_kind_of(self, file: Path) -> bool:
        """Return whether a regular file is an unchanged export of this kind. Raises OSError."""
        with file.open("rb") as stream:
            size = stream.seek(0, os.SEEK_END)
            stream.seek(max(size - _TAIL_BYTES, 0))
            if self._label not in stream.read():  # a foreign file may be too large to read
                return False
            stream.seek(0)
            content = stream.read()
        body, trailer, end = content.rpartition(_SYNTAX[self.file_format].trailer)
        mark_size = len(self._mark_of(b""))
        return self.marked(body[:-mark_size] + trailer + end) == content

    @property
    def _label(self) -> bytes:
        return f"raftviz {self.subcommand} {self.file_format} sha256:".encode()

    def _mark_of(self, picture: bytes) -> bytes:
        checksum = hashlib.sha256(picture).hexdigest()
        return _SYNTAX[self.file_format].comment(self._label + checksum.encode())
