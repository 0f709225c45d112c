"""A command means the same in the user's conventions for case, spaces, numbers and quotes."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftviz.commands.clients import Put
from raftviz.commands.language import TABLE, is_blank, parse
from raftviz.commands.syntax.reader import CommandError
from raftviz.model.text.typography import CLOSING_QUOTES, INVISIBLE, JOINERS

SAME = {
    "wait 200ms": ["wait 200 ms", "WAIT 200MS", "wait 0,2 s", "wait .2 Seconds", "wait\u00a00.2s"],
    "wait 0.05ms": ["wait 50 \u00b5s", "wait 50\u03bcs", "wait 50us # short"],
    "wait until 7200s": ["Wait Until 120 min"],
    "wait leader != 0 within 1.5s": ["wait leader\u00a0!=\u202f0 WITHIN 1,5 s"],
    "expect s1.role == 'leader'": ["expect s1.role == \u2018leader\u2019"],
    "kill 1": ["KILL S1", "\ufeffki\u200bll 1\u200e", "\uff4bill\u3000\uff11"],
    "cut 1-3 -> 4": ["cut 1\u20133 \u2013> 4", "cut 1-3-->4", "cut 1,2,3 ⟶ 4"],
    "delay 1.5s": ["delay 1,5 s"],
    "delay 1 200ms": ["delay 1 200 ms"],
    "delay 1,5 2 2s": ["delay 1,5 2 2 s", "delay 1,5 s2 2 S"],
    "delay 1 -> 2 20ms ±5ms normal": [
        "delay 1 -> 2 20 ms ± 5 ms Normal",
        "delay 1->2 20ms+-5ms normal",
    ],
    "loss 1 2.5%": ["loss 1 2,5 %"],
    "bandwidth 1 2 1500B/s": ["bandwidth 1 2 1,5 kB/s"],
    "clock 1 x1.5": ["clock 1 × 1,5", "clock S1 1.5X"],
    "rate 1/2": ["rate 0,5", "rate 1 / 2", "rate 0.5x"],
    "load 200/s put 90% get 10% keys 1000": ["Load 200 / sec PUT 90 % GET 10 % keys 1,000"],
    "begin timeouts 150ms..300ms seed 0": [
        "begin timeouts 150 ms .. 300 ms seed 0",
        "begin timeouts 150\u2013300 ms seed 0",
        "begin timeouts 150ms…300ms seed 0",
    ],
    "add 6 as learner": ["ADD S6 AS LEARNER"],
    "put x 'a b' once": ["put x “a b” ONCE", "put „x“ «a b» once", 'put x\u200b “a b" once'],
}


@pytest.mark.parametrize("clean", SAME)
def test_a_command_means_the_same_in_other_conventions(clean):
    for typed in SAME[clean]:
        assert parse(typed) == parse(clean), typed


def test_every_example_can_be_pasted_with_no_break_spaces():
    for example in (example for spec in TABLE for example in spec.examples):
        is_verbatim = example.startswith(("find", "fork", "propose"))
        if not set(example) & set("'\"") and not is_verbatim:
            assert parse(example.replace(" ", "\u00a0")) == parse(example)


@pytest.mark.parametrize(
    ("typed", "value"),
    [
        ("'“a”\u00a0\u200b'", "“a”\u00a0\u200b"),
        ('“it\'s "a" \u2013 b”', 'it\'s "a" \u2013 b'),
        ("1\u20132", "1\u20132"),
        ("\uff21\uff22", "\uff21\uff22"),
        ("\u2019tis", "\u2019tis"),
        ("👩\u200d🔧", "👩\u200d🔧"),
        ("1,5", "1,5"),
    ],
)
def test_a_value_keeps_its_exact_characters(typed, value):
    assert parse(f"put x {typed} @2") == Put(b"x", value.encode(), (2,))


def test_a_quoted_hash_in_a_nested_command_is_no_comment():
    assert parse("fork now without put x 'a # b' # why").without == "put x 'a # b'"


@pytest.mark.parametrize("typed", ["wait 1,500 ms", "wait 1 500 ms", "delay 1,500 ms"])
def test_a_thousands_separator_is_named_and_not_guessed(typed):
    with pytest.raises(CommandError, match="thousands separator") as caught:
        parse(typed)
    assert caught.value.column == typed.index("1") + 1


def test_a_line_of_invisible_characters_is_blank():
    assert is_blank("\u200b\u00a0")
    assert is_blank("\ufeff# a comment")


TRICKY = "".join(CLOSING_QUOTES) + INVISIBLE + JOINERS + "a '\"\\#@\r\n\u00a0\u0301\uff03👩"
DATA = st.binary(max_size=20) | (st.text(TRICKY, max_size=8) | st.text(max_size=8)).map(str.encode)


@pytest.mark.thorough
@given(DATA, DATA)
def test_any_key_and_value_survive_formatting(key, value):
    command = Put(key, value, (2,))
    assert parse(str(command)) == command
