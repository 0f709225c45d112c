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
