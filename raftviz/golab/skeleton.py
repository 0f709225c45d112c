"""Finds the course's packages around a student's Raft, in MIT's skeletons and Princeton's."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

from raftviz.golab.sources import declarations_of, declaring, go_files, needed_by, read, source_of

_MAKE = re.compile(r"^func Make\(", re.MULTILINE)
_MAKE_PERSISTER = re.compile(r"^func MakePersister\(", re.MULTILINE)
_MODULE = re.compile(r'^module\s+"?([^\s"]+)', re.MULTILINE)
_LABRPC_IMPORT = re.compile(r'^[\w \t(.]*"((?:[^\s"]+/)?labrpc)"', re.MULTILINE)
"""A line that imports labrpc, and is no comment. The group is the import path."""
_RELATIVE_LABRPC = "../labrpc"
_USUAL_FOLDERS = (".", "src/raft1", "src/raft", "raft1", "raft")

_START = r"Start\((?:\w+ )?(?:any|interface\{\})\)"
_SNAPSHOT = r"Snapshot\(\w+ int, \w+ \[\]byte\)"
_STUB_BODY = (
    r"[^{]*\{"
    r"(?:\s*(?:defer )?[\w.]+\.(?:Lock|Unlock)\(\))*"
    r"\s*(?:\}|return\s*\}|panic\(|log\.(?:Panic|Fatal)\w*\()"
)
"""The rest of a method that, apart from locking, does nothing or always panics."""


class GoLabError(Exception):
    """The error raised when a lab cannot be built. The message is for the student."""


@dataclass(frozen=True, slots=True)
class Skeleton:
    """A student's tree. ``raft`` is the folder of the package, and its parent is ``src``."""

    raft: Path
    go_mod: Path | None = None
    """The module's file, unless the imports are relative, as in 2020, or rely on GOPATH."""
    gopath: Path | None = None
    """The folder above ``src``, if imports such as ``"labrpc"`` need it in GOPATH."""

    @classmethod
    def find(cls, folder: Path) -> Skeleton:
        """Find the Raft in or below a folder. Raises GoLabError and OSError."""
        for raft in ((folder / usual).resolve() for usual in _USUAL_FOLDERS):
            if _MAKE.search(source_of(raft)):
                break
        else:
            raise GoLabError(
                f"{folder} has no Go file with `func Make`; expected the folder of raft.go, "
                "such as 6.5840/src/raft1"
            )
        if not go_files(raft.parent / "labrpc"):
            raise GoLabError(f"expected the course's package labrpc in {raft.parent}")
        return cls._by_imports(raft)

    @classmethod
    def _by_imports(cls, raft: Path) -> Skeleton:
        """Return the skeleton in which Go finds labrpc by the path that the Raft imports."""
        labrpc = raft.parent / "labrpc"
        above = (parent / "go.mod" for parent in raft.parents)
        in_module = cls(raft, next((file for file in above if file.is_file()), None))
        found = _LABRPC_IMPORT.search(source_of(raft))
        if found is None or found[1] == in_module.import_path(labrpc):
            return in_module
        imported = found[1]
        if imported == _RELATIVE_LABRPC:
            return cls(raft)
        for root in raft.parents:
            if root / "src" / imported == labrpc:
                return cls(raft, gopath=root)
        if in_module.go_mod:
            return in_module  # it may replace that path, or else Go explains what is wrong
        module, _, _ = imported.rpartition("/")
        remedy = f"run `go mod init {module}` there" if module else "rename that folder to src"
        raise GoLabError(
            f'{raft} imports "{imported}", which Go cannot find in {raft.parent}: {remedy}'
        )

    @property
    def source(self) -> Path:
        return self.raft.parent

    @property
    def tester(self) -> Path | None:
        """The package that has had the Persister and the annotations since 2025."""
        folder = self.source / "tester1"
        is_separate = folder.is_dir() and not _MAKE_PERSISTER.search(source_of(self.raft))
        return folder if is_separate else None

    def import_path(self, folder: Path) -> str:
        """Return the path by which a package in a subfolder of ``raft`` imports a package."""
        if self.go_mod and (module := _MODULE.search(read(self.go_mod))):
            return f"{module[1]}/{folder.relative_to(self.go_mod.parent).as_posix()}"
        if self.gopath:
            return folder.relative_to(self.gopath / "src").as_posix()
        return f"../../{folder.name}"

    @property
    def labgob(self) -> Path | None:
        """The folder of MIT's labgob, if the skeleton has it."""
        folder = self.source / "labgob"
        return folder if go_files(folder) else None

    @property
    def gob_import_path(self) -> str:
        """The package that encodes RPCs: MIT's labgob, or Go's own in COS 418, which has none."""
        return self.import_path(self.labgob) if self.labgob else "encoding/gob"

    @property
    def asks_to_install(self) -> bool:
        """Whether the tester before 2025, the type ``config``, calls CondInstallSnapshot."""
        tester = declaring("config", declarations_of(self.raft, with_tests=True))
        return any(".CondInstallSnapshot(" in found.code for found in tester)

    @property
    def rejects_repeats(self) -> bool:
        """Whether the tester of snapshots rejects a repeated index, as it has since 2022."""
        return bool(self.tester) or "ingestSnap" in source_of(self.raft, with_tests=True)

    @property
    def is_start_stub(self) -> bool:
        """Whether part B is not begun, and ``Start`` panics to say so."""
        return self._has_stub(_START)

    @property
    def is_snapshot_stub(self) -> bool:
        """Whether part D is not begun: ``Snapshot`` is empty, or panics to say so."""
        return self._has_stub(_SNAPSHOT)

    def _has_stub(self, signature: str) -> bool:
        """Return whether the Raft has methods with a signature, and all are stubs."""
        head = rf"\s*func \([^)]*\) {signature}"
        package = declarations_of(self.raft)
        raft = needed_by(declaring("Make", package), package)  # the tester has such methods too
        methods = [found.code for found in raft if re.match(head, found.code)]
        return bool(methods) and all(re.match(head + _STUB_BODY, code) for code in methods)
