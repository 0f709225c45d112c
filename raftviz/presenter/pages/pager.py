"""Keeps the reader's place among the pages of a lesson's sheet, while the sheet changes."""

from __future__ import annotations

import sys
from typing import NamedTuple

from raftviz.presenter.pages.page import BoxPage, Pages
from raftviz.presenter.sheet import Blocks, LessonSheet


class CurrentPage(NamedTuple):
    """The pages of a sheet, and which of them is open."""

    pages: Pages
    number: int
    """The index of the open page."""

    @property
    def content(self) -> BoxPage:
        return self.pages.pages[self.number]

    @property
    def is_last(self) -> bool:
        return self.number == len(self.pages.pages) - 1

    @property
    def precedes_prompt(self) -> bool:
        """Whether the question or the task is on a later page."""
        return self.number < self.pages.prompt


ONE_EMPTY_PAGE = Pages((BoxPage(left=(), left_width=0),))


class Pager:
    """Counts the pages that the reader has turned. A sheet with a new premise starts over."""

    def __init__(self) -> None:
        self._premise: Blocks = ()
        """The first block of the premise whose pages the reader has turned."""
        self._turned = 0
        """The number of pages turned forward. It is negative among the folded pages."""

    def current_page(self, sheet: LessonSheet, pages: Pages) -> CurrentPage:
        """Return the one of a sheet's pages that the reader is on.

        The pages turned so far count only while the sheet's text begins with the same block.
        """
        number = pages.first
        if sheet.premise[:1] == self._premise:
            number += self._turned
        last = len(pages.pages) - 1
        return CurrentPage(pages, min(max(number, 0), last))

    def turn_to(self, number: int, sheet: LessonSheet, pages: Pages) -> None:
        """Open the page with this index among a sheet's ``pages``.

        The first block of the text is remembered, so that a sheet with another text starts over.
        """
        self._premise = sheet.premise[:1]
        self._turned = number - pages.first

    def turn_to_end(self, sheet: LessonSheet) -> None:
        """Open a sheet's last page, however many it will have."""
        self._premise = sheet.premise[:1]
        self._turned = sys.maxsize

    def reset(self) -> None:
        """Return to the page at which a sheet opens."""
        self._turned = 0
