"""Parses each built-in lesson once. The tests load them thousands of times, and none can change."""

from functools import cache

import pytest

from raftviz.lesson import library


def pytest_configure(config):
    """Install the cache before collection, which loads the lessons for tables of parameters."""
    built_in = {
        (library.folder() / f"{name}.md").read_text(encoding="utf-8") for name in library.names()
    }

    def once(parse):
        cached = cache(parse)
        return lambda name, text, file: (cached if text in built_in else parse)(name, text, file)

    patch = pytest.MonkeyPatch()
    patch.setattr(library, "parse", once(library.parse))
    patch.setattr(library, "outline", once(library.outline))
    config.add_cleanup(patch.undo)
