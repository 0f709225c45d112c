"""The recipes in ``docs/contributing.md`` name files that exist, and names that are in them."""

import re

from tests.docs.test_architecture import PATH
from tests.support.paths import ROOT

PAGE = (ROOT / "docs" / "contributing.md").read_text(encoding="utf-8")


def test_every_path_exists():
    assert [path for path in PATH.findall(PAGE) if not (ROOT / path).exists()] == []


def test_each_step_names_the_modules_that_contain_its_identifiers():
    steps = re.findall(r"^\|.*?(`\S+\.py`.*?) \| (.*) \|$", PAGE, re.M)
    assert steps
    for modules, text in steps:
        sources = ((ROOT / path).read_text(encoding="utf-8") for path in PATH.findall(modules))
        words = set(re.findall(r"\w+", "\n".join(sources)))
        assert set(re.findall(r"`(?:\w+\.)?(\w+)`", text)) - words == set(), modules
