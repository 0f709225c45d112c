"""The time of `raftviz page` after one lesson has changed, against that of a first build.

Run it with `python -m tests.bench.rebuild`. The course has copies of two built-in lessons. A third
build, without a cache, must give the same files as the second. No build includes the downloads.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from raftviz.web import build
from tests.bench.machine import describe
from tests.support.paths import ROOT

COURSE = {"week-1.md": "timeouts.md", "week-2.md": "wire.md"}


def timed_build(site: Path, course: Path, cache: Path) -> float:
    """Build a site with this cache directory, and return the real seconds that it took."""
    downloads = build._parts().parent
    if not cache.exists():
        (cache / "raftviz").mkdir(parents=True)
        (cache / "raftviz" / downloads.name).symlink_to(downloads)
    command = [sys.executable, "-m", "raftviz", "page", site, "--lessons", course]
    start = time.monotonic()
    subprocess.run(command, env=os.environ | {"XDG_CACHE_HOME": str(cache)}, check=True)
    return time.monotonic() - start


def files_of(site: Path) -> set[tuple[str, bytes]]:
    return {(file.name, file.read_bytes()) for file in site.iterdir()}


def measure(work: Path) -> None:
    course = work / "course"
    course.mkdir()
    for name, source in COURSE.items():
        shutil.copy(ROOT / "lessons" / source, course / name)
    first = timed_build(work / "site", course, work / "cache")
    edited = course / "week-2.md"
    edited.write_bytes(edited.read_bytes().replace(b" message ", b" RPC "))
    second = timed_build(work / "site", course, work / "cache")
    timed_build(work / "clean", course, work / "empty-cache")
    differing = {name for name, _ in files_of(work / "site") ^ files_of(work / "clean")}
    print(describe())
    print(f"first build {first:.1f} s, after one change {second:.1f} s: {second / first:.2f}")
    print(f"files that differ from a clean build's: {', '.join(sorted(differing)) or 'none'}")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        measure(Path(scratch))
