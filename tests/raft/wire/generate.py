"""Generates ``layouts.json``, the schemas as plain data for ``raft.wire.in_python``.

After changing a schema, run ``python -m tests.raft.wire.generate``. It requires pycapnp.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

from raft.wire import schema
from raft.wire.schema import LAYOUTS, USES_PYCAPNP, layouts


def main() -> None:
    """Replace ``layouts.json`` with the layouts of the current schemas."""
    if not USES_PYCAPNP:
        sys.exit(f"generating {LAYOUTS} requires pycapnp, and RAFT_PURE_PYTHON must not be set")
    Path(schema.__file__).with_name(LAYOUTS).write_bytes(render(layouts()).encode())


def render(data: dict[str, Any]) -> str:
    """Return layouts as JSON with one line per file and per struct, which keeps diffs small."""
    sections = []
    for name, section in data.items():
        lines = (f"  {json.dumps(key)}: {json.dumps(section[key])}" for key in sorted(section))
        sections.append(f' "{name}": {{\n' + ",\n".join(lines) + "\n }")
    return "{\n" + ",\n".join(sections) + "\n}\n"


if __name__ == "__main__":
    main()
