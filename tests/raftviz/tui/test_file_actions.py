"""``save`` picks the cluster on screen, and reports a bad file name instead of crashing."""

import shlex

import pytest

from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.commands.language import CommandText
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.tui.actions.files import FileActions
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.harness import explorer, lab_of, show
from tests.raftviz.tui.scenes import replication


@pytest.fixture(autouse=True)
def in_empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


async def save_while_showing_the_first_cluster(file):
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=5, in_process=True))
    try:
        state = ScreenState()
        await lab.command("kill 2")
        state.live.fold(await lab.next_events())
        await lab.command("begin seed 6")
        return await FileActions(None, state, lambda path: path).save(
            lab, Trusted(CommandText(f"save {file}"))
        )
    finally:
        await lab.close()


async def test_a_lesson_opens_at_the_moment_shown_of_an_earlier_cluster(tmp_path):
    answer = await save_while_showing_the_first_cluster("moment.md")
    assert answer.ok, answer.text
    text = (tmp_path / "moment.md").read_text()
    assert "seed = 5" in text
    assert '"kill 2"' in text


@pytest.mark.thorough
async def test_a_tilde_that_names_no_user_is_part_of_the_file_name(tmp_path):
    answer = await save_while_showing_the_first_cluster("~notes.txt")
    assert answer.ok, answer.text
    assert "--seed 6" in (tmp_path / "~notes.txt").read_text()


async def test_the_printed_command_quotes_a_name_with_a_space(tmp_path):
    answer = await save_while_showing_the_first_cluster("week 1.txt")
    assert shlex.split(answer.text)[-3:] == ["raftviz", "run", str(tmp_path / "week 1.txt")]


@pytest.mark.thorough
async def test_a_screenshot_is_refused_while_a_dialog_is_not_laid_out(tmp_path):
    async with explorer(lab_of(replication())) as pilot:
        app = pilot.app
        app.actions.press("help")
        FileActions(app, app.state, app.deliver_file).screenshot()
        await show(pilot)
        assert "try again" in app.state.prompt.notice
    assert list(tmp_path.iterdir()) == []
