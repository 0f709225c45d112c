"""Only ``raftviz.tui.output`` uses private names of Textual, and Textual's version is pinned."""

import ast
import inspect
import re
import sys
import tomllib
from functools import cache
from importlib import import_module
from importlib.metadata import version
from pathlib import Path

import pytest
from textual.widget import Widget

from tests.repository.test_borders import MODULES, SCREEN, imports, name, nodes, within

OUTPUT = "raftviz.tui.output"
NAMED_TUPLE = {"_asdict", "_fields", "_make", "_replace"}
"""Public, despite their underscores."""


def is_private(identifier):
    is_special = identifier.endswith("__") or identifier in NAMED_TUPLE
    return identifier.startswith("_") and not is_special


def is_textual(module):
    return module.partition(".")[0] == "textual"


@cache
def private_names(base):
    """Return the private methods and attributes of a Textual class."""
    source = inspect.getsource(sys.modules[base.__module__])
    body = re.search(rf"^class {base.__name__}\b.*?(?=^class |\Z)", source, re.M | re.S)[0]
    return set(filter(is_private, {*vars(base), *re.findall(r"\bself\.(_\w+)", body)}))


def violations(tree, namespace):
    """Yield each use of a private name in a module whose globals are ``namespace``."""
    for node in ast.walk(tree):
        match node:
            case ast.Import(names=aliases) | ast.ImportFrom(names=aliases):
                prefix = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
                for dotted in (prefix + alias.name for alias in aliases):
                    is_internal = any(map(is_private, dotted.split("."))) or ".drivers" in dotted
                    if is_textual(dotted) and is_internal:
                        yield dotted
            case ast.Attribute(value=owner, attr=attribute) if is_private(attribute):
                if ast.unparse(owner) not in ("self", "cls", "super()"):
                    yield ast.unparse(node)
            case ast.ClassDef(name=class_name) if class_name in namespace:
                bases = [
                    base for base in namespace[class_name].__mro__ if is_textual(base.__module__)
                ]
                used = {getattr(n, "attr", None) or getattr(n, "name", "") for n in ast.walk(node)}
                for inherited in used & set().union(*map(private_names, bases)):
                    yield f"{class_name}.{inherited}"


@pytest.mark.thorough
def test_only_the_output_package_uses_private_names_of_textual():
    found = [
        f"{name(path)}: {use}"
        for path in MODULES
        if within(name(path), {*SCREEN, "raftviz.web"})
        and not name(path).startswith(OUTPUT)
        and any(within(module, {"textual", *SCREEN}) for module in imports(path))
        for use in violations(nodes(path)[0], vars(import_module(name(path))))
    ]
    assert found == []


@pytest.mark.parametrize(
    "source",
    [
        "from textual._xterm_parser import XTermParser",
        "from textual import _compositor",
        "from textual.drivers import linux_driver",
        "widget.app._batch_count",
        "class Mine(Widget):\n def clear(self): self._styles_cache.clear()",
        "class Mine(Widget):\n def _render_content(self): pass",
    ],
)
def test_each_kind_of_private_use_is_detected(source):
    assert len(list(violations(ast.parse(source), {"Mine": Widget}))) == 1


def test_textual_is_pinned_to_the_minor_version_under_test():
    project = tomllib.loads((Path(__file__).parents[4] / "pyproject.toml").read_text("utf-8"))
    [wanted] = [
        requirement
        for requirement in project["project"]["dependencies"]
        if requirement.startswith("textual")
    ]
    major, minor = map(int, version("textual").split(".")[:2])
    assert re.fullmatch(rf"textual>={major}\.{minor}\.\d+,<{major}\.{minor + 1}", wanted)
