"""Compiles expressions of CEL, the Common Expression Language (https://cel.dev).

Terminal and page use this one evaluator, so an expression has the same meaning in both. The CEL
libraries need native code, which the page cannot load; the tests compare the evaluator with one.
It has no protocol buffers, optional values or extensions. It iterates over a map in insertion
order, and it limits the length, depth and cost of an expression.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from raftviz.cel.evaluation import Activation
from raftviz.cel.parser import Parser
from raftviz.cel.types import Type


class Expression:
    """A compiled expression. Raises ParseError, a ValueError, for a text that is not one.

    In CEL, a macro fails if an element lacks a key or an index, unless another element decides the
    result. On a variable named in ``tolerant``, ``exists``, ``exists_one`` and ``filter`` skip that
    element. The types of the variables in ``declared`` affect only ``impossible``.
    """

    def __init__(
        self, text: str, tolerant: Collection[str] = (), declared: Mapping[str, Type] | None = None
    ) -> None:
        parser = Parser(text, tolerant, declared or {})
        self._evaluate = parser.parse()
        self.variables = list(parser.variables)
        """The names of the variables that the expression reads, and that the caller must supply."""
        self.functions = list(parser.functions)
        """The names of the functions and methods that the expression calls."""
        self.strings = frozenset(parser.strings)
        """The values of its string literals."""
        self.impossible = sorted(parser.impossible)
        """The tests whose result never depends on the variables' values, from left to right."""

    def execute(self, values: Mapping[str, Any]) -> Any:
        """Evaluate the expression with these values for its variables, and return the result.

        Raises one of ``operations.MISSING``, TypeError or RuntimeError.
        """
        return self._evaluate(Activation(values))
