"""Lessons and scenarios come from anywhere: each is either read or refused with a message."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftviz import lesson, scenarios
from raftviz.lesson import LessonError
from raftviz.lesson.library import folder, read
from raftviz.script.parser import ScriptError, options, read_script

LESSONS = {name: (folder() / f"{name}.md").read_text() for name in lesson.names()}
SCENARIOS = {name: scenarios.path(name).read_text() for name in scenarios.names()}

PIECES = [
    *("9" * 5000, "0x" + "f" * 5000, "1e999", "-1", "0", "inf", "٣", "²", "1979-05-27"),
    *("[" * 3000, "{" * 3000, "(" * 900, "!" * 900, "a." * 900 + "a", "[[a]]", "{a = 1}"),
    *("\0", "\ufeff", "\u2028", "\x1b[2J", "\r", "\n", "\ud800", "\\ud800", "\\xff", "é" * 9),
    *('"', "'", '"""', "\\", "#", "%", "+++", "```", "```toml", "## ", "", " "),
]

Mistake = tuple[float, bool, str]
MISTAKES = st.lists(
    st.tuples(st.floats(0, 1), st.booleans(), st.sampled_from(PIECES)), min_size=1, max_size=3
)


def spoilt(text: str, mistakes: list[Mistake]) -> bytes:
    """Return a file with pieces that nobody meant to write, some in the place of a value."""
    for place, is_value, piece in mistakes:
        begin = end = int(place * len(text))
        if is_value:
            begin = text.find("= ", begin) + 2
            end = text.find("\n", begin)
        text = text[:begin] + piece + text[end:]
    return text.encode("utf-8", "surrogatepass")


@pytest.mark.thorough
@given(st.sampled_from([*LESSONS]), MISTAKES)
def test_every_mistake_in_a_lesson_gets_an_error_message(
    name: str, mistakes: list[Mistake]
) -> None:
    raw = spoilt(LESSONS[name], mistakes)
    try:
        read(name, raw, f"{name}.md")
    except LessonError as error:
        assert 1 <= error.line <= raw.count(b"\n") + 1  # noqa: PT017 - a lesson may still be right
        assert len(str(error)) < 1000  # noqa: PT017


@given(st.sampled_from([*SCENARIOS]), MISTAKES)
def test_every_mistake_in_a_scenario_gets_an_error_message(
    name: str, mistakes: list[Mistake]
) -> None:
    raw = spoilt(SCENARIOS[name], mistakes)
    try:
        options(raw)
        read_script(raw, 5)
    except ScriptError as error:
        assert max(map(len, error.format(name).split("\n"))) < 1000  # noqa: PT017
