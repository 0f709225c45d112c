"""Loads the schemas in ``schemas/`` with the available Cap'n Proto implementation.

That is pycapnp, or ``raft.wire.in_python`` where pycapnp is unavailable, as in a browser, or
where ``RAFT_PURE_PYTHON=1`` is set. No other module imports either.
"""

from __future__ import annotations

import contextlib
import functools
import json
import os
import pkgutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from raft.wire import in_python


def _import_pycapnp() -> Any:
    """Return pycapnp, or None if it is disabled, is not installed or does not load."""
    if os.environ.get("RAFT_PURE_PYTHON", "") not in ("", "0"):
        return None
    try:
        import capnp
    except ImportError:
        return None
    return capnp


capnp = _import_pycapnp()

USES_PYCAPNP = capnp is not None
"""Whether pycapnp is the implementation in use."""

KjException: type[Exception] = capnp.KjException if capnp else in_python.MalformedError
"""The exception class that the Cap'n Proto implementation in use raises for malformed bytes.

Decoding can raise other exceptions too.
"""

LAYOUTS = "layouts.json"
"""The file in this package that describes the schemas for ``raft.wire.in_python``."""


@functools.cache
def _parser() -> Any:
    """Return the parser shared by all schemas. Structs of different parsers are incompatible."""
    return capnp.SchemaParser()


def _folder() -> Path:
    """Return the schema directory: in the installed package, or else in the source tree."""
    package = Path(__file__).parent.parent
    installed = package / "schemas"
    return installed if installed.is_dir() else package.parent / "schemas"


@functools.cache
def load_schema(name: str) -> Any:
    """Load ``schemas/<name>.capnp``."""
    if capnp is None:
        return _in_python()[name]
    folder = _folder()
    with _usable_working_directory():
        return _parser().load(str(folder / f"{name}.capnp"), imports=[str(folder)])


@functools.cache
def _in_python() -> dict[str, in_python.Plain]:
    return in_python.load(json.loads(pkgutil.get_data("raft.wire", LAYOUTS) or "{}"))


@contextlib.contextmanager
def _usable_working_directory() -> Iterator[None]:
    """Temporarily unset PWD, and change to ``/`` if the working directory is unusable.

    The parser reads the working directory even though all paths are absolute. It aborts the process
    if that directory is deleted or inaccessible, and prints a warning if PWD is wrong.
    """
    pwd, here = os.environ.pop("PWD", None), None
    try:
        os.getcwd()
        os.stat(".")
    except OSError:
        with contextlib.suppress(OSError):  # An inaccessible directory cannot be re-entered.
            here = os.open(".", os.O_RDONLY)
        os.chdir("/")
    try:
        yield
    finally:
        if here is not None:
            os.chdir(here)
            os.close(here)
        if pwd is not None:
            os.environ["PWD"] = pwd


# --- The schemas as plain data ---------------------------------------------------------------


def layouts() -> dict[str, Any]:
    """Return the layout of all structs, for ``raft.wire.in_python``. Requires pycapnp."""
    structs: dict[str, Any] = {}
    files = {}
    for path in sorted(_folder().glob("*.capnp")):
        module = load_schema(path.stem)
        roots = {name: one for name, one in vars(module).items() if hasattr(one, "new_message")}
        files[path.stem] = {name: _describe(one.schema, structs) for name, one in roots.items()}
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
