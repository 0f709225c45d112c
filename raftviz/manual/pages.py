"""Finds the manual's pages and their sections, in a wheel and in a clone."""

from __future__ import annotations

import difflib
import posixpath
import re
from collections.abc import Collection
from dataclasses import dataclass
from functools import cached_property
from importlib.resources import files
from itertools import pairwise
from pathlib import Path
from urllib.parse import unquote, urlsplit

from markdown_it import MarkdownIt

_OUTSIDE_DOCS = {
    "readme": ("README.md", "raftviz/README.md"),
    "lessons": ("lessons/README.md", "raftviz/lessons/README.md"),
    "protocol": ("schemas/README.md", "raft/schemas/README.md"),
    "tests": ("tests/README.md", "raftviz/docs/tests.md"),
}
"""The pages that are not in the folder ``docs``: their paths in a clone and in a wheel."""

_POINTER = re.compile(r'<a id="(?P<anchor>[\w-]+)"></a>(?:\[[^\]]*\]\((?P<link>[^)]+)\))?')
"""The anchor of a former section. A link directly after it leads to the section's new place.

Without a link, the section was merged into the one that contains the anchor.
"""


class ManualError(Exception):
    """There is no such page or section. The message suggests others."""


@dataclass(frozen=True)
class ManualSection:
    """A heading of a page."""

    anchor: str
    title: str
    level: int
    line: int
    """The index of the heading's line in the page's Markdown."""


@dataclass(frozen=True)
class ManualPage:
    """A page of the manual."""

    name: str
    source: str
    """Its path in the repository, to which its links are relative."""
    file: Path

    @cached_property
    def text(self) -> str:
        """The page's Markdown."""
        return self.file.read_text(encoding="utf-8")

    @property
    def title(self) -> str:
        """The text of the first heading."""
        heading = re.search(r"^# (.*)", self.text, re.MULTILINE)
        return heading[1] if heading else self.name

    def path_of(self, link: str) -> str:
        """Return the path in the repository to which a relative link on this page leads."""
        path = unquote(urlsplit(link).path)
        if not path:
            return self.source
        return posixpath.normpath(posixpath.join(posixpath.dirname(self.source), path))

    @cached_property
    def sections(self) -> dict[str, ManualSection]:
        """The sections in order, by the anchors that GitHub derives from their headings."""
        sections: dict[str, ManualSection] = {}
        for opening, content in pairwise(MarkdownIt().parse(self.text)):
            if opening.type == "heading_open" and opening.map:
                title = "".join(child.content for child in content.children or ())
                anchor = _unused_anchor(title, sections)
                level = int(opening.tag.removeprefix("h"))
                sections[anchor] = ManualSection(anchor, title, level, line=opening.map[0])
        return sections

    def section_at(self, offset: int) -> ManualSection | None:
        """Return the innermost section that contains a character of the Markdown."""
        line = self.text.count("\n", 0, offset)
        begun = [section for section in self.sections.values() if section.line <= line]
        return begun[-1] if begun else None


def _unused_anchor(title: str, taken: Collection[str]) -> str:
    anchor = plain = re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
    repeats = 0
    while anchor in taken:
        repeats += 1
        anchor = f"{plain}-{repeats}"
    return anchor


@dataclass(frozen=True)
class ManualPlace:
    """A page, or one of its sections."""

    page: ManualPage
    section: ManualSection | None = None

    def markdown(self) -> str:
        """Return the whole page, or the section with its subsections."""
        if self.section is None:
            return self.page.text
        ends = (
            other.line
            for other in self.page.sections.values()
            if other.line > self.section.line and other.level <= self.section.level
        )
        lines = self.page.text.split("\n")[self.section.line : next(ends, None)]
        return "\n".join(lines).rstrip() + "\n"


class Manual:
    """The pages below ``root``, the folder that contains the package ``raftviz``."""

    def __init__(self, root: Path | None = None) -> None:
        root = root or Path(str(files("raftviz"))).parent
        packaged_docs = root / "raftviz" / "docs"
        is_wheel = packaged_docs.is_dir()
        docs = packaged_docs if is_wheel else root / "docs"
        pages = {
            file.stem: ManualPage(file.stem, f"docs/{file.name}", file)
            for file in docs.glob("*.md")
        }
        for name, (in_clone, in_wheel) in _OUTSIDE_DOCS.items():
            pages[name] = ManualPage(name, in_clone, root / (in_wheel if is_wheel else in_clone))
        names = sorted(pages, key=lambda name: (name != "readme", name))
        self.pages = {name: pages[name] for name in names if pages[name].file.is_file()}

    def find(self, address: str) -> ManualPlace:
        """Return the place that ``PAGE`` or ``PAGE#section`` names. Raises ManualError.

        PAGE can also be the page's file name, or its path in the repository. It is only compared
        with those of the known pages, and never opened.
        """
        name, _, anchor = address.lower().partition("#")
        page = self.pages.get(name.removesuffix(".md")) or self._page_at(name)
        if page is None:
            raise ManualError(f"the manual has no page {name!r}; {_suggest(name, self.pages)}")
        if not anchor:
            return ManualPlace(page)
        if anchor in page.sections:
            return ManualPlace(page, page.sections[anchor])
        for pointer in _POINTER.finditer(page.text):
            if pointer["anchor"] == anchor:
                return self._follow(pointer, page)
        suggestion = _suggest(anchor, page.sections)
        raise ManualError(f"the page {page.name} has no section {anchor!r}; {suggestion}")

    def address_of(self, link: str, page: ManualPage) -> str | None:
        """Return the ``PAGE#section`` to which a link on a page leads, if that is in the manual."""
        url = urlsplit(link)
        if url.scheme or url.netloc:
            return None
        target = self._page_at(page.path_of(link))
        if target is None:
            return None
        return f"{target.name}#{unquote(url.fragment)}" if url.fragment else target.name

    def _follow(self, pointer: re.Match[str], page: ManualPage) -> ManualPlace:
        link = pointer["link"]
        if link and (new_address := self.address_of(link, page)):
            return self.find(new_address)
        return ManualPlace(page, page.section_at(pointer.start()))

    def _page_at(self, source: str) -> ManualPage | None:
        pages = (page for page in self.pages.values() if page.source.lower() == source.lower())
        return next(pages, None)


def _suggest(wrong: str, names: Collection[str]) -> str:
    """Name the nearest of ``names``, or all of them if none is near."""
    containing = [name for name in names if wrong and wrong in name]
    if near := containing or difflib.get_close_matches(wrong, names):
        return f"did you mean {' or '.join(near)}?"
    return f"there are {', '.join(names)}"
