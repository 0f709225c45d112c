"""Describes what the programs ``raft`` and ``raftviz`` offer, as facts, one a line.

    cli PROGRAM COMMAND [FLAG [default V]]    or ``choice V``; ``argument-N`` is positional
    environment NAME                          a variable that ``raft`` reads
    command NAME                              of the command language, or an alias
    accepts TEXT                              an example that the language parses
    key TABLE KEY ACTION
    condition NAME                            a variable or field in conditions
    json TYPE[.FIELD], json-value ENUM NAME   in events as JSON; ``line.FIELD`` is the envelope
    page NAME                                 a parameter of the page's address
    lesson NAME, scenario NAME

All imports of the internal modules of ``raftviz`` that the surface test needs are below.
"""

import enum
import json
import re
import typing
from dataclasses import fields, is_dataclass
from pathlib import Path

import click

import raft.cli
from raft.cli.command_line import program as raft_group
from raft.core import TermChanged
from raftviz.cli.main import main as raftviz_group
from raftviz.commands.language import TABLE, parse
from raftviz.commands.syntax.reader import CommandError
from raftviz.lesson import names as lesson_names
from raftviz.model.conditions import variables
from raftviz.model.events import Event, Payload
from raftviz.model.text.json import event_json
from raftviz.scenarios import names as scenario_names
from raftviz.viewer.keys import KEYS, LESSON_KEYS
from raftviz.web.address import AddressError, parse_link
from tests.compatibility.surface_library import text


def facts():
    yield from _click("raft", raft_group)
    yield from _help_and_defaults("raft", raft_group)
    yield from _click("raftviz", raftviz_group)
    for source in Path(raft.cli.__file__).parent.glob("*.py"):
        read = re.findall(r'environ(?:\.get\(|\[)"(RAFT\w+)"', source.read_text(encoding="utf-8"))
        yield from (f"environment {name}" for name in read)
    for spec in TABLE:
        yield from (f"command {name}" for name in (spec.name, *spec.aliases))
        yield from (f"accepts {example}" for example in spec.examples)
    for table, keys in (("KEYS", KEYS), ("LESSON_KEYS", LESSON_KEYS)):
        yield from (f"key {table} {name} {key.name}" for key in keys for name in key.keys)
    yield from _conditions()
    yield from _json(Payload, set())
    event = Event(1, 0.0, 0.0, 1, TermChanged(1))
    yield from (f"json line.{name}" for name in json.loads(event_json(event, {1: ["a-rule"]})))
    flags = (flag for option in raftviz_group.commands["run"].params for flag in option.opts)
    options = [flag.removeprefix("--") for flag in flags if flag.startswith("--")]
    parameters = ("lesson", "play", "replay", "step", "do", *options)
    yield from (f"page {name}" for name in parameters if page_knows(name))
    yield from (f"lesson {name}" for name in lesson_names())
    yield from (f"scenario {name}" for name in scenario_names())


def accepts(command):
    try:
        parse(command)
    except CommandError:
        return False
    return True


def page_knows(name):
    """Return whether the page reads a parameter; it refuses bad values only of those it reads."""
    try:
        return name not in parse_link(f"?{name}=-").unknown
    except AddressError:
        return True


def _help_and_defaults(path, command):
    context = click.Context(command, **command.context_settings)
    yield from (f"cli {path} {flag}" for flag in context.help_option_names)
    arguments = [parameter for parameter in command.params if isinstance(parameter, click.Argument)]
    for parameter in command.params:
        name = parameter.opts[0]
        if parameter in arguments:
            name = f"argument-{arguments.index(parameter) + 1}"
        if type(parameter.default) in (str, int, float):
            yield f"cli {path} {name} default {text(parameter.type(parameter.default))}"
    if isinstance(command, click.Group):
        for name in command.list_commands(context):
            yield from _help_and_defaults(f"{path} {name}", command.get_command(context, name))


def _click(path, command):
    yield f"cli {path}"
    positional = 0
    for parameter in command.params:
        if isinstance(parameter, click.Argument):
            positional += 1
            yield f"cli {path} argument-{positional}"
        elif not parameter.hidden:
            yield from (f"cli {path} {flag}" for flag in parameter.opts + parameter.secondary_opts)
            for choice in getattr(parameter.type, "choices", ()):
                yield f"cli {path} {parameter.opts[0]} choice {choice}"
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from _click(f"{path} {name}", command.get_command(context, name))


def _conditions():
    yield from (f"condition {name}" for name in variables.NAMES)
    elements = {
        "servers": variables.SERVER_FIELDS,
        "operations": variables.OPERATION_FIELDS,
        "messages": variables.MESSAGE_FIELDS,
        "log": variables.ENTRY_FIELDS,
    }
    for owner, names in elements.items():
        for name in names:
            yield from (f"condition {name}", f"condition {owner}[].{name}")


def _json(hint, seen):
    if hint in seen:
        return
    seen.add(hint)
    if isinstance(hint, type) and issubclass(hint, enum.Enum):
        yield from (f"json-value {hint.__name__} {member.name.lower()}" for member in hint)
    elif is_dataclass(hint):
        yield f"json {hint.__name__}"
        hints = typing.get_type_hints(hint)
        for field in fields(hint):
            yield f"json {hint.__name__}.{field.name}"
            yield from _json(hints[field.name], seen)
    else:
        for part in typing.get_args(hint):
            yield from _json(part, seen)
