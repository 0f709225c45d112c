"""Checks that relative links lead to a file, and their anchors to a heading."""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import unquote, urlsplit

from tests.docs.pages import Page


def broken_links(page: Page) -> Iterator[str]:
    """Yield a message for each broken link."""
    for where, link in page.links():
        url = urlsplit(link)
        if url.scheme or url.netloc:
            continue
        target = page.path.parent / unquote(url.path) if url.path else page.path
        if not target.exists():
            yield f"{where}: {link}: no such file"
        elif url.fragment and (
            target.suffix != ".md" or unquote(url.fragment) not in Page(target).anchors
        ):
            yield f"{where}: {link}: no such heading"
