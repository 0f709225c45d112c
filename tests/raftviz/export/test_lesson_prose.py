"""What a built-in lesson's text loses on a slide."""

import pytest

from raftviz.slides.lesson.prose import for_audience


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("It waits. Type `:kill 1` and\nresume time. It answers.", "It waits. It answers."),
        ("Press `.` to step. S1 leads (§5.2).", "S1 leads (§5.2)."),
        ("It is safe: press `r` to restart S1. But not up.", "It is safe. But not up."),
        ("Type `:heal` and resume time. It ends.", "Suppose that the network heals. It ends."),
        ("Resume time, and S3 answers.", "Afterwards, S3 answers."),
        ("It ends. `?` lists all keys.\n\nNext.", "It ends.\n\nNext."),
        ("- One\n- Two. Press `k` now\n- Three", "- One\n- Two.\n- Three"),
        ("1. One.\n2. Press `n` twice.\n3. Three.", "1. One.\n3. Three."),
        ("> Press `n`, e.g. twice.\n> S1 leads.", "> S1 leads."),
        ("Type `:bytes #1` to see it. It is short.", "It is short."),
    ],
)
def test_an_instruction_is_removed(text, expected):
    assert for_audience(text) == expected


@pytest.mark.parametrize(
    "text",
    [
        "The command `:add 4` performs both steps.",
        "The type `Entry` has a term. `x` shows the value.",
        "2*3*4 costs $5. # is a sign.\n\n> 日本語。\n\n| a | b |\n| - | - |\n| 1 | 2 |",
        "| Key | Effect |\n| - | - |\n| press `k` | kills |",
        "Code:\n\n    press `x`\n    y = 1",
        "Run this:\n\n```sh\necho Press `k` now.\n```",
    ],
)
def test_other_text_stays_as_written(text):
    assert for_audience(text) == text
