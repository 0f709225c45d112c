"""A command is parsed once in the viewer and once in the lab, and travels as it was written."""

import asyncio
from collections import Counter

import pytest

from raftviz.api.options import LabOptions
from raftviz.commands import language
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.events import CommandBegun, CommandGiven
from tests.raftviz.tui.harness import explorer, show, text_of
from tests.support.fake_lab import FakeLab, cluster


@pytest.fixture
def parses(monkeypatch):
    """How often each text has been parsed, however the caller imported the parser."""
    counts, read = Counter(), language._read

    def counting(text):
        counts[text] += 1
        return read(text)

    monkeypatch.setattr(language, "_read", counting)
    return counts


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("keys", "text"),
    [(["k"], "kill 1"), ([*":GET  x", "enter"], "GET  x")],
    ids=["key", "command line"],
)
async def test_the_viewer_parses_a_command_once(parses, keys, text):
    lab = FakeLab(*cluster(3, leader=1, term=1))
    async with explorer(lab) as pilot:
        await pilot.press(*keys[:-1])
        parses.clear()  # while the user types, completion parses its own suggestions
        await pilot.press(keys[-1])
        while (last := pilot.app.state.prompt.last_command) is None or last.answer is None:
            await asyncio.sleep(0)
        await show(pilot)
        is_typed = keys[0] == ":"
        assert (f": {text}" in text_of(pilot)) == is_typed, "a key has no echo"
    assert lab.commands == [text]
    assert parses == {text: 1}


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        ("KILL  1 # typed", ["KILL  1 # typed"]),
        ("\nKILL 1\nwait until 5ms\nrestart 1\n", ["KILL 1", "wait until 5ms", "restart 1"]),
    ],
    ids=["command", "script"],
)
async def test_the_lab_parses_a_command_once(parses, text, lines):
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=1, in_process=True))
    try:
        answer, events = await lab.command(text), []
        while not events or events[-1].sequence < answer.sequence:
            events += await lab.next_events()
    finally:
        await lab.close()
    assert answer.ok
    assert parses == dict.fromkeys(lines, 1)
    for kind in CommandBegun, CommandGiven:
        assert [event.what.text for event in events if isinstance(event.what, kind)] == lines
