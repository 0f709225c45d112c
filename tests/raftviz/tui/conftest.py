import pytest

from tests.raftviz.tui.fast_textual import speed_up


@pytest.fixture(autouse=True)
def _fast_textual(monkeypatch):
    speed_up(monkeypatch)
