"""``--page`` does nothing without ``--share``."""

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main


@pytest.mark.parametrize("command", [["lesson", "tour"], ["play", "clients"]])
def test_a_page_without_guests_is_refused(command):
    result = CliRunner().invoke(main, [*command, "--page", "."])
    assert result.exit_code == 2
    assert "add --share ADDRESS" in result.output
