"""A file is data: no input starts a program, writes to a path or opens a port."""

import ast
import asyncio
import json
import socket
from dataclasses import replace
from pathlib import Path
from urllib.parse import quote

import pytest

from raftviz.api.lab import LabError
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.cli.main import main
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.events import CommandBegun, CommandGiven, LabStarted, Program
from raftviz.model.text.json import event_json
from raftviz.model.view import ClusterView
from raftviz.recording.chapters import Recorder, open_recording, recorded_events
from raftviz.share.commands import GuestCommands
from raftviz.tui import app
from raftviz.tui.output import screenshot
from raftviz.web.address import AddressError, parse_link
from raftviz.web.lab import PageLab
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.tui.harness import explorer, lab_of
from tests.raftviz.tui.scenes import replication
from tests.repository.test_borders import MODULES, name, nodes

PROGRAM = "sh -c 'touch STARTED' x"
PORT = 28_999
OPTIONS = {
    "record": ["--record", "thesis.txt"],
    "record-new": ["--record", "new.txt"],
    "overwrite": ["--overwrite", "true"],
    "program": ["--program", f"1={PROGRAM}"],
    "machine": ["--machine", "started.py:Machine"],
    "share": ["--share", f"127.0.0.1:{PORT}"],
}
COMMANDS = {
    "save": "save new.txt",
    "share": f"share 127.0.0.1:{PORT}",
    "begin-record": "begin record thesis.txt",
    "begin-program": f"begin program 1={PROGRAM}",
    "fork-record": "fork now with record thesis.txt",
}

FILE = "{}"
FORMS = ("json", "shiviz", "perfetto", "scenario", "lesson", "svg", "page")
INVOCATIONS = [
    ["run", FILE],
    ["play", FILE],
    ["lesson", FILE],
    ["lesson", "check", FILE],
    ["lesson", "new", FILE],
    ["experiment", FILE, "--jobs", "1"],
    ["replay", FILE],
    ["compare", FILE, FILE],
    ["compare", FILE, "--if", "with pre-vote"],
    *(["export", FILE, "--to", form, "--output", f"../exported-{form}"] for form in FORMS),
    *([command, FILE] for command in ("attach", "watch", "do", "seeds", "page")),
    *([command, FILE] for command in ("lessons", "commands", "completion")),
    ["kit", "python", FILE],
    ["grade", "week3.q1.v1", FILE],
    ["logs", FILE],
    ["bank", FILE, "--kinds", "vote", "--variants", "1"],
]


def script(first="", line="wait 1ms"):
    return f"#!/usr/bin/env -S raftviz run --in-process --servers 1 {first}\n{line}\n"


def lesson(front="", step=""):
    return f'+++\ntitle = "T"\n{front}\n+++\n\n## One\n\n```toml\n{step}\n```\n\nText.\n'


def experiment(**more):
    keys = {"title": "T", "measure": "ms", "trials": 1, "action": "kill 1", "until": "true"} | more
    rows = [f"{key} = {json.dumps(value)}" for key, value in keys.items()]
    return "\n".join([*rows, "[[lines]]", 'name = "one"'])


def text_inputs():
    for effect, (flag, value) in OPTIONS.items():
        key = flag.removeprefix("--")
        yield f"script-option-{effect}.txt", script(first=f'{flag} "{value}"')
        yield f"lesson-key-{effect}.md", lesson(front=f"{key} = {json.dumps(value)}")
        yield f"lesson-setting-{effect}.md", lesson(f"settings = {json.dumps(f'{key} {value}')}")
        yield f"experiment-key-{effect}.toml", experiment(**{key: value})
        yield f"experiment-setting-{effect}.toml", experiment(settings=f"{key} {value}")
    for effect, command in COMMANDS.items():
        yield f"script-command-{effect}.txt", script(line=command)
        yield f"lesson-scene-{effect}.md", lesson(step=f"scene = [{json.dumps(command)}]")
        yield f"experiment-scene-{effect}.toml", experiment(scene=[command])
    yield "experiment-key-csv.toml", experiment(csv="thesis.txt", svg="new.txt")


TEXTS = dict(text_inputs())
RECORDED = [f"{asks}.{kind}" for asks in ("program", "commands") for kind in ("raftviz", "json")]


@pytest.fixture(scope="module")
def events(tmp_path_factory):
    """The events of a short, harmless run."""

    async def play(lab):
        await lab.command("".join("heal all\n" for _ in COMMANDS) + "wait 1ms\n")

    path = tmp_path_factory.mktemp("trust") / "run"
    asyncio.run(run_batch(LabOptions(1, seed=1, in_process=True, record=Trusted(path)), play))
    return list(recorded_events(open_recording(path)))


def forged(events, asks):
    """Return the events as if the run had had a program, or commands with effects."""
    commands = list(COMMANDS.values())
    for event in events:
        what = event.what
        if asks == "program" and isinstance(what, LabStarted):
            what = replace(what, programs=(Program(1, PROGRAM),), in_process=False)
        if asks == "commands" and isinstance(what, CommandBegun | CommandGiven):
            what = replace(what, text=commands[(what.number - 1) % len(commands)])
        yield replace(event, what=what)


def write_input(path, events):
    if path.name in TEXTS:
        path.write_text(TEXTS[path.name])
    elif path.suffix == ".json":
        path.write_text("".join(f"{event_json(event)}\n" for event in forged(events, path.stem)))
    else:
        recorder, view = Recorder(path.open("wb")), ClusterView()
        for event in forged(events, path.stem):
            view.apply(event)
            recorder.add(event, view)
        recorder.close()


@pytest.fixture
def no_effects(tmp_path, monkeypatch):
    """Run in a directory with one file of the user's; fail if a test changed it or bound PORT."""
    home = tmp_path / "home"
    home.mkdir()
    (home / "thesis.txt").write_text("mine")
    monkeypatch.chdir(home)
    monkeypatch.setenv("TMPDIR", str(tmp_path))  # `do` and `attach` find no other test's lab
    ports, bind = [], socket.socket.bind

    def watched_bind(self, address):
        ports.append(address[1])
        bind(self, address)

    def check():
        assert {path.name: path.read_text() for path in home.iterdir()} == {"thesis.txt": "mine"}
        assert PORT not in ports

    monkeypatch.setattr(socket.socket, "bind", watched_bind)
    return check


@pytest.fixture
def without_screen(monkeypatch):
    """Replace the screen by a user who forks at once, and skip the slow work of drawing."""

    async def fork(starting):
        try:
            lab = await starting
        except LabError:
            return 2
        await lab.command("fork now")
        await lab.close()
        return 0

    async def draw(past, at):
        return "<svg/>"

    monkeypatch.setattr("raftviz.cli.console.has_terminal", lambda: True)
    monkeypatch.setattr(app, "show", lambda lab, **_: asyncio.run(fork(lab)))
    monkeypatch.setattr(app, "run", lambda options, _, start, **__: app.show(start(options)))
    monkeypatch.setattr(app, "draw", draw)
    monkeypatch.setattr("raftviz.web.build.build", lambda *_: None)


def test_every_subcommand_is_tried():
    tried = {words[0] for words in INVOCATIONS}
    take_no_file = {"share", "quiz", "check", "go-lab", "manual"}
    assert set(main.commands) - tried == take_no_file


@pytest.mark.thorough_variants
@pytest.mark.parametrize("file", [*TEXTS, *RECORDED])
def test_no_subcommand_lets_a_file_have_an_effect(
    file, events, tmp_path, no_effects, without_screen
):
    write_input(path := tmp_path / file, events)
    before = path.read_bytes()
    for words in INVOCATIONS:
        result = raftviz(*(word.format(path) for word in words))
        assert isinstance(result.exception, SystemExit | None), (words, result.exc_info)
        no_effects()
    assert path.read_bytes() == before


@pytest.mark.parametrize(("flag", "value"), OPTIONS.values(), ids=OPTIONS)
def test_no_option_in_a_link_has_an_effect(flag, value):
    link = f"?{flag.removeprefix('--')}={quote(value)}"
    if flag == "--share":
        assert parse_link(link).unknown == ("share",)
    else:
        with pytest.raises(AddressError, match=f"{flag} needs a computer of your own"):
            parse_link(link)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("command", COMMANDS.values(), ids=COMMANDS)
async def test_no_command_of_a_link_or_a_guest_has_an_effect(command, no_effects):
    link = parse_link(f"?servers=1&do={quote(command)}")
    with pytest.raises(LabError):
        await PageLab().open(link.options, link.commands)
    lab, guests = await EmbeddedLab().start(link.options), GuestCommands()
    guests.handler = lab.command
    assert not (await guests.execute(command)).ok
    await lab.close()
    no_effects()


@pytest.mark.thorough
async def test_the_explorer_saves_and_shares_only_by_typed_commands(no_effects):
    async with explorer(lab_of(replication())) as pilot:
        for command in (COMMANDS["save"], COMMANDS["share"]):
            pilot.app.actions.run(command)
            assert "must be typed" in pilot.app.state.prompt.last_command.answer.text
    no_effects()


def test_a_screenshot_replaces_no_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("raftviz-1.000s.png").write_text("mine")
    assert screenshot.save(1.0, "<svg/>").name == "raftviz-1.000s-2.svg"


@pytest.mark.parametrize(
    "effect", [{"record": Path("x")}, {"directory": Path("x")}, {"programs": (Program(1, "x"),)}]
)
def test_a_lab_refuses_an_effect_that_is_not_trusted(effect):
    with pytest.raises(TypeError, match="must be Trusted"):
        LabOptions(**effect)


def creates_trusted(node):
    """Whether a call creates a Trusted value, directly or as in ``map(Trusted, …)``."""
    if not isinstance(node, ast.Call):
        return False
    return any(getattr(part, "id", "") == "Trusted" for part in (node.func, *node.args))


@pytest.mark.thorough
def test_only_the_readers_of_the_command_line_create_trusted_values():
    users = [path for path in MODULES if "Trusted" in path.read_text()]
    creators = {name(path) for path in users if any(map(creates_trusted, nodes(path)))}
    assert creators == {
        "raftviz.cli.explorer",
        "raftviz.api.flags",
        "raftviz.cli.compare",
        "raftviz.tui.explorer",
        "raftviz.tui.actions.line_input",  # the : line
        "raftviz.api.options",  # the lab process receives its parent's options
    }
