"""Imports a moved module by its old path, as a module that forwards to the new one."""

from __future__ import annotations

from functools import partial
from importlib.abc import Loader
from importlib.machinery import ModuleSpec
from types import CodeType, ModuleType

from raft.deprecated.lookup import find, module_attribute, warn
from raft.deprecated.rows import Module
from raft.deprecated.table import DEPRECATED


def find_spec(name: str) -> ModuleSpec | None:
    """Return the spec of a moved module, or None if the table has no such module."""
    row = find(Module, name)
    if row is None:
        return None
    moved = (other.old for other in DEPRECATED if isinstance(other, Module))
    is_package = any(old.startswith(f"{name}.") for old in moved)
    return ModuleSpec(name, _Forwarder(row), origin=row.new, is_package=is_package)


class _Forwarder(Loader):
    def __init__(self, row: Module) -> None:
        self._row = row

    def exec_module(self, module: ModuleType) -> None:
        warn(self._row)
        vars(module).update(
            __doc__=f"Deprecated: use {self._row.new}.",
            __getattr__=partial(module_attribute, self._row.old, warned=True),
        )

    def get_code(self, name: str) -> CodeType:
        """Return code that makes ``python -m OLD_NAME`` run the module under its new name."""
        source = (
            "import runpy\n"
            f"import {self._row.old}\n"
            f"runpy.run_module({self._row.new!r}, run_name='__main__', alter_sys=True)\n"
        )
        return compile(source, f"<{name}>", "exec")
