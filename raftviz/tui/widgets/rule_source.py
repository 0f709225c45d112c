"""Reads the source code of Raft's rules from the installed ``raft`` package."""

from __future__ import annotations

import ast
import inspect
import re
from collections.abc import Sequence
from functools import cache, lru_cache
from textwrap import dedent
from typing import NamedTuple

from raft.core.events import RuleValue
from raft.core.rules import Rules
from raft.core.value import value

_COMPARED_PAIR = re.compile(r"\(\w+, \w+\) [<>]")


@value
class RuleText:
    """A rule method's body (``lines``) and docstring (``about``)."""

    place: str
    """The file and line number at which the body starts."""
    lines: tuple[str, ...]
    about: str

    def inputs_text(self, values: Sequence[RuleValue]) -> str:
        """Return the rule's expression with the input values in place of their names: ``3 > 2``.

        List the values instead if the source has several lines, or a value contains a space. So
        too if it compares pairs: in ``(1, 2)``, nothing says which is the term and which the index.
        Return an empty string if the expression names none of them.
        """
        known = {variable.name: variable.value for variable in values}
        is_simple = len(self.lines) == 1 and not _COMPARED_PAIR.search(self.lines[0])
        if not is_simple or not known or any(" " in text for text in known.values()):
            return listed_values(values)
        longest_first = sorted(known, key=len, reverse=True)
        names = "|".join(map(re.escape, longest_first))
        whole_name = rf"(?<![\w.])({names})(?!\w)"  # not an attribute, nor part of a longer name
        expression = self.lines[0].removeprefix("return ")
        substituted = re.sub(whole_name, lambda found: known[found.group()], expression)
        return substituted if substituted != expression else ""


def listed_values(values: Sequence[RuleValue]) -> str:
    """Return a rule's input values as a list: ``term = 3, current_term = 2``."""
    return ", ".join(f"{variable.name} = {variable.value}" for variable in values)


@lru_cache(maxsize=256)
def text_of_rule(rule: str, broken: str = "") -> RuleText | None:
    """Return the source of the method ``rule``, or None if it is unavailable.

    ``broken`` is the class name of the mutant whose method is wanted; empty for the correct rule. A
    mutant is a subclass of ``Rules`` that breaks one rule on purpose.
    """
    if not broken:
        return _text_of_method(Rules, rule)
    mutant = mutants().get(broken)
    return _text_of_method(mutant.rules, rule) if mutant else None


def _text_of_method(owner: type[Rules], name: str) -> RuleText | None:
    """Return the source of a method that ``owner`` itself defines, or None if it is unavailable."""
    method = vars(owner).get(name)
    if not inspect.isfunction(method):
        return None
    try:
        lines, first_line_number = inspect.getsourcelines(method)
    except OSError:  # installed without source files
        return None
    [function] = ast.parse(dedent("".join(lines))).body
    assert isinstance(function, ast.FunctionDef)
    skipped = _lines_before_code(function)
    body = dedent("".join(lines[skipped:])).rstrip()
    path = owner.__module__.replace(".", "/")
    return RuleText(
        place=f"{path}.py:{first_line_number + skipped}",
        lines=tuple(body.splitlines()),
        about=ast.get_docstring(function) or inspect.getdoc(owner) or "",
    )


def _lines_before_code(function: ast.FunctionDef) -> int:
    """Return the number of lines that a function's signature and docstring take."""
    first_statement = function.body[0]
    if ast.get_docstring(function) and first_statement.end_lineno:
        return first_statement.end_lineno
    return first_statement.lineno - 1


class NamedMutant(NamedTuple):
    """A class with one broken rule, and the name by which commands refer to it."""

    name: str
    rules: type[Rules]


@cache
def mutants() -> dict[str, NamedMutant]:
    """Return the mutants by class name, which is how servers report them.

    A mutant is a subclass of ``Rules`` that breaks one rule on purpose.
    """
    from raft.testing.mutants.rules import MUTANTS

    return {rules.__name__: NamedMutant(name, rules) for name, rules in MUTANTS.items()}
