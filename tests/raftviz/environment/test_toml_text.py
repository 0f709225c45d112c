"""What the project writes as TOML is read back as the same value, and hides no character."""

import tomllib

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raftviz.environment.toml_text import toml_lines, toml_value

VALUES = st.recursive(
    st.booleans() | st.integers() | st.floats(allow_nan=False) | st.text(),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(), inner, max_size=3),
    max_leaves=5,
)


@settings(max_examples=50)
@given(st.dictionaries(st.text(), VALUES, max_size=3))
def test_each_value_is_read_back_from_one_line(values):
    text = "\n".join(toml_lines(values))
    assert tomllib.loads(text) == values
    assert len(text.splitlines()) == len(values)


@pytest.mark.parametrize(
    ("text", "written"),
    [
        ("a\tb", r'"a\tb"'),
        ("a\u3164", r'"a\U00003164"'),
        ("a\u202e", r'"a\U0000202e"'),
        ("नमस्ते", '"नमस्ते"'),
    ],
)
def test_only_an_invisible_character_is_escaped(text, written):
    assert toml_value(text) == written
