"""Why a server decides as it does: its rules, which tell observers what they ran on.

A server that nobody observes runs by the rules alone, and pays nothing for this.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from copy import copy
from random import Random
from typing import Any

from raft.core.events import RuleApplied, RuleValue
from raft.core.log import Log
from raft.core.membership import Configuration
from raft.core.messages import AppendEntries, Entry, LeaderAlive, Message, StaleTerm
from raft.core.rules import Rules
from raft.core.words import configuration_text, entries_text, message_line

AT_ONCE, A_SECOND = 40, 2.0
"""How often the same is told, and how often in the long run: under load one write is as another.

By hand, and while time stands still, nobody comes that far."""
LONGEST = 200
"""Characters of a value that are told."""

_RIGHT = Rules()
_SERVERS = ("candidate", "voted_for")
"""The arguments that are servers."""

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
"""The rules that decide on votes, entries and roles, and with which result, on what, they do.

The others say the same for every message. They are told of only where they are broken."""


def reasoned(rules: Rules, tell: Callable[[RuleApplied], None], now: Callable[[], float]) -> Rules:
    """Return rules that decide as these do, and ``tell`` of each decision before it takes effect.

    ``now`` is the server's time in seconds.
    """
    reasons = _Reasons(type(rules), tell, now)
    return reasons.rules()


class _Reasons:
    """Tells by which rules, and on what, a server decided. ``kept`` are the rules that it has."""

    def __init__(
        self, kept: type[Rules], tell: Callable[[RuleApplied], None], now: Callable[[], float]
    ) -> None:
        self._kept = kept
        self._tell = tell
        self._now = now
        self._allowed: dict[tuple[str, bool], tuple[float, float]] = {}
        """How often each rule may be told of with each result, as it was at which time."""

    def rules(self) -> Rules:
        """Return the same rules, whose methods tell what they decide."""
        methods = {name: self._telling(name, matters) for name, matters in DECISIVE.items()}
        for name in vars(Rules):
            if not name.startswith("_") and self._is_broken(name):
                methods[name] = self._comparing(name, DECISIVE.get(name, lambda *_: False))
        methods["first_new"] = self._taking(methods.get("first_new", self._kept.first_new))
        rules: Rules = type("Reasoned", (self._kept,), methods)()
        return rules

    def _is_broken(self, name: str) -> bool:
        return getattr(self._kept, name) is not getattr(Rules, name)

    def _telling(self, name: str, matters: Callable[..., bool]) -> Callable[..., Any]:
        method = getattr(self._kept, name)

        def decide(rules: Rules, *given: Any) -> Any:
            result = method(rules, *given)
            if matters(result, *given):
                self._explain(name, given, result, result)
            return result

        return decide

    def _comparing(self, name: str, matters: Callable[..., bool]) -> Callable[..., Any]:
        """Return a broken method, which also tells whenever the rule would decide otherwise."""
        method, right = getattr(self._kept, name), getattr(_RIGHT, name)

        def decide(rules: Rules, *given: Any, **named: Any) -> Any:
            # Nothing may go another way because somebody watches: chance, for one.
            same = [copy(one) if isinstance(one, Random) else one for one in given]
            wanted = right(*same, **named)
            result = method(rules, *given, **named)
            if result != wanted or matters(result, *given):
                self._explain(name, (*given, *named.values()), result, wanted)
            return result

        return decide

    def _taking(self, first_new: Callable[..., int]) -> Callable[..., int]:
        """Return the method, which tells why new entries are taken: the one before them matches.

        ``matches`` itself cannot tell them from heartbeats, which bring none.
        """

        def decide(rules: Rules, log: Log, request: AppendEntries) -> int:
            first = first_new(rules, log, request)
            before = log, request.prev_log_index, request.prev_log_term
            if first < len(request.entries) and _RIGHT.matches(*before):
                self._explain("matches", before, True, True)
            return first

        return decide

    def _may_tell(self, what: tuple[str, bool]) -> bool:
        now = self._now()
        allowed, since = self._allowed.get(what, (AT_ONCE, now))
        allowed = min(allowed + (now - since) * A_SECOND, AT_ONCE)
        if allowed < 1:
            return False
        self._allowed[what] = allowed - 1, now
        return True

    def _explain(self, name: str, given: Sequence[Any], result: Any, wanted: Any) -> None:
        if not self._may_tell((name, bool(result))):
            return
        method, rule = getattr(self._kept, name), getattr(Rules, name)
        read = dict.fromkeys((*method.__code__.co_names, *rule.__code__.co_names))
        values = tuple(_values(_parameters(rule), given, tuple(read)))
        if method is rule:
            self._tell(RuleApplied(name, values, _text(result)))
        else:
            broken = method.__qualname__.partition(".")[0]
            self._tell(RuleApplied(name, values, _text(result), broken, _text(wanted)))


def _parameters(rule: Any) -> tuple[str, ...]:
    code = rule.__code__
    names: tuple[str, ...] = code.co_varnames[1 : code.co_argcount + code.co_kwonlyargcount]
    return names


def _values(
    names: tuple[str, ...], given: Sequence[Any], read: tuple[str, ...]
) -> Iterator[RuleValue]:
    """Yield the arguments as the method's text names them; of a message or a log, what it reads."""
    arguments = dict(zip(names, given, strict=True))
    for name, value in arguments.items():
        parts = {part: getattr(value, part) for part in read if hasattr(value, part)}
        plain = {part: what for part, what in parts.items() if not callable(what)}
        if "term_at" in parts and "prev_index" in arguments:
            plain["term_at(prev_index)"] = value.term_at(arguments["prev_index"])
        for part, what in plain.items():
            yield RuleValue(f"{name}.{part}", _text(what))
        if not plain:
            yield RuleValue(name, f"S{value}" if value and name in _SERVERS else _text(value))


def _text(value: Any) -> str:
    """Return a value as Python shows it; what that would make long, in words."""
    match value:
        case Log():
            text = f"{entries_text(value.last_index)}, the last of term {value.last_term}"
        case Configuration():
            text = configuration_text(value)
        case _ if isinstance(value, Message):
            text = message_line(value)
        case (Entry(), *_):
            text = entries_text(len(value))
        case Random():  # Python shows where it lies, which differs from run to run
            text = "the server's source of chance"
        case set():
            text = " ".join(f"S{server}" for server in sorted(value))
        case Mapping():
            text = ", ".join(f"S{server}: {known}" for server, known in value.items())
        case _:
            text = repr(value)
    return text if len(text) <= LONGEST else text[: LONGEST - 1] + "…"
