"""``via`` names the server at which a request starts, and is a plain word anywhere else."""

import pytest

from raftviz.commands.clients import Cas, Delete, Get, ProposeText, Put, QueryText
from raftviz.commands.language import complete, parse
from raftviz.commands.syntax.reader import CommandError, Selector


@pytest.mark.parametrize(
    ("text", "command"),
    [
        ("put x 1 via 2", Put(b"x", b"1", via=(2,))),
        ("put x=1 via S2", Put(b"x", b"1", via=(2,))),
        ("put x 1 once via 2", Put(b"x", b"1", once=True, via=(2,))),
        ("cas x 1 2 once", Cas(b"x", b"1", b"2", once=True)),
        ("cas x 1 2 via 3 once", Cas(b"x", b"1", b"2", via=(3,), once=True)),
        ("put x 1 via 2 once", Put(b"x", b"1", once=True, via=(2,))),
        ("get x via leader", Get(b"x", None, via=Selector.LEADER)),
        ("delete x via 2", Delete(b"x", None, (2,))),
        ("cas x 1 2 via 3", Cas(b"x", b"1", b"2", via=(3,))),
        ("propose 'A7 Ann' via 2", ProposeText(b"A7 Ann", via=(2,))),
        ("query 'A7' via 2", QueryText(b"A7", via=(2,))),
        ("put via via", Put(b"via", b"via")),
        ("put x=1 via once", Put(b"x=1", b"via", once=True)),
        ("put x via @2", Put(b"x", b"via", (2,))),
        ("cas x via 2", Cas(b"x", b"via", b"2")),
        ("propose travel via 2", ProposeText(b"travel via 2")),
    ],
)
def test_a_request_is_parsed_and_formatted(text, command):
    assert parse(text) == command
    assert parse(str(command)) == command


@pytest.mark.parametrize(
    "text", ["put x 1 via", "put x 1 via 2 @3", "get x @3 via 2", "get x via all"]
)
def test_a_request_starts_at_one_server(text):
    with pytest.raises(CommandError):
        parse(text)


def test_completion_offers_via_and_then_the_servers():
    assert complete("put x 1 v") == ["put x 1 via"]
    assert "get x via 2" in complete("get x via ")
