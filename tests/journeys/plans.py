"""Reads the teaching plans in the manual."""

import re
from pathlib import Path

PAGE = Path(__file__).parents[2] / "docs" / "teaching.md"
FORMER_DEMO = Path(__file__).with_name("former_demo.md")


def read_plan(heading, page=PAGE):
    """Return a plan's command line, and the keys and the cues of each row."""
    section = page.read_text().partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    (command,) = re.findall(r"^```sh\n(.*)\n```", section, flags=re.M)
    rows = re.findall(r"^\| \d+ \|(.*?)\| (`.*?`) \|", section, flags=re.M)
    assert len(rows) == section.count("\n| ") - 2
    return command, [(_keys_in(keys), re.findall("`(.*?)`", cues)) for keys, cues in rows]


def _keys_in(cell):
    """Return the keys of a cell, with `PgDn×2` as two."""
    keys = []
    for written in re.findall("`(.*?)`", cell):
        key, _, times = written.partition("×")
        keys += [key] * int(times or 1)
    return keys
