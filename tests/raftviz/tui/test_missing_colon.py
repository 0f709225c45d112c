"""A command that is typed without its colon reaches the command line, and does no other harm."""

import math

import pytest

from raftviz.tui.keyboard import shortcuts
from tests.raftviz.tui.test_gestures import command
from tests.raftviz.tui.test_new_lab import explorer_with_new_labs, until


@pytest.fixture(autouse=True)
def keys_without_pauses(monkeypatch):
    monkeypatch.setattr(shortcuts, "WORD_PAUSE", math.inf)


async def type_text(pilot, text):
    """Type a text, and wait for the commands that it has caused."""
    app = pilot.app
    await pilot.press(*(key.replace(" ", "space") for key in text))
    await until(pilot, lambda: not any(worker.group == "commands" for worker in app.workers))
    await command(pilot, "links")


def lasting_state(app):
    view = app.state.view
    servers = [
        (server.process.alive, server.process.paused, server.role, server.term)
        for server in view.servers.values()
    ]
    cut = {ends for ends, link in view.links.items() if link.cut}
    screen = app.appearance.theme, app.state.display.layout, app.panels.tab, len(app.screen_stack)
    return servers, cut, screen, app.appearance._store.text()


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "line",
    [
        "put x 1",  # pauses the leader, and saves a layout
        "kill 2",  # gives two commands
        "load 5",  # saves a theme, and opens the diagram
        "heal all",  # removes an earlier fault
        "restart 5",  # is refused, so that nothing must be undone
        "status",  # starts with a letter that is no shortcut
        "mend 1",  # opens a dialog
        "get x",  # opens the command line
    ],
)
async def test_the_first_letters_are_taken_back(line):
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, "timeout 1\nadvance 100ms\ncut 4 5")
        before = lasting_state(pilot.app)
        await type_text(pilot, line)
        assert lasting_state(pilot.app) == before
        assert pilot.app.panels.line.value == line
        assert pilot.app.state.prompt.typing


async def test_two_letters_of_a_command_stay_shortcuts():
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, "timeout 1\nadvance 100ms")
        await type_text(pilot, "po")
        assert pilot.app.state.view.servers[1].process.paused
        assert pilot.app.panels.diagram.display
