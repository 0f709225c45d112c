"""Fills the generated regions of the manual: ``python -m tests.docs.generate [PAGE ...]``.

A region starts with the line ``<!-- generated: NAME -->`` and ends with ``<!-- /generated -->``.
``tests.docs.references`` defines the names.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence
from pathlib import Path

from tests.docs.pages import Page, PageError, manual
from tests.docs.references import REFERENCES

START = re.compile(r"^<!-- generated: (.*?) -->$", re.MULTILINE)
_END = "<!-- /generated -->"
_REGION = re.compile(rf"{START.pattern}(?s:(.*?)(^{_END}$|\Z))", re.MULTILINE)


def regenerated(page: Page) -> str:
    """Return the page's text with current regions. Raises PageError."""

    def fill(region: re.Match[str]) -> str:
        name, content, end = region.groups()
        if name not in REFERENCES:
            raise PageError(f"{page}: unknown region {name!r}; expected {', '.join(REFERENCES)}")
        if not end or START.search(content):
            raise PageError(f"{page}: the region {name!r} lacks its {_END}")
        return f"<!-- generated: {name} -->\n\n{REFERENCES[name]()}\n\n{_END}"

    return _REGION.sub(fill, page.text)


def main(paths: Sequence[str]) -> None:
    """Rewrite the given pages, or all, and print the names of those that changed."""
    for page in [Page(Path(path).absolute()) for path in paths] or manual():
        if (text := regenerated(page)) != page.text:
            page.path.write_text(text, encoding="utf-8")
            print(page)


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except (PageError, OSError) as error:
        sys.exit(str(error))
