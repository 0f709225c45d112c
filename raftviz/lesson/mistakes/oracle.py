"""Judges a credited goal from the commands given and the cluster's state alone.

These checks are coarser than the referee's and share none of its bookkeeping, so that a fault in
either shows as a disagreement. They report only what is certainly wrong.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from raftviz.commands.language import Command, verb
from raftviz.commands.syntax.reader import Selector
from raftviz.commands.syntax.spec import OnServers
from raftviz.lesson.lesson import Step
from raftviz.lesson.referee.effects import parse_action
from raftviz.lesson.referee.moves import ANY, Pattern
from raftviz.model.conditions.condition import Condition
from raftviz.model.conditions.error import ConditionError
from raftviz.model.conditions.goals import is_met
from raftviz.model.view import ClusterView

Variables = Mapping[str, Any]
"""The variables of conditions at one moment."""

_SYNONYMS = {"isolate": "cut", "partition": "cut", "bridge": "cut", "fire": "timeout"}


def missing_move(step: Step, given: Sequence[str]) -> str | None:
    """Return a move of the task that none of the accepted commands can have made."""
    solution = [
        Pattern(line, verb(one), one) for line in step.solution if (one := parse_action(line))
    ]
    actions = list(filter(None, map(parse_action, given)))
    if solution and not actions:
        return solution[0].text
    for move in solution if step.moves is None else map(Pattern.parse, step.moves):
        alike = [action for action in actions if _kind(move.verb) in (ANY, _kind(verb(action)))]
        named = [_servers(action) for action in alike]
        if not alike or (all(named) and not _servers(move.command) <= set().union(*named)):
            return move.text
    return None


def _kind(name: str) -> str:
    return _SYNONYMS.get(name, name)


def _servers(command: Command | None) -> set[int]:
    """Return the servers that a command such as ``kill 2 3`` names by id."""
    if isinstance(command, OnServers) and not isinstance(command.servers, Selector):
        return set(command.servers)
    return set()


def false_claim(step: Step, view: ClusterView, start: Variables) -> str | None:
    """Return the values that make the step's ``holds`` false, or None if it is true or absent."""
    if step.holds is None or "rate" in (condition := Condition(step.holds)).variables:
        return None
    extra = {"start": start}

    def evaluate(claim: Condition, overrides: Variables) -> bool:
        return claim.holds(view, {**extra, **overrides})

    try:
        return None if is_met(condition, view, evaluate) else condition.explain(view, extra)
    except ConditionError as error:
        return str(error)


def contradictions(explanation: str, reference: Variables, now: Variables) -> Iterator[str]:
    """Yield what the explanation mentions and differs from the end of the reference solution."""

    def mentioned(pattern: str) -> list[int]:
        return sorted({int(number) for number in re.findall(pattern, explanation, re.IGNORECASE)})

    named = [n for n in mentioned(r"\bS(\d)\b") if f"s{n}" in reference and f"s{n}" in now]
    if reference["leader"] in named and now["leader"] != reference["leader"]:
        yield f"S{reference['leader']} is not the leader"
    for server in named:
        if (alive := now[f"s{server}"]["alive"]) != reference[f"s{server}"]["alive"]:
            yield f"S{server} is {'up' if alive else 'down'}"
    if reference["term"] in mentioned(r"\bterm (\d{1,9})\b") and now["term"] != reference["term"]:
        yield f"the term is {now['term']}, not {reference['term']}"
    for index in mentioned(r"\bindex (\d{1,9})\b"):
        if (is_committed := now["commit"] >= index) != (reference["commit"] >= index):
            yield f"index {index} is {'' if is_committed else 'not '}committed"
        for server in named:
            terms = [_term_at(state[f"s{server}"], index) for state in (reference, now)]
            if None not in terms and terms[0] != terms[1]:
                yield f"S{server} has an entry of term {terms[1]} at index {index}"


def _term_at(server: Variables, index: int) -> int | None:
    return next((entry["term"] for entry in server["log"] if entry["index"] == index), None)
