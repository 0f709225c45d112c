"""Finds the user docs, which define what programs can rely on."""

from functools import cached_property

from tests.docs.pages import Page

PATHS = ("README.md", "docs", "lessons/README.md", "schemas/README.md")
NOT_FOR_PROGRAMS = ("architecture.md", "contributing.md", "changelog.md", "deprecated.md")
UPGRADE_NOTES = "\n## Upgrading\n"
"""The heading of the last section of ``compatibility.md``."""


class UserPage(Page):
    """A page of the user docs, without upgrade notes."""

    @cached_property
    def text(self):
        text = self.path.read_text(encoding="utf-8")
        return text.partition(UPGRADE_NOTES)[0] if self.path.name == "compatibility.md" else text


def pages(root):
    """Return the user docs of a checkout, by their paths in it."""
    files = [root / path for path in PATHS if path.endswith(".md")]
    files += sorted(root.glob("docs/*.md"))
    return {
        file.relative_to(root).as_posix(): UserPage(file)
        for file in files
        if file.name not in NOT_FOR_PROGRAMS
    }
