"""The CSV file that stores each trial when it ends, so that an experiment can be resumed.

The file is only ever appended to. The column ``commands`` holds the simulation version and a
checksum of the trial's commands, as in ``sim1-a44d66e0``; older files hold the checksum alone.
"""

from __future__ import annotations

import math
import re
import zlib
from contextlib import suppress
from decimal import Decimal
from pathlib import Path

from raftviz.environment.text_file import MIB
from raftviz.experiments.series import Series, number_text
from raftviz.experiments.spreadsheet import CsvError, Sheet, quote_formula
from raftviz.experiments.trials import Key, Results, Trial, TrialJob
from raftviz.model.simulation import SIMULATION_VERSION, UNSTATED_VERSION, simulation_of

COLUMNS = ("line", "x", "trial", "value", "commands")
MAX_BYTES = 64 * MIB
"""The maximum size of a CSV results file, in bytes. It is enough for a million trials."""
MAX_VALUE = 1e15

_COMMANDS = re.compile(r"'?(?:sim(?P<simulation>[0-9]{1,9})-)?(?P<checksum>[0-9a-f]{8})")
_NUMERIC_CHECKSUM = re.compile(r"[0-9]+(e[0-9]+)?")
_CONVERTED_CHECKSUM = re.compile(r"[0-9]{1,400}([.,][0-9]{1,30})?(e\+?[0-9]{1,7})?")
_REGROUPED = re.compile(r"[0-9]{1,3}(\.[0-9]{3}){2,}")


class ResultsFile:
    """An experiment's CSV file, which stores finished trials so that a later run can resume."""

    def __init__(self, file: Path, job: TrialJob) -> None:
        """Read the file, or create it. Raises OSError, and CsvError without changing the file."""
        self.file = file
        self._in_process = job.in_process
        self._counts = job.experiment.counts
        self._series = {series.name: series for series in job.experiment.series}
        self._lines: dict[str, list[Series]] = {}
        for series in job.experiment.series:
            self._lines.setdefault(_plain_name(series.line), []).append(series)
        self._matched: dict[tuple[str, str], Series] = {}
        """A cache of the series (group of trials) to which a CSV row was last found to belong.

        The key is the row's cells in the columns ``line`` and ``x``.
        """
        self._ansi_names: dict[str, str] = {}
        """How a file in a code page spells each curve's name, so that new rows can repeat it."""
        self._stored = 0
        self.known: dict[Key, float] = {}
        self.discarded = 0
        """The number of rows that were measured with ``Series.literal``, and so do not count."""
        self.versions: set[int] = set()
        """The simulation versions that produced the trials loaded from the file."""

        if file.is_file():
            # A checksum identifies each row, so its name need not be readable.
            self._sheet = Sheet.read(file, MAX_BYTES, COLUMNS, allows_ansi=True)
        else:
            self._sheet = Sheet(b"", MAX_BYTES, COLUMNS)
        self._pending = self._sheet.missing_newline()
        if self._sheet.is_blank:
            self._append([list(COLUMNS)])
        elif not self._sheet.header_line:
            raise CsvError(1, f"the columns are not {', '.join(COLUMNS)}; name another file")
        for line, row in self._sheet.rows():
            self._read_row(line, *row)

    @property
    def simulation(self) -> int:
        """The simulation version for further trials: that of the stored ones, if there are any."""
        return simulation_of(max(self.versions, default=SIMULATION_VERSION)).version

    def _read_row(self, line: int, name: str, x: str, trial: str, value: str, stamp: str) -> None:
        """Add a row's trial to ``known``. ``stamp`` is its cell ``commands``. Raises CsvError."""
        stamp = stamp.lower()
        parsed = _COMMANDS.fullmatch(stamp)
        if not parsed and _plain_name(name) not in self._lines and not (trial and stamp):
            return  # the user's own note or total
        try:
            number = self._trial_number(trial)
            measured = self._value(value)
            if not parsed and not _CONVERTED_CHECKSUM.fullmatch(stamp):
                raise ValueError("the column commands has no checksum")
        except ValueError as error:
            raise CsvError(line, f"{error}; correct or remove the line") from None
        series = self._find_series(name, x, number, parsed["checksum"] if parsed else stamp)
        if series is not None and series is not self._series[series.name]:
            self.discarded += 1
            return
        if series is None and parsed:
            raise CsvError(line, "the trial was measured in another way; name another file")
        if series is None:
            raise CsvError(line, "the checksum does not match this experiment; remove the line")
        self.known[series.name, number] = measured
        if self._sheet.is_ansi and not name.isascii():
            self._ansi_names.setdefault(series.line, name)
        simulation = parsed["simulation"] if parsed else None
        self.versions.add(int(simulation) if simulation else UNSTATED_VERSION)

    def _trial_number(self, cell: str) -> int:
        number = self._sheet.number(cell)
        if not (1 <= number < MAX_VALUE and number.is_integer()):
            raise ValueError(f"the trial is {number:g}, not a whole number from 1")
        return int(number)

    def _value(self, cell: str) -> float:
        if _REGROUPED.fullmatch(cell):
            # Where the point separates thousands, a spreadsheet turns 174.779665 into 174.779.665.
            value = float(cell.replace(".", "")) / 1e6
        else:
            value = round(self._sheet.number(cell), 6)
        is_possible = value in (0, 1) if self._counts else 0 <= value < MAX_VALUE
        if not is_possible and value != math.inf:
            raise ValueError(
                f"the value is {value:g}, not {'0 or 1' if self._counts else 'a time'}"
            )
        return value

    def _find_series(self, name: str, x: str, number: int, checksum: str) -> Series | None:
        """Return the series, or its ``literal`` form, whose trial has this checksum.

        The name and x only narrow the search, because a spreadsheet may have converted them:
        ``1-2`` and ``1.5`` to dates, ``=1+1`` to 2, letters outside its code page to ``?``.
        """
        last = self._matched.get((name, x))
        if last is not None and _is_checksum(checksum, self._checksum(last, number)):
            return last
        candidates = self._lines.get(_plain_name(name)) or list(self._series.values())
        candidates = [*candidates, *(series.literal for series in candidates if series.literal)]
        with suppress(ValueError):
            stated = self._sheet.number(x)
            candidates = sorted(candidates, key=lambda series: abs((series.x or 0) - stated))
        for series in candidates:
            if _is_checksum(checksum, self._checksum(series, number)):
                self._matched[name, x] = series
                return series
        return None

    def _checksum(self, series: Series, number: int) -> str:
        """Return the CRC-32 of a trial's commands, which changes if the experiment is edited."""
        commands = "\n".join((*series.script(number), str(self._in_process)))
        return f"{zlib.crc32(commands.encode()):08x}"

    def add(self, results: Results) -> None:
        """Append the trials in ``results`` that the file does not have yet. Raises OSError."""
        new, self._stored = results.trials[self._stored :], len(results.trials)
        if rows := [
            self._row(trial) for trial in new if (trial.series, trial.number) not in self.known
        ]:
            self._append(rows)

    def _row(self, trial: Trial) -> list[str]:
        series = self._series[trial.series]
        name = self._ansi_names.get(series.line) or self._sheet.format_name(series.line)
        return [
            quote_formula(name),
            "" if series.x is None else self._sheet.format_number(number_text(series.x)),
            str(trial.number),
            self._sheet.format_number(f"{trial.value:.6f}"),
            f"sim{self.simulation}-{self._checksum(series, trial.number)}",
        ]

    def _append(self, rows: list[list[str]]) -> None:
        with self.file.open("ab") as stream:
            stream.write(self._pending + self._sheet.encode(rows))
        self._pending = b""


def _plain_name(name: str) -> str:
    """Strip white space, and the apostrophes that ``quote_formula`` adds, from a curve's name."""
    return name.replace("'", "").strip()


def _is_checksum(cell: str, checksum: str) -> bool:
    """Return whether a cell is the checksum, or the number that a spreadsheet made of it.

    ``01234567`` becomes ``1234567``, and ``12345e67`` becomes ``1.23E+71``.
    """
    if cell == checksum:
        return True
    if not (_NUMERIC_CHECKSUM.fullmatch(checksum) and _CONVERTED_CHECKSUM.fullmatch(cell)):
        return False
    if not _COMMANDS.fullmatch(cell) and math.isfinite(exact := float(checksum)):
        shown = Decimal(cell.replace(",", "."))
        digits = max(len(shown.as_tuple().digits), 2)
        return math.isclose(float(shown), exact, rel_tol=max(10.0 ** (1 - digits), 1e-14))
    return float(cell.replace(",", ".")) == float(checksum) < math.inf
