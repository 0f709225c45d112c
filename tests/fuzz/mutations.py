"""Seeded mutations of valid files, and a loop that feeds them to a reader.

Input number N depends only on the samples and on N, so the number in a failure reproduces it:
``mutate(samples, random.Random(N))``.
"""

import json
import random
import re
import time
from collections import Counter

from tests.support import sample

MAX_CPU_SECONDS = 5.0
"""An input that takes longer counts as a hang. ``conftest.py`` ends a reader that never returns."""

TOKENS = (
    *(bytes([byte]) for byte in b"\0\t\n\r\x1a\x1b \"#%&'+,-.:;=?[\\]{|}\x7f\x80\xff"),
    *(
        text.encode()
        for text in ("\r\n", "\ufeff", "\u00a0", "\u2028", "\u202e", "“", "²", "٣", "🙂")
    ),
    *(b"\xff\xfe", b"\xfe\xff", b"\xed\xa0\x80", b"\\ud800", b"\xff" * 4, b"\0" * 8),
)
NUMBERS = (
    *(b"0", b"-1", b"-0", b"0.5", b"1,5", b"1_0", b"0x10", b"nan", b"inf", b"NaN", b"-Infinity"),
    *(b"1e-320", b"1e308", b"1e999", b"1e" + b"9" * 30, b"9" * 400, b"9" * 5000),
    *(b"%d" % (2**bits + offset) for bits in (8, 16, 31, 32, 63, 64) for offset in (-1, 0)),
)
JSON_VALUES = (
    *(None, True, False, 0, -1, 1.5, 2**64, 10**400, float("inf"), float("nan")),
    *("", "1", "\ud800", "\x1b[2J", "x" * 1000, [], [None], [[]], {}, {"": {}}),
)
ENCODINGS = ("utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32", "cp1252")


def _span(data, rng):
    start = rng.randint(0, len(data))
    return start, min(len(data), start + rng.choice((1, 1, 2, 4, 8, 64)))


def flip_bit(data, rng):
    if not data:
        return data
    index = rng.randrange(len(data))
    return data[:index] + bytes([data[index] ^ 1 << rng.randrange(8)]) + data[index + 1 :]


def truncate(data, rng):
    return data[: rng.randint(0, len(data))]


def delete_span(data, rng):
    start, end = _span(data, rng)
    return data[:start] + data[end:]


def repeat_span(data, rng):
    start, end = _span(data, rng)
    return data[:start] + data[start:end] * rng.choice((2, 2, 3, 50, 2000)) + data[end:]


def randomize_span(data, rng):
    start, end = _span(data, rng)
    return data[:start] + rng.randbytes(end - start) + data[end:]


def insert_token(data, rng):
    start, end = _span(data, rng)
    return data[:start] + rng.choice(TOKENS) + data[rng.choice((start, end)) :]


def replace_number(data, rng):
    numbers = list(re.finditer(rb"\d+(?:\.\d+)?", data))
    if not numbers:
        return data
    number = rng.choice(numbers)
    return data[: number.start()] + rng.choice(NUMBERS) + data[number.end() :]


def move_line(data, rng):
    """Delete, duplicate or move one line."""
    lines = data.splitlines(keepends=True) or [b""]
    line = lines.pop(rng.randrange(len(lines)))
    for _ in range(rng.randrange(3)):
        lines.insert(rng.randint(0, len(lines)), line)
    return b"".join(lines)


def reencode(data, rng):
    return data.decode(errors="replace").encode(rng.choice(ENCODINGS), errors="replace")


def replace_json_value(data, rng):
    """Replace, delete or add one value at any depth of a JSON document, which stays valid."""
    try:
        root = [json.loads(data)]
        parent, key = root, 0
        while isinstance(child := parent[key], dict | list) and child and rng.random() < 0.8:
            keys = list(child) if isinstance(child, dict) else range(len(child))
            parent, key = child, rng.choice(keys)
        action = rng.choice(("replace", "replace", "delete", "add"))
        if action == "delete" and parent is not root:
            del parent[key]
        elif action == "add" and isinstance(parent, dict):
            parent["unknown"] = rng.choice(JSON_VALUES)
        else:
            parent[key] = rng.choice(JSON_VALUES)
        return json.dumps(root[0]).encode()
    except (ValueError, RecursionError):
        return data


BINARY = (flip_bit, truncate, delete_span, repeat_span, randomize_span, insert_token)
TEXT = (*BINARY, replace_number, replace_number, move_line, reencode)
JSON = (*TEXT, *[replace_json_value] * len(TEXT))


def mutate(samples, rng, mutations=TEXT):
    """Return one of the samples (bytes) after one to four mutations."""
    data = rng.choice(samples)
    for _ in range(rng.choice((1, 1, 1, 2, 2, 4))):
        data = rng.choice(mutations)(data, rng)
    return data


def fuzz(read, samples, count, mutations=TEXT):
    """Call ``read`` with ``count`` mutated samples, and count the outcomes that it returns.

    ``read`` catches the errors that its reader documents, and returns a label such as "refused".
    Any other exception fails the test, with a note that identifies the input.
    """
    outcomes = Counter()
    first = sample.seed(0)
    for number in range(first, first + count):
        data = mutate(samples, random.Random(number), mutations)
        start = time.thread_time()
        try:
            outcomes[read(data)] += 1
            assert time.thread_time() - start < MAX_CPU_SECONDS, "the reader is too slow"
        except Exception as error:
            error.add_note(f"input {number}, {len(data)} bytes: {data[:2000]!r}")
            raise
    return outcomes
