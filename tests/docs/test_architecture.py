"""``docs/architecture.md`` describes the code as it is: its paths, names, folders and layers."""

import ast
import re
from functools import cache

import pytest

from tests.repository.test_borders import MODULES, ROOT, nodes
from tests.repository.test_layers import LAYERS, SIDE_PACKAGES

PAGE = (ROOT / "docs" / "architecture.md").read_text(encoding="utf-8")
PATH = re.compile(r"`([\w.]+/[\w./]*)`")
IDENTIFIER = re.compile(r"`([A-Z]\w+(?:\.\w+)?|\w+(?=\(\)))(?:\(\))?`")
"""A class, a member of a class, or a function, which the page writes with parentheses."""


def section(title):
    return PAGE.split(f"\n## {title}\n")[1].split("\n## ")[0]


def bound_names(body):
    """Yield the names that the statements of a module or a class define."""
    for node in body:
        if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
            yield node.name
        elif isinstance(node, ast.AnnAssign):
            yield ast.unparse(node.target)


@cache
def definitions(path):
    """Return the names that a module defines, and ``Class.member`` for each of its classes."""
    body = nodes(path)[0].body
    classes = [node for node in body if isinstance(node, ast.ClassDef)]
    members = {
        f"{definition.name}.{member}"
        for definition in classes
        for member in bound_names(definition.body)
    }
    return members | set(bound_names(body))


def undefined(text, paths):
    return set(IDENTIFIER.findall(text)).difference(*map(definitions, paths))


def test_every_path_exists():
    paths = PATH.findall(PAGE)
    assert paths
    assert [path for path in paths if not (ROOT / path).exists()] == []


@pytest.mark.thorough
def test_every_identifier_is_defined():
    in_diagram = re.findall(r"\b[A-Z][a-z]\w+", section("Processes").split("```")[1])
    assert in_diagram
    text = PAGE + "".join(f"`{name}`" for name in in_diagram)
    wanted = "|".join({name.partition(".")[0] for name in IDENTIFIER.findall(text)})
    definition = re.compile(rf"\n(?:class|def|async def) (?:{wanted})\b")
    # Parsing every module would take seconds.
    candidates = [path for path in MODULES if definition.search(path.read_text(encoding="utf-8"))]
    assert undefined(text, candidates) == set()


@pytest.mark.thorough_variants
@pytest.mark.parametrize("subject", ["a command", "an event", "a fork", "a lesson's step"])
def test_each_step_names_the_modules_that_define_its_identifiers(subject):
    steps = re.findall(r"^\| \d+ \|(.*?)\|(.*)\|$", section(f"The path of {subject}"), re.M)
    assert steps
    for modules, text in steps:
        assert IDENTIFIER.search(text), text
        assert undefined(text, [ROOT / path for path in PATH.findall(modules)]) == set(), modules


def test_the_map_lists_every_package_once():
    packages = [
        f"{path.parent.relative_to(ROOT).as_posix()}/"
        for parent in ("raft", "raftviz", "raftviz/lab")
        for path in ROOT.glob(f"{parent}/*/__init__.py")
    ]
    assert sorted(PATH.findall(section("Packages"))) == sorted(packages)


def test_the_map_marks_the_side_packages():
    marked = re.findall(r"`([\w/]+)/` †", section("Packages"))
    assert {path.replace("/", ".") for path in marked} == SIDE_PACKAGES


def test_the_cores_map_of_figure_2_names_what_the_core_defines():
    core = ROOT / "raft" / "core"
    docstring = ast.get_docstring(nodes(core / "__init__.py")[0])
    table = docstring.partition("Figure 2")[2]
    assert IDENTIFIER.search(table)
    assert undefined(table, core.glob("*.py")) == set()


def test_the_diagram_has_the_layers_that_are_enforced():
    diagram = section("Layers").split("```text\n")[1].split("═")[0]
    header, rule, *rows = diagram.splitlines()
    drawn = {}
    for column in re.finditer("─+", rule):
        package, *cells = (row[column.start() : column.end()].strip() for row in (header, *rows))
        drawn[package] = [cell for cell in cells if cell]
    assert drawn == {
        package: [row for row in layers if row != "__main__"] for package, layers in LAYERS.items()
    }
