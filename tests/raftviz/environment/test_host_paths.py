"""No part of a folder's name is shown, and other texts with a slash stay as they are."""

import pytest

from raftviz.environment.host_paths import HostPaths

LONG_NAME = "My Raft course notes for the second term"


@pytest.fixture
def paths(tmp_path, monkeypatch):
    (tmp_path / "my course").mkdir()
    monkeypatch.chdir(tmp_path)
    return HostPaths()


@pytest.mark.parametrize(
    ("text", "hidden"),
    [
        ('File "/usr/Ada King/exam (old)/bank.py", line 3', 'File "…'),
        (f"cannot read /usr/{LONG_NAME}/bank.py: no such file", "cannot read …"),
        (f"in /usr/{LONG_NAME}\r\nthe next line", "in …\r\nthe next line"),
        ("in /usr/week 4: the answers", "in …"),
        ("in /usr/ada", "in …"),
        (r"C:\Users\Ada King\bank.py:Bank", "…"),
        (r"\\campus\ada\exam", "…"),
        ("in exam/bank.py and more", "in …"),
        (f"in ~/{LONG_NAME}", "in …"),
        (f"in my course/{LONG_NAME}/bank.py", "in …"),
        ("in my course/Node.js exam answers", "in …"),
        ("in my course/v1.x: the answers/bank.py", "in …"),
        ("in my course/Ada's answers", "in …"),
        ("./exam/raft -v", "…"),
    ],
)
def test_the_rest_of_the_line_is_hidden_from_the_start_of_an_unknown_path(paths, text, hidden):
    assert paths.hide(text) == hidden


@pytest.mark.parametrize(
    ("text", "hidden"),
    [
        ('File "my course/exam/bank.py", line 3', 'File "…/bank.py", line 3'),
        ("python3 './bank.py'", "python3 '…/bank.py'"),
        ("--data=~/exam/bin", "--data=…"),
        ("my course/raft: not found", "…: not found"),
        ("…da/exam/raft.go:212", "…/raft.go:212"),
        ("my course/raft.go:212: got 3/5 votes", "…/raft.go:212: …"),
    ],
)
def test_a_path_in_a_known_folder_keeps_its_files_name_and_its_line(paths, text, hidden):
    assert paths.hide(text) == hidden
    assert paths.hide(hidden) == hidden


@pytest.mark.parametrize(
    "text", ["3/5 votes", "1.5/2.5", "put /config/x 1", "read/write", "https://a.example/b/c.pdf"]
)
def test_other_text_stays(paths, text):
    assert paths.hide(text) == text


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
