"""Rates and durations as text."""

import pytest

from raftviz.model.text.durations import duration_text
from raftviz.model.text.values import rate_text


@pytest.mark.parametrize(
    ("rate", "text"), [(1, "×1"), (0.05, "×1/20"), (0.5, "×1/2"), (10, "×10"), (0.3, "×0.3")]
)
def test_rates_read_well(rate: float, text: str) -> None:
    assert rate_text(rate) == text


@pytest.mark.parametrize(
    ("seconds", "text"),
    [
        (0.1504, "150 ms"),
        (0.0004, "0.4 ms"),
        (1.5, "1.50 s"),
        (145.7, "145 s"),
        (0, "0 ms"),
        (-1, "0 ms"),
    ],
)
def test_durations_read_well(seconds: float, text: str) -> None:
    assert duration_text(seconds) == text
