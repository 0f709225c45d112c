"""A real Go, a fake one, and a cache of binaries for each test."""

import os
import shlex
import subprocess

import pytest

from raftviz.golab import overlay
from raftviz.golab.build import OLDEST, build_lab
from raftviz.lab.backends import process
from raftviz.lab.maelstrom.adapter import Adapter
from tests.raftviz.golab.trees import write_tree
from tests.support.deadline import DEADLINE
from tests.support.systems import require_go
from tests.support.workers import in_turn


@pytest.fixture(autouse=True)
def _own_cache_and_folder(tmp_path, monkeypatch):
    """The study is cached for each binary, but a ``VARIANT`` changes what it finds."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.chdir(tmp_path)


@pytest.fixture(autouse=True)
def _fast_starts(no_zygote):
    """Each command starts one launcher to probe the program, and another to run it."""


@pytest.fixture
def patient_lab(monkeypatch):
    """Give a turn enough real time for the CPU time of a busy loop, even on a loaded machine."""
    monkeypatch.setattr(process, "HANG_SECONDS", DEADLINE)


@pytest.fixture
def said(monkeypatch):
    """Return a function that lists the bodies of a type that the harnesses have sent to the lab."""
    bodies = []
    handle = Adapter.handle

    def record(adapter, lines):
        bodies.extend(line.body for line in lines if line.dest == "lab")
        handle(adapter, lines)

    monkeypatch.setattr(Adapter, "handle", record)
    return lambda kind: [body for body in bodies if body["type"] == kind]


@pytest.fixture(scope="session")
def _go_cache():
    require_go(OLDEST)
    return subprocess.check_output(["go", "env", "GOCACHE"], text=True).strip()


@pytest.fixture
def real_go(_go_cache, monkeypatch):
    """Require Go, and keep its build cache, which would otherwise move with ``XDG_CACHE_HOME``."""
    monkeypatch.setenv("GOCACHE", _go_cache)


@pytest.fixture
def fake_go(tmp_path, monkeypatch):
    """Return a function that installs a ``go`` command whose build copies a given program.

    Its library has one file, for the one patch that remains. It appends the arguments and the
    environment of each call to ``go.log``.
    """

    def install(program, *, version="go1.24.1", system="linux", library="old", fails=""):
        goroot = tmp_path / "goroot"
        (goroot / "src").mkdir(parents=True, exist_ok=True)
        (goroot / "src" / "file.go").write_text(library)
        monkeypatch.setattr(overlay, "PATCHES", {"only": overlay.Patch("file.go", "old", "new")})
        (goroot / "go").write_text(f"""#!/bin/sh
            {{ echo "$@"; env; }} >> {shlex.quote(str(tmp_path / "go.log"))}
            case "$*" in {fails or "never"}) echo './raft.go:1:2: broken' >&2; exit 1;; esac
            case $1 in env) printf '%s\\n' {shlex.join([version, str(goroot), system])};; esac
            for word; do
                case $word in -o=*) cp {shlex.quote(str(program))} "${{word#-o=}}";; esac
            done
        """)
        (goroot / "go").chmod(0o755)
        monkeypatch.setenv("PATH", str(goroot), prepend=os.pathsep)

    return install


@pytest.fixture(scope="session")
def built(_go_cache, run_folder):
    """Return a function that builds the tree of a year once, and returns its Raft and binary."""

    def build(year):
        root = run_folder / f"go-lab-{year}"
        root.mkdir(exist_ok=True)
        raft, binary = root / "raft", root / "binary"  # links to the results
        with in_turn(root), pytest.MonkeyPatch.context() as patch:
            if not raft.exists():
                raft.symlink_to(write_tree(root / "tree", year))
            if not binary.exists():
                patch.setenv("GOCACHE", _go_cache)
                patch.setenv("XDG_CACHE_HOME", str(root / "cache"))
                patch.setenv("VARIANT", "saves-nothing")
                binary.symlink_to(build_lab(raft.readlink(), lambda _: None).binary)
        return raft.readlink(), binary.readlink()

    return build


@pytest.fixture
def lab(built, fake_go, run_folder, monkeypatch):
    """Return a function that chooses a ``VARIANT``, and returns the option that runs it.

    The binary is real, but the fake ``go`` delivers it, which saves linking it for every command.
    The tests of a variant share a cache of binaries, so it is studied once.
    """
    path, patches = os.environ["PATH"], overlay.PATCHES

    def choose(variant="", year=2026):
        monkeypatch.setenv("PATH", path)
        monkeypatch.setattr(overlay, "PATCHES", patches)
        raft, binary = built(year)
        fake_go(binary)
        monkeypatch.setenv("VARIANT", variant)
        monkeypatch.setenv("XDG_CACHE_HOME", str(run_folder / f"go-cache-{year}-{variant}"))
        return f"--go-lab={raft}"

    return choose
