"""Every command of the language is executed on the side that its scope names."""

from typing import get_args

import pytest

from raftviz.api.options import LabOptions
from raftviz.commands.begin import BeginCommand
from raftviz.commands.language import TABLE, LabCommand
from raftviz.commands.syntax.spec import Scope
from raftviz.lab import run
from raftviz.lab.commands.dispatch import Dispatcher
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.tui.actions import commands
from tests.raftviz.tui.harness import explorer
from tests.support.fake_lab import FakeLab, cluster


async def test_every_command_on_the_cluster_has_a_handler_in_the_dispatcher(monkeypatch):
    handled = set()

    def dispatcher(*arguments):
        made = Dispatcher(*arguments)
        handled.update(made._handlers)
        return made

    monkeypatch.setattr(run, "Dispatcher", dispatcher)
    lab = await EmbeddedLab().start(LabOptions(servers=1, seed=1, in_process=True))
    await lab.close()
    assert set(get_args(LabCommand)) - handled == set(get_args(BeginCommand))


@pytest.mark.thorough
async def test_every_command_on_the_screen_has_a_case_in_the_runner(monkeypatch):
    texts = [text for spec in TABLE if spec.scope is Scope.VIEWER for text in spec.examples]
    async with explorer(FakeLab(*cluster(3, leader=1, term=1))) as pilot:
        runner, sent = pilot.app.actions.commands, []
        monkeypatch.setattr(runner.queue, "send", lambda line, *_: sent.append(line.text))
        for name in ("_end", "_compare"):
            monkeypatch.setattr(runner, name, lambda *_: None)
        monkeypatch.setattr(commands, "open_help", lambda *_: None)
        monkeypatch.setattr(runner._lessons, "_open_lesson", lambda *_: None)
        monkeypatch.setattr(runner._undo, "start", lambda *_: None)
        monkeypatch.setattr(runner._past, "start_seek", lambda seek: seek.close())
        monkeypatch.setattr(pilot.app, "run_worker", lambda *_, **__: None)
        for text in (*texts, "kill 1"):
            runner.run(text)
    assert sent == ["kill 1"]
