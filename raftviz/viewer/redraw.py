"""Finds the fields of the screen's state whose change redraws the screen.

Every field counts, unless it is declared with ``field(compare=False)``. A change is noticed by
comparing with the value of the last frame, so a field must hold an immutable value: a tuple or a
frozenset, never a list or a set.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import fields, is_dataclass


def watched_fields(state_class: type) -> Iterator[str]:
    """Yield the paths of a dataclass's fields and of its parts' fields, as in "display.layout".

    A part is a field whose ``default_factory`` is a dataclass.
    """
    for field in fields(state_class):
        if not field.compare:
            continue
        factory: object = field.default_factory
        if isinstance(factory, type) and is_dataclass(factory):
            for path in watched_fields(factory):
                yield f"{field.name}.{path}"
        else:
            yield field.name
