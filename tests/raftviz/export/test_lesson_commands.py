"""A lesson exports as slides, whichever commands its solutions have."""

import json
import re
from dataclasses import fields, is_dataclass
from enum import Enum

import pytest

from raftviz.commands.availability import refusal, refused_verbs
from raftviz.commands.clients import ClientCommand
from raftviz.commands.hosts import Clock, Disk, DiskFault
from raftviz.commands.language import TABLE, parse, try_parse, verb
from raftviz.commands.network import NetworkCommand
from raftviz.commands.syntax.reader import CommandError, Selector
from raftviz.commands.syntax.spec import Scope
from raftviz.commands.traits import Purpose
from raftviz.lesson.parsing.parser import MAX_STEPS
from raftviz.lesson.referee.effects import parse_action
from raftviz.model.capabilities import BUILT_IN
from raftviz.slides.lesson import experiment
from tests.raftviz.cli.test_main import raftviz
from tests.support.cases import slow
from tests.support.pdf import bookmarks, needs_typst

pytestmark = needs_typst

FRONT = """+++
format = 7
simulation = 2
title = "Every command"
servers = 5
+++
"""
STEP = """
## Step {number}

```toml
id = "step-{number}"
leader = 0
task = "Give the commands."
solution = {solution}
```

Watch the cluster.
"""
ELECTION = "timeout 2", "wait settled", "freeze"
IN_FLIGHT = "AppendEntries 2 -> 3"
MESSAGE_NUMBER = re.compile(r"#12$")
"""How the examples name a message. ``IN_FLIGHT`` replaces it, because numbers vary."""
LATE_MOMENT, EARLY_MOMENT = "1.5s", "400ms"
"""A moment that the examples name, and one in its place that takes less simulating."""
SEND = ["put x 1"]
"""Leaves the message ``IN_FLIGHT`` in flight."""
PREPARATIONS = {
    "restart": ["kill 2"],
    "resume": ["pause 2"],
    "probe": ["thaw", "transfer 1", *["put x 1"] * 2, "wait settled"],  # S2 must follow
    "disk 3 flip": ["put x " + "y" * 120, "advance 50ms", "kill 3"],
    "disk leader wipe": None,  # a dead server is no leader
    "disk all wipe": ["kill all"],
    "mend": ["break vote-twice in 2"],
    "promote": ["thaw", "add 6 as learner", "wait settled"],
    **dict.fromkeys(("deliver", "drop", "duplicate", "hold", "bytes"), SEND),
    "release": [*SEND, f"hold {IN_FLIGHT}"],
    "load off": ["load 10/s"],
    "chaos off": ["chaos on"],
    "step event": ["timeout 3"],
    "fork off": None,  # a solution waits for its fork
    "fork": [f"advance {EARLY_MOMENT}"],
}
"""What must precede a command, by its first words. None means that no solution can make it work."""
COMMANDS_IN_STEP = 14
FURTHER_SERVER = re.compile(r"\b[45]\b")
"""A server that the examples name, and that a cluster of three lacks."""


def preparation_of(text):
    return next((lines for start, lines in PREPARATIONS.items() if text.startswith(start)), [])


def adapted(example):
    return MESSAGE_NUMBER.sub(IN_FLIGHT, example).replace(LATE_MOMENT, EARLY_MOMENT)


def forms_of(spec):
    """Yield the examples of a command, and then each with another of its words at the end."""
    examples = [adapted(example) for example in spec.examples]
    yield from examples
    for example in examples:
        for word in spec.words:
            yield f"{example.rpartition(' ')[0] or example} {word}"


def variant_of(command):
    """Return a command's class and what it selects, such as a kind of disk fault or of read."""
    arguments = [getattr(command, field.name) for field in fields(command)]
    choices = [each for each in arguments if isinstance(each, Enum) and type(each) is not Selector]
    return type(command), *choices, *(type(each) for each in arguments if is_dataclass(each))


def commands_of_solutions():
    """Return a text for each variant of each command that a solution can have."""
    forms = [text for spec in TABLE if spec.scope is not Scope.VIEWER for text in forms_of(spec)]
    by_variant = {}
    for text in forms:
        command = try_parse(text)
        if isinstance(command, CommandError) or refusal(command, BUILT_IN):
            continue
        if preparation_of(text) is not None:
            by_variant.setdefault(variant_of(command), text)
    return list(by_variant.values())


def in_groups(items, size):
    return [items[start : start + size] for start in range(0, len(items), size)]


def spares_cluster(text):
    """Return whether the next command can use the same cluster, which saves much of the time."""
    command = parse(text)
    stops_no_server = isinstance(command, NetworkCommand | ClientCommand | Clock | Disk)
    return stops_no_server or command.traits.purpose in (Purpose.PACE, Purpose.INSPECT)


def by_cluster(commands):
    """Return the commands, with their preparations, as a list of lines for each cluster."""
    clusters = []
    for text in commands:
        preparation = preparation_of(text)
        if not clusters or preparation or not spares_cluster(clusters[-1][-1]):
            clusters.append([*ELECTION])
        clusters[-1] += [*preparation, "freeze", text]
    return clusters


def step_with(commands, number):
    solution = []
    for lines in by_cluster(commands):
        if solution:  # a step begins with a new cluster
            servers = 5 if any(map(FURTHER_SERVER.search, lines)) else 3
            solution.append(f"begin servers {servers}")
        solution += lines
    return STEP.format(number=number, solution=json.dumps(solution))


def worded_by_export(solutions, folder, monkeypatch):
    """Export a lesson with a step for each list of commands. Return the variants that it words."""
    worded = set()
    clause_of = experiment._clause

    def noting_clause(action):
        worded.add(variant_of(action.command))
        return clause_of(action)

    monkeypatch.setattr(experiment, "_clause", noting_clause)
    lesson, pdf = folder / "lesson.md", folder / "deck.pdf"
    steps = [step_with(commands, number) for number, commands in enumerate(solutions, 1)]
    lesson.write_text(FRONT + "".join(steps), encoding="utf-8")
    result = raftviz("export", str(lesson), "--output", str(pdf))
    assert result.exit_code == 0, result.output or result.exception
    assert len(bookmarks(pdf)) == len(steps)
    return worded


def test_the_commands_include_every_verb_that_a_lesson_can_run_and_every_disk_fault():
    commands = list(map(parse, commands_of_solutions()))
    verbs = {spec.name for spec in TABLE if spec.scope is not Scope.VIEWER}
    assert set(map(verb, commands)) == verbs - refused_verbs(BUILT_IN)
    assert {command.fault for command in commands if isinstance(command, Disk)} > set(DiskFault)


@pytest.mark.parametrize("commands_in_step", [COMMANDS_IN_STEP, slow(1)])
def test_a_lesson_exports_with_every_command(commands_in_step, tmp_path, monkeypatch):
    """A slide shows how its step ends, so only the slow case draws each command's result."""
    texts = commands_of_solutions()
    worded = set()
    for solutions in in_groups(in_groups(texts, commands_in_step), MAX_STEPS):
        worded |= worded_by_export(solutions, tmp_path, monkeypatch)
    moves = filter(None, map(parse_action, texts))
    assert {variant_of(move) for move in moves} <= worded
