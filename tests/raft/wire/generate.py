"""Generates ``layouts.json``, the schemas as plain data for ``raft.wire.in_python``.

After changing a schema, run ``python -m tests.raft.wire.generate``. It requires pycapnp.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

from raft.wire import schema
from raft.wire.schema import LAYOUTS, load_schema, schema_folder

USES_PYCAPNP = schema.capnp is not None


def main() -> None:
    """Replace ``layouts.json`` with the layouts of the current schemas."""
    if not USES_PYCAPNP:
        sys.exit(f"generating {LAYOUTS} requires pycapnp, and RAFT_PURE_PYTHON must not be set")
    Path(schema.__file__).with_name(LAYOUTS).write_bytes(render(layouts()).encode())


def layouts() -> dict[str, Any]:
    """Return the layout of all structs, for ``raft.wire.in_python``. Requires pycapnp."""
    structs: dict[str, Any] = {}
    files = {}
    for path in sorted(schema_folder().glob("*.capnp")):
        module = load_schema(path.stem)
        roots = {
            name: struct for name, struct in vars(module).items() if hasattr(struct, "new_message")
        }
        files[path.stem] = {
            name: _describe(struct.schema, structs) for name, struct in roots.items()
        }
    return {"files": files, "structs": structs}


def _describe(schema: Any, structs: dict[str, Any]) -> str:
    """Add a struct and the structs that it contains to ``structs``. Return its key."""
    node, key = schema.node, str(schema.node.id)
    if key not in structs:
        union = 2 * node.struct.discriminantOffset if node.struct.discriminantCount else None
        words, pointers = node.struct.dataWordCount, node.struct.pointerCount
        layout = {"name": node.displayName, "words": words, "pointers": pointers, "tag": union}
        structs[key] = layout
        layout["fields"] = [_describe_field(field, structs) for field in schema.fields.values()]
    return key


def _describe_field(field: Any, structs: dict[str, Any]) -> list[Any]:
    """Return a field's name, union discriminant, type, offset, and struct or element type."""
    proto = field.proto
    if proto.which() == "group":
        return [proto.name, proto.discriminantValue, "group", 0, _describe(field.schema, structs)]
    kind, more = proto.slot.type.which(), None
    if kind == "struct":
        more = _describe(field.schema, structs)
    elif kind == "list":
        more = proto.slot.type.list.elementType.which()
        if more == "struct":
            more = _describe(field.schema.elementType, structs)
    return [proto.name, proto.discriminantValue, kind, proto.slot.offset, more]


def render(data: dict[str, Any]) -> str:
    """Return layouts as JSON with one line per file and per struct, which keeps diffs small."""
    sections = []
    for name, section in data.items():
        lines = (f"  {json.dumps(key)}: {json.dumps(section[key])}" for key in sorted(section))
        sections.append(f' "{name}": {{\n' + ",\n".join(lines) + "\n }")
    return "{\n" + ",\n".join(sections) + "\n}\n"


if __name__ == "__main__":
    main()
