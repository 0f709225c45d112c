"""In homework, no button chooses whom a move affects, and a phone still reaches every move."""

import pytest

from raftviz.web.menus import Control
from tests.raftviz.web.test_lesson_buttons import reader_of

LINK = "?homework=week4.challenges&student=amy"
CHANGE_OF_LEADER, THREE_DOWN = 0, 1
ON_THREE_SERVERS = 7
"""The challenge whose solution steps through frozen time."""


@pytest.fixture
def reader(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # for the hand-in
    with reader_of(LINK, tmp_path) as opened:
        yield opened


def menu_buttons(reader):
    groups = reader.shown["menu"]["groups"].values()
    return {row[0][0]: Control(*row[0]) for rows in groups for row in rows}


def key_buttons(reader):
    return {button.label: button for button in reader.buttons("keys")}


def test_neither_a_stall_nor_a_button_chooses_the_server_to_restart(reader):
    reader.open_task(THREE_DOWN)
    assert [button.label for button in reader.highlighted] == ["resume"]
    assert "step" in key_buttons(reader)
    assert "restart S3" not in key_buttons(reader)

    reader.act("run", "rate 1")
    reader.until(lambda: reader.state.stall and reader.state.stall.remedies)
    reader.act("run", "freeze")
    reader.act("press", "why")
    assert list(menu_buttons(reader)) == ["explain a server's last decision"]

    assert "restart S3" not in key_buttons(reader)
    reader.press(key_buttons(reader)["restart …"])
    assert list(menu_buttons(reader)) == ["restart S3", "restart S4", "restart S5"]
    reader.press(menu_buttons(reader)["restart S4"])
    reader.press(key_buttons(reader)["resume"])
    reader.until(lambda: reader.navigator.run.goal_met)


def test_no_write_key_or_partition_has_a_server_until_the_student_has_chosen_one(reader):
    reader.open_task(CHANGE_OF_LEADER)
    reader.act("open", "put")
    writes = [button for button in menu_buttons(reader).values() if button.action == "run"]
    assert [button.argument for button in writes if button.is_primary] == ["put x 1"]
    assert [button.argument for button in writes[1:]] == [f"put x 1 @{n}" for n in range(1, 6)]

    reader.act("press", "partition")
    assert reader.state.selection.pending_split.groups == ((1, 2, 3, 4, 5),)
    reader.act("press", "leave")

    reader.act("open", "actions")
    keys = menu_buttons(reader)
    for label in ("kill …", "pause …", "isolate …", "time out …", "cut …", "one way …"):
        reader.press(keys[label])
        assert all(f"S{server}" in " ".join(menu_buttons(reader)) for server in (2, 3, 4, 5))
    assert "Commands: 0" in reader.navigator.sheet.text
    reader.act("run", "select 4")
    assert "kill S4" in key_buttons(reader)


def test_the_highlight_does_not_tell_that_a_solution_steps(reader):
    reader.open_task(ON_THREE_SERVERS)
    assert [button.label for button in reader.highlighted] == ["resume"]
    assert "step" in key_buttons(reader)


def test_practice_keeps_the_button_with_a_target(tmp_path):
    with reader_of("?lesson=challenges&step=three-down", tmp_path) as reader:
        reader.open_task(THREE_DOWN)
        assert "restart S3" in key_buttons(reader)
