"""The type of settings that start a program, write to a path or open a port.

Recordings, scripts, lessons, experiments, links and guests' messages come from other people, so
they are data and must never cause such an effect. Code that has one of these effects takes a
``Trusted`` value, and only the code that reads the user's own command line creates one: the
shell's arguments and the explorer's ``:`` line. ``tests/raftviz/api/test_trust.py`` lists those
modules.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Generic, TypeVar

T_co = TypeVar("T_co", covariant=True)


@dataclass(frozen=True)
class Trusted(Generic[T_co]):
    """A wrapper that marks a value as typed by the user, rather than read from a file or a link.

    Only such a value may start a program, choose a path to write, or open a port.
    """

    value: T_co
