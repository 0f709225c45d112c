"""Advice on a client's requests, whose keys and values are free text that must stay as typed."""

from __future__ import annotations

import re
from collections.abc import Iterator

from raftviz.commands.advice.vocabulary import SCREEN, concepts_of, words_for

_SERVER = r"(?:the )?(?:(?:server|node) ?|[sn])?([0-9]{1,4}|leader)"
_SERVER_FIRST = re.compile(rf"^(?:@|on |ask )?{_SERVER}:? (?:to )?", re.IGNORECASE)
_SERVER_LAST = re.compile(rf" (?:(?:to|on|at|from|via|through|->) |@ ?)?{_SERVER}$", re.IGNORECASE)
_NOISE = re.compile(
    r"^(?:(?:etcdctl|redis-cli|raft|kv|client|please) )+|\b(?:the|key|value of) (?=\w)",
    re.IGNORECASE,
)
_CONSISTENCY = re.compile(r"(?:--)?\b(stale|lease)\b")
_WORD = r"""(?:"[^"]*"|'[^']*'|[^\s=:?+'"]+)"""
_SPACED_WORD = re.compile(r"""(?:"[^"]*"|'[^']*'|\S)+""")
"""What lies between two spaces. Spaces in quotes belong to the word."""
_PARTS = {
    **{verb: f"(?:{'|'.join(words_for(verb))})" for verb in ("put", "get", "delete", "cas")},
    **{name: f"(?P<{name}>{_WORD})" for name in ("key", "value", "old")},
}
_FORMS = (
    ("(?:{put} |{cas} )?{key}={value} if {old}", "cas {key} {old} {value}"),
    ("{cas}(?:.and.\\w+)? {key} (?:from )?{old} ?(?:to |-> ?| ){value}", "cas {key} {old} {value}"),
    ("(?:{put} )*{key} ?(?::?=|:|<-) ?{value}", "put {key} {value}"),
    ("(?:write|put|store|save|assign) {value} (?:to|in|into|under) {key}", "put {key} {value}"),
    ("{put} {key} (?:to |as |value )?{value}", "put {key} {value}"),
    ("{put} {key}", "put {key} 1"),
    ("(?:{get}|what is|what's|show|print) {key}\\??", "get {key}"),
    ("{key} ?\\?", "get {key}"),
    # "remove filter" is not about a key, but "remove x" is.
    ("(?!(?:remove|erase) \\w\\w){delete} {key}", "delete {key}"),
)
"""The word orders of each request, with its command."""


def requested(text: str) -> Iterator[str]:
    """Yield the client commands that a text may mean, the likeliest first."""
    text = re.sub(r"^(\w+)\((.*)\)$", lambda call: f"{call[1]} {call[2].replace(',', ' ')}", text)
    consistency = _CONSISTENCY.findall(text)
    text = _NOISE.sub("", " ".join(_SPACED_WORD.findall(_CONSISTENCY.sub("", text))))
    readings = [(text, consistency)]
    for pattern in _SERVER_FIRST, _SERVER_LAST:
        if server := pattern.search(text):
            destination = f"@{server[1]}"
            readings.append((pattern.sub("", text), [*consistency, destination]))
    for request, options in readings:
        for form, command in _FORMS:
            match = re.fullmatch(form.format_map(_PARTS), request, re.IGNORECASE)
            if match and _is_key(match["key"]):
                yield " ".join([command.format_map(match.groupdict()), *options])


def _is_key(word: str) -> bool:
    """Return whether a word is free to be a key, unlike those in ``set heartbeat``, ``rm s2``."""
    word = word.lower()
    if word in SCREEN:
        return False
    names_server = re.fullmatch(rf"{_SERVER}|followers|candidate", word)
    parts = [word.replace("-", "_"), *re.split("[-_]", word)]
    return not names_server and (len(word) == 1 or not any(map(concepts_of, parts)))
