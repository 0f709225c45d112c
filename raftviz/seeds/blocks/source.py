"""Quotes the lines of the user's source that a failure or a warning names."""

from __future__ import annotations

import linecache
import re
from collections.abc import Iterator
from pathlib import Path

from raft.printable import printable
from raft.system import shell
from raftviz.api.options import LabOptions
from raftviz.diagnosis.source_lines import SOURCE_SUFFIX
from raftviz.golab.skeleton import GoLabError, Skeleton
from raftviz.model.events import SourcePlace, Topic
from raftviz.seeds.blocks.layout import COLUMNS

MAX_PLACES = 3
_ASSIGNMENT = re.compile(r"(?P<targets>[^=/]*?)(?: [-+]?= |\+\+|--)")


def quoted_source(about: Topic, options: LabOptions) -> list[str]:
    """Return a row for each of a finding's first places, with its code if that can be read."""
    source = _ProgramSource(options)
    places = about.lines
    fields = set(about.fields)
    assignments = [found for place in places for found in _assignments(place, fields, source)]
    quoted = assignments + [_telling_place(place, source) for place in places]
    rows = []
    for place in list(dict.fromkeys(quoted))[:MAX_PLACES]:
        code = source.code_at(place)
        row = printable(f"  --> {place}  {code}".rstrip())
        rows.append(row if len(row) <= COLUMNS else f"{row[: COLUMNS - 1]}…")
    return rows


def _function_up_to(place: SourcePlace, source: _ProgramSource) -> Iterator[SourcePlace]:
    """Yield the lines of a Go function, from ``place`` up to its signature."""
    if not place.file.endswith(".go") or not source.code_at(place):
        return
    for line in range(place.line, 0, -1):
        earlier = SourcePlace(place.file, line)
        yield earlier
        if source.code_at(earlier).startswith("func "):
            return


def _assignments(place: SourcePlace, fields: set[str], source: _ProgramSource) -> list[SourcePlace]:
    """Return the lines before a place that assign any of ``fields``, the nearest first.

    The harness notices a change only at the next ``Unlock`` or ``persist``.
    """
    found = []
    for earlier in _function_up_to(place, source):
        assignment = _ASSIGNMENT.match(source.code_at(earlier))
        if assignment and fields.intersection(re.findall(r"\.(\w+)", assignment["targets"])):
            found.append(earlier)
    return found


def _telling_place(place: SourcePlace, source: _ProgramSource) -> SourcePlace:
    """Replace a closing brace, where a deferred ``Unlock`` runs, by the function's signature."""
    if source.code_at(place) != "}":
        return place
    return min(_function_up_to(place, source), key=lambda earlier: earlier.line, default=place)


def _source_folder(options: LabOptions) -> Path:
    if not options.is_go_lab:
        return Path()
    folder = Path(options.program_flags[-1])
    try:
        return Skeleton.find(folder).raft
    except (GoLabError, OSError):
        return folder


def _named_sources(options: LabOptions) -> list[Path]:
    """Return the source files that the programs' commands name."""
    words = (word for program in options.own_programs for word in shell.split(program.command))
    return [path for path in map(Path, words) if SOURCE_SUFFIX.fullmatch(path.suffix)]


class _ProgramSource:
    """The source files in the folders that the user has chosen.

    A place comes from a program's output, which must not bring any other file into a report.
    """

    def __init__(self, options: LabOptions) -> None:
        self._folder = _source_folder(options)
        self._roots = [self._folder, *(file.parent for file in _named_sources(options))]

    def code_at(self, place: SourcePlace) -> str:
        """Return the code at a place, or "" if that is not in a readable source file."""
        try:
            file = (self._folder / place.file).resolve()
            if not self._contains(file):
                return ""
        except (OSError, ValueError, RuntimeError):  # an impossible name, or a loop of links
            return ""
        return " ".join(linecache.getline(str(file), place.line).split())

    def _contains(self, file: Path) -> bool:
        is_inside = any(file.is_relative_to(root.resolve()) for root in self._roots)
        is_source = SOURCE_SUFFIX.fullmatch(file.suffix) is not None
        return is_inside and is_source and file.is_file()  # reading a pipe might never end
