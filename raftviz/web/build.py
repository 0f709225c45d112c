"""Builds the page: a folder that any static host can serve.

The installed raftviz and its dependencies are compiled by Pyodide, the Python that runs them in
the browser. Pyodide and the terminal emulator xterm.js come from npm and are copied into the
folder, so the page makes no third-party requests. Deno downloads both and runs Pyodide during the
build. Deno has an official package on PyPI, so Node.js is not needed.
"""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
import shutil
import sys
import tempfile
import zlib
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from importlib.metadata import Distribution, distribution
from importlib.resources import as_file, files
from importlib.util import find_spec
from pathlib import Path
from subprocess import DEVNULL, PIPE, Popen
from typing import IO

import platformdirs

from raft.system.signals import interruptible
from raftviz.api.lab import RecordingError
from raftviz.environment.extras import missing_extra
from raftviz.recording.published import published
from raftviz.web import widths
from raftviz.web.incremental.cache import BuildCache, Files
from raftviz.web.incremental.content import with_content
from raftviz.web.output_folder import foreign_files, install
from raftviz.web.pack import ARCHIVE

PACKAGES = {"pyodide": "314.0.8", "@xterm/xterm": "6.0.0"}
"""The npm packages and their versions. Pyodide's version determines the page's Python version."""

PARTS = (
    "pyodide/pyodide.mjs",
    "pyodide/pyodide.asm.mjs",
    "pyodide/pyodide.asm.wasm",
    "@xterm/xterm/lib/xterm.mjs",
    "@xterm/xterm/css/xterm.css",
)
"""The files that the web page uses from the npm packages in ``PACKAGES``."""
CHECKSUM = "9d800c9fc079681413843b90c068fb8111376f26863c0695f0df955bb79bd0fd"
"""The expected SHA-256 of the files in ``PARTS``, concatenated, which verifies the download."""
LOCK = "pyodide/pyodide-lock.json"
"""The path of Pyodide's lock file, which holds its version and its package index.

The web page gets a copy in which the package index is empty.
"""
GZIP_MEMORY_LEVELS = {ARCHIVE: 8, "pyodide.asm.wasm": 6}
"""A lower level gives shorter blocks, which save 22 kB of the WebAssembly code."""
GZIPPED = {name: f"{name}.gz" for name in GZIP_MEMORY_LEVELS}
"""The two largest files, and the names under which the page has them.

Many hosts compress neither, so the build does, and ``page/download.js`` decompresses them.
"""
GZIP_LEVEL = 9
"""Compared with level 6, this costs a build 3 s, and saves each visitor 100 kB."""
_GZIP_FORMAT = 16 + zlib.MAX_WBITS

RECORDING = "run.raftviz"
"""The file name of the recording that an exported page opens."""
INDEX, GUARD = "index.html", "guard.js"
"""The page, and the script inside it that reports files that fail to load."""
RECORD_FILMS = (
    "import sys; sys.path.insert(0, sys.argv[1]); "
    "from raftviz.web.incremental.films import record; record(*sys.argv[2:])"
)
"""The program that records the films. Its first argument is the gathered packages."""
PAGE_TERMINAL = {"TERM": "xterm-256color", "COLORTERM": "truecolor"}
"""The environment variables that describe the page's terminal."""

PROXIES = ("HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY")
"""The environment variables from which Deno takes a proxy, in either case."""

IMPORTED = ("textual", "click")
"""The page's direct Python dependencies."""
MAX_OUTPUT = 2000
"""The most characters of a failed program's output that an error quotes."""

Report = Callable[[str], object]
"""Takes a line of text about the progress of a build."""


class BuildError(Exception):
    """The page cannot be built. The message gives the reason."""


def build(
    folder: Path,
    recording: Path | None = None,
    report: Report = lambda _: None,
    course: Mapping[str, str] | None = None,
) -> None:
    """Write the page into a folder, which may exist. With ``recording``, the page opens that.

    ``course`` has the texts of files to add to the package ``raftviz``, by their paths in it.
    Only the files of an earlier page are replaced. Raises BuildError and OSError.
    """
    contents = _static_files(recording)
    copied = {_served_name(part): part for part in PARTS}
    names = [*contents, *copied, Path(LOCK).name, ARCHIVE]
    _check_folder(folder, [GZIPPED.get(name, name) for name in names])
    report("Fetching Pyodide and xterm.js, unless they are cached")
    parts = _parts()
    folder.mkdir(parents=True, exist_ok=True)
    interruptible()  # or Ctrl-C would leave temporary files behind
    report("Compiling and recording what has changed; the first build can take a few minutes")
    contents |= _compile(parts, report, course or {})
    contents |= {name: (parts / part).read_bytes() for name, part in copied.items()}
    lock = json.loads((parts / LOCK).read_text(encoding="utf-8"))
    contents[Path(LOCK).name] = json.dumps({"info": lock["info"], "packages": {}}).encode()
    for name, gzipped in GZIPPED.items():
        contents[gzipped] = _gzip(contents.pop(name), GZIP_MEMORY_LEVELS[name])
    contents[INDEX] = _guarded(contents)
    _check_folder(folder, contents)  # again: compiling takes a while, and may add files
    report(f"Writing {len(contents)} files")
    install(folder, contents)


def _static_files(recording: Path | None) -> dict[str, bytes]:
    """Return the page's HTML, styles and scripts, and the recording that it opens with."""
    folders = files(__package__) / "page", files("raftviz.share") / "browser"
    contents = {file.name: file.read_bytes() for folder in folders for file in folder.iterdir()}
    del contents[GUARD]
    contents[widths.TABLE] = widths.table_module()
    if recording is not None:
        try:
            contents[RECORDING] = published(recording.read_bytes())
        except RecordingError as error:
            raise BuildError(f"{recording}: {error}") from None
        opens = f'<html data-opens="?replay={RECORDING}"'.encode()
        contents[INDEX] = contents[INDEX].replace(b"<html", opens, 1)
    return contents


def _served_name(part: str) -> str:
    """Return a part's name in the page. Some hosts, such as nginx, have no type for ``.mjs``."""
    return Path(part).name.replace(".mjs", ".js")


def _guarded(contents: Mapping[str, bytes]) -> bytes:
    """Return the page's HTML with the guard inside it, and a policy that allows that script.

    The guard gets the size of every other file, by which it recognizes an incomplete one.
    """
    sizes = {name: len(data) for name, data in contents.items() if name != INDEX}
    source = (files(__package__) / "page" / GUARD).read_text(encoding="utf-8")
    script = f"const FILE_SIZES = {json.dumps(sizes)};\n{source}".encode()
    checksum = base64.b64encode(hashlib.sha256(script).digest())
    return contents[INDEX].replace(b"{checksum}", checksum).replace(b"{guard}", script)


def _gzip(data: bytes, memory_level: int) -> bytes:
    compressor = zlib.compressobj(GZIP_LEVEL, wbits=_GZIP_FORMAT, memLevel=memory_level)
    return compressor.compress(data) + compressor.flush()


def _check_folder(folder: Path, names: Iterable[str]) -> None:
    if foreign := foreign_files(folder, names):
        raise BuildError(
            f"the page would replace files in {folder} that raftviz did not write, or that were "
            f"edited since: {', '.join(foreign)}; move them, or name another folder"
        )


def _compile(parts: Path, report: Report, course: Mapping[str, str]) -> dict[str, bytes]:
    """Run ``pack`` in Pyodide while the films are recorded, and return the files of both."""
    cache = BuildCache.of_user()
    with tempfile.TemporaryDirectory(prefix="raftviz-page-") as scratch:
        work = Path(scratch)
        gather(work / "program")
        for path, text in course.items():
            (work / "program" / "raftviz" / path).write_bytes(text.encode())
        (work / "out").mkdir()
        with _recording_films(work, cache):
            made = cache.reuse(["archives"], partial(_pack, parts, work, report))
        made[ARCHIVE] = with_content(made[ARCHIVE], work / "program")
        return made | {film.name: film.read_bytes() for film in sorted((work / "out").iterdir())}


def _pack(parts: Path, work: Path, report: Report) -> Files:
    """Compile ``work/program`` in Pyodide, and return its archive."""
    flags = ("--allow-read", "--allow-env", "--allow-sys", "--allow-write", "--no-lock")
    python = parts / "pyodide" / "pyodide.mjs"
    with as_file(files(__package__) / "pack.mjs") as script:
        _deno(parts.parent, "run", *flags, str(script), str(python), str(work), report=report)
    return {ARCHIVE: (work / ARCHIVE).read_bytes()}


@contextmanager
def _recording_films(work: Path, cache: BuildCache) -> Iterator[None]:
    """Record the films of ``work/program`` into ``work/out`` during the block. Raises BuildError.

    This interpreter is several times as fast as Pyodide. It runs isolated, so that it imports only
    what the page has, and the user's settings for terminals do not change the pictures.
    """
    environment = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith(("TEXTUAL", "NO_COLOR"))
    }
    folders = str(work / "program"), str(work / "out"), str(cache.folder)
    command = [sys.executable, "-I", "-S", "-B", "-c", RECORD_FILMS, *folders, cache.program]
    with (
        tempfile.TemporaryFile() as errors,
        Popen(
            command, env=environment | PAGE_TERMINAL, stdin=DEVNULL, stdout=errors, stderr=errors
        ) as recorder,
    ):
        try:
            yield
            recorder.wait()
        finally:
            recorder.kill()
        if recorder.returncode:
            raise BuildError(f"cannot record the lessons: {_last_output(errors)}")


def _last_output(file: IO[bytes]) -> str:
    """Return the end of what a failed program has written to a file."""
    file.seek(0)
    return file.read().decode(errors="replace").strip()[-MAX_OUTPUT:]


def _parts() -> Path:
    """Return the cached ``node_modules`` folder. Download it first if it is incomplete."""
    name = hashlib.sha256(json.dumps(PACKAGES).encode()).hexdigest()[:12]
    home = platformdirs.user_cache_path("raftviz", appauthor=False) / f"page-{name}"
    parts = home / "node_modules"
    if not all((parts / part).is_file() for part in PARTS):
        home.mkdir(parents=True, exist_ok=True)
        (home / "package.json").write_bytes(json.dumps({"dependencies": PACKAGES}).encode())
        _deno(home, "install", "--no-lock", "--quiet", remedy=_download_remedy())
    found = hashlib.sha256(b"".join((parts / part).read_bytes() for part in PARTS)).hexdigest()
    if found != CHECKSUM:
        raise BuildError(f"the files in {home} are not those that were published; remove them")
    return parts


def _download_remedy() -> str:
    """Return advice for a failed download. It omits a proxy's URL, which may hold a password."""
    proxies = [name for name in sorted(os.environ) if name.upper() in PROXIES and os.environ[name]]
    check = f"the proxy in {', '.join(proxies)}" if proxies else "the network connection"
    return (
        "The first build downloads Pyodide and xterm.js from npm. "
        f"Check {check}, or set NPM_CONFIG_REGISTRY to a mirror, and try again."
    )


def _deno(home: Path, *words: str, remedy: str = "", report: Report = lambda _: None) -> None:
    """Run Deno in ``home``, which also holds its cache, and report its output.

    Raises BuildError.
    """
    if find_spec("deno") is None:
        raise BuildError(missing_extra("page", "Building the page"))
    # Trust the system's certificates, as pip does: a university may have its own CA.
    defaults = {"DENO_TLS_CA_STORE": "system,mozilla", "DENO_DIR": str(home / "deno")}
    quiet = {"NO_COLOR": "1", "RUST_BACKTRACE": "0", "RUST_LIB_BACKTRACE": "0"}
    environment = {**defaults, **os.environ, **quiet, "DENO_NO_UPDATE_CHECK": "1"}
    command = [sys.executable, "-P", "-m", "deno", *words]
    with (
        tempfile.TemporaryFile() as errors,
        Popen(
            command, cwd=home, env=environment, stdin=DEVNULL, stdout=PIPE, stderr=errors
        ) as deno,
    ):
        try:
            for line in deno.stdout or ():
                report(line.decode(errors="replace").rstrip())
        except BaseException:
            deno.kill()
            raise
        if deno.wait():
            output = _last_output(errors)
            raise BuildError(f"deno {words[0]} failed: {output}\n\n{remedy}".strip())


def gather(folder: Path) -> None:
    """Copy ``raft``, ``raftviz``, their data and the page's dependencies into a folder."""
    for package in ("raft", "raftviz"):
        _copy(Path(str(files(package))), folder / package)
    beside = Path(str(files("raftviz"))).parent
    if not (folder / "raftviz" / "lessons").is_dir():  # In a checkout they are beside the packages.
        _copy(beside / "lessons", folder / "raftviz" / "lessons")
    for name in _with_dependencies(IMPORTED):
        for file in distribution(name).files or ():
            if file.suffix == ".py" and ".." not in file.parts:
                (folder / file).parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(file.locate(), folder / file)


def _copy(source: Path, target: Path) -> None:
    """Copy a folder, without what the page never reads, such as a wheel's manual."""
    unused = shutil.ignore_patterns("__pycache__", "*.capnp", "docs", "README.md")
    shutil.copytree(source, target, ignore=unused)


def _with_dependencies(wanted: Iterable[str]) -> set[str]:
    """Return these packages (``name`` or ``name[extra]``) and their transitive dependencies."""
    found: set[str] = set()
    pending = list(wanted)
    while pending:
        name, _, extra = pending.pop().removesuffix("]").partition("[")
        found.add(name)
        for dependency in distribution(name).requires or ():
            requirement, _, marker = dependency.partition(";")
            match = re.match(r"[\w.-]+(\[\w+\])?", requirement)
            applies = "extra" not in marker or (extra and f'"{extra}"' in marker)
            is_new = match and match[0].partition("[")[0] not in found
            if match and applies and is_new and _is_installed(match[0]):
                pending.append(match[0])
    return found


def _is_installed(name: str) -> bool:
    """Return whether a package is installed. Dependencies for other platforms are not."""
    return any(True for _ in Distribution.discover(name=name.partition("[")[0]))
