"""What each format of lessons adds, and the refusal of that in an earlier one."""

from __future__ import annotations

from raftviz.lesson.lesson import FORMAT
from raftviz.lesson.table import Table

MAX_FORMAT = 999_999
STRICT_FORMAT = 2
"""The first format in which a goal counts only after the moves that its task names."""
FORMAT_WITH_MARKS = 7
"""The first format in which a step chooses the marks on its logs."""
FORMAT_WITH_COPIES = 8
"""The first format that can hold the students' copy of a lesson."""
FORMAT_WITH_FIGURE_MARKS = 9
"""The first format in which a step's marks also choose what its slides show."""
FORMAT_WITH_PASSAGES = 9
"""The first format in which tags enclose the passages that are only for the explorer."""
FORMAT_WITH_TEXT_STEPS = 9
"""The first format in which a step can be only text."""
FORMAT_WITH_SEQUENCES = 10
"""The first format with the mark ``sequence``."""
FORMAT_WITH_VIOLATIONS = 10
"""The first format whose conditions have the variable ``violations``."""
_ADDED_IN_FORMAT: dict[str, dict[int, tuple[str, ...]]] = {
    "copy": {FORMAT_WITH_COPIES: ("original_format",)},
    "lesson": {2: ("summary", "reading"), 4: ("hide",), 9: ("language",)},
    "step": {
        2: ("id", "subject", "moves", "allow", "holds", "premise", "conceal"),
        4: ("reveal", "par", "revision", "play"),
        FORMAT_WITH_MARKS: ("marks", "goal_caption"),
    },
    "question": {2: ("quiz",), 4: ("numbers", "shuffle"), 6: ("verdict", "captions")},
}


def read_format(front: Table) -> int:
    """Return the format that gives the keys their meaning: in a students' copy, the original's."""
    version = front.number("format", 1, 1, MAX_FORMAT)
    if version > FORMAT:
        right = f"this release reads formats up to {FORMAT}, so upgrade raftviz"
        raise front.error("format", f"{version} is a newer lesson format", right)
    refuse_newer_keys(front, "copy", version)
    return front.number("original_format", version, 1, version)


def refuse_newer_keys(table: Table, part: str, version: int) -> None:
    for added_in, keys in _ADDED_IN_FORMAT[part].items():
        for key in keys:
            if version < added_in and table.has(key):
                right = f"write format = {added_in} in the front matter"
                raise table.error(key, f"needs lesson format {added_in}", right)
