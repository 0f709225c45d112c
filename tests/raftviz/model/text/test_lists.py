"""Words are joined as in a sentence."""

import pytest

from raftviz.model.text.lists import alternatives, series


@pytest.mark.parametrize(
    ("words", "text"), [("", ""), ("a", "a"), ("ab", "a and b"), ("abc", "a, b and c")]
)
def test_a_series_has_a_conjunction_before_its_last_word(words, text):
    assert series(iter(words)) == text
    assert alternatives(iter(words)) == text.replace(" and ", " or ")
