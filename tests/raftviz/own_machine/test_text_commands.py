"""``propose`` and ``query`` pass the rest of their line on unchanged."""

import pytest

from raftviz.commands.clients import ProposeText, QueryText
from raftviz.commands.language import parse
from raftviz.commands.syntax.reader import CommandError


@pytest.mark.parametrize(
    ("typed", "command"),
    [
        ("propose A7  Ann", ProposeText(b"A7  Ann")),
        ('propose {"op": "add", "n": 1}', ProposeText(b'{"op": "add", "n": 1}')),
        ("propose mail ann@example.org @2", ProposeText(b"mail ann@example.org", (2,))),
        ("propose tell @ann", ProposeText(b"tell @ann")),
        ("propose O'Brien # a comment", ProposeText(b"O'Brien")),
        ("propose 'a # b @2\\n' @3", ProposeText(b"a # b @2\n", (3,))),
        ("query ''", QueryText(b"")),
        ("query Müller", QueryText("Müller".encode())),
    ],
)
def test_a_text_is_read_and_written_back(typed, command):
    assert parse(typed) == command
    assert parse(str(command)) == command


@pytest.mark.parametrize("typed", ["propose", "propose @2", "query # nothing"])
def test_a_text_is_required(typed):
    with pytest.raises(CommandError, match=r"a command|a query"):
        parse(typed)


async def test_the_key_value_store_refuses_text(running_lab):
    assert "start raftviz with --machine" in await running_lab.refused("propose A7 Ann")
