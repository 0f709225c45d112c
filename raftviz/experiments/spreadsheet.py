"""Reads and extends a CSV file in the form in which a spreadsheet or an editor saved it."""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import islice
from pathlib import Path

from raft.decoding import encoding_of, mark_of
from raft.printable import printable
from raftviz.environment.text_file import TextError, text_of

MAX_LINES = 1_500_000
MAX_ROW = 65_536
"""The maximum length of a row, in characters."""
HEADER_WITHIN = 50
"""How many leading rows are searched for the header, which a title or comments may precede."""
DELIMITERS = ",;\t|"

_ANSI_BYTE = re.compile(r"[\udc80-\udcff]")
"""A byte that is not UTF-8, as the error handler ``surrogateescape`` keeps it."""
_LINE = re.compile(rf"[^\r\n]{{1,{MAX_ROW + 1}}}(?:\r\n|[\r\n])?|\r\n|[\r\n]")
_FORMULA_START = re.compile(rf'(?:^|(?<=[{DELIMITERS}]))(?=[\s"]*[-=+@＝＋－＠])')
_GROUPING = r"\s'’\udca0\udc92"
"""The thousands separators besides point and comma. The last two are their bytes in "ANSI"."""
_NUMBERS = {
    mark: re.compile(
        rf"[+-]?(\d*|[1-9]\d{{0,2}}([{group}{_GROUPING}]\d{{3}})+)([{mark}]\d*)?(e[+-]?\d+)?|inf",
        re.IGNORECASE,
    )
    for mark, group in (".,", ",.")
}


class CsvError(Exception):
    """Raised if a CSV file cannot be used. The message names the line, the cause and the remedy."""

    def __init__(self, line: int, problem: str) -> None:
        super().__init__(f"line {line}: {problem}")


class Sheet:
    """The rows of a CSV file, and the conventions that new rows must follow."""

    def __init__(
        self,
        raw: bytes,
        limit: int,
        columns: Sequence[str],
        comment: str = "",
        *,
        allows_ansi: bool = False,
    ) -> None:
        """Decode a file of at most ``limit`` bytes and find its header. Raises CsvError.

        The header has ``columns`` in any order and case, possibly among others. Lines that
        start with ``comment`` are skipped. With ``allows_ansi``, a file without a byte-order mark
        may be in a code page, as Excel saves it. Its other bytes than ASCII are kept, but not read.
        """
        keeps_bytes = allows_ansi and not mark_of(raw)
        try:
            self._text = text_of(raw, limit, "surrogateescape" if keeps_bytes else "strict")
        except TextError as error:
            raise CsvError(error.line, str(error)) from None
        self._encoding = encoding_of(raw)
        self.is_ansi = _ANSI_BYTE.search(self._text) is not None
        """Whether the file is in a code page, which it does not name."""
        if self._text.count("\n") + self._text.count("\r") > MAX_LINES:
            raise CsvError(MAX_LINES + 1, f"the file has more than {MAX_LINES:,} lines; split it")
        endings = (end for end in ("\r\n", "\n", "\r") if end.encode(self._encoding) in raw)
        self._newline = next(endings, "\r\n")
        self._columns = list(columns)
        self._comment = comment
        self._header = self._columns
        self.header_line = 0
        """The line number of the CSV header row, or 0 if the file has no header.

        Without a header, the columns are assumed to be in the order that the caller listed.
        """
        self._delimiter = self._find_header() or self._guess_delimiter()
        self._marks = self._decimal_marks()

    @classmethod
    def read(
        cls,
        file: Path,
        limit: int,
        columns: Sequence[str],
        comment: str = "",
        *,
        allows_ansi: bool = False,
    ) -> Sheet:
        """Read a file. Raises OSError and CsvError."""
        with file.open("rb") as stream:
            return cls(stream.read(limit + 1), limit, columns, comment, allows_ansi=allows_ansi)

    @property
    def is_blank(self) -> bool:
        """Whether the file has nothing but white space."""
        return not self._text or self._text.isspace()

    def _find_header(self) -> str | None:
        """Find and record the header row. Return its delimiter, or None if there is no header."""
        for delimiter in DELIMITERS:
            with suppress(CsvError):
                for line, cells in islice(self._parse(delimiter), HEADER_WITHIN):
                    if set(self._columns) <= set(names := [cell.lower() for cell in cells]):
                        self.header_line, self._header = line, names
                        return delimiter
        return None

    def _guess_delimiter(self) -> str:
        for delimiter in reversed(DELIMITERS):  # a comma may also be a decimal mark
            with suppress(CsvError):
                if len(next(self._parse(delimiter), (0, []))[1]) >= len(self._columns):
                    return delimiter
        return ","

    def _parse(self, delimiter: str) -> Iterator[tuple[int, list[str]]]:
        """Yield the first line number and the cells of each row that is not blank."""
        first, length = 1, 0

        def lines() -> Iterator[str]:
            nonlocal length
            for line in _LINE.finditer(self._text):
                length += line.end() - line.start()
                if length > MAX_ROW:
                    raise CsvError(first, f"a row is longer than {MAX_ROW:,} characters")
                yield "" if self._comment and line[0].startswith(self._comment) else line[0]

        reader = csv.reader(lines(), delimiter=delimiter, skipinitialspace=True, strict=True)
        try:
            for row in reader:
                if any(row) and any(cells := [cell.strip() for cell in row]):
                    yield first, cells
                first, length = reader.line_num + 1, 0
        except csv.Error as error:
            raise CsvError(first, f"not CSV ({error}); correct or remove the line") from None

    def rows(self) -> Iterator[tuple[int, list[str]]]:
        """Yield the line number and the cells of ``columns`` of each row. Raises CsvError."""
        indexes = [self._header.index(name) for name in self._columns]
        for line, cells in self._parse(self._delimiter):
            row = [cells[index] if index < len(cells) else "" for index in indexes]
            if line > self.header_line and [cell.lower() for cell in row] != self._columns:
                yield line, row

    def unread(self) -> Iterator[str]:
        """Yield a remark on each column that ``rows`` leaves out, and each row above the header."""
        read = {self._header.index(name) for name in self._columns}
        remarked: set[int] = set()
        for line, cells in self._parse(self._delimiter):
            filled = {index for index, cell in enumerate(cells) if cell}
            if self._comment and cells[0].startswith(self._comment):
                continue
            if line < self.header_line and len(filled) > 1:  # a single cell is a title
                yield f"line {line} is ignored, as it is above the header"
            elif line >= self.header_line:
                for index in sorted(filled - read - remarked):
                    remarked.add(index)
                    cell = printable(cells[index], 40)
                    yield f"column {index + 1} is ignored (`{cell}` in line {line})"

    def _decimal_marks(self) -> str:
        """Return the file's decimal mark, ``.`` or ``,``, or both if the file is ambiguous."""
        with suppress(CsvError):
            for _, row in islice(self.rows(), 1000):
                for cell in row[1:]:  # the first column is a name
                    marks = [mark for mark in ".," if _number(cell, mark) is not None]
                    if len(marks) == 1 and marks[0] in cell:
                        return marks[0]
        return "." if self._delimiter == "," else ".,"

    def number(self, cell: str) -> float:
        """Parse a number with a decimal point or comma. Raises ValueError with the cause."""
        values = {mark: value for mark in ".," if (value := _number(cell, mark)) is not None}
        if len(set(values.values())) > 1:
            if len(self._marks) > 1:
                raise ValueError(f"{cell} may have a decimal mark or a thousands separator")
            return values[self._marks]
        if not values:
            raise ValueError(f"`{printable(cell, 40)}` is not a number")
        return values.popitem()[1]

    def format_number(self, digits: str) -> str:
        """Replace the decimal point in ``digits`` with the decimal mark that the file uses."""
        return digits.replace(".", self._marks[-1])

    def format_name(self, name: str) -> str:
        """Escape what the file cannot hold: in an unknown code page, only ASCII is safe."""
        return name.encode("ascii", "backslashreplace").decode() if self.is_ansi else name

    def encode(self, rows: Iterable[Sequence[str]]) -> bytes:
        """Return rows of ``columns`` with the file's column order, delimiter and encoding."""
        text = io.StringIO()
        writer = csv.writer(text, delimiter=self._delimiter, lineterminator=self._newline)
        for row in rows:
            cells = dict(zip(self._columns, row, strict=True))
            writer.writerow(cells.pop(name, "") for name in self._header)
        return text.getvalue().encode(self._encoding, errors="surrogateescape")

    def missing_newline(self) -> bytes:
        """Return the newline to write before appending rows, or nothing if the file ends in one."""
        is_complete = not self._text or self._text.endswith(("\n", "\r"))
        return b"" if is_complete else self._newline.encode(self._encoding)


def quote_formula(text: str) -> str:
    """Put an apostrophe wherever a spreadsheet would see the start of a formula.

    That includes the middle of a text: a spreadsheet splits at the delimiter of its locale, and
    then does not honour the quotation marks of a file with another delimiter.
    """
    return _FORMULA_START.sub("'", text)


def _number(cell: str, mark: str) -> float | None:
    """Parse a cell as a number with the decimal mark ``mark``. Return None if it is not one."""
    if _NUMBERS[mark].fullmatch(cell):
        with suppress(ValueError):
            return float(re.sub(rf"[^\w{mark}+-]", "", cell).replace(mark, "."))
    return None
