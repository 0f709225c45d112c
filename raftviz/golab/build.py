"""Builds a student's lab with the user's own Go, studies it, and caches the results.

Go's build cache decides what must be compiled again. Each distinct binary gets a name of its own,
so that a rebuild does not change the servers of a lab that is still running.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import shutil
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

import platformdirs

from raft.system.limits import PROCESS_LIMIT, ProcessLimitError
from raftviz.golab.findings import StudyFindings
from raftviz.golab.overlay import HARNESS, Overlay, go_overlay, lab_overlay
from raftviz.golab.skeleton import GoLabError, Skeleton
from raftviz.golab.sources import read

OLDEST = (1, 22)
NEWEST = (1, 26)
"""The releases of Go from ``OLDEST`` to ``NEWEST`` are tested."""
SUPPORTED = "Go {}.{} to {}.{}".format(*OLDEST, *NEWEST)
ADVISED = "go1.26.3"
"""The tested release that a refusal tells the user to install."""
SELECT_SUPPORTED = (
    f"install one of {SUPPORTED}. These commands select one for this shell:\n"
    f"  go run golang.org/dl/{ADVISED}@latest download\n"
    f'  export GOROOT="$HOME/sdk/{ADVISED}"\n'
    '  export PATH="$GOROOT/bin:$PATH"'
)
"""``GOTOOLCHAIN`` would not do: it puts Go in the module cache, which no overlay may change."""
KEPT_BINARIES = 40
"""The number of binaries that the cache keeps, the most recently built."""
STUDY_SECONDS = 120.0
"""A last resort. The study limits its own CPU time, so that a busy host does not cut it short."""
ON_WINDOWS = "--go-lab needs a simulated clock that Go lacks on Windows; run raftviz in WSL"
OUR_BUILD_FAILS = "your lab compiles, but raftviz cannot build its harness around it"
_ENVIRONMENT = {"GOTOOLCHAIN": "local", "GOFLAGS": "-buildvcs=false", "GOWORK": "off"}
"""With these, no file in the student's tree can make Go fetch or start another program."""
_RELATIVE_FILE = re.compile(r"^\.{1,2}/\S+\.go(?=:)", re.MULTILINE)
"""The file's name at the start of a compiler's message, such as ``./raft.go:12:3:``."""
_OWN_DIRECTIVE = re.compile(r"^(?:module|go|godebug)\s[^(\n]*\n?", re.MULTILINE)
"""A line of ``go.mod`` that describes the module itself, and names no other."""
_GO_DIRECTIVE = re.compile(r"^go\s+(\S+)", re.MULTILINE)
"""The line of ``go.mod`` that names the oldest Go that may build the module."""
_Result = subprocess.CompletedProcess[str]


@dataclass(frozen=True, slots=True)
class BuiltLab:
    """A level 3 program, and what is known about it."""

    binary: Path
    findings: StudyFindings


def build_lab(folder: Path, progress: Callable[[str], None]) -> BuiltLab:
    """Build the lab in a folder. ``progress`` gets a line for each slow step. Raises GoLabError."""
    try:
        skeleton = Skeleton.find(folder)
        go = _Go(skeleton)
        cache = platformdirs.user_cache_path("raftviz", appauthor=False) / "go-lab"
        cache.mkdir(parents=True, exist_ok=True)
        first = "" if any(cache.glob("raft-*")) else "; the first build takes up to a minute"
        progress(f"building {skeleton.raft} with {go.version}{first}")
        binary = _build_into(cache, go, progress)
        _remove_old_binaries(cache)
        findings = StudyFindings(read(binary.with_suffix(".json")))
        if not (findings.elects or go.is_tested):
            warning = (
                f"warning: {go.version} is not tested; "
                f"if the course's tests elect a leader, {SELECT_SUPPORTED}"
            )
            for line in warning.splitlines():
                progress(line)
        return BuiltLab(binary, findings)
    except BlockingIOError:
        raise ProcessLimitError(PROCESS_LIMIT) from None
    except OSError as error:
        raise GoLabError(f"{error.filename or folder}: {error.strerror}") from None


def _build_into(cache: Path, go: _Go, progress: Callable[[str], None]) -> Path:
    """Build the binary, and return its path in the cache. Its findings are beside it, as ``.json``.

    Both files appear by renaming, so that another raftviz never sees a part of one.
    """
    with TemporaryDirectory(dir=cache) as scratch:
        built = Path(scratch, "raft")
        go.build(built)
        digest = hashlib.sha256(built.read_bytes()).hexdigest()
        binary = cache / f"raft-{digest[:12]}"
        saved_findings = binary.with_suffix(".json")
        if not _has_study_started(saved_findings):
            new_findings = built.with_suffix(".json")
            new_findings.write_bytes(f"{go.study(built).line}\n".encode())
            new_findings.replace(saved_findings)
            progress("built it, and measured its timeouts")  # stays true while a seed runs
        built.replace(binary)
    return binary


def _has_study_started(saved_findings: Path) -> bool:
    """Return whether an earlier study ran. One that failed to start says nothing about the lab."""
    return saved_findings.exists() and StudyFindings(read(saved_findings)).has_started


class _Go:
    """The ``go`` command, set up for one student's tree."""

    def __init__(self, skeleton: Skeleton) -> None:
        if shutil.which("go") is None:
            raise GoLabError(f"--go-lab needs the command `go` ({SUPPORTED}) on the PATH")
        self._skeleton = skeleton
        self._environment = {**os.environ, **_ENVIRONMENT, "CGO_ENABLED": "0"}
        self._environment["GO111MODULE"] = "on" if skeleton.go_mod else "off"
        if skeleton.gopath:
            folders = str(skeleton.gopath), os.environ.get("GOPATH")
            self._environment["GOPATH"] = os.pathsep.join(filter(None, folders))
        self._environment["PWD"] = str(skeleton.raft)  # Go would keep a symbolic link in it
        settings = self._run("env", "GOVERSION", "GOROOT", "GOHOSTOS")
        if settings.returncode:
            raise GoLabError(f"`go env` failed: {settings.stderr.strip()}")
        self.version, goroot, system = settings.stdout.splitlines()
        if system == "windows":
            raise GoLabError(ON_WINDOWS)
        self.is_tested = OLDEST <= _numbers(self.version)[:2] <= NEWEST
        try:
            self._patches = go_overlay(Path(goroot))
        except LookupError as error:
            raise self._refusal(f"the patch {error} does not apply") from None

    def _refusal(self, reason: str) -> GoLabError:
        version = self.version or "this release of Go"
        return GoLabError(f"--go-lab cannot use {version}: {reason}; {SELECT_SUPPORTED}")

    def _run(self, *arguments: str, **variables: str) -> _Result:
        return subprocess.run(
            ["go", *arguments],  # noqa: S607
            cwd=self._skeleton.raft,
            env=self._environment | variables,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            check=False,
        )

    def _run_with(self, overlay: Overlay, verb: str, *arguments: str, **variables: str) -> _Result:
        """Run ``go VERB`` on the files as ``overlay`` changes them, with the simulated clock."""
        with TemporaryDirectory(prefix="raftviz-go-") as scratch:
            replaced = {}
            for number, (file, text) in enumerate(overlay.items()):
                copy = Path(scratch, f"{number}-{file.name}")
                copy.write_bytes((text or "").encode("utf-8", "surrogateescape"))
                replaced[str(file)] = "" if text is None else str(copy)
            listing = Path(scratch, "overlay.json")
            listing.write_bytes(json.dumps({"Replace": replaced}).encode())
            return self._run(verb, "-tags=faketime", f"-overlay={listing}", *arguments, **variables)

    def build(self, binary: Path) -> None:
        """Build the program. Raises GoLabError with the compiler's messages."""
        overlay = self._patches | lab_overlay(self._skeleton)
        if self._skeleton.go_mod:
            overlay = self._without_requirements(overlay, self._skeleton.go_mod)
        result = self._run_with(overlay, "build", "-ldflags=-s", f"-o={binary}", f"./{HARNESS}")
        if result.returncode == 0:
            return
        self._check_go_directive(result.stderr)
        self._check_patches()
        messages = _RELATIVE_FILE.sub(
            lambda found: os.path.normpath(self._skeleton.raft / found[0]), result.stderr
        )
        problem = OUR_BUILD_FAILS if self._is_our_fault(overlay) else "the lab does not compile"
        raise GoLabError(f"{problem}:\n{messages.rstrip()}")

    def _is_our_fault(self, overlay: Overlay) -> bool:
        """Return whether the Raft compiles without the harness, with or without our changes."""
        if self._run_with(overlay, "build", ".").returncode == 0:
            return True
        return self._run_with(self._patches, "build", ".", GOPROXY="off").returncode == 0

    def _check_go_directive(self, go_error: str) -> None:
        """Raise GoLabError, with the error of the build, if ``go.mod`` asks for a newer Go."""
        go_mod = self._skeleton.go_mod
        wanted = _GO_DIRECTIVE.search(read(go_mod)) if go_mod else None
        if wanted and _numbers(wanted[1]) > _numbers(self.version):
            raise GoLabError(
                f"{go_mod} asks for Go {wanted[1]}, but the `go` on the PATH is {self.version}, "
                "and raftviz downloads no other; lower that line, or install a newer Go:\n"
                f"{go_error.rstrip()}"
            )

    def _check_patches(self) -> None:
        """Raise GoLabError unless Go's patched library compiles outside the student's module."""
        library = self._run_with(
            self._patches, "build", "math/rand", "math/rand/v2", GO111MODULE="off"
        )
        if library.returncode:
            refusal = self._refusal("its library does not compile with the patches")
            raise GoLabError(f"{refusal}\nGo reported:\n{library.stderr.rstrip()}")

    def _without_requirements(self, overlay: Overlay, go_mod: Path) -> Overlay:
        """Hide the modules in ``go.mod`` unless Raft imports one: they may not be downloaded."""
        directives = _OWN_DIRECTIVE.findall(read(go_mod))
        trimmed = overlay | {go_mod: "".join(directives)}
        # This prints "true" for each package that Raft needs and Go finds, and else "false".
        listing = self._run_with(trimmed, "list", "-e", "-deps", "-f={{not .Error}}", ".")
        finds_all = set(listing.stdout.split()) == {"true"}
        return trimmed if finds_all else overlay

    def study(self, binary: Path) -> StudyFindings:
        """Run the study. With a release of Go that is not tested, it must also repeat."""
        findings = _study(binary)
        if self.is_tested:
            return findings
        if not findings.has_started:
            raise self._refusal("a short run did not start")
        if findings.line != _study(binary).line:
            raise self._refusal("a short run did not repeat")
        return findings


def _numbers(version: str) -> tuple[int, ...]:
    """Return the numbers of a release of Go, such as ``(1, 24, 1)`` for "go1.24.1"."""
    return tuple(map(int, re.findall(r"\d+", version)[:3]))


def _study(binary: Path) -> StudyFindings:
    """Return what the study found before it ended, crashed or hung. A lab will show the bug."""
    request = b'{"body":{"type":"study","seed":1}}\n'
    try:
        output = subprocess.run(
            [binary],
            cwd=binary.parent,  # some programs write log files
            input=request,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            timeout=STUDY_SECONDS,
            check=False,
        ).stdout
    except subprocess.TimeoutExpired as expired:
        output = expired.stdout or b""
    return StudyFindings(output.decode())


def _remove_old_binaries(cache: Path) -> None:
    binaries = (file for file in cache.glob("raft-*") if not file.suffix)
    for binary in sorted(binaries, key=os.path.getmtime)[:-KEPT_BINARIES]:
        binary.with_suffix(".json").unlink(missing_ok=True)
        binary.unlink(missing_ok=True)
