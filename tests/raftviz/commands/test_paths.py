"""Paths in typed commands."""

import pytest

from raftviz.commands.language import parse


@pytest.mark.parametrize(
    ("typed", "path"),
    [
        (r"C:\new\table", r"C:\new\table"),
        (r'"C:\My Files\new"', r"C:\My Files\new"),
        ('"C:\\My Files\\"', "C:\\My Files\\"),
        (r"'..\my talk'", r"..\my talk"),
        (r'"\\host\new share"', r"\\host\new share"),
        (r'"C:\\My Files\\new"', r"C:\My Files\new"),
        (r"'it\'s here'", "it's here"),
    ],
)
def test_a_path_keeps_its_backslashes(typed, path):
    command = parse(f"share page {typed} tls {typed}")
    assert command.page == command.tls == path.encode()
    assert parse(str(command)) == command
