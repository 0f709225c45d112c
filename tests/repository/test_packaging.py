"""The wheel and the sdist have the files that they need. ``tests/portable`` runs the wheel."""

import sys
import zipfile
from pathlib import Path

import pytest
from hatchling.builders.sdist import SdistBuilder
from hatchling.builders.wheel import WheelBuilder

from raftviz import __version__, lesson
from raftviz.environment.extras import has_typst
from tests.portable.installation import Installation, run
from tests.support.paths import ROOT
from tests.support.pdf import use_only_fonts_in


@pytest.fixture
def wheel(tmp_path):
    """A wheel that is built from the checkout. The way through the sdist takes much longer."""
    folder = tmp_path / "dist"
    options = "--wheel", "--no-isolation", "--outdir", folder
    run(sys.executable, "-m", "build", *options, ROOT, cwd=tmp_path)
    (built,) = folder.glob("*.whl")
    return built


def test_the_wheel_has_its_data_and_finds_it_without_the_checkout(wheel, tmp_path, monkeypatch):
    with zipfile.ZipFile(wheel) as archive:
        packed = set(archive.namelist())
    assert {f"raft/schemas/{p.name}" for p in ROOT.glob("schemas/*.capnp")} <= packed
    assert {f"raftviz/lessons/{p.name}" for p in ROOT.glob("lessons/*.md")} <= packed
    assert {f"raftviz/docs/{p.name}" for p in ROOT.glob("docs/*.md")} <= packed
    assert {"raftviz/README.md", "raftviz/docs/tests.md", "raft/schemas/README.md"} <= packed
    kits = [path for path in ROOT.glob("raftviz/kits/*/*") if path.suffix not in ("", ".pyc")]
    harness = list(ROOT.glob("raftviz/golab/**/*.go"))
    assert harness
    assert {path.relative_to(ROOT).as_posix() for path in kits + harness} <= packed
    assert {name.split("/")[0] for name in packed} == {
        "raft",
        "raftviz",
        f"raftviz-{__version__}.dist-info",
    }

    installed = Installation(wheel, tmp_path / "environment")
    elsewhere = tmp_path / "elsewhere"
    elsewhere.mkdir()
    list_lessons = "import raftviz.lesson; print(raftviz.lesson.names())"
    assert run(installed.python, "-c", list_lessons, cwd=elsewhere).strip() == str(lesson.names())
    assert __version__ in run(installed.raftviz, "--version", cwd=elsewhere)
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    assert readme.strip() in run(installed.raftviz, "manual", "readme", cwd=elsewhere)

    if has_typst():
        use_only_fonts_in(tmp_path / "no-fonts", monkeypatch)
        (elsewhere / "logs.txt").write_text("1 3 | 2 3 | 1")
        run(installed.raftviz, "export", "logs.txt", "--output", "logs.pdf", cwd=elsewhere)
        assert b"LiberationSans-Bold" in (elsewhere / "logs.pdf").read_bytes()


def files_packed_by(builder):
    """Return the files of the checkout that one of hatchling's builders packs."""
    return {Path(file.path) for file in builder(str(ROOT)).recurse_included_files()}


def test_the_sdist_has_the_wheels_sources_and_the_scripts_that_its_tests_read():
    packed = files_packed_by(SdistBuilder)
    assert files_packed_by(WheelBuilder) <= packed
    assert {ROOT / ".ci/run", ROOT / ".github/workflows/tests.yml"} <= packed
