"""What only CPython's own API can do."""

from __future__ import annotations

import ctypes
import gc
from collections.abc import Callable
from typing import Any


def set_class_method(kind: type, name: str, function: Callable[..., Any]) -> None:
    """Replace a method of a built-in class. A subclass would break ``pickle``."""
    (attributes,) = gc.get_referents(vars(kind))
    attributes[name] = classmethod(function)
    ctypes.pythonapi.PyType_Modified(ctypes.py_object(kind))
