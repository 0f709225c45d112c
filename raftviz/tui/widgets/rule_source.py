"""Reads the source code of Raft's rules from the installed ``raft`` package."""

from __future__ import annotations

import ast
import inspect
import re
from collections.abc import Iterable
from functools import cache, lru_cache
from textwrap import dedent

from raft.core.events import RuleValue
from raft.core.rules import Rules
from raft.core.value import value


@value
class RuleText:
    """A rule method's body (``lines``) and docstring (``about``)."""

    place: str
    """The file and line number at which the body starts."""
    lines: tuple[str, ...]
    about: str

    def with_values(self, values: Iterable[RuleValue]) -> str | None:
        """Return the rule's one-line source with the input values substituted for their names.

        Return an empty string if nothing was substituted. Return None if the source has several
        lines, there are no values, or a value contains a space.
        """
        known = {value.name: value.value for value in values}
        if len(self.lines) != 1 or not known or any(" " in value for value in known.values()):
            return None
        names = "|".join(re.escape(name) for name in sorted(known, key=len, reverse=True))
        line = self.lines[0].removeprefix("return ")
        ran = re.sub(rf"(?<![\w.])({names})(?!\w)", lambda found: known[found[0]], line)
        return ran if ran != line else ""


@lru_cache(maxsize=256)
def text_of_rule(rule: str, broken: str = "") -> RuleText | None:
    """Return the source of a rule, or of the mutant ``broken``. Return None if unavailable."""
    owner = mutants().get(broken, ("", None))[1] if broken else Rules
    method = vars(owner).get(rule) if owner else None
    if owner is None or not inspect.isfunction(method):
        return None
    try:
        lines, first = inspect.getsourcelines(method)
    except OSError:  # installed without source files
        return None
    function = ast.parse(dedent("".join(lines))).body[0]
    assert isinstance(function, ast.FunctionDef)
    about = ast.get_docstring(function) or inspect.getdoc(owner) or ""
    skipped = function.body[0].end_lineno if ast.get_docstring(function) else None
    begin = skipped or function.body[0].lineno - 1
    body = dedent("".join(lines[begin:])).rstrip().splitlines()
    module = owner.__module__.replace(".", "/")
    return RuleText(f"{module}.py:{first + begin}", tuple(body), about)


@cache
def mutants() -> dict[str, tuple[str, type[Rules]]]:
    """Map each mutant's class name to its name in commands and its class."""
    from raft.testing.mutants.rules import MUTANTS

    return {mutant.__name__: (name, mutant) for name, mutant in MUTANTS.items()}
