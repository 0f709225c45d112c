"""Makes the names in a condition case-insensitive: ``S1.Term`` is ``s1.term``."""

from __future__ import annotations

import re
from collections.abc import Collection

from raftviz.cel.evaluation import MACROS
from raftviz.cel.operations import FUNCTIONS, METHODS
from raftviz.cel.parser import CONSTANTS
from raftviz.model.conditions.variables import ANY_FIELD, NAMES, SERVER_NAME
from raftviz.model.text.quoting import blanked

CALLABLES = (*FUNCTIONS, *METHODS, *MACROS, "has")

_SPELLINGS = {name.lower(): name for name in (*NAMES, *ANY_FIELD, *CALLABLES, *CONSTANTS, "in")}
_NAME = re.compile(r"\b(?P<name>[A-Za-z_]\w*)(?P<call>(?=\s*\())?", re.ASCII)
_KV = re.compile(r"""\bkv[\s"')\]]*\.\s*$""", re.IGNORECASE)
_BINDING = re.compile(rf"\.\s*(?:{'|'.join(MACROS)})\s*\(\s*([A-Za-z_]\w*)\s*,", re.IGNORECASE)


def respelled(text: str) -> str:
    """Return ``text``, equally long, with each known name in the case of its definition.

    Strings and the keys of ``kv`` are data, and keep their case.
    """
    code, result = blanked(text), list(text)
    bound = _BINDING.findall(code)
    for match in _NAME.finditer(code):
        before, is_call = text[: match.start()], match["call"] is not None
        if is_call or not _KV.search(before):
            is_variable = not is_call and not before.rstrip().endswith(".")
            result[match.start() : match.end()] = _spelling(match[0], bound if is_variable else ())
    return "".join(result)


def _spelling(name: str, bound: Collection[str]) -> str:
    lower = name.lower()
    if name in bound:
        return name
    if lower in _SPELLINGS or SERVER_NAME.fullmatch(lower):
        return _SPELLINGS.get(lower, lower)
    return next((variable for variable in bound if variable.lower() == lower), name)
