"""Finds the course's packages around a student's Raft, in the skeletons of 2020 to 2026."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

_MAKE = re.compile(r"^func Make\(", re.MULTILINE)
_MODULE = re.compile(r'^module\s+"?([^\s"]+)', re.MULTILINE)
_USUAL_FOLDERS = (".", "src/raft1", "src/raft", "raft1", "raft")


class GoLabError(Exception):
    """The error raised when a lab cannot be built. The message is for the student."""


@dataclass(frozen=True, slots=True)
class Skeleton:
    """A student's tree. ``raft`` is the folder of the package, and its parent is ``src``."""

    raft: Path
    go_mod: Path | None
    """The skeleton of 2020 has none, and uses relative imports."""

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
        for package in ("labrpc", "labgob"):
            if not (raft.parent / package / f"{package}.go").is_file():
                raise GoLabError(f"expected the course's package {package} in {raft.parent}")
        above = (parent / "go.mod" for parent in raft.parents)
        go_mod = next((file for file in above if file.is_file()), None)
        return cls(raft, None if '"../labrpc"' in source_of(raft) else go_mod)

    @property
    def source(self) -> Path:
        return self.raft.parent

    @property
    def tester(self) -> Path | None:
        """The package that has had the Persister and the annotations since 2025."""
        is_separate = not (self.raft / "persister.go").exists()
        return self.source / "tester1" if is_separate else None

    def import_path(self, folder: Path) -> str:
        """Return the path by which a package in a subfolder of ``raft`` imports a package."""
        if self.go_mod and (module := _MODULE.search(read(self.go_mod))):
            return f"{module[1]}/{folder.relative_to(self.go_mod.parent).as_posix()}"
        return f"../../{folder.name}"

    def tester_mentions(self, identifier: str) -> bool:
        """Return whether the tester of a skeleton before 2025 uses an identifier."""
        config = self.raft / "config.go"
        return config.is_file() and identifier in read(config)


def read(file: Path) -> str:
    """Return a source file's text, such that writing it again keeps every byte."""
    return file.read_text("utf-8", "surrogateescape")


def source_of(package: Path) -> str:
    """Return the text of all Go files in a folder."""
    return "\n".join(read(file) for file in sorted(package.glob("*.go")) if file.is_file())
