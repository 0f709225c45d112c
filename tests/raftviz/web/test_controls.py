"""The buttons that a phone shows for a task, and the lesson text that it receives."""

import json

import pytest

from raftviz.tui.teaching.sheet import Block, Kind, LessonSheet
from raftviz.tui.teaching.sheet_json import encode_sheet
from raftviz.web.controls import task_controls


@pytest.mark.parametrize(
    ("task", "buttons"),
    [
        ("Type `:timeout 5`, then press `.`, and `.` again.", ["run timeout 5", "press step"]),
        (
            "Press `3` and `y`; the space bar resumes.",
            ["run select 3", "press why", "press freeze"],
        ),
        ("Press `w` or `:`.", ["edit put ", "edit "]),
        ("Watch `x=1`.", []),
        ("Press `r`, and read `x`.", ["press restart"]),
        ("Press `x`.", ["press cut"]),
    ],
)
def test_each_key_and_command_of_a_task_gets_a_button(task, buttons):
    sheet = LessonSheet("title", prompt=(Block(Kind.TASK, task),))
    assert [f"{one.action} {one.argument}" for one in task_controls(sheet, "resume")] == buttons


def test_markup_becomes_nodes_without_html_links_or_images():
    text = "**bold** <script>x</script> [link](https://a.example) ![picture](a.png) `<b>`"
    encoded = encode_sheet(LessonSheet("title", premise=(Block(Kind.TEXT, text),)))
    ((tag, *nodes),) = encoded["premise"][0]["nodes"]
    assert tag == "p"
    assert [one for one in nodes if isinstance(one, list)] == [["strong", "bold"], ["code", "<b>"]]
    plain = "".join(one for one in nodes if isinstance(one, str))
    assert plain == " <script>x</script> link picture "
    assert "example" not in json.dumps(encoded)
