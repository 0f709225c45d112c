"""The scenarios that ship: scripts for ``raftviz run NAME``, each with its expectations.

A scenario's first line says how it is run (see ``raftviz.script.parser.options``), its second what
it shows. Those in the folder ``check`` belong to ``raftviz check``. They test rather than teach, so
the lists of scenarios leave them out.
"""

from __future__ import annotations

from functools import cache
from importlib.resources import files
from importlib.resources.abc import Traversable

SUFFIX = ".txt"


def names() -> list[str]:
    """Return the names of the scenarios that are listed, in alphabetical order."""
    return list(_names_in())


def all_names() -> list[str]:
    """Return ``names()``, and then those of ``raftviz check``, such as ``check/election``."""
    return [*names(), *(f"check/{name}" for name in _names_in("check"))]


@cache
def _names_in(*folder: str) -> tuple[str, ...]:
    found = (file.name for file in files(__name__).joinpath(*folder).iterdir())
    return tuple(sorted(name.removesuffix(SUFFIX) for name in found if name.endswith(SUFFIX)))


def path(name: str) -> Traversable:
    """Return the file of a scenario. Raises KeyError if there is none of this name."""
    if name not in all_names():
        raise KeyError(name)
    return files(__name__) / (name + SUFFIX)


def title(name: str) -> str:
    """Return in one line what a scenario shows: its first comment. Raises KeyError."""
    lines = path(name).read_text(encoding="utf-8").splitlines()
    return next((line[2:] for line in lines if line.startswith("# ")), name)


def heading(name: str) -> str:
    """Return the part of a scenario's title that names the situation, and not its outcome."""
    return title(name).partition(":")[0]
