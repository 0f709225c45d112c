"""Reading a transcript file: the size limit and line endings."""

import pytest

from tests.support.transcripts.transcript import MAX_FILE_BYTES, check, main, rewrite

TRANSCRIPT = b"> servers 3\n> flight\nnothing is in flight\n\n"


def test_a_file_of_exactly_the_limit_is_read(tmp_path):
    path = tmp_path / "full.txt"
    path.write_bytes(TRANSCRIPT.ljust(MAX_FILE_BYTES, b"."))
    assert main([str(path)]) == 0


@pytest.mark.parametrize("flags", [[], ["--rewrite"]])
def test_a_larger_file_is_refused_and_left_unchanged(flags, tmp_path, capsys):
    path = tmp_path / "large.txt"
    content = TRANSCRIPT.ljust(MAX_FILE_BYTES + 1, b".")
    path.write_bytes(content)
    assert main([*flags, str(path)]) == 2
    assert capsys.readouterr().err == f"{path} is too large for a transcript; the limit is 1 MiB\n"
    assert path.read_bytes() == content


def test_windows_line_endings_are_not_a_difference(tmp_path):
    path = tmp_path / "crlf.txt"
    path.write_bytes(TRANSCRIPT.replace(b"\n", b"\r\n"))
    check(path)
    assert not rewrite(path)
