"""Writes the page's files into a folder without replacing any file of the user's.

A manifest in the folder lists the SHA-256 of each file written, in the format of ``sha256sum``.
A later build replaces a file only while it still has that checksum. Nothing is ever deleted.
"""

from __future__ import annotations

import hashlib
import os
import shutil
from collections.abc import Iterable, Mapping
from pathlib import Path

from raft.system import files

MANIFEST = ".raftviz-page.sha256"
MAX_MANIFEST_BYTES = 64 * 1024

_LEGACY_INDEXES = {
    "0e532b36f0fe34475d25ba92db4a5ddd67bee2bfc593449547a374ccb7740e76": {"run.raftviz"},
    "f5bb82a5ef588f22bd10ab9e996bdc2d220b9a02988f1020ac9e917d814d05d7": set[str](),
}
"""The checksums of ``index.html`` in pages that predate the manifest, without and with a
recording. Each maps to the files that such a page lacks."""


def foreign_files(folder: Path, names: Iterable[str]) -> list[str]:
    """Return those of the names that exist in the folder but do not belong to an earlier page."""
    present = {name: _checksum(folder / name) for name in names if os.path.lexists(folder / name)}
    if not (folder / MANIFEST).exists() and present.get("index.html") in _LEGACY_INDEXES:
        return sorted(present.keys() & _LEGACY_INDEXES[present["index.html"]])
    written = _read_manifest(folder)
    return sorted(name for name, checksum in present.items() if (checksum, name) not in written)


def install(folder: Path, contents: Mapping[str, bytes]) -> None:
    """Write files into the folder, each atomically. Raises OSError."""
    new = {(hashlib.sha256(data).hexdigest(), name) for name, data in contents.items()}
    kept = {(checksum, name) for checksum, name in _read_manifest(folder) if name not in contents}
    old = {(_checksum(folder / name), name) for name in contents if (folder / name).is_file()}
    staging = folder / files.unused_name(".raftviz-page-")
    staging.mkdir()
    try:
        for name, data in contents.items():
            (staging / name).write_bytes(data)
        # With both generations listed, the next build can complete an interrupted one.
        _write_manifest(folder, staging, kept | old | new)
        for name in contents:
            (staging / name).replace(folder / name)
        _write_manifest(folder, staging, kept | new)
    finally:
        shutil.rmtree(staging)


def _checksum(file: Path) -> str:
    """Return the SHA-256 of a regular file, and a placeholder for anything else."""
    if file.is_symlink() or not file.is_file():
        return "-"
    with file.open("rb") as stream:
        return hashlib.file_digest(stream, "sha256").hexdigest()


def _read_manifest(folder: Path) -> set[tuple[str, str]]:
    if not (folder / MANIFEST).is_file():
        return set()
    with (folder / MANIFEST).open(encoding="utf-8", errors="replace") as stream:
        rows = [line.split() for line in stream.read(MAX_MANIFEST_BYTES).splitlines()]
    return {(row[0], row[1]) for row in rows if len(row) == 2}


def _write_manifest(folder: Path, staging: Path, entries: Iterable[tuple[str, str]]) -> None:
    text = "".join(f"{checksum}  {name}\n" for checksum, name in sorted(entries))
    (staging / MANIFEST).write_text(text, encoding="utf-8", newline="\n")
    (staging / MANIFEST).replace(folder / MANIFEST)
