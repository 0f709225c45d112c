"""Prints the facts about the modules and names in its arguments, for ``surface_deprecated``.

It runs as a script, with an earlier release's ``raft`` on the path.
"""

import inspect
import re
import sys
import warnings
from importlib import import_module

import surface_library as library

DEFINITION = re.compile(r"^(?:(?:async def|def|class) (\w+)|(\w+)(?::.+)? = )", re.MULTILINE)
"""A top-level definition. The groups are the name of a function or class, and of a constant."""


def home_of(module):
    """Return the name of the module to which this release forwards ``module``, or else that."""
    try:
        from raft.deprecated.lookup import Module, find
    except ImportError:
        return module
    moved = find(Module, module)
    if moved is None:
        return module
    return moved.kept_in or moved.new


def names_under(path):
    """Return the names that a module defines, without its imports; for another name, that name."""
    try:
        home = import_module(home_of(path))
    except ImportError:
        return [path]
    definitions = DEFINITION.findall(inspect.getsource(home))
    names = [function or constant for function, constant in definitions]
    return [f"{path}.{name}" for name in names if not name.startswith("_")]


def main(paths):
    warnings.simplefilter("ignore", DeprecationWarning)
    for path in paths:
        for fact in library.facts(names_under(path)):
            if not fact.startswith("import "):  # the replacement's own path may be internal
                print(fact)


if __name__ == "__main__":
    main(sys.argv[1:])
