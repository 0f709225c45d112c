"""Instruments ``Rules`` so that observers see which rule made a decision, and from which inputs.

A server without observers uses the plain rules and has no overhead.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from copy import copy
from functools import cache
from random import Random
from typing import Any

from raft.core.events import RuleApplied, RuleValue
from raft.core.log import Log
from raft.core.membership import Configuration
from raft.core.messages import AppendEntries, Entry, LeaderAlive, Message, StaleTerm
from raft.core.rules import Rules
from raft.core.words import configuration_text, entries_text, message_line

AT_ONCE, A_SECOND = 40, 2.0
"""The rate limit on RuleApplied events: a burst of AT_ONCE, then A_SECOND events per second.

The limit applies separately to each rule and result. It drops the repetitive events of a server
under load. Interactive use and frozen time stay below it.
"""
LONGEST = 200
"""The maximum length, in characters, of the text for one value in a RuleApplied event."""

_CORRECT = Rules()
_SERVERS = ("candidate", "voted_for")
"""The names of the rule parameters that hold server ids. Events show those values as ``S1``."""

DECISIVE: Mapping[str, Callable[..., bool]] = {
    "is_newer_term": lambda newer, *_: newer,
    "is_stale_request": lambda stale, *_: stale,
    "is_quorum": lambda enough, *_: enough,
    "may_vote_for": lambda *_: True,
    "is_log_up_to_date": lambda *_: True,
    "is_disruptive": lambda disruptive, *_: disruptive,
    "pre_vote": lambda outcome, *_: isinstance(outcome, StaleTerm | LeaderAlive),
    "matches": lambda matched, *_: not matched,
    "may_commit": lambda *_: True,
    "follower_commit": lambda new, *known: new > known[-1],
}
"""The rules that decide votes, entries and roles, each with a filter for the calls to report.

A filter receives the result and then the arguments. Other rules give the same result for every
message, and are reported only when they are broken."""


def reasoned(rules: Rules, tell: Callable[[RuleApplied], None], now: Callable[[], float]) -> Rules:
    """Return equivalent rules that pass each decision to ``tell`` before it takes effect.

    ``now`` returns the server's time in seconds.
    """
    return _Instrumenter(type(rules), tell, now).rules()


class _Instrumenter:
    """A builder that subclasses the rules class ``base`` with methods that emit RuleApplied."""

    def __init__(
        self, base: type[Rules], emit: Callable[[RuleApplied], None], now: Callable[[], float]
    ) -> None:
        self._base = base
        self._emit = emit
        self._now = now
        self._tokens: dict[tuple[str, bool], tuple[float, float]] = {}
        """The rate limiter's token bucket for each pair of rule name and result.

        Each value is the number of tokens left, and the time in seconds at which they were counted.
        """

    def rules(self) -> Rules:
        """Return an instance of the instrumented subclass."""
        methods = {name: self._reporting(name, matters) for name, matters in DECISIVE.items()}
        for name, correct in vars(Rules).items():
            if not name.startswith("_") and getattr(self._base, name) is not correct:
                methods[name] = self._comparing(name, DECISIVE.get(name, lambda *_: False))
        methods["first_new"] = self._reporting_matches(
            methods.get("first_new", self._base.first_new)
        )
        rules: Rules = type("Reasoned", (self._base,), methods)()
        return rules

    def _reporting(self, name: str, matters: Callable[..., bool]) -> Callable[..., Any]:
        method = getattr(self._base, name)

        def decide(rules: Rules, *args: Any) -> Any:
            result = method(rules, *args)
            if matters(result, *args):
                self._explain(name, args, result, result)
            return result

        return decide

    def _comparing(self, name: str, matters: Callable[..., bool]) -> Callable[..., Any]:
        """Wrap the mutated rule ``name`` so that it is compared with the correct one on each call.

        A call is reported if the results differ, or if the filter ``matters`` selects it.
        """
        method, correct = getattr(self._base, name), getattr(_CORRECT, name)

        def decide(rules: Rules, *args: Any, **kwargs: Any) -> Any:
            # Observing must not change the run, so the correct rule gets a copy of the generator.
            same = [
                copy(argument) if isinstance(argument, Random) else argument for argument in args
            ]
            expected = correct(*same, **kwargs)
            result = method(rules, *args, **kwargs)
            if result != expected or matters(result, *args):
                self._explain(name, (*args, *kwargs.values()), result, expected)
            return result

        return decide

    def _reporting_matches(self, first_new: Callable[..., int]) -> Callable[..., int]:
        """Wrap ``Rules.first_new`` to report the passed consistency check when entries are new.

        The check itself, ``Rules.matches``, cannot tell a request with new entries from a
        heartbeat.
        """

        def decide(rules: Rules, log: Log, request: AppendEntries) -> int:
            first = first_new(rules, log, request)
            before = log, request.prev_log_index, request.prev_log_term
            if first < len(request.entries) and _CORRECT.matches(*before):
                self._explain("matches", before, True, True)
            return first

        return decide

    def _take_token(self, what: tuple[str, bool]) -> bool:
        now = self._now()
        tokens, since = self._tokens.get(what, (AT_ONCE, now))
        tokens = min(tokens + (now - since) * A_SECOND, AT_ONCE)
        if tokens < 1:
            return False
        self._tokens[what] = tokens - 1, now
        return True

    def _explain(self, name: str, args: Sequence[Any], result: Any, expected: Any) -> None:
        if not self._take_token((name, bool(result))):
            return
        method, rule = getattr(self._base, name), getattr(Rules, name)
        values = tuple(_values(_parameters(rule), args, _names_read(method, rule)))
        if method is rule:
            self._emit(RuleApplied(name, values, _text(result)))
        else:
            broken = method.__qualname__.partition(".")[0]
            self._emit(RuleApplied(name, values, _text(result), broken, _text(expected)))


@cache
def _names_read(*functions: Any) -> tuple[str, ...]:
    """Return the attribute names and global names that the code of these functions uses."""
    return tuple(
        dict.fromkeys(name for function in functions for name in function.__code__.co_names)
    )


def _parameters(rule: Any) -> tuple[str, ...]:
    code = rule.__code__
    names: tuple[str, ...] = code.co_varnames[1 : code.co_argcount + code.co_kwonlyargcount]
    return names


def _values(
    names: tuple[str, ...], args: Sequence[Any], read: tuple[str, ...]
) -> Iterator[RuleValue]:
    """Yield the arguments of a rule call as named values for a RuleApplied event.

    An argument that has attributes listed in ``read`` is replaced by those attributes.
    """
    arguments = dict(zip(names, args, strict=True))
    for name, value in arguments.items():
        if type(value) is int:  # most arguments are terms and indexes
            yield RuleValue(name, f"S{value}" if value and name in _SERVERS else str(value))
            continue
        parts = {part: getattr(value, part) for part in read if hasattr(value, part)}
        plain = {part: what for part, what in parts.items() if not callable(what)}
        if "term_at" in parts and "prev_index" in arguments:
            plain["term_at(prev_index)"] = value.term_at(arguments["prev_index"])
        for part, what in plain.items():
            yield RuleValue(f"{name}.{part}", _text(what))
        if not plain:
            yield RuleValue(name, f"S{value}" if value and name in _SERVERS else _text(value))


def _text(value: Any) -> str:
    """Return the ``repr`` of a value, or a summary for types whose ``repr`` is long."""
    match value:
        case int():
            text = repr(value)
        case Log():
            text = f"{entries_text(value.last_index)}, the last of term {value.last_term}"
        case Configuration():
            text = configuration_text(value)
        case _ if isinstance(value, Message):
            text = message_line(value)
        case (Entry(), *_):
            text = entries_text(len(value))
        case Random():  # the repr has a memory address, which differs between runs
            text = "the server's random generator"
        case set():
            text = " ".join(f"S{server}" for server in sorted(value))
        case Mapping():
            text = ", ".join(f"S{server}: {known}" for server, known in value.items())
        case _:
            text = repr(value)
    return text if len(text) <= LONGEST else text[: LONGEST - 1] + "…"
