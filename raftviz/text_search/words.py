"""Reduces a text to tokens, so that a beginner's words match those of the paper."""

from __future__ import annotations

import re
from functools import lru_cache

_STOP_WORDS = """
    a about actually also am an and any anyone are as at be because been being but by can cannot
    could did do does doesn doing don during each else ever exactly explain for from get gets
    go goes got had handle handled handles happen happens has have here how i if in instead into is
    isn it its just know me mean meaning means might must my necessary need needed needs not of on
    or other our point possible purpose really require required requires s shall should so some
    still such t than that the their them then there these they this those to up us use used uses
    using versus vs was way we were what when where whether which while who whose why will with work
    works would you your algorithm protocol between difference exist exists occur deal ensure
    aren cant couldn didn doesnt dont hasn shouldn wouldn question confused regarding
"""
STOP_WORDS = frozenset(_STOP_WORDS.split())

PHRASES = {
    r"\bno[- ]?ops?\b": "noop",
    r"\bpre[- ]?vot": "prevot",
    r"\btim(e|es|ed|ing)[- ]outs?\b": "timeout",
    r"\bsettings?\b": "option",  # its stem would be "set"
    r"\bheart[- ]beat": "heartbeat",
    r"\bstate machines?\b": "statemachine",
    r"\bup[- ]to[- ]date\b": "uptodate",
    r"\bout[- ]of[- ]date\b": "stale",
    r"\b(go|goes|went|is|are) down\b": "crash",
    r"\b(comes?|came|coming) back\b": "return",
    r"\bcut off\b|\bnetwork (is )?splits?\b": "partition",
    r"\broll(s|ed)? back\b": "rollback",
    r"\bnot (yet )?committed\b": "uncommitted",
    r"\bat (the same time|once)\b": "simultaneous",
    r"\bmore than once\b": "twice",
    r"\bmore than one\b": "multiple",
    r"\bout[- ]of[- ]order\b": "reordered",
    r"\bwon['\u2019]t\b": "",  # "won" would count as "win"
    r"\bno one\b": "nobody",
    r"\beven (if|though|when)\b": "",
}
"""Patterns that are replaced by one word before a text is split."""

SYNONYMS = (
    "server node peer machine replica instance",
    "leader master primary leadership",
    "follower slave secondary",
    "crash die dies died dead dying fail failure offline kill",
    "restart reboot recover recovery",
    "return rejoin reconnect",
    "partition isolate disconnect unreachable",
    "majority quorum",
    "elect election reelection",
    "choose chosen pick select",
    "term epoch",
    "timeout timer",
    "random randomized randomised randomness randomly randomization",
    "reject rejection refuse deny denied",
    "reply answer response respond acknowledge acknowledgement ack",
    "message rpc packet",
    "overwrite overwritten truncate truncation delete erase discard rollback",
    "conflict diverge divergent inconsistent inconsistency mismatch",
    "persist persistent persistence durable durability save",
    "old older previous earlier prior former",
    "stale outdated",
    "lag behind",
    "high higher highest greater larger bigger newer",
    "low lower smaller",
    "delay late",
    "read retrieve query",
    "simple simpler simplicity",
    "disadvantage drawback downside weakness",
    "prevent avoid",
    "start begin",
    "apply execute",
    "statemachine fsm",
    "maximum max",
    "alive live",
    "remove removal",
    "long longer longest",
    "lose lost loss",
    "write written wrote",
    "send sent",
    "win won winner",
    "none nobody",
    "multiple several",
    "tell told inform notify",
    "commit commitment",
    "replicate replication",
    "compact compaction",
    "configuration config reconfiguration",
    "member membership",
    "add join",
    "increment increase rise raise",
    "decrement decrease shrink reduce",
    "duplicate twice deduplication idempotent",
    "simultaneous simultaneously concurrent",
    "forever indefinitely infinite infinitely endless unbounded",
    "linearizable linearizability",
    "consistent consistency",
    "available availability",
    "tolerate tolerance tolerant",
    "safe safety",
    "noop nop dummy blank",
    "index indices",
    "figure fig",
    "colour color",
    "option preference",
    "one 1 single",
    "two 2",
    "three 3",
    "four 4",
    "five 5",
    "six 6",
)
"""In each row, all words count as the first."""

MIN_STEM = 3
"""The fewest letters that remain of a word, so that "need" and "ring" keep their endings."""
_ENDINGS = {"ies": "y", "ied": "y", "ss": "ss", "s": "", "ing": "", "ed": ""}
_WORD = re.compile(r"\d+(?:\.\d+)+|[^\W_]+")
_ANY_PHRASE = re.compile(r"\b(?:" + "|".join(PHRASES) + ")")
"""Most texts have no phrase, and one search tells that much sooner than one for each phrase."""
_CAMEL_HUMP = re.compile(r"(?<=[a-z])(?=[A-Z])")
_DOUBLED_END = re.compile(r"(?<=..)(.)\1$")
_IDENTIFIER = re.compile(r"\b[A-Z]?[a-z]+(?:[A-Z][a-z]+)+")


def _stem(word: str) -> str:
    """Remove the inflection of a word: vote, votes, voted and voting all become "vot"."""
    if not word.isalpha():
        return word
    for ending, replacement in _ENDINGS.items():
        stem = word.removesuffix(ending) + replacement
        if word.endswith(ending) and len(stem) >= MIN_STEM:
            word = stem
            break
    if len(word) > MIN_STEM:
        word = word.removesuffix("e")
    return _DOUBLED_END.sub(r"\1", word)


_CANONICAL = {_stem(word): _stem(row.split()[0]) for row in SYNONYMS for word in row.split()}


@lru_cache(maxsize=8192)
def token_of(word: str) -> str:
    """Return the token that a lower-case word shares with its inflections and its synonyms."""
    stem = _stem(word)
    return _CANONICAL.get(stem, stem)


def words_of(text: str) -> list[str]:
    """Return the words that carry meaning, in lower case.

    A name such as ``commitIndex`` gives its parts, and at the end also the whole.
    """
    identifiers = [name.lower() for name in _IDENTIFIER.findall(text)]
    text = _CAMEL_HUMP.sub(" ", text).lower()
    if _ANY_PHRASE.search(text):
        for phrase, word in PHRASES.items():
            text = re.sub(phrase, word, text)
    words = [word for word in _WORD.findall(text) if word not in STOP_WORDS]
    return words + [name for name in identifiers if name not in words]


def tokens_of(text: str) -> list[str]:
    """Return the tokens of a text, in order."""
    return [token_of(word) for word in words_of(text)]
