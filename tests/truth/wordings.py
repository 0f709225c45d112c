"""Finds the wordings of captions in the source, whether or not any run shows them.

A wording is one clause of a string literal that contains a word. The modules that count are those
of ``raftviz.explain`` that name ``Statement``, and all that they import from that package.
"""

import ast
import re
from functools import cache
from importlib.util import resolve_name
from pathlib import Path
from typing import NamedTuple

from raftviz import explain
from tests.truth.claims import CLAUSE_END

HOLE = "{}"
"""Stands for an expression in an f-string."""
WORD = re.compile(r"(?<![\w}'])[A-Z]?[a-z]+\b")
"""Matches neither a name such as ``AppendEntries``, nor a suffix of an expression."""
NOT_IN_A_WORD = r"(?!(?<=[a-z])[a-z])"
INSPECTING_CALLS = {"len", "startswith", "endswith", "removeprefix", "removesuffix"}
"""The functions whose arguments do not become part of a caption."""


class Wording(NamedTuple):
    text: str
    is_part: bool
    """Whether the code builds a longer clause from it."""
    place: str

    def occurs_in(self, clauses):
        """Return whether one of the clauses has this wording. Its subject may be added later."""
        pattern = ".+".join(map(re.escape, self.text.strip().split(HOLE)))
        if self.is_part:
            return any(map(re.compile(NOT_IN_A_WORD + pattern + NOT_IN_A_WORD).search, clauses))
        return any(map(re.compile(rf"(?:S\d+ )?{pattern}").fullmatch, clauses))

    def __str__(self):
        return f"{self.place}: {self.text!r}"


@cache
def wordings():
    """Return every wording of a caption."""
    return wordings_in(_caption_modules())


def wordings_in(modules):
    interpolated = {name for module in modules for name in _functions_in_parts(module.tree)}
    return [wording for module in modules for wording in _wordings_of(module, interpolated)]


# --- The modules -------------------------------------------------------------------------------


class Module(NamedTuple):
    path: Path
    """Relative to the checkout."""
    tree: ast.Module

    @property
    def name(self):
        return ".".join(self.path.with_suffix("").parts).removesuffix(".__init__")

    @property
    def names_statement(self):
        return any(_name_of(node) == "Statement" for node in ast.walk(self.tree))

    def imports(self):
        """Yield the full names of what it imports. Not all of them are modules."""
        package = ".".join(self.path.parent.parts)
        for node in ast.walk(self.tree):
            if isinstance(node, ast.Import):
                yield from (alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom):
                source = resolve_name("." * node.level + (node.module or ""), package)
                yield source
                yield from (f"{source}.{alias.name}" for alias in node.names)


def _caption_modules():
    folder = Path(explain.__file__).parent
    checkout = folder.parents[explain.__name__.count(".")]
    modules = [
        Module(path.relative_to(checkout), ast.parse(path.read_bytes()))
        for path in sorted(folder.rglob("*.py"))
    ]
    chosen = [module for module in modules if module.names_statement]
    for importer in chosen:  # which grows
        imported = set(importer.imports())
        chosen += [module for module in modules if module.name in imported and module not in chosen]
    return chosen


# --- The literals ------------------------------------------------------------------------------


def _wordings_of(module, interpolated):
    """Yield a module's wordings. The ``interpolated`` functions return only part of a clause."""
    global_parts = _parts_in(module.tree)
    for definition in _definitions(module.tree):
        parts = _parts_in(definition) if isinstance(definition, ast.FunctionDef) else global_parts
        returns_part = getattr(definition, "name", None) in interpolated
        for literal in _literals(definition):
            place = f"{module.path.as_posix()}:{literal.lineno}"
            for clause in CLAUSE_END.split(_text_of(literal)):
                if WORD.search(clause):
                    yield Wording(clause, returns_part or literal in parts, place)


def _definitions(node):
    """Yield the functions, the methods, and the statements outside them."""
    for child in node.body:
        if isinstance(child, ast.ClassDef):
            yield from _definitions(child)
        else:
            yield child


def _literals(node):
    """Yield the strings and f-strings in a node, except those that cannot reach the screen."""
    match node:
        case ast.Expr(ast.Constant()) | ast.Raise() | ast.Assert() | ast.Compare():
            return
        case ast.Assign([ast.Name("__all__" | "__slots__")]):
            return
        case ast.Call(function) if _name_of(function) in INSPECTING_CALLS:
            children = [function]
        case ast.Call(ast.Name("getattr"), [owner, _attribute, *default]):
            children = [owner, *default]
        case ast.Constant(str()):
            yield node
            return
        case ast.JoinedStr(values):
            yield node
            children = [value.value for value in values if isinstance(value, ast.FormattedValue)]
        case _:
            children = ast.iter_child_nodes(node)
    for child in children:
        yield from _literals(child)


def _text_of(literal):
    if isinstance(literal, ast.Constant):
        return literal.value
    return "".join(
        value.value if isinstance(value, ast.Constant) else HOLE for value in literal.values
    )


def _name_of(node):
    """Return the name of a variable, an attribute or a called function; None for other nodes."""
    match node:
        case ast.Name(name) | ast.Attribute(attr=name):
            return name
        case ast.Call(function):
            return _name_of(function)
    return None


def _operands(scope):
    """Yield the expressions that an f-string, ``+`` or ``+=`` joins to other text."""
    for node in ast.walk(scope):
        match node:
            case ast.FormattedValue(value):
                yield value
            case ast.BinOp(left, ast.Add(), right) | ast.AugAssign(left, ast.Add(), right):
                yield from (left, right)


def _parts_in(scope):
    """Return the literals that are joined to other text, directly or by way of a variable."""
    operands = list(_operands(scope))
    variables = {operand.id for operand in operands if isinstance(operand, ast.Name)}
    for node in ast.walk(scope):
        match node:
            case ast.Assign([ast.Name(name)], value) if name in variables:
                operands.append(value)
    return {literal for operand in operands for literal in _literals(operand)}


def _functions_in_parts(module):
    """Return the names of the functions whose result is joined to other text."""
    return {_name_of(operand) for operand in _operands(module) if isinstance(operand, ast.Call)}
