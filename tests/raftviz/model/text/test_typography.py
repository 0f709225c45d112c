"""A pasted line reads like a typed one, and its strings keep their characters."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftviz.model.text.typography import normalize


@pytest.mark.parametrize(
    ("pasted", "typed"),
    [
        ("leader\u00a0!=\u202f0", "leader != 0"),
        ("\ufeffki\u200bll\u200e 1", " kill   1"),
        ("cut 1\u20133 \u2014> 4", "cut 1-3 -> 4"),
        ("\uff4bill\u3000\uff11", "kill 1"),
        ("a == “x\u00a0\u2013\u200by”", 'a == "x\u00a0\u2013\u200by"'),
        ("f(„a“, «b», \u2018it\u2019s\u2019)", 'f("a", "b", \'it\u2019s\')'),
        ('“a" ', '"a" '),
        ("'“a”\u00a0'", "'“a”\u00a0'"),
        ('"a” b"', '"a” b"'),
        ('«say "a"»', "'say \"a\"'"),
        ("it\u2019s Bob\u2019s", "it\u2019s Bob\u2019s"),
        ("“open", "“open"),
    ],
)
def test_a_pasted_line_becomes_ascii_outside_its_strings(pasted, typed):
    assert normalize(pasted) == typed


@given(st.text("a \\'\"“”„«»\u2018\u2019\u00a0\u200b\u200d\u2013"))
def test_the_length_never_changes(line):
    assert len(normalize(line)) == len(line)
