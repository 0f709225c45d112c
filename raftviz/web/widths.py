"""Gives the page's terminal the widths of characters with which the explorer lays out its screen.

xterm.js has the widths of Unicode 6, in which an emoji takes one cell. The table comes from the
Rich that the page includes, so the two cannot disagree.
"""

from __future__ import annotations

import json

from raftviz.style.graphemes import cell_table

TABLE = "width-table.js"
"""The name of the module that ``page/widths.js`` imports."""


def table_module() -> bytes:
    """Return the source of the JavaScript module with the explorer's widths."""
    table = cell_table("latest")  # the page has no UNICODE_VERSION, even if the build has one
    exports = {"RANGES": table.widths, "WIDE_AS_EMOJI": sorted(map(ord, table.narrow_to_wide))}
    lines = (
        f"export const {name} = {json.dumps(value, separators=(',', ':'))};\n"
        for name, value in exports.items()
    )
    return "".join(lines).encode()
