"""The settings file is read as editors write it, and a save loses nothing."""

import codecs
import errno
import fcntl
import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from raftviz.viewer.preferences import file
from raftviz.viewer.preferences.document import Preferences
from raftviz.viewer.preferences.file import SettingsFile

TEXT = """\
# for the café
"theme"='dark'  # my favourite
ascii = true

[later]
layout = "mine"
"""


@pytest.fixture
def path(tmp_path):
    return tmp_path / "settings.toml"


def test_the_file_is_created_by_the_first_save_in_the_configuration_folder(tmp_path, monkeypatch):
    monkeypatch.setattr("platformdirs.user_config_path", lambda name, **_: tmp_path / name)
    assert SettingsFile().load() == (Preferences(), "")
    assert list(tmp_path.iterdir()) == []
    assert SettingsFile().save("invitation", False) == ""
    assert SettingsFile().load() == (Preferences(invitation=False), "")
    assert "\nversion = 1\n" in (tmp_path / "raftviz" / "settings.toml").read_text()


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize(
    ("mark", "encoding"),
    [(b"", "utf-8"), (codecs.BOM_UTF8, "utf-8"), (codecs.BOM_UTF16_LE, "utf-16-le")],
)
def test_a_save_changes_one_value_and_no_other_byte(path, newline, mark, encoding):
    def encoded(text):
        return mark + text.replace("\n", newline).encode(encoding)

    path.write_bytes(encoded(TEXT))
    store = SettingsFile(path)
    assert store.save("theme", "light") == store.save("layout", "logs") == ""
    assert path.read_bytes() == encoded('layout = "logs"\n' + TEXT.replace("'dark'", '"light"'))
    assert store.load()[0] == Preferences("light", "logs", ascii=True)


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ('theme = "pink"', '"high-contrast" or "colour-blind", found "pink"'),
        ("ascii = 1", "expected ascii = true or false, found 1"),
        ("[theme]", "found a table"),
        ('them = "light"', 'ascii or invitation, found the unknown setting "them"'),
    ],
)
def test_a_wrong_setting_is_reported_and_the_others_apply(path, line, message):
    path.write_text(f'layout = "logs"\n{line}')
    preferences, problem = SettingsFile(path).load()
    assert preferences == Preferences(layout="logs")
    assert problem.startswith("settings.toml: line 2: expected ")
    assert problem.endswith(f"{message} (in {path.parent})")


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"\ntheme = light\n", 'line 2: invalid value; expected theme = "dark", "light"'),
        (b'\ntheme = "light', "line 2: unterminated string"),
        (b"\n# caf\xe9\n", "line 2: not UTF-8: byte 0xE9"),
        (b"\nversion = 2\n", "line 2: expected version = 1, but a newer raftviz wrote this file"),
        (b"a = " + b"[" * 5000, "too deeply nested"),
        (b"#" * 20_000, "expected at most 16 KiB"),
    ],
    ids=range(6),
)
def test_an_unreadable_file_is_reported_and_never_overwritten(path, content, message):
    path.write_bytes(content)
    preferences, problem = SettingsFile(path).load()
    assert preferences == Preferences()
    assert message in problem
    assert SettingsFile(path).save("theme", "light") == f"not saved: {problem}"
    assert path.read_bytes() == content


def test_a_pipe_does_not_block_the_start(path):
    os.mkfifo(path)
    assert "expected a regular file" in SettingsFile(path).load()[1]


def denied(*_, **__):
    raise PermissionError(errno.EACCES, "Permission denied")


@pytest.mark.parametrize(
    ("function", "fake"),
    [("os.access", lambda *_: False), ("os.open", denied), ("os.replace", denied)],
)
def test_a_read_only_file_or_folder_is_left_alone(path, monkeypatch, function, fake):
    """The refusals are simulated, because permissions do not bind a test that runs as root."""
    path.write_text("ascii = true")
    monkeypatch.setattr(function, fake)
    assert "Permission denied" in SettingsFile(path).save("theme", "light")
    assert SettingsFile(path).load() == (Preferences(ascii=True), "")
    assert list(path.parent.iterdir()) == [path]


def test_a_save_keeps_a_symbolic_link_and_the_permissions(path, tmp_path):
    target = tmp_path / "dotfile"
    target.touch(0o640)
    path.symlink_to(target)
    SettingsFile(path).save("theme", "light")
    assert 'theme = "light"' in target.read_text()
    assert target.stat().st_mode & 0o777 == 0o640
    assert sorted(tmp_path.iterdir()) == [target, path]


def test_explorers_that_save_at_once_keep_all_changes(path, monkeypatch):
    monkeypatch.setattr(file, "LOCK_ATTEMPTS", 100_000)
    changes = {"theme": "light", "layout": "logs", "ascii": True, "invitation": False}
    with ThreadPoolExecutor(len(changes)) as pool:
        assert set(pool.map(SettingsFile(path).save, changes, changes.values())) == {""}
    assert SettingsFile(path).load() == (Preferences(**changes), "")


def test_a_suspended_explorer_does_not_block_a_save_forever(path, monkeypatch):
    monkeypatch.setattr(file, "LOCK_ATTEMPTS", 2)
    folder = os.open(path.parent, os.O_RDONLY)
    fcntl.flock(folder, fcntl.LOCK_EX)
    assert "another explorer is saving it" in SettingsFile(path).save("theme", "light")
    os.close(folder)
