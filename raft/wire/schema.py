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


def schema_folder() -> Path:
    """Return the schema directory: in the installed package, or else in the source tree."""
    package = Path(__file__).parent.parent
    installed = package / "schemas"
    return installed if installed.is_dir() else package.parent / "schemas"


@functools.cache
def load_schema(name: str) -> Any:
    """Load ``schemas/<name>.capnp``."""
    if capnp is None:
        return _in_python()[name]
    folder = schema_folder()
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
