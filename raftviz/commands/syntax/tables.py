r"""The argument of ``logs``, which alone may be a table of several lines.

In a field of one line, ``\n`` and ``\t`` stand for the table's line breaks and tabs.
"""

from __future__ import annotations

import re

_LOGS = re.compile(r"\s*+:?logs(?:[^\S\n]|(?=\n|\\[nt]|$))", re.IGNORECASE)
_ESCAPES = {"\\": r"\\", "\n": r"\n", "\t": r"\t"}
_CHARACTERS = {escape: character for character, escape in _ESCAPES.items()}
_ESCAPE = re.compile(r"\\[\\nt]")

_ERROR_NAMES = (
    "REF|VALUE|NAME|NUM|NULL|DIV/0|SPILL|CALC|FIELD|BLOCKED|CONNECT|BUSY|UNKNOWN|PYTHON|ERROR"
    "|BEZUG|WERT|ZAHL|VALEUR|NOM|NOMBRE|NUL|VALOR|NULO|NOME|NÚM|RIF|VALORE|VERW|WAARDE|NAAM|GETAL"
)
"""The errors of Excel, LibreOffice and Google Sheets: in English, then in other languages."""
_ERROR_CELL = re.compile(
    rf"""
    (?: \#[¡¿]?(?:{_ERROR_NAMES})[!?]
      | \#(?:N/[ABD]|NV|GETTING_DATA)
    ) (?![^\s,;|"'`\])])
    | (?: \#[^\s\d,;|]{{1,20}}[!?]  # an error in yet another language
        | \#{{3,}}+                   # a number in too narrow a column
      ) (?="?[\t,;|]\s*+"?[0-9])
    | (?<=[0-9][\t,])\#{{3,}}+(?=[\t,]*+$)
    """,
    re.VERBOSE,
)


def error_cell(line: str) -> str | None:
    """Return a spreadsheet's error, such as ``#REF!``, if one would start the line's comment."""
    comment = line.find("#")
    cell = _ERROR_CELL.match(line, comment) if comment >= 0 else None
    return cell[0] if cell else None


def takes_table(text: str) -> bool:
    """Return whether a text starts with the command ``logs``."""
    return _LOGS.match(text) is not None


def folded(text: str) -> str:
    """Return a table as one line."""
    return text.translate(str.maketrans(_ESCAPES))


def table_in(command: str) -> str | None:
    """Return the argument of ``logs`` with its columns intact, if it has several lines.

    One line with an ``error_cell`` is returned too, so that the reader of logs can refuse it.
    """
    name = _LOGS.match(command)
    if name is None:
        return None
    table = command[name.end() :]
    if "\n" not in table:
        table = _ESCAPE.sub(lambda escape: _CHARACTERS[escape[0]], table)
    return table if "\n" in table.rstrip() or error_cell(table) else None
