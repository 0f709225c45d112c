"""Speeds up imports in the web page, where they are the slowest part of a first visit.

``dataclasses`` generates source code for each class and compiles it. The page ships that code
already compiled.
"""

from __future__ import annotations

import dataclasses
import hashlib
import marshal
import zipimport
from functools import lru_cache
from importlib.resources import files
from types import CodeType
from typing import Any

CODE = "dataclasses.bin"
"""The name of the file, beside this module, that holds the precompiled methods of dataclasses."""


class DataclassCode(dict[bytes, CodeType]):
    """The code that ``dataclasses`` generates, by its source's digest, which is smaller."""

    def compiled(self, source: str) -> CodeType:
        digest = hashlib.sha256(source.encode()).digest()
        if digest not in self:
            self[digest] = compile(source, "<dataclass>", "exec", dont_inherit=True)
        return self[digest]

    def install(self) -> None:
        """Patch ``dataclasses`` to execute code from this cache instead of compiling its source."""

        def run(source: str, scope: dict[str, Any], names: dict[str, Any]) -> None:
            exec(self.compiled(source), scope, names)  # noqa: S102

        vars(dataclasses)["exec"] = run


def hasten() -> None:
    """Speed up later imports: install the precompiled dataclass code, and cache ``zipimport``."""
    code = (files(__package__) / CODE).read_bytes()
    DataclassCode(marshal.loads(code)).install()  # noqa: S302 - the page brings it
    # Python reads a module in an archive twice: to find it, and to run it.
    name = "_get_module_code"
    setattr(zipimport, name, lru_cache(maxsize=1)(getattr(zipimport, name)))
