"""Finds every module that the page can import, by reading import statements.

The page downloads these modules before it starts, and none later. An import inside a function
counts like any other, so a feature that loads on first use also works without a network.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator
from importlib.util import resolve_name
from typing import NamedTuple

ENTRY_POINTS = ("raftviz.web.imports", "raftviz.web.start")
"""The modules that the page's scripts import."""
CODECS = (
    *("ascii", "cp437", "cp1252", "idna", "latin_1", "punycode", "unicode_escape"),
    *("utf_8", "utf_8_sig", "utf_16", "utf_16_be", "utf_16_le"),
)
"""The codecs that the page has. Python imports them by name, without a statement."""
ROOTS = (*ENTRY_POINTS, *(f"encodings.{codec}" for codec in CODECS))
OWN_PACKAGES = ("raft", "raftviz")
UNUSED_FEATURES = (
    # Other platforms and terminals.
    *("asyncio.windows_events", "click._winconsole", "rich._win32_console", "plistlib"),
    *("platformdirs.android", "platformdirs.macos", "platformdirs.windows", "textual.drivers"),
    # Processes, the network, and the installation of packages.
    *("concurrent.futures.interpreter", "concurrent.futures.process", "multiprocessing"),
    *("calendar", "email", "importlib.metadata._adapters", "tarfile", "urllib.request"),
    # Command lines, and tools for developers.
    *("_pyrepl", "argparse", "click._termui_impl", "click.shell_completion"),
    *("doctest", "pdb", "pydoc", "rich._inspect"),
    *("getopt", "getpass", "pty", "py_compile", "tracemalloc"),
    # Substitutes for C modules that Pyodide has.
    *("_pydatetime", "_pydecimal"),
    # Rich's theme files and spinners, and Textual's own help.
    *("configparser", "rich.status", "textual.widgets._help_panel"),
)
"""What libraries import on demand, for features that the page does not use.

Such a module is still included if our own code imports it, or a library does so unconditionally.
"""
REFUSED_FEATURES = ("raftviz.golab", "raftviz.share", "raftviz.tui.screens.share")
"""What our own code imports on demand, for ``--go-lab`` and ``share``. The page refuses both."""


class Import(NamedTuple):
    """The statement ``from module import name``, or ``import module`` if the name is empty."""

    module: str
    name: str = ""
    is_for_typing: bool = False
    is_nested: bool = False
    """Whether the statement is in a function or a branch, and so may never run."""


def module_name(path: str) -> str:
    """Return the name of the module at a path such as ``raft/core/__init__.py``."""
    return path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")


def is_within(module: str, packages: Iterable[str]) -> bool:
    """Return whether a module is one of these packages, or is inside one."""
    return any(f"{module}.".startswith(f"{package}.") for package in packages)


class ImportGraph:
    """The imports among some files, whose contents are given by their paths."""

    def __init__(self, files: dict[str, bytes]) -> None:
        self._files = files
        self._paths = {module_name(path): path for path in files if path.endswith(".py")}
        self._statements: dict[str, list[Import]] = {}

    def reachable(self, roots: Iterable[str]) -> set[str]:
        """Return the roots, and all that they can import, directly or not."""
        found = self._paths.keys() & roots
        pending = list(found)
        while pending:
            new = self._imported_by(pending.pop()) - found
            found |= new
            pending += new
        return found

    def _imported_by(self, module: str) -> set[str]:
        """Return a module's package, and the modules that its own statements can import."""
        package, _, _ = module.rpartition(".")
        names = {package}
        for statement in self._statements_of(module):
            if statement.is_for_typing:
                continue
            submodule = f"{statement.module}.{statement.name}"
            targets = {statement.module, submodule, *self._origins(statement)}
            if statement.is_nested:
                unused = REFUSED_FEATURES if is_within(module, OWN_PACKAGES) else UNUSED_FEATURES
                targets = {name for name in targets if not is_within(name, unused)}
            names |= targets
        return names & self._paths.keys()

    def _origins(self, statement: Import) -> list[str]:
        """Return the modules from which a package takes the imported name on first use.

        A package with lazy exports, such as ``textual.widgets``, tells this only to type checkers.
        """
        is_package = self._paths.get(statement.module, "").endswith("/__init__.py")
        if not (is_package and statement.name):
            return []
        exports = (inner for inner in self._statements_of(statement.module) if inner.is_for_typing)
        return [export.module for export in exports if export.name == statement.name]

    def _statements_of(self, module: str) -> list[Import]:
        if module not in self._statements:
            path = self._paths[module]
            folder, _, _ = path.rpartition("/")
            tree = ast.parse(self._files[path])
            self._statements[module] = list(_imports(tree.body, module_name(folder)))
        return self._statements[module]


def _imports(nodes: Iterable[ast.AST], package: str) -> Iterator[Import]:
    """Yield the imports at any depth, except those that run only if the module is a script."""
    for node in nodes:
        match node:
            case ast.Import():
                yield from (Import(alias.name) for alias in node.names)
            case ast.ImportFrom():
                module = resolve_name("." * node.level + (node.module or ""), package)
                yield from (Import(module, alias.name) for alias in node.names)
            case ast.If(ast.Name("TYPE_CHECKING") | ast.Attribute(attr="TYPE_CHECKING")):
                for statement in _imports(node.body, package):
                    yield statement._replace(is_for_typing=True)
                yield from _imports(node.orelse, package)
            case ast.If(ast.Compare(ast.Name("__name__"), [ast.Eq()], [ast.Constant("__main__")])):
                yield from _imports(node.orelse, package)
            case ast.stmt() | ast.ExceptHandler() | ast.match_case():
                for statement in _imports(ast.iter_child_nodes(node), package):
                    yield statement._replace(is_nested=True)
