"""Lists the names that a moved module forwards: those of the releases, if its new home has them.

After a new ``Module`` row, this adds its list to ``raft/deprecated/forwarded.json``::

    python -m tests.compatibility.forwarded_names
"""

import json
import subprocess
import sys
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory

from raft.deprecated.rows import Module
from raft.deprecated.table import DEPRECATED
from tests.compatibility import surface
from tests.compatibility.releases import extract_library
from tests.support.paths import ROOT

STORED = ROOT / "raft" / "deprecated" / "forwarded.json"
SCRIPT = Path(__file__).with_name("names_of_release.py")


def released_names(modules):
    """Return the names that each of these modules had in any release."""
    names = {module: set() for module in modules}
    for release in surface.stored():
        with TemporaryDirectory() as checkout:
            extract_library(release, checkout)
            command = [sys.executable, SCRIPT, *modules]
            output = subprocess.check_output(command, env={"PYTHONPATH": checkout}, text=True)
        for module, name in map(str.split, output.splitlines()):
            names[module].add(name)
    return names


def main():
    lists = json.loads(STORED.read_text(encoding="utf-8"))
    unlisted = [row for row in DEPRECATED if isinstance(row, Module) and row.old not in lists]
    released = released_names([row.old for row in unlisted])
    for row in unlisted:
        home = import_module(row.kept_in or row.new)
        lists[row.old] = sorted(name for name in released[row.old] if hasattr(home, name))
    STORED.write_text(json.dumps(lists, indent=1, sort_keys=True) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
