"""A lab on the screen has the rate ``auto``, to which ``begin`` returns after a lesson."""

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.model.pace import AUTO


@pytest.mark.parametrize(
    ("module", "arguments"), [("lessons", "lesson elections"), ("quiz", "quiz")]
)
def test_the_lab_of_a_lesson_has_the_rate_of_free_play(module, arguments, monkeypatch):
    rates = []

    def explore(options, lesson, **_):
        rates.append(options.stated_rate)
        return 0

    monkeypatch.setattr(f"raftviz.cli.{module}.explore", explore)
    monkeypatch.setattr("raftviz.cli.console.has_terminal", lambda: True)
    result = CliRunner().invoke(main, arguments)
    assert rates == [AUTO], result.output
