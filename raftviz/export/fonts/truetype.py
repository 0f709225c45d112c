"""Encodes polygons as a monospace TrueType font, with only the tables that resvg reads."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import accumulate, pairwise
from struct import pack

Polygon = Sequence[complex]
"""Corners as x + yj, with y upwards from the baseline. Opposite windings leave a hole."""

EM, ADVANCE, ASCENT, DESCENT = 1000, 600, 800, -200
_BOUNDS = pack(">4h", 0, DESCENT, ADVANCE, ASCENT)
_VERSION = 0x10000
_MAGIC = 0x5F0F3CF5
_ON_CURVE = b"\x01"
_LONG_OFFSETS = 1
_WINDOWS, _UTF_16, _FULL_UNICODE, _ENGLISH = 3, 1, 10, 0x409
_FAMILY_NAME, _POSTSCRIPT_NAME = 1, 6
_SEGMENTED_COVERAGE = 12
_HEADER_BYTES, _RECORD_BYTES = 12, 16


def truetype_font(family: str, outlines: Mapping[str, Sequence[Polygon]]) -> bytes:
    """Return a font with a glyph for each character in ``outlines``."""
    characters = sorted(outlines)
    glyphs = [b""]  # glyph 0 stands for a missing character
    glyphs += [_glyph(outlines[character]) for character in characters]
    count = len(glyphs)
    tables = {
        b"cmap": _character_map(characters),
        b"glyf": b"".join(glyphs),
        b"head": pack(">I8xI2xH16x8s6xH2x", _VERSION, _MAGIC, EM, _BOUNDS, _LONG_OFFSETS),
        b"hhea": pack(">Ihh26xH", _VERSION, ASCENT, DESCENT, count),
        b"hmtx": pack(">H2x", ADVANCE) * count,
        b"loca": pack(f">{count + 1}I", *accumulate(map(len, glyphs), initial=0)),
        b"maxp": pack(">IH26x", _VERSION, count),
        b"name": _names(family),
    }
    directory = pack(">IH6x", _VERSION, len(tables))
    start = _HEADER_BYTES + _RECORD_BYTES * len(tables)
    body = b""
    for tag, table in tables.items():
        directory += pack(">4s4xII", tag, start + len(body), len(table))
        padding = bytes(-len(table) % 4)
        body += table + padding
    return directory + body


def _glyph(polygons: Sequence[Polygon]) -> bytes:
    corners = [corner for polygon in polygons for corner in polygon]
    last_corners = [count - 1 for count in accumulate(map(len, polygons))]
    header = pack(f">h8s{len(polygons)}H2x", len(polygons), _BOUNDS, *last_corners)
    xs = _deltas([round(corner.real) for corner in corners])
    ys = _deltas([round(corner.imag) for corner in corners])
    return header + _ON_CURVE * len(corners) + xs + ys


def _deltas(coordinates: Sequence[int]) -> bytes:
    return b"".join(pack(">h", after - before) for before, after in pairwise([0, *coordinates]))


def _character_map(characters: Sequence[str]) -> bytes:
    codes = enumerate(map(ord, characters), 1)
    ranges = b"".join(pack(">3I", code, code, glyph) for glyph, code in codes)
    header = pack(">2x3HI", 1, _WINDOWS, _FULL_UNICODE, _HEADER_BYTES)
    length = _RECORD_BYTES + len(ranges)
    return header + pack(">H2xI4xI", _SEGMENTED_COVERAGE, length, len(characters)) + ranges


def _names(family: str) -> bytes:
    text = family.encode("utf-16-be")
    kinds = _FAMILY_NAME, _POSTSCRIPT_NAME
    records = b"".join(
        pack(">5H2x", _WINDOWS, _UTF_16, _ENGLISH, kind, len(text)) for kind in kinds
    )
    header_bytes = 6
    return pack(">2xHH", len(kinds), header_bytes + len(records)) + records + text
