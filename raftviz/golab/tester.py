"""Leaves the tester of 2025 and later out of a build: it needs other modules, sockets and signals.

Its code is recognised by what it refers to, so a student's code may share its files or their names.
"""

from __future__ import annotations

import re
from pathlib import Path

from raftviz.golab.skeleton import GoLabError, Skeleton
from raftviz.golab.sources import (
    Declaration,
    declarations_of,
    declaring,
    go_files,
    members_used,
    needed_by,
    reduced_to,
    source_of,
)

_ANNOTATION = re.compile(r"^func ((?:Get|Post)?Annotat\w*)\(", re.MULTILINE)
_ANNOTATION_CONSTANT = re.compile(r"^\s+((?:COLOR|TAG)_\w+)\b[^=\n]*= *\"", re.MULTILINE)


def idle_annotations(tester: Path) -> dict[str, str]:
    """Return, for each of the tester's annotation functions and constants, one without effect."""
    source = source_of(tester)
    functions = {
        name: f"func {name}(...interface{{}}) int64 {{ return 0 }}"
        for name in _ANNOTATION.findall(source)
    }
    constants = {name: f'const {name} = ""' for name in _ANNOTATION_CONSTANT.findall(source)}
    return functions | constants


def without_tester(skeleton: Skeleton, tester: Path) -> dict[Path, str | None]:
    """Return the new text of each file with code of the tester, or None if nothing else is in it.

    The Persister remains. Raises GoLabError if the Raft needs more.
    """
    package = declarations_of(tester)
    persister = needed_by(declaring("MakePersister", package), package)
    remaining = {*idle_annotations(tester), *_names_in(persister)}
    texts = {file: reduced_to(persister, file) for file in go_files(tester)}

    raft = declarations_of(skeleton.raft)
    used = members_used(raft, skeleton.import_path(tester))
    lacking = {user: members - remaining for user, members in used.items()}
    files = _files_that_depend_on({user.file for user in raft if lacking[user]}, raft)
    elsewhere = [declaration for declaration in raft if declaration.file not in files]
    initializers = [found for found in declaring("init", raft) if not lacking[found]]
    kept = needed_by([*declaring("Make", raft), *initializers, *elsewhere], raft)
    _refuse_if_needed({user: lacking[user] for user in raft if user in kept}, package)
    return texts | {file: reduced_to(kept, file) for file in sorted(files)}


def _refuse_if_needed(lacking: dict[Declaration, set[str]], tester: list[Declaration]) -> None:
    """Raise GoLabError if a declaration that must be built uses a part that is left out."""
    tester_names = _names_in(set(tester))
    for user, members in lacking.items():
        if left_out := members & tester_names:
            raise GoLabError(
                f"raftviz cannot build this lab: {user.file} uses tester.{min(left_out)}, "
                "but raftviz has only the tester's Persister and annotations"
            )


def _names_in(declarations: set[Declaration]) -> set[str]:
    return {name for declaration in declarations for name in declaration.names}


def _files_that_depend_on(files: set[Path], package: list[Declaration]) -> set[Path]:
    """Return some files, and all others that refer to their declarations, transitively."""
    while True:
        names = _names_in({declaration for declaration in package if declaration.file in files})
        users = {declaration.file for declaration in package if declaration.mentions & names}
        if users <= files:
            return files
        files = files | users
