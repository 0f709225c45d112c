"""``status`` lists the servers, and gives nothing away that a lesson hides."""

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.commands.language import parse
from raftviz.commands.traits import Access
from raftviz.lesson.referee.effects import parse_action
from raftviz.model.screen_parts import ScreenPart
from raftviz.recording.changes import is_undoable
from tests.raftviz.tui.harness import explorer
from tests.raftviz.viewer.presenting import present
from tests.support.fake_lab import FakeLab, cluster


def test_status_lists_roles_terms_and_logs():
    script = "timeout 1\nwait 100ms\nkill 3\nput x 7\npause 2\nstatus\n"
    arguments = ["run", "-", "--in-process", "--servers", "3", "--seed", "1"]
    output = CliRunner().invoke(main, arguments, input=script).output
    assert "S1: leader, term 1, commitIndex 2\n" in output
    assert "S2: follower, term 1, commitIndex 1, paused\n" in output
    assert "S3: dead, term 1\n" in output
    assert output.count("[2] term 1, x=7") == 2


def test_status_is_no_move_in_a_lesson():
    assert parse_action("status") is None


@pytest.mark.parametrize("listing", ["status", "links", "messages"])
def test_undo_skips_a_listing(listing):
    assert not is_undoable(listing)


def test_guests_cannot_ask_for_the_status():
    assert parse("status").traits.access is not Access.GUESTS


@pytest.mark.thorough
@pytest.mark.parametrize("part", [ScreenPart.TERMS, ScreenPart.FAULTS])
async def test_status_is_refused_while_a_lesson_hides_something(part):
    async with explorer(FakeLab(*cluster(3, leader=1, term=1))) as pilot:
        state = pilot.app.state
        present(state, hidden=frozenset({part}))
        pilot.app.actions.run("status")
        assert "the lesson hides" in state.prompt.last_command.answer.text
