"""The text of log entries, shortened so that different values never look alike."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from functools import lru_cache
from itertools import count

from raft.core.membership import Configuration, ConfigurationError
from raft.core.messages import Entry, EntryKind
from raft.machine.batch import decode_batch, describe_batch
from raft.wire.codec import DecodeError
from raftviz.model.harness import TEXT_PREFIX
from raftviz.model.key_value import (
    command_in,
    command_text,
    describe_command,
    is_placeholder,
    session_command_in,
    session_commands_of,
)
from raftviz.model.maelstrom import OP_PREFIX
from raftviz.model.text.prefixes import common_prefix
from raftviz.model.text.snapshots import serial_text
from raftviz.style.graphemes import grapheme_starts
from raftviz.style.widths import clip, width_of

SKIPPED = "skipped"
"""The mark of an entry that the state machine did not execute."""
_MAX_CODE_POINTS = 6
"""The most code points that are drawn as one character: a letter and its combining marks."""
_DIFFERENCE_WIDTH = 3
"""The width that shows where a text differs: a double-width character and an ellipsis after it."""


def ranges(numbers: Iterable[int], shortest: int) -> str:
    """Return sorted numbers as ``1 3–7``; a run of at least ``shortest`` becomes a range."""
    runs: list[list[int]] = []
    previous = None
    for number in numbers:
        if previous != number - 1:
            runs.append([])
        runs[-1].append(number)
        previous = number
    parts = []
    for run in runs:
        if len(run) >= shortest:
            parts.append(f"{run[0]}–{run[-1]}")
        else:
            parts += map(str, run)
    return " ".join(parts)


# --- The full text of an entry -------------------------------------------------------------------


@lru_cache(maxsize=2048)
def entry_text(entry: Entry) -> str:
    """Return an entry's value."""
    if is_placeholder(entry):
        return ""
    if entry.kind is EntryKind.NOOP:
        return "no-op"
    if entry.kind is EntryKind.CONFIGURATION:
        configuration = configuration_in(entry)
        if configuration is None:
            return _malformed(entry.data)
        return _configuration_text(configuration)
    if entry.kind is EntryKind.COMMAND and not entry.data.startswith(OP_PREFIX):
        return _single_command(entry.data)
    if entry.kind is EntryKind.BATCH and session_commands_of(entry):
        return describe_batch(entry.data, _single_command)
    return _with_visible_end(command_text(entry))  # a batch, or an operation of a Maelstrom program


def configuration_in(entry: Entry) -> Configuration | None:
    """Return the configuration that an entry holds, if it holds a well-formed one."""
    if entry.kind is not EntryKind.CONFIGURATION:
        return None
    try:
        return Configuration.decode(entry.data)
    except ConfigurationError:
        return None


def _configuration_text(configuration: Configuration) -> str:
    """Return ``{1 2} ○4`` with the sign of a learner, or ``{1–3}►{3–5}`` if it is joint."""

    def listed(servers: Iterable[int]) -> str:
        return ranges(servers, shortest=3)  # a range of two would be no shorter

    text = "{" + listed(configuration.voters) + "}"
    if configuration.outgoing:
        text = "{" + listed(configuration.outgoing) + "}►" + text
    if configuration.learners:
        text += f" ○{listed(configuration.learners)}"
    return text


def _single_command(data: bytes) -> str:
    """Return the text of an encoded command, such as ``x=1``, or ``#2 x=1`` in a session."""
    if data and not data.startswith(TEXT_PREFIX) and command_in(data) is None:
        return _malformed(data)
    text = _with_visible_end(describe_command(data))
    in_session = session_command_in(data)
    return text if in_session is None else f"{serial_text(in_session.sequence)} {text}"


@lru_cache(maxsize=64)
def _whole_batch(data: bytes) -> str:
    """Return the text of every command in an encoded batch."""
    try:
        return ", ".join(map(_single_command, decode_batch(data)))
    except DecodeError:
        return _malformed(data)


def _malformed(data: bytes) -> str:
    """Return the text for data that cannot be decoded."""
    return f"? {data.hex()}"


def _with_visible_end(text: str) -> str:
    """Quote a text that ends in white space, which would look like a cell's padding."""
    return f'"{text}"' if text[-1:].isspace() else text


# --- Shortening ----------------------------------------------------------------------------------


def text_width(text: str, limit: int) -> int:
    """Return the width of ``text``, but at most ``limit``, without measuring all of a long text."""
    return min(width_of(text[: (limit + 1) * _MAX_CODE_POINTS]), limit)


def text_fits(text: str, limit: int) -> bool:
    """Return whether ``text`` is at most ``limit`` wide, without measuring all of a long text."""
    return text_width(text, limit + 1) <= limit


def _clipped(text: str, width: int) -> str:
    """Return ``text``, cut to ``width`` with an ellipsis, without measuring all of a long text."""
    return clip(text[: (max(width, 0) + 1) * _MAX_CODE_POINTS], width)


@lru_cache(maxsize=2048)
def command_width(entry: Entry, limit: int) -> int:
    """Return the width of an entry's label: at most ``limit``, but a configuration is never cut."""
    text = entry_text(entry)
    if entry.kind is EntryKind.CONFIGURATION:
        return width_of(text)
    if entry.kind is EntryKind.BATCH:
        return limit  # its summary may have to give way to its commands
    if session_commands_of(entry):
        return max(text_width(text, limit), len(SKIPPED))  # the mark may come to stand below it
    return text_width(text, limit)


def labels_of(entries: Collection[Entry], limit: int) -> dict[Entry, str]:
    """Return a label at most ``limit`` wide for each entry. Different values differ in it."""
    texts = {entry: entry_text(entry) for entry in entries}
    batches = [entry for entry in entries if entry.kind is EntryKind.BATCH]
    uses = Counter(texts[batch] for batch in batches)
    for batch in batches:
        if uses[texts[batch]] > 1:  # a batch's summary leaves out its later commands
            texts[batch] = _whole_batch(batch.data)
    labels = shortened(set(texts.values()), limit)
    return {entry: labels[text] for entry, text in texts.items()}


def shortened(texts: Collection[str], limit: int) -> dict[str, str]:
    """Return a different label, at most ``limit`` wide, for each text.

    A text that fits is its own label. A longer one keeps its beginning, unless that does not
    distinguish it; then it keeps the part where it differs. If that fails too, it is numbered.
    """
    labels = {text: text for text in texts if text_fits(text, limit)}
    taken = set(labels)
    ordered = sorted(texts)
    for position, text in enumerate(ordered):
        if text in labels:
            continue
        label = _around_difference(text, _longest_shared_prefix(ordered, position), limit)
        if label in taken:
            label = _numbered(text, limit, taken)
        labels[text] = label
        taken.add(label)
    return labels


def _longest_shared_prefix(ordered: Sequence[str], position: int) -> int:
    """Return the length of the longest prefix that one of some sorted texts shares with another.

    Because the texts are sorted, only the two neighbours of ``position`` need to be compared.
    """
    longest = 0
    for neighbour in (position - 1, position + 1):
        if 0 <= neighbour < len(ordered):
            pair = ordered[position], ordered[neighbour]
            longest = max(longest, len(common_prefix(pair)))
    return longest


def _numbered(text: str, limit: int, taken: Collection[str]) -> str:
    """Return the beginning of ``text`` with the first of ``#2``, ``#3``, … that makes it unique."""
    suffixes = (f"#{number}" for number in count(2))
    labels = (_clipped(text, limit - len(suffix)) + suffix for suffix in suffixes)
    return next(label for label in labels if label not in taken)


def _around_difference(text: str, shared: int, limit: int) -> str:
    """Shorten ``text`` to ``limit``, but keep what follows its first ``shared`` characters.

    Those characters are the same in another text. If the beginning of the text does not reach
    beyond them, the label leaves out the middle: ``x=aaaaaaoldzzzzzz`` becomes ``x=…oldz…``.
    """
    beginning = _clipped(text, limit)
    if shared < len(beginning) - len("…"):
        return beginning
    *earlier_starts, difference = grapheme_starts(text[: shared + 1])
    head = _head_before(text, difference, limit)
    tail_room = limit - width_of(head) - len("…")
    # If the end of the text leaves room, the tail also shows what precedes the difference.
    tail_start = difference
    for start in reversed(earlier_starts):
        if start <= len(head) or not text_fits(text[start:], tail_room):
            break
        tail_start = start
    return f"{head}…{_clipped(text[tail_start:], tail_room)}"


def _head_before(text: str, difference: int, limit: int) -> str:
    """Return the beginning of a label that must also show the character at offset ``difference``.

    That is the command's key, such as ``x=``, if it has one that leaves enough of ``limit``.
    Otherwise it is as much of the text as fills at most a third of the label.
    """
    room = limit - len("…") - text_width(text[difference:], _DIFFERENCE_WIDTH)
    equals_sign = text.find("=", 0, difference)
    if equals_sign >= 0:
        key = text[: equals_sign + 1]
        if text_width(key, limit) <= room:
            return key
    width = min(limit // 3, room)
    return _clipped(text, width + len("…")).removesuffix("…")
