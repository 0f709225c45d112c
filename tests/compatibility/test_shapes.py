"""A change to what a versioned file holds fails here until the format's version rises."""

import re

import pytest

from raftviz.viewer.preferences import document
from tests.compatibility import shapes
from tests.support.paths import ROOT

each_format = pytest.mark.parametrize("versioned", shapes.FORMATS, ids=lambda found: found.name)
LINK = re.compile(r"\[(?P<text>.*?)\]\(.*?\)")


def documented_versions():
    """Return the cells "Written" and "Read" of the manual's table, by the title of the format."""
    page = (ROOT / "docs" / "compatibility.md").read_text(encoding="utf-8")
    section = page.partition("## Format versions\n\n")[2]
    table = LINK.sub(r"\g<text>", section.partition("\n\n")[0])
    _header, _rule, *rows = (line.strip("| ").split(" | ") for line in table.splitlines())
    return {title: cells for title, *cells in rows}


@each_format
def test_the_content_of_a_version_is_fixed(versioned):
    if step := versioned.missing_step():
        pytest.fail(step, pytrace=False)


def test_each_documented_format_has_a_shape():
    assert set(documented_versions()) == {versioned.title for versioned in shapes.FORMATS}


@each_format
def test_the_manual_states_the_current_version(versioned):
    step = f'update the row "{versioned.title}" under "Format versions" in docs/compatibility.md'
    for cell in documented_versions()[versioned.title]:
        if not cell.startswith("none"):
            newest = max(map(int, re.findall(r"\d+", cell)))
            assert newest == versioned.version, step


def test_a_changed_shape_is_stored_only_under_a_new_version(tmp_path, monkeypatch):
    monkeypatch.setattr(shapes, "STORED", tmp_path)
    settings = shapes.Format("Settings file", shapes.settings_shape, document)
    shapes.store([settings])
    released = settings.file

    monkeypatch.setitem(document.CHOICES, "sound", (True,))
    with pytest.raises(SystemExit, match=r"added: sound: True\nRaise VERSION in .*/document\.py"):
        shapes.store([settings])

    monkeypatch.setattr(document, "VERSION", document.VERSION + 1)
    assert shapes.COMMAND in settings.missing_step()
    shapes.store([settings])
    assert settings.missing_step() is None
    assert b"sound" not in released.read_bytes()
