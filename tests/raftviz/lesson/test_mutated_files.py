"""Lessons and scripts as people misspell them, and as strangers make them up: always a line."""

import random
import re

import pytest

from raftviz import scenarios
from raftviz.lesson import LessonError, names
from raftviz.lesson.library import folder, read
from raftviz.script.parser import ScriptError, read_script
from tests.support import sample

LESSONS = {name: (folder() / f"{name}.md").read_bytes() for name in names()}
SCRIPTS = {name: scenarios.path(name).read_bytes() for name in scenarios.names()}
PIECES = [
    *(b"```", b"+++", b"[question]", b"## ", b"---", b'"', b"'", b"\\", b"{", b"]", b"=", b"\x00"),
    *(
        b"\xff",
        b"\xe2\x80\xae",
        b"\x1b[2J",
        b"9" * 400,
        b"(" * 400,
        b"begin",
        b"@",
        b"within",
        b"->",
    ),
]


def mutated(raw: bytes, chance: random.Random) -> bytes:
    """Change a file in up to four places, as a hand or a machine would."""
    for _ in range(chance.randint(1, 4)):
        at, end = sorted(chance.choices(range(len(raw) + 1), k=2))
        end = min(end, at + chance.choice((1, 8, 200)))
        match chance.randrange(5):
            case 0:
                raw = raw[:at] + raw[end:]
            case 1:
                raw = raw[:at] + raw[at:end] * 2 + raw[end:]
            case 2:
                raw = raw[:at] + chance.choice(PIECES) + raw[end:]
            case 3:
                raw = raw[:at] + bytes(chance.choices(range(256), k=end - at)) + raw[end:]
            case 4:
                words = re.findall(rb"\w+", raw)
                raw = raw[:at] + chance.choice(words or [b"x"]) + raw[at:]
    return raw


def lines_blamed(name: str, raw: bytes) -> list[int]:
    """Read a lesson; return the line that is wrong, if one is."""
    try:
        read(name, raw, f"{name}.md")
    except LessonError as error:
        return [error.line] if str(error).isprintable() and len(str(error)) < 1000 else [-1]
    return []


def script_lines_blamed(raw: bytes) -> list[int]:
    """Read a script; return the lines that are wrong."""
    try:
        read_script(raw, 9)
    except ScriptError as error:
        return [problem.line for problem in error.problems]
    return []


@pytest.mark.thorough_variants
@pytest.mark.parametrize("count", [100, pytest.param(sample.size(10_000), marks=pytest.mark.slow)])
def test_a_mutated_file_is_read_or_refused_with_its_line(count: int) -> None:
    chance = random.Random(sample.seed(1))
    refused = 0
    for _ in range(count):
        name = chance.choice(list(LESSONS))
        lesson = mutated(LESSONS[name], chance)
        script = mutated(chance.choice(list(SCRIPTS.values())), chance)
        blamed = lines_blamed(name, lesson)
        assert all(1 <= line <= lesson.count(b"\n") + 1 for line in blamed), lesson
        for line in script_lines_blamed(script):
            assert 1 <= line <= script.count(b"\n") + 1, script
        refused += bool(blamed)
    assert refused > count // 3, "most changes are mistakes"
