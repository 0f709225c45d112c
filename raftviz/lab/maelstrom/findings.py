"""Turns what programs say about themselves into events: violations, ops, advice and warnings."""

from __future__ import annotations

import json
import re
from collections import OrderedDict
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import NamedTuple

from raft.core.messages import ServerId
from raft.printable import abridged, printable
from raftviz.diagnosis.source_lines import (
    LINE_NUMBER,
    ActAtIndex,
    LogAct,
    topic_in,
    without_numbers,
)
from raftviz.lab.maelstrom.lines import OutputLine, is_count, quote
from raftviz.model.checkers.properties import PROPERTIES, SafetyProperty
from raftviz.model.events import (
    AdviceOffered,
    Mistake,
    SourcePlace,
    Topic,
    ViolationReported,
    Warned,
)

KEPT_INDEXES = 10_000
"""The number of indexes whose applied op is kept."""
MAX_OP, MAX_TEXT, MAX_ADVICE = 100, 300, 500
"""The most characters that are kept of an op, of a violation's text and of a sentence of advice."""
MAX_WARNINGS = 20
"""The most distinct warnings that the programs of one cluster can give."""
MAX_NAMES = 10
"""The most source lines, and the most fields, that are kept of one finding."""
_STATED_PLACE = re.compile(rf"(.+):{LINE_NUMBER}")
_SAME_OPS = SafetyProperty.STATE_MACHINE_SAFETY.value


class _AppliedOp(NamedTuple):
    """An op that a server reported as applied."""

    server: ServerId
    hash: int
    """The hash of the whole op, by which ops are compared."""
    shown: str
    """The op, abridged for the text of a violation."""


class Findings:
    """Reads the findings of one cluster's programs. Its methods raise MisbehavedError."""

    def __init__(self) -> None:
        self._ops: OrderedDict[int, _AppliedOp] = OrderedDict()
        """The first op that was applied at each index."""
        self._violated: set[str] = set()
        self._advised: set[AdviceOffered] = set()
        self._warned: set[Mistake | str] = set()
        """The mistake of each warning so far, or its text if it states no kind."""

    def applied(self, server: ServerId, line: OutputLine) -> Iterator[ViolationReported]:
        """Yield a violation if a process has applied another op at the index of this line."""
        if not (is_count(line.body.get("index")) and "op" in line.body):
            raise line.error("applied needs a whole number as its index, and an op")
        op = json.dumps(line.body["op"], sort_keys=True, separators=(",", ":"), ensure_ascii=False)
        index = line.body["index"]
        applied = _AppliedOp(server, hash(op), abridged(op, MAX_OP))
        first = self._ops.setdefault(index, applied)
        if len(self._ops) > KEPT_INDEXES:
            self._ops.popitem(last=False)
        if first.hash != applied.hash:
            verb = "had applied" if first.server == server else "applied"
            earlier = f"S{first.server} {verb} {first.shown}"
            text = f"S{server} applied {applied.shown} at index {index}, but {earlier}"
            about = Topic(servers=(server, first.server), index=index)  # either may be wrong
            yield from self._first(ViolationReported(_SAME_OPS, text, about))

    def violation(self, server: ServerId, line: OutputLine) -> Iterator[ViolationReported]:
        """Yield the violation that a line reports, unless its property has one."""
        name = line.body.get("property")
        text = _sentence(line, name, line.body.get("text"), MAX_TEXT)
        about = _topic(server, line, text)
        return self._first(ViolationReported(str(name), f"S{server} {text}", about))

    def advice(self, line: OutputLine) -> Iterator[AdviceOffered]:
        """Yield the advice in an ``init_ok`` that no earlier one had."""
        for advice in _advice_in(line):
            if advice not in self._advised:
                self._advised.add(advice)
                yield advice

    def warning(self, server: ServerId, line: OutputLine) -> Iterator[Warned]:
        """Yield the warning in a line, unless a server has given the same one."""
        text = line.body.get("text")
        if type(text) is not str:
            raise line.error("the text of a warning must be a string")
        text = printable(text, MAX_TEXT)
        kind = line.body.get("kind")
        is_named = type(kind) is str and kind != ""
        name = printable(str(kind), MAX_TEXT) if is_named else without_numbers(text)
        warning = Warned(f"S{server} {text}", replace(_topic(server, line, text), kind=name))
        return self._once(warning, warning.mistake if is_named else text)

    def reply(self, server: ServerId, line: OutputLine) -> Iterator[Warned]:
        """Yield a warning for the first ``read_ok`` without a value, which may be misnamed."""
        if line.kind == "read_ok" and "value" not in line.body:
            sent = quote(json.dumps(line.body))
            text = f'S{server} sent a read_ok without "value", which counts as no key: {sent}'
            warning = Warned(text, Topic("read-without-value", servers=(server,)))
            yield from self._once(warning, warning.mistake)

    def _once(self, warning: Warned, key: Mistake | str) -> Iterator[Warned]:
        if key not in self._warned and len(self._warned) < MAX_WARNINGS:
            self._warned.add(key)
            yield warning

    def _first(self, violation: ViolationReported) -> Iterator[ViolationReported]:
        if violation.promise not in self._violated:
            self._violated.add(violation.promise)
            yield violation


def read_advice(server: ServerId, line: OutputLine) -> Iterator[AdviceOffered]:
    """Yield the advice that a server gives about itself. Raises MisbehavedError."""
    for advice in _advice_in(line):
        yield replace(advice, about=_topic(server, line, advice.text))


def read_source(
    server: ServerId, line: OutputLine, servers: Mapping[str, ServerId]
) -> tuple[ActAtIndex, str]:
    """Return the act that a ``source`` message names, and its line. Raises MisbehavedError."""
    try:
        act = LogAct(line.body.get("act"))
    except ValueError:
        acts = ", ".join(known.value for known in LogAct)
        raise line.error(f"the act of source must be one of {acts}") from None
    place = line.body.get("line")
    if not is_count(line.body.get("index")) or type(place) is not str:
        raise line.error("source needs a whole number as its index, and a string as its line")
    candidate = servers.get(str(line.body.get("candidate"))) if act is LogAct.VOTE else None
    return ActAtIndex(server, act, line.body["index"], candidate), printable(place, MAX_TEXT)


def _advice_in(line: OutputLine) -> Iterator[AdviceOffered]:
    if type(advice := line.body.get("advice", {})) is not dict:
        raise line.error("advice must map names of properties to sentences")
    for name, text in advice.items():
        sentence = _sentence(line, name, text, MAX_ADVICE)
        yield AdviceOffered(name, sentence, topic_in(sentence))


def _topic(server: ServerId, line: OutputLine, text: str) -> Topic:
    """Return what a finding is about. If it lists no lines or no fields, its text may name them.

    A member of another type is ignored, because older programs may use its name for anything.
    """
    term, index = line.body.get("term", 0), line.body.get("index", 0)
    places = filter(None, map(_STATED_PLACE.fullmatch, _names(line, "lines")))
    lines = tuple(SourcePlace(place[1], int(place[2])) for place in places)
    named = topic_in(text)
    return Topic(
        servers=(server,),
        term=term if is_count(term) else 0,
        index=index if is_count(index) else 0,
        lines=lines or named.lines,
        fields=_names(line, "fields") or named.fields,
    )


def _names(line: OutputLine, member: str) -> tuple[str, ...]:
    """Return the strings in a member of a line, if that is a list."""
    names = line.body.get(member)
    if type(names) is not list:
        return ()
    return tuple(printable(name, MAX_TEXT) for name in names[:MAX_NAMES] if type(name) is str)


def _sentence(line: OutputLine, name: object, text: object, limit: int) -> str:
    """Return a program's text about the property ``name``, safe to print."""
    if type(name) is not str or name not in PROPERTIES:
        raise line.error(f"the property must be one of {', '.join(PROPERTIES)}")
    if type(text) is not str:
        raise line.error(f"the text about {name} must be a string")
    return printable(text, limit)
