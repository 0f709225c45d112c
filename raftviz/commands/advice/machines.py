"""Fits advice to a lab's state machine: the key-value store takes keys, the user's own takes text.

The parser knows no lab, so it accepts the requests of both, and its advice may name either.
"""

from __future__ import annotations

from dataclasses import replace

from raftviz.commands.advice.requests import requested
from raftviz.commands.availability import refused_verbs
from raftviz.commands.clients import Get, KeyCommand, ProposeText, Put, QueryText
from raftviz.commands.language import TABLE, parse, try_parse, verb
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.viewer import Help
from raftviz.model.capabilities import Capabilities

_EXAMPLES = {spec.name: spec.example for spec in TABLE}
_COUNTERPARTS = {"put": "propose", "propose": "put", "get": "query", "query": "get"}


def needs_other_machine(name: str, supports: Capabilities) -> bool:
    """Return whether a lab refuses a verb only because of its kind of state machine."""
    other = replace(supports, key_value=not supports.key_value)
    return name in refused_verbs(supports) - refused_verbs(other)


def fitted(advice: str, supports: Capabilities) -> str:
    """Return a valid command, or what replaces it if it needs the other kind of state machine."""
    command = parse(advice)
    name = verb(command)
    if isinstance(command, Help) and needs_other_machine(command.topic, supports):
        return f"help {_COUNTERPARTS.get(command.topic, '')}".strip()
    if not needs_other_machine(name, supports):
        return advice
    if name not in _COUNTERPARTS:
        return "help"
    counterpart = _COUNTERPARTS[name]
    if advice == _EXAMPLES[name]:
        return _EXAMPLES[counterpart]
    match command:
        case Put():
            return str(ProposeText(command.key + b" " + command.value, command.server, command.via))
        case Get():
            return str(QueryText(command.key, command.server, command.via))
    with_keys = (text for text in requested(advice) if isinstance(try_parse(text), KeyCommand))
    return next(with_keys, f"help {counterpart}")


def fitted_error(error: CommandError, supports: Capabilities) -> CommandError:
    """Return the error with advice that suits the lab's state machine."""
    name, _, _ = error.text.lstrip().partition(" ")
    column, expected = error.column, error.expected
    if needs_other_machine(name, supports):  # so its arguments do not matter
        column, expected = _column_of_verb(error.text), _expected_verbs(supports)
    return CommandError(error.text, column, expected, lambda: fitted(error.nearest, supports))


def lack_of_machine(text: str, supports: Capabilities) -> CommandError:
    """Return the error for a valid ``propose`` or ``query`` in a lab with the key-value store."""
    column = _column_of_verb(text)
    return CommandError(text, column, _expected_verbs(supports), fitted(text, supports))


def _column_of_verb(text: str) -> int:
    return len(text) - len(text.lstrip()) + 1


def _expected_verbs(supports: Capabilities) -> str:
    if supports.key_value:
        return "put or get (propose and query need --machine)"
    return "propose or query (your state machine has no keys)"
