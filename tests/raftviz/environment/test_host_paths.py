"""Paths lose their directories, and other texts with a slash stay as they are."""

import pytest

from raftviz.environment.host_paths import HostPaths


@pytest.fixture
def paths(tmp_path, monkeypatch):
    (tmp_path / "my course").mkdir()
    monkeypatch.chdir(tmp_path)
    return HostPaths()


@pytest.mark.parametrize(
    ("text", "hidden"),
    [
        ('File "/usr/Ada King/exam (old)/bank.py", line 3', 'File "…/bank.py", line 3'),
        ("in /usr/ada", "in …"),
        ("--data=~/exam/bin", "--data=…"),
        ("./exam/raft -v", "… -v"),
        ("my course/raft: not found", "…: not found"),
        ("…da/exam/raft.go:212", "…/raft.go:212"),
        (r"C:\Users\Ada King\bank.py:Bank", "…/bank.py:Bank"),
        (r"\\campus\ada\exam", "…"),
    ],
)
def test_a_path_keeps_at_most_the_name_of_its_file(paths, text, hidden):
    assert paths.hide(text) == hidden


@pytest.mark.parametrize(
    "text", ["3/5 votes", "1.5/2.5", "put /config/x 1", "read/write", "https://a.example/b/c.pdf"]
)
def test_other_text_stays(paths, text):
    assert paths.hide(text) == text


LONG_NAME = "My Raft course notes for the second term"


@pytest.mark.parametrize("known_as", ["HOME", "TMPDIR", "cwd", "in home", "above cwd", "program"])
@pytest.mark.parametrize("before", ["", "file://", "--data=", "backup"])
def test_a_known_folder_is_replaced_whole(known_as, before, tmp_path, monkeypatch):
    folder = tmp_path / LONG_NAME
    (folder / "below").mkdir(parents=True)
    match known_as:
        case "HOME" | "TMPDIR":
            monkeypatch.setenv(known_as, str(folder))
        case "in home":
            monkeypatch.setenv("HOME", str(tmp_path))
        case "cwd":
            monkeypatch.chdir(folder)
        case "above cwd":
            monkeypatch.chdir(folder / "below")
    paths = HostPaths([f"{folder}/key/bank.py"] if known_as == "program" else [])
    hidden = paths.hide(f"in {before}{folder}/key/bank.py:3")
    assert hidden.replace("file://", "") == "in …/bank.py:3"


@pytest.mark.parametrize("spelling", ["~/b/{}", "../b/{}", "{home}/b/{}", "./../b/{}"])
@pytest.mark.parametrize("name", [LONG_NAME, LONG_NAME.replace(" ", "\\ ")])
def test_the_folder_of_a_program_is_known_in_each_spelling(spelling, name, tmp_path, monkeypatch):
    (tmp_path / "a").mkdir()
    monkeypatch.chdir(tmp_path / "a")
    monkeypatch.setenv("HOME", str(tmp_path))
    paths = HostPaths([f"../b/{LONG_NAME}/bank.py"])
    assert paths.hide(spelling.format(name, home=tmp_path) + "/rates.py") == "…/rates.py"
