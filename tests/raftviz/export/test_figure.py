"""`raftviz logs --figure` draws all that was typed, in black and white, and no answer."""

import errno
import json
import os
import stat
import struct
import sys
from xml.etree import ElementTree

import pytest

from raftviz import scenarios
from raftviz.export.fonts.missing import undrawable_character
from raftviz.script.parser import read_script
from raftviz.script.walkthrough import parse_walkthrough
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.picture.figure.reading import flaws, parts, words


@pytest.mark.parametrize(
    ("logs", "expected"),
    [
        ("index 10 | (a): 3 | (b): 3 4", "log index 10 11 (a) 3 (b) 3 4"),
        ("2 1 | -", "log index 1 2 S1 2 1 S2 empty"),  # impossible
        ("- | -", "S1 empty S2 empty"),
        ("甲: 1 | 乙: 1", "log index 1 甲 1 乙 1"),
        (
            "1 | 1 | -; leader S1; term 2; down S3",
            "log index 1 S1 leader, term 2 1 S2 1 S3 down empty",
        ),
        ("1 1 | 1; leader S1", "log index 1 2 S1 leader 1 1 S2 1"),
        ("Leader: 1 | F: 1", "log index 1 Leader 1 F 1"),
    ],
)
def test_an_exam_figure_shows_only_what_was_stated_in_black_and_white(tmp_path, logs, expected):
    file = tmp_path / "logs.svg"
    result = raftviz("logs", logs, "--figure", str(file), "--json")
    assert "possible" in json.loads(result.stdout)
    svg = file.read_bytes()
    assert words(svg) == expected
    assert {box["fill"] for box in parts(svg, "rect")} == {"#ffffff"}
    assert {text["fill"] for text in parts(svg, "text")} == {"#000000"}
    assert flaws(svg) == []


def test_an_exam_figure_has_every_entry_of_many_long_and_equal_logs(tmp_path):
    file, servers, entries = tmp_path / "logs.svg", 9, 30
    result = raftviz("logs", " | ".join(["77 " * entries] * servers), "--figure", str(file))
    assert result.exit_code == 0, result.stderr
    texts = words(file.read_bytes()).split()
    assert texts.count("77") == servers * entries
    assert {f"S{server}" for server in range(1, servers + 1)} <= set(texts)


def test_a_png_has_three_pixels_for_each_unit_of_the_svg(tmp_path):
    for name in ("logs.svg", "logs.PNG"):
        assert raftviz("logs", "1 2 | 1", "--figure", str(tmp_path / name)).exit_code == 0
    svg = ElementTree.parse(tmp_path / "logs.svg").getroot()
    size = struct.unpack_from(">II", (tmp_path / "logs.PNG").read_bytes(), 16)
    assert size == (3 * int(svg.get("width")), 3 * int(svg.get("height")))


@pytest.mark.parametrize(
    ("name", "error"),
    [
        ("old.gif", "expected a name that ends in .svg, .pdf or .png"),
        ("old.png", "needs the extra `png`"),
        ("old.svg", "old.svg: No space left"),
    ],
)
def test_a_failure_is_explained_and_leaves_the_existing_file(tmp_path, monkeypatch, name, error):
    def full(descriptor):
        raise OSError(errno.ENOSPC, "No space left")

    monkeypatch.setattr("raft.system.files.sync_data", full)
    monkeypatch.setitem(sys.modules, "resvg_py", None)
    (tmp_path / name).write_text("old")
    result = raftviz("logs", "1 | 1", "--figure", str(tmp_path / name), "--overwrite")
    assert (result.exit_code, error in result.stderr) == (2, True)
    assert [file.read_text() for file in tmp_path.glob("old*")] == ["old"]


@pytest.mark.parametrize(("font", "missing"), [("1é甲", None), ("1é", "甲"), ("", "1")])
def test_a_script_without_a_font_is_found(font, missing):
    def render(svg):
        character = "".join(ElementTree.fromstring(svg).itertext())
        return character.encode() if character in font else b"blank"

    assert undrawable_character("é 甲", render) == missing


@pytest.mark.parametrize(
    ("name", "labels"),
    [("figure-7", "Leader (a) (b) (c) (d) (e) (f)"), ("figure-8", "S1 S2 S3 S4 S5")],
)
def test_a_scenario_of_the_paper_is_an_example_with_its_labels(name, labels):
    script = scenarios.path(name).read_bytes()
    servers = len(labels.split())
    walkthrough = parse_walkthrough(script.decode(), read_script(script, servers))
    assert walkthrough.problems == ()
    assert all(scene.example for scene in walkthrough.scenes)
    assert " ".join(map(walkthrough.scenes[-1].example.name, range(1, servers + 1))) == labels


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no umask")
def test_a_new_figure_follows_the_umask_and_a_replaced_one_keeps_its_mode(tmp_path):
    file = tmp_path / "a.svg"
    for umask in (0o027, 0o002):
        previous = os.umask(umask)
        try:
            raftviz("logs", "1 | 1", "--figure", str(file))
        finally:
            os.umask(previous)
        assert stat.S_IMODE(file.stat().st_mode) == 0o640
