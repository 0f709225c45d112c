"""The wheel and the sdist have the files that they need. ``tests/portable`` runs the wheel."""

import tarfile
import zipfile

import pytest

from raftviz import __version__, lesson
from raftviz.environment.extras import has_typst
from tests.portable.installation import Installation, built_wheel, run
from tests.support.paths import ROOT
from tests.support.pdf import use_only_fonts_in


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    """The wheel, beside the sdist from which it is built."""
    return built_wheel(tmp_path_factory.mktemp("dist"))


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


def test_the_sdist_has_the_scripts_and_workflows_that_its_tests_read(wheel):
    (sdist,) = wheel.parent.glob("*.tar.gz")
    with tarfile.open(sdist) as archive:
        packed = {name.partition("/")[2] for name in archive.getnames()}
    assert {".ci/run", ".github/workflows/tests.yml"} <= packed
