"""The values that the lessons had until 0.15, and that a released question may name."""

import re

RENAMED_VALUES = {"red": "ant", "blue": "bear", "gold": "goat", "green": "goose"}


def with_current_values(text):
    """Return a released text with exactly those words replaced."""
    return re.sub(r"\w+", lambda word: RENAMED_VALUES.get(word[0], word[0]), text)
