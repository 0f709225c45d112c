"""A phone finds every move of every built-in task, and is offered none that a challenge forbids."""

import re
from contextlib import contextmanager
from dataclasses import replace

import pytest

from raftviz import lesson
from raftviz.commands.begin import Begin
from raftviz.commands.language import parse, verb
from raftviz.commands.network import Partition
from raftviz.commands.time import RunUntil
from raftviz.lesson.instructions import quoted_commands
from raftviz.lesson.library import TOUR
from raftviz.lesson.referee.effects import effects, parse_action
from raftviz.lesson.traits import keys_of_store
from raftviz.menus.table import OfStall, menu_of
from raftviz.viewer.keys import KEYS, LESSON_KEYS
from raftviz.viewer.panel_names import CLUSTER, LOGS
from raftviz.web.menus import Control
from tests.raftviz.web.test_lesson_buttons import reader_of
from tests.support.cases import slow, thorough

LESSONS = [name for name in lesson.names() if name != TOUR]
CHALLENGES = lesson.load("challenges").steps
HOMEWORK = "?homework=week4.challenges&student=amy"
PREVIEW = "press", "partition"


@pytest.fixture(autouse=True)
def _folder_for_hand_ins(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def index_of(challenge):
    return [step.id for step in CHALLENGES].index(challenge)


@contextmanager
def challenge_of(name, home):
    """Yield a reader whose page has opened at a challenge's task."""
    with reader_of(f"?lesson=challenges&step={name}", home) as reader:
        reader.open_task(index_of(name))
        yield reader


def menus_of(reader):
    return reader.explorer.controls.menus


def rows_of(reader):
    """Return the open menu's buttons, each with the commands that it runs."""
    groups = menus_of(reader).describe(in_lesson=True)["groups"].values()
    rows = (row for group in groups for row in group)
    return [(row.control, row.command or _command_of(row.control)) for row in rows]


def _command_of(button):
    return button.argument if button.action == "run" else ""


def leaves_of(reader, name, beginning=""):
    """Return the rows that end the paths from a menu, or from those of its rows that begin so."""
    menus = menus_of(reader)

    def walk(rows):
        topic = menus.topic
        for button, command in rows:
            if button.action == "choose" and button.label.endswith("…") and not command:
                if button.label.startswith(("partition", "change the voters")):
                    continue  # a preview and tick boxes, which have no last row
                menus.topic = topic
                menus.choose(button.argument)
                yield from walk(rows_of(reader))
            else:
                yield button, command

    menus.open(name)
    assert menus.topic is not None, f"there is no menu {name}"
    found = list(walk([row for row in rows_of(reader) if row[0].label.startswith(beginning)]))
    menus.topic = None
    return found


def is_in_a_menu(move, reader):
    """Return whether taps alone give one command that has the effects of a move."""
    view = reader.state.live.view
    leaves = leaves_of(reader, "moves", verb(move))
    if isinstance(move, Partition):
        has_preview = any((button.action, button.argument) == PREVIEW for button, _ in leaves)
        return has_preview and len(move.groups) == 2
    offered = [parse(command) for _, command in leaves if command]
    if isinstance(move, Begin):  # its effect leaves the settings out, and any seed will do
        return parse(re.sub(r" seed \d+", "", str(move))) in offered
    if verb(move) == "put":  # a challenge may allow it only by its recipient
        offered += [parse(command) for _, command in leaves_of(reader, "put") if command]
    return effects(move, view) in [effects(command, view) for command in offered]


def is_in_a_form(move, reader):
    """Return whether a menu opens the command field for a move, and the field shows its syntax."""
    leaves = leaves_of(reader, "moves", verb(move))
    beginnings = [button.argument for button, _ in leaves if button.action == "edit"]
    has_field = any(str(move).startswith(beginning) for beginning in beginnings)
    return has_field and verb(move) in reader.shown["syntax"]


def play(line, reader):
    """Give a line of a solution, and wait for its answer unless frozen time keeps that back."""
    run, state = reader.navigator.run, reader.state
    if isinstance(parse(line), RunUntil):
        reader.act("run", line)
        reader.until(lambda: state.frozen)
    elif parse_action(line) is None:
        given = reader.start(reader.explorer.actions.lab.command(f"{line}\n"))
        reader.wait_or_hurry(lambda: given.done() or run.goal_met)
    else:
        reader.act("run", line)
        reader.wait_or_hurry(lambda: state.prompt.last_command.answer or state.frozen)


def moves_of_solution(reader):
    """Play the open step's solution. Yield each move while the cluster is as it finds it."""
    step = reader.navigator.run.step
    last_move = max(place for place, line in enumerate(step.solution) if parse_action(line))
    for line in step.solution[: last_move + 1]:
        if (move := parse_action(line)) is not None:
            yield move
        play(line, reader)


def check_moves(reader):
    for index, step in enumerate(reader.navigator.lesson.steps):
        if step.goal is None or not any(map(parse_action, step.solution)):
            continue
        reader.open_task(index)
        texts = " ".join([step.task, *(hint.text for hint in step.hints)])
        has_button = () if step.par else quoted_commands(texts)
        for move in moves_of_solution(reader):
            if not is_in_a_menu(move, reader):
                assert move in has_button, f"{step.id}: {move} has to be typed"
                assert verb(move) == "partition" or is_in_a_form(move, reader), (step.id, move)


@pytest.mark.parametrize(
    "name", [thorough(name) if name in ("challenges", "timing") else slow(name) for name in LESSONS]
)
def test_each_move_of_each_solution_is_in_a_menu_or_has_a_button_and_a_form(name, tmp_path):
    with reader_of(f"?lesson={name}", tmp_path) as reader:
        check_moves(reader)


def tabs_of(reader):
    servers = [f"S{server}" for server in reader.state.view.servers]
    return ["put", "get", "network", "cluster", "faults", *servers, "moves"]


@pytest.mark.parametrize("link", [thorough("?lesson=challenges"), slow(HOMEWORK)])
def test_no_menu_offers_a_move_that_a_challenge_forbids(link, tmp_path):
    with reader_of(link, tmp_path) as reader:
        for index, step in enumerate(CHALLENGES):
            reader.open_task(index)
            for tab in tabs_of(reader):
                for _, commands in leaves_of(reader, tab):
                    for command in filter(None, commands.split(", ")):
                        assert not reader.navigator.run.refusal(parse(command)), (step.id, tab)


def test_two_survivors_offers_remove_and_not_restart_even_in_a_stall(tmp_path):
    with challenge_of("two-survivors", tmp_path) as reader:
        keys = {button.argument: button for button in reader.buttons("keys")}
        assert "restart" not in keys
        reader.press(keys["moves"])
        labels = [button.label for button, _ in rows_of(reader)]
        assert labels == ["kill …", "timeout …", "remove …", "put …"]

        reader.act("open", "actions")
        enabled = {button.argument for button, _ in rows_of(reader) if button.is_enabled}
        assert enabled >= {"kill", "put"}
        assert enabled.isdisjoint({"restart", "pause", "partition", "cut", "isolate", "get"})

        reader.act("run", "kill 1")
        reader.act("run", "rate 1")
        reader.until(lambda: reader.state.stall and reader.state.stall.remedies)
        assert reader.state.stall.remedies[0].commands[0].startswith("restart")
        for item in menu_of(OfStall(), reader.state).items:
            assert not any(reader.navigator.run.refusal(parse(line)) for line in item.commands)


@pytest.mark.thorough
def test_the_menus_of_homework_do_not_depend_on_the_solution(tmp_path):
    with reader_of(HOMEWORK, tmp_path) as reader:

        def menus_of_challenges():
            for challenge in "client-in-doubt", "two-survivors", "lease":
                reader.open_task(index_of(challenge))
                reader.act("run", "freeze")
                yield [leaves_of(reader, tab) for tab in ("moves", "put", "get")]

        menus = list(menus_of_challenges())
        run = reader.navigator.run
        steps = tuple(replace(step, solution=("put z 9 @3",)) for step in run.lesson.steps)
        run.lesson = replace(run.lesson, steps=steps)
        assert list(menus_of_challenges()) == menus
        assert run.step.solution == ("put z 9 @3",)


@pytest.mark.parametrize(
    ("step", "presses"),
    [
        ("safety", ["delay …", "every link …", "10ms"]),
        ("choose", [":begin timeouts …", "200ms..600ms"]),
    ],
)
def test_a_move_with_open_arguments_is_completed_by_taps(step, presses, tmp_path):
    first, *answers = presses
    with reader_of(f"?lesson=timing&step={step}", tmp_path) as reader:
        reader.act("answer", "A")
        if reader.state.frozen and step == "safety":
            reader.act("run", "thaw")
        reader.wait_or_hurry(lambda: first in [button.label for button in reader.highlighted])
        (button,) = [button for button in reader.highlighted if button.label == first]
        reader.act(button.action, button.argument)
        for answer in answers:
            (button,) = [button for button, _ in rows_of(reader) if button.label == answer]
            reader.act(button.action, button.argument)
        assert reader.state.prompt.last_command.answer.ok
        assert reader.state.prompt.last_command.text.endswith(answers[-1])


@pytest.mark.parametrize("name", LESSONS)
def test_no_narrative_names_a_key_of_the_keyboard(name):
    """Only in a task or a hint does the page replace a key by its button."""
    keys = "|".join(re.escape(key.shown) for key in (*KEYS, *LESSON_KEYS))
    instruction = re.compile(rf"[Pp]ress `({keys})`|`({keys})` (?:lists|stops|opens|shows)")
    for step in lesson.load(name).steps:
        for found in instruction.finditer(f"{step.narrative} {step.explanation}"):
            assert (found[1] or found[2]) in keys_of_store(step), (step.id, found[0])


def test_a_partition_is_previewed_on_the_cluster_in_a_step_about_the_logs(tmp_path):
    with challenge_of("five-copies", tmp_path) as reader:
        panels = reader.explorer.panels
        before = dict(panels.arrangement.regions)
        assert LOGS in before
        assert CLUSTER not in before
        reader.act("press", "partition")
        assert CLUSTER in panels.arrangement.regions
        reader.act("press", "leave")
        assert panels.arrangement.regions == before


def test_the_guiding_line_ends_with_a_button_that_leads_on(tmp_path):
    with reader_of("?seed=7&rate=1", tmp_path) as reader:

        def action():
            return Control(*reader.shown["invitation"]["action"])

        def has_ended():
            return reader.shown["invitation"]["sentence"].startswith("The end.")

        while not has_ended():
            reader.until(lambda: action().is_enabled or has_ended())
            if not has_ended():
                is_preview = action().argument == "partition"
                reader.press(action())
                if is_preview:
                    reader.act("press", "read")
        assert action().is_enabled
        reader.press(action())
        assert reader.explorer.panels.lesson.position[0] == TOUR
