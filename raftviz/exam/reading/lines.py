"""Finds the lines of a text that have content, and removes their markup."""

from __future__ import annotations

import re
from typing import NamedTuple

from raft.printable import printable
from raftviz.commands.syntax.tables import error_cell
from raftviz.exam.logs import LogsError
from raftviz.model.text.typography import normalize

_MAX_QUOTED = 40
_PLAIN = str.maketrans(
    {
        **dict.fromkeys("│┃║", "|"),
        "…": "...",
        "⋯": "...",
        **dict.fromkeys("✓✔✗✘", " "),
        '"': "",
        "\N{PRIME}": "'",
        "`": "",
    }
)
_MARKUP = re.compile(r"</?(?:font|span|b|i|em|strong|code)\b[^<>]*+>|\*\*")
_SLASH_COMMENT = re.compile(r"(?<!\S)//\s*+[^\W\d].*")
_COMMENT = re.compile(rf"#.*|{_SLASH_COMMENT.pattern}")
_COMMENT_MARK = re.compile(r"^\s*+(?:#++|//)")
_FENCE = re.compile(r"\s*+(?:```\w*+|sep=.|[\[{]|[\]}],?)\s*")
"""A line that opens or closes a block of code or a list, or names a CSV file's delimiter."""
_RULE = re.compile(r"(?=.*?(?:--|==|\|-\|-\||[─━═]))[-=+|:\s\u2500-\u257f]+")
_BULLET = re.compile(r"\s*+(?:[-*+•>]|[0-9]{1,2}[.)]) ++(?=[^|;/,\s-]|-\s*$)")


class SourceLine(NamedTuple):
    """A line of the text, or the part of a line that holds one log."""

    where: str
    """Its name in an error message, such as ``line 3`` or ``log 2``."""
    text: str

    def error(self, cause: str, remedy: str) -> LogsError:
        """Return the error that says what is wrong here, and how to write it."""
        return LogsError(f"{self.where}: {cause}; {remedy}")


def quoted(text: str) -> str:
    """Return a piece of the input as a message shows it."""
    return f"'{printable(' '.join(text.split()), _MAX_QUOTED)}'"


def blanked(match: re.Match[str]) -> str:
    """Return as many spaces as a match is long, so that the text after it keeps its columns."""
    return " " * len(match[0])


def content_lines(text: str) -> list[SourceLine]:
    """Return the lines without comments, markup, bullets and the borders of a table."""
    lines = [_MARKUP.sub("", normalize(line)) for line in text.splitlines()]
    refuse_error_cells(lines)
    if all(_COMMENT_MARK.match(line) for line in lines if line.strip()):
        # The logs were copied from a comment in a program.
        lines = [_COMMENT_MARK.sub(blanked, line) for line in lines]
        refuse_error_cells(lines)
    found = []
    for number, line in enumerate(lines, 1):
        content = _COMMENT.sub("", line).translate(_PLAIN)
        is_empty_row = "\t" in line and line.isspace()  # of a spreadsheet
        is_border = _FENCE.fullmatch(line) or _RULE.fullmatch(content)
        if is_empty_row or (content.strip() and not is_border):
            found.append(SourceLine(f"line {number}", content))
    return _without_bullets(found)


def refuse_error_cells(lines: list[str]) -> None:
    """Raise LogsError for a cell such as ``#REF!``, which would turn its row into a comment."""
    for number, line in enumerate(lines, 1):
        before_slashes = _SLASH_COMMENT.sub("", line)
        if cell := error_cell(before_slashes):
            raise SourceLine(f"line {number}", line).error(
                f"expected a term, but found the spreadsheet error {quoted(cell)}",
                "correct that cell, or start a comment with '# '",
            )


def _without_bullets(lines: list[SourceLine]) -> list[SourceLine]:
    """Remove the marks of a list. A dash before a term of a lone row is a hole, and stays."""
    is_list = len(lines) > 1 and all(_BULLET.match(line.text) for line in lines)
    plain = []
    for line in lines:
        text = line.text
        if bullet := _BULLET.match(text):
            item = text[bullet.end() :]
            if is_list or item[0].isalpha() or item[0] == "(":
                text = blanked(bullet) + item
        plain.append(line._replace(text=text))
    return plain
