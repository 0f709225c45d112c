"""Bytes become the text that was saved, or an error with the cause and the line."""

import io

import pytest

from raft.decoding import DecodingError, decode, decode_lines

TEXT = "put x “é”\nget 上\n"
MANY_LINES = "get x\r\n" * 5000
"""More than a stream decodes at once."""


def decode_as_stream(data):
    return "".join(decode_lines(io.BytesIO(data), limit=4))


@pytest.mark.parametrize("read", [decode, decode_as_stream])
class TestEachReader:
    @pytest.mark.parametrize("text", [TEXT, ""])
    @pytest.mark.parametrize(
        "encoding", ["utf-8", "utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be"]
    )
    def test_a_mark_states_the_encoding(self, read, text, encoding):
        assert read(f"\ufeff{text}".encode(encoding)) == text

    @pytest.mark.parametrize(
        ("data", "line", "cause"),
        [
            (TEXT.encode("utf-16-le"), 1, "UTF-16 without a byte-order mark"),
            (TEXT.encode("utf-16-be"), 1, "UTF-16 without a byte-order mark"),
            ("“a”".encode("utf-16-le"), 1, "UTF-16 without a byte-order mark"),
            (f"{MANY_LINES}“a”".encode("cp1252"), 5001, "byte 0x93 .*ANSI"),
            (b"a\rb\r\xe9\r", 3, "byte 0xE9 .*ANSI"),
            (b"\xef\xbb\xbfa\n\xe9\n", 2, "not UTF-8: byte 0xE9 .*damaged"),
            (f"上\n{MANY_LINES}a".encode("utf-16")[:-1], 5002, "not UTF-16.*damaged"),
        ],
        ids=["LE", "BE", "no ASCII first", "ANSI", "CR", "marked UTF-8", "cut UTF-16"],
    )
    def test_other_bytes_are_refused_with_cause_and_line(self, read, data, line, cause):
        with pytest.raises(DecodingError, match=f"^line {line}: .*{cause}"):
            read(data)


def test_utf_16_that_was_appended_to_utf_8_is_refused():
    with pytest.raises(DecodingError, match=r"^line 3: .*UTF-16"):
        decode(TEXT.encode() + "get y\r\n".encode("utf-16-le"))


def test_zeros_that_a_power_cut_left_at_the_end_are_no_sign_of_utf_16():
    assert decode(b"seed,time\n1,0.2\n\0\0\0\0") == "seed,time\n1,0.2\n\0\0\0\0"
