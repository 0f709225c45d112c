"""Records what the releases offered under the names that are deprecated today.

The list of a release has only what was public in it. ``golden/deprecated.txt`` has the facts of all
releases about each old name, and about what each moved module defines. After a release, or a new
row in the table, rewrite it from the repository's history::

    python -m tests.compatibility.surface_deprecated
"""

import subprocess
import sys
from collections import defaultdict
from pathlib import Path
from tempfile import TemporaryDirectory

from raft.deprecated.rows import Module, Name
from raft.deprecated.table import DEPRECATED
from tests.compatibility import surface
from tests.compatibility.releases import extract_library

HERE = Path(__file__).parent
STORED = HERE / "golden" / "deprecated.txt"
INTERNAL = "raft.testing.sim."
"""The manual declares the simulator's submodules internal."""
COVERS = "covers "
"""The start of a line that names a row for which the releases were examined."""
SHARES = "shares "
"""The start of ``shares A B``: each fact about a member of class B also holds for class A.

So the file lists an inherited member once, and the tests still look for it in every subclass.
"""
MIN_SHARED = 20
"""Fewer equal facts than this are a coincidence, and not inheritance."""


def old_names():
    """Return the deprecated modules and module-level names."""
    names = {row.old for row in DEPRECATED if isinstance(row, Module | Name)}
    return {name for name in names if not name.startswith(INTERNAL)}


def stored():
    """Return the names that the stored list covers, and its facts."""
    lines = set(STORED.read_text(encoding="utf-8").splitlines())
    covered = {line.removeprefix(COVERS) for line in lines if line.startswith(COVERS)}
    return covered, expanded({line for line in lines if not line.startswith(COVERS)})


def _facts_of_members(facts):
    """Map each class to the facts about its members, each as the text before and after its name."""
    members = defaultdict(set)
    for fact in facts:
        owner = fact.split()[1].rpartition(".")[0]
        if f"name {owner}" in facts:
            before, _, after = fact.partition(owner)
            members[owner].add((before, after))
    return members


def _about(owner, members):
    return {before + owner + after for before, after in members}


def abridged(facts):
    """Replace the facts that a class shares with an earlier one by a line that says so."""
    members = _facts_of_members(facts)
    classes = sorted(members, key=lambda name: (len(members[name]), name))
    lines = set(facts)
    for position, name in enumerate(classes):
        models = [other for other in classes[:position] if members[other] <= members[name]]
        model = max(models, key=lambda other: len(members[other]), default=None)
        if model is not None and len(members[model]) >= MIN_SHARED:
            lines -= _about(name, members[model])
            lines.add(f"{SHARES}{name} {model}")
    return lines


def expanded(lines):
    """Undo ``abridged``."""
    models = dict(line.split()[1:] for line in lines if line.startswith(SHARES))
    facts = {line for line in lines if not line.startswith(SHARES)}
    members = _facts_of_members(facts)
    for name in models:
        model = name
        while model := models.get(model):
            facts |= _about(name, members[model])
    return facts


def facts_of(release):
    """Return the facts about the old names, as the code of a release reports them."""
    with TemporaryDirectory() as checkout:
        extract_library(release, checkout)
        command = [sys.executable, HERE / "surface_of_release.py", *old_names()]
        output = subprocess.check_output(command, env={"PYTHONPATH": checkout}, encoding="utf-8")
    return output.splitlines()


def main():
    facts = {fact for release in surface.stored() for fact in facts_of(release)}
    lines = abridged(facts)
    assert expanded(lines) == facts
    lines |= {COVERS + name for name in old_names()}
    STORED.write_text("".join(f"{line}\n" for line in sorted(lines)), encoding="utf-8")
    print(f"{STORED}: {len(lines)} lines")


if __name__ == "__main__":
    main()
