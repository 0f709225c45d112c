"""The buttons that a phone shows for a task, and the lesson text that it receives."""

import json

import pytest

from raftviz.presenter.sheet import Block, Kind, LessonSheet
from raftviz.presenter.sheet_json import encode_sheet
from raftviz.web.controls import buttons_for, name_buttons
from raftviz.web.menus import Control

LABELS = {"step": "step", "why": "why", "freeze": "resume", "put": "write", "cut": "cut"}
LABELS |= {"menu": "menu"}


@pytest.mark.parametrize(
    ("task", "shown", "buttons"),
    [
        ("Type `:timeout 5`, then `.`.", "Type `:timeout 5`, then `step`.", "timeout 5|step"),
        ("Press `3`, `x`, `Space`.", "Press `select S3`, `cut`, `resume`.", "select 3|cut|freeze"),
        ("Press `w`.", "Press `write …`.", "put"),
        ("Press `&`.", "Press `more …`.", "actions"),
        ("Read `y`, and watch `x=1`.", "Read `y`, and watch `x=1`.", ""),
    ],
)
def test_a_task_names_the_buttons_of_its_keys_and_commands(task, shown, buttons):
    premise = (Block(Kind.QUESTION, "Is `x` still `3`?"),)
    sheet = LessonSheet("", premise=premise, prompt=(Block(Kind.TASK, task),), variables={"y"})
    sheet, found = name_buttons(sheet, LABELS)
    assert (sheet.premise, sheet.prompt[0].text) == (premise, shown)
    assert "|".join(control.argument for control in found) == buttons


@pytest.mark.parametrize(
    ("command", "button"),
    [
        ("heal", (":heal", "run", "heal")),
        ("put lock B", (":put lock B", "run", "put lock B")),
        ("remove", (":remove …", "open", "remove")),
        ("ring SERVERS", (":ring …", "edit", "ring ")),
        ("begin timeouts FROM..TO", (":begin timeouts …", "open", "begin timeouts")),
        ("put x 1 @SERVER", (":put x 1 @…", "edit", "put x 1 @")),
        ("put KEY VALUE", (":put …", "edit", "put ")),
        ("get <key>", (":get …", "edit", "get ")),
        ("kil 1", (":kil 1 …", "edit", "kil 1 ")),
        ("theme light", (":theme light", "edit", "theme light")),
    ],
)
def test_a_button_runs_a_whole_command_or_asks_for_the_rest_of_it(command, button):
    sheet = LessonSheet("", prompt=(Block(Kind.TASK, f"Type `:{command}`."),))
    assert name_buttons(sheet, LABELS) == (sheet, [Control(*button)])


def test_an_instruction_to_resume_stays_true_once_time_runs():
    sheet = LessonSheet("", prompt=(Block(Kind.TASK, "Resume time with `Space`."),))
    sheet, (button,) = name_buttons(sheet, {"freeze": "freeze"}, is_frozen=False)
    assert (sheet.prompt[0].text, button.label) == ("Resume time with `resume/freeze`.", "freeze")


OFFERED = (
    Control(":put y ant @1", "run", "put y ant @1"),
    Control("write …", "open", "put"),
    *(Control(name, "press", name) for name in ("kill", "timeout", "heal", "cut", "pause")),
)


@pytest.mark.parametrize(
    ("need", "labels"),
    [
        ("kill 1", ["kill"]),
        ("timeout 3", ["select S3", "time out"]),
        ("resume 2", ["select S2", "pause"]),
        ("heal all", ["heal"]),
        ("kill all", [":kill all"]),
        ("timeout 2 3", [":timeout 2 3"]),
        ("cut 1 2", [":cut 1 2"]),
        ("put * * @1", [":put y ant @1"]),
        ("put * * @2", ["write …"]),
        ("delay * *", ["delay …"]),
        ("put", [":put y ant @1"]),
        ("clock", ["clock …"]),
        ("begin", ["begin …"]),
    ],
)
def test_the_highlighted_buttons_make_the_move(need, labels):
    assert [control.label for control in buttons_for(need, OFFERED, selected=1)] == labels


def test_markup_becomes_nodes_without_html_or_images():
    text = "**bold** <script>x</script> [link](ftp://a.example) ![picture](a.png) `<b>`~~old~~"
    encoded = encode_sheet(LessonSheet("title", premise=(Block(Kind.TEXT, text),)))
    ((tag, *nodes),) = encoded["premise"][0]["nodes"]
    assert tag == "p"
    elements = [node for node in nodes if isinstance(node, list)]
    assert elements == [["strong", "bold"], ["code", "<b>"], ["s", "old"]]
    plain = "".join(node for node in nodes if isinstance(node, str))
    assert plain == " <script>x</script> link picture "
    assert "example" not in json.dumps(encoded)
