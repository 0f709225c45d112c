"""Names each mutant after its class: ``VoteTwice`` is ``vote-twice``.

Commands and stored files use these names, so a mutant's class must never be renamed.
"""

from __future__ import annotations

import re
from typing import TypeVar

_T = TypeVar("_T")


def mutants_of(base: type[_T], module: str) -> dict[str, type[_T]]:
    """Return the subclasses of ``base`` that ``module`` defines, by name and in their order."""
    return {
        re.sub(r"\B(?=[A-Z])", "-", mutant.__name__).lower(): mutant
        for mutant in base.__subclasses__()
        if mutant.__module__ == module
    }
