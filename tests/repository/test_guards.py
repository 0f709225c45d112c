"""The table of contracts in ``tests/README.md`` names tests that exist."""

import re
from pathlib import Path

from tests.repository.test_borders import functions

TESTS = Path(__file__).parent.parent
GUARD = re.compile(r"`(?P<file>[\w/]+\.py)`: `(?P<test>test_\w+)`")


def test_each_contract_names_a_test_that_exists():
    page = (TESTS / "README.md").read_text(encoding="utf-8")
    section = page.partition("## Contracts and their guards\n")[2].partition("\n## ")[0]
    _header, _rule, *rows = (line for line in section.splitlines() if line.startswith("|"))
    for row in rows:
        guard = GUARD.search(row)
        assert guard, row
        defined = {function.name for function in functions(TESTS / guard["file"])}
        assert guard["test"] in defined, "update the table of contracts in tests/README.md"
