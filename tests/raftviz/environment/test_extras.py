"""The error for a missing extra leads to the page that explains how to install one."""

import re

import pytest

from raftviz.environment.extras import missing_extra
from tests.raftviz.cli.test_main import raftviz


@pytest.mark.parametrize("extra", ["png", "page"])
def test_the_error_names_the_extra_and_a_section_of_the_manual_that_lists_it(extra):
    error = missing_extra(extra, "This")
    assert error.startswith(f"This needs the extra `{extra}`")
    advice = re.search(r"see (?P<section>\w+) in `raftviz (?P<command>.+)`", error)
    page = raftviz(*advice["command"].split()).stdout
    _, section = page.split(f"## {advice['section']}\n")
    assert f"| `{extra}` |" in section
