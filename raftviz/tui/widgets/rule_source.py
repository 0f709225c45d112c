"""The very lines of Raft's rules, as they stand in this installation."""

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
    """What a method does: its lines without its head and its description; and the latter."""

    place: str
    """The file, with the line where they begin."""
    lines: tuple[str, ...]
    about: str

    def with_values(self, values: Iterable[RuleValue]) -> str | None:
        """Return the one line that there is with what it ran on in place of the names.

        It is empty if the line names nothing. None if there are several lines, or a value would not
        be read as one word.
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
    """Return the text of a rule, or of the mutant that breaks it; None if it is not here."""
    owner = mutants().get(broken, ("", None))[1] if broken else Rules
    method = vars(owner).get(rule) if owner else None
    if owner is None or not inspect.isfunction(method):
        return None
    try:
        lines, first = inspect.getsourcelines(method)
    except OSError:  # it was installed without its text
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
    """Return the name under which each mutant can be switched on, and its class, by the class's."""
    from raft.testing.mutants.rules import MUTANTS

    return {mutant.__name__: (name, mutant) for name, mutant in MUTANTS.items()}
