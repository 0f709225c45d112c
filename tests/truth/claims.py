"""Reads the screen's text as a user does, and finds the claim that each clause makes.

A claim is a regular expression for a whole clause, and a function that checks it. The function gets
the ``Reality``, and by name the placeholders of its own clause and of the clauses before it.
It returns whether the clause is true. If the clause is about the future, as "cannot" is, and
holds so far, the function returns a ``Prediction``, which the rest of the run can refute.
A function about one ``server`` also checks a clause about several ``names``, for each of them.
"""

import inspect
import re
from collections.abc import Callable
from functools import cache
from itertools import product
from re import _parser as regex
from typing import NamedTuple

SERVERS = "server", "other"
NUMBERS = "index", "last", "term", "count", "total"
PLACEHOLDERS = {
    **dict.fromkeys(SERVERS, r"S\d+"),
    **dict.fromkeys(NUMBERS, r"\d+"),
    "names": r"S\d+(?:, S\d+)*(?: and S\d+)?|\d+ servers",
    "share": r"\d+ of \d+(?: old(?: and|,) \d+ of \d+ new)?",
    "majority": r"majority(?: of the (?:old|new))?",
    "quorum": "a majority|both majorities|a quorum",
    "noun": "majority|quorum",
    "configuration": "C_old,new|C_new",
    "id": r"S\d+",  # unlike ``server``, it may have left the lab
    "verb": "reach(?:es)?|hears? back from",
    "operation": r"(?:put|get|delete) \w+(?:=\S+| lease| stale)?",
    "duration": r"[\d.]+ m?s",
    "text": r".+",
}
CLAUSE_END = re.compile(r"[.;] ")
CLAIMS = []


class Claim(NamedTuple):
    pattern: re.Pattern
    check: object
    parameters: tuple
    needs_server: bool

    @property
    def name(self):
        return self.check.__name__


class Prediction(NamedTuple):
    """What a clause rules out, for as long as the faults stay the same."""

    subject: object
    """What tells it from the other predictions of its claim. A repetition adds nothing."""
    is_refuted: Callable[[], bool]
    is_forever: bool = False
    """Whether it also outlasts a change of the faults, as "never" does."""


class Names(NamedTuple):
    """Servers that a text lists, or only counts."""

    ids: frozenset
    size: int

    def among(self, servers):
        return self.ids <= set(servers) and self.size <= len(servers)

    def are(self, servers):
        return self.among(servers) and self.size == len(servers)


def claim(*wordings):
    """Register a check for the clauses with one of these wordings."""

    def register(check):
        declared = inspect.signature(check).parameters
        _, *parameters = declared
        needs_server = "server" in declared and declared["server"].default is not None
        for wording in wordings:
            pattern = re.sub(r"\{(\w+)\}", _group, wording)
            CLAIMS.append(Claim(re.compile(pattern), check, tuple(parameters), needs_server))
        return check

    return register


def _group(placeholder):
    name = placeholder[1]
    return f"(?P<{name}>{PLACEHOLDERS[name]})"


def misses(majority, share):
    """Return whether a share lacks the majority that these words name, and no other."""
    is_lacking = [2 * count <= total for count, total in share]
    if majority == "majority":
        return all(is_lacking)
    return is_lacking == [majority.endswith("old"), majority.endswith("new")]


def covers(noun, servers):
    """Return whether "majority" or "quorum" is the word for what all these servers need."""
    is_any_joint = any(len(server.electorates) > 1 for server in servers)
    return noun == ("quorum" if is_any_joint else "majority")


def require(quorum, servers):
    """Return whether these words name what the servers need for a decision."""
    needed = {"both majorities" if len(each.electorates) > 1 else "a majority" for each in servers}
    return needed == {quorum} or (quorum == "a quorum" and len(needed) > 1)


def numbers_in(text):
    return [int(digits) for digits in re.findall(r"\d+", text)]


def verdicts(clauses, real, **known):
    """Yield the name of each clause's claim, and what that returns. No claim counts as false."""
    members = None  # the servers of which all clauses about a group have been true
    for clause in filter(None, clauses):
        found, groups = _claim_of(clause)
        if found is None:
            yield "no claim for " + re.sub(r"\d+", "N", clause), False
            return
        known |= {name: _read(name, text, real) for name, text in groups.items() if text}
        arguments = {name: known[name] for name in found.parameters if name in known}
        if found.needs_server and "server" not in known:
            names = known["names"]
            members = [
                server
                for server in members or names.ids or real.machines
                if found.check(real, server=real.machines[server], **arguments)
            ]
            holds = names.among(members)
        else:
            holds = found.check(real, **arguments) or False
        yield found.name, holds
        if not holds:
            return


def has_claim(clause):
    found, _ = _claim_of(clause)
    return found is not None


@cache
def claimed_clauses():
    """Return an example of each form of each claim, such as "S0 and S0 are cut off"."""
    return {text for known in CLAIMS for text in _examples(regex.parse(known.pattern.pattern))}


def _examples(sequence):
    """Return a text for each way through the alternatives of a parsed regular expression."""
    return {"".join(pieces) for pieces in product(*map(_choices, sequence))}


def _choices(element):
    match element:
        case regex.LITERAL, code:
            return {chr(code)}
        case regex.ANY, _:
            return {"."}
        case regex.BRANCH, (_, alternatives):
            return set().union(*map(_examples, alternatives))
        case regex.SUBPATTERN, (*_, group):
            return _examples(group)
        case regex.MAX_REPEAT | regex.MIN_REPEAT, (least, _, repeated):
            return _examples(repeated) | ({""} if least == 0 else set())
        case regex.ASSERT | regex.ASSERT_NOT | regex.AT, _:
            return {""}
    return {"0"}  # for a class of characters


@cache
def _claim_of(clause):
    for known in CLAIMS:
        if match := known.pattern.fullmatch(clause):
            return known, match.groupdict()
    return None, {}


def _read(name, text, real):
    if name in SERVERS:
        return real.machines.get(int(text[1:]))
    if name == "id":
        return int(text[1:])
    if name in NUMBERS:
        return int(text)
    if name == "duration":
        amount, unit = text.split()
        return float(amount) / (1000 if unit == "ms" else 1)
    if name == "share":
        numbers = numbers_in(text)
        return list(zip(numbers[::2], numbers[1::2], strict=True))
    if name == "names":
        numbers = numbers_in(text)
        if text.endswith("servers"):
            return Names(frozenset(), numbers[0])
        return Names(frozenset(numbers), len(numbers))
    return text
