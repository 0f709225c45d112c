"""Shortens the titles of lessons and walkthroughs."""

from __future__ import annotations

import re


def short_title(title: str) -> str:
    """Return the part of a title before a colon or parenthesis, such as "Figure 8"."""
    return re.split(r":| \(", title, maxsplit=1)[0].rstrip(".")
