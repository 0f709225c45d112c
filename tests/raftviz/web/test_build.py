"""Building the page, without Pyodide: which files it replaces, and how it fails."""

import gzip
import socket
from importlib.util import find_spec
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.web import build as building
from raftviz.web import pack, start
from raftviz.web.build import LOCK, PARTS, BuildError, build
from tests.support.paths import ROOT

LEGACY_INDEX = ROOT / "tests" / "compatibility/golden/page/9a1ba67/index.html"
COMPILE = building._compile


@pytest.fixture
def site(tmp_path, monkeypatch):
    """Return an empty folder. Each build into it compiles to different bytes."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    parts, builds = tmp_path / "parts", count()
    for part in (*PARTS, LOCK):
        (parts / part).parent.mkdir(parents=True, exist_ok=True)
        (parts / part).write_text('{"info": {}}')
    monkeypatch.setattr(building, "_parts", lambda: parts)
    monkeypatch.setattr(building, "published", lambda recording: recording)
    monkeypatch.setattr(building, "_compile", lambda *_: {pack.ARCHIVE: b"%d" % next(builds)})
    (tmp_path / "site").mkdir()
    return tmp_path / "site"


def archive(folder):
    return gzip.decompress((folder / "python.zip.gz").read_bytes())


def contents(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir()}


@pytest.mark.parametrize("name", ["index.html", "page.css", "python.zip.gz"])
@pytest.mark.parametrize("is_rebuild", [False, True])
def test_a_file_of_the_user_is_not_replaced(site, name, is_rebuild):
    if is_rebuild:
        build(site)
    (site / name).write_text("mine")
    before = contents(site)
    result = CliRunner().invoke(main, ["page", str(site)])
    assert result.exit_code == 1
    assert f"{name}; move them, or name another folder" in result.output
    assert contents(site) == before


@pytest.mark.thorough
def test_the_build_shows_what_pack_prints_and_installs_what_it_writes(site, tmp_path, monkeypatch):
    (tmp_path / "deno.py").write_text(
        "import pathlib, sys\n"
        "print('Compiling')\n"
        f"pathlib.Path(sys.argv[-1], {pack.ARCHIVE!r}).touch()\n"
    )
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setattr(building, "find_spec", lambda name: name)
    monkeypatch.setattr(building, "gather", lambda *_: None)
    record = "import pathlib, sys; pathlib.Path(sys.argv[2], 'opening.json').write_text('[]')"
    monkeypatch.setattr(building, "RECORD_FILMS", record)
    monkeypatch.setattr(building, "_compile", COMPILE)
    result = CliRunner().invoke(main, ["page", str(site)])
    assert "Compiling\n" in result.stderr
    assert (site / "opening.json").read_text() == "[]"
    assert "Compiling\n" not in CliRunner().invoke(main, ["page", str(site)]).stderr
    (site / "opening.json").write_text("mine")
    with pytest.raises(BuildError, match=r": opening\.json;"):
        build(site)


def test_no_script_has_an_extension_that_stock_servers_lack(site):
    build(site)
    assert {"page.js", "pyodide.js", "xterm.js"} <= contents(site).keys()
    assert list(site.glob("*.mjs")) == []


@pytest.mark.parametrize("name", ["python.zip", "pyodide.asm.wasm"])
def test_a_large_file_is_gzipped_without_the_time_of_the_build(site, name):
    build(site)
    assert not (site / name).exists()
    with gzip.GzipFile(site / f"{name}.gz") as file:
        assert file.read()
        assert file.mtime == 0


@pytest.mark.thorough
def test_a_failed_recording_fails_the_build(site, monkeypatch):
    monkeypatch.setattr(building, "gather", lambda *_: None)
    monkeypatch.setattr(building, "_pack", lambda *_: {})
    monkeypatch.setattr(building, "RECORD_FILMS", "raise SystemExit('an endless scene')")
    monkeypatch.setattr(building, "_compile", COMPILE)
    with pytest.raises(BuildError, match="cannot record the lessons: an endless scene"):
        build(site)


def test_a_symbolic_link_is_not_followed(site, tmp_path):
    (site / "index.html").symlink_to(tmp_path / "elsewhere.html")
    with pytest.raises(BuildError, match=r"index\.html"):
        build(site)
    assert not (tmp_path / "elsewhere.html").exists()


def test_a_rebuild_replaces_the_page_and_keeps_other_files(site, tmp_path):
    (site / "CNAME").write_text("mine")
    (recording := tmp_path / "demo.raftviz").write_text("first")
    build(site, recording)
    build(site)
    assert (site / "run.raftviz").read_text() == "first"
    recording.write_text("second")
    build(site, recording)
    found = contents(site)
    assert (found["CNAME"], found["run.raftviz"], archive(site)) == (b"mine", b"second", b"2")
    assert b'data-opens="?replay=run.raftviz"' in found["index.html"]


def test_a_page_without_a_manifest_is_recognized(site, tmp_path):
    """``raftviz page DIR`` of release 9a1ba67 wrote this ``index.html``."""
    (site / "index.html").write_bytes(LEGACY_INDEX.read_bytes())
    (site / "page.css").write_text("old")
    (site / "run.raftviz").write_text("mine")
    (recording := tmp_path / "demo.raftviz").touch()
    with pytest.raises(BuildError, match=r": run\.raftviz;"):
        build(site, recording)
    build(site)
    assert (site / "page.css").read_bytes() != b"old"


def test_an_interrupted_build_can_be_repeated(site, monkeypatch):
    build(site)
    real_replace = Path.replace

    def replace(source, target):
        if source.name == "pyodide.js":
            raise OSError("input/output error")
        return real_replace(source, target)

    with monkeypatch.context() as patch:
        patch.setattr(Path, "replace", replace)
        with pytest.raises(OSError, match="input/output"):
            build(site)
    build(site)
    assert archive(site) == b"2"


def overloaded_page(monkeypatch, leader):
    """Replace the page with one whose every turn takes a second and leaves work undone."""
    view, seconds, typed = SimpleNamespace(leader=None, servers={}), count(), []
    explorer = SimpleNamespace(state=SimpleNamespace(view=view))

    def monotonic():
        if (now := next(seconds)) == 60:
            view.leader = leader
        return now

    page = SimpleNamespace(explorer=explorer, turn=lambda: 0, typed=typed.append)
    page.resized = lambda *_, **__: None
    monkeypatch.setattr(start, "Page", lambda *_, **__: page)
    monkeypatch.setattr(pack, "time", SimpleNamespace(monotonic=monotonic))
    return typed


def test_a_trial_run_waits_for_a_slow_host(monkeypatch):
    typed = overloaded_page(monkeypatch, leader=1)
    pack._try("")
    assert typed == list(pack.KEYS)


def test_a_trial_run_without_a_leader_fails(monkeypatch):
    overloaded_page(monkeypatch, leader=None)
    with pytest.raises(TimeoutError, match="retry on a less busy machine"):
        pack._try("")


@pytest.mark.slow
@pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`")
def test_a_dead_proxy_is_named(tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        proxy = f"http://127.0.0.1:{closed.getsockname()[1]}"
        env = {"XDG_CACHE_HOME": str(tmp_path), "RUST_BACKTRACE": "1"}
        env |= dict.fromkeys(("HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy"), proxy)
        env |= dict.fromkeys(("NO_PROXY", "no_proxy"))
        result = CliRunner().invoke(main, ["page", str(tmp_path / "site")], env=env)
    assert result.exit_code == 1
    assert "Check the proxy in HTTPS_PROXY" in result.output
    assert "backtrace" not in result.output
    assert not (tmp_path / "site").exists()
