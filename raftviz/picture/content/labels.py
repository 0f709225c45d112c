"""The labels of log entries: their texts, shortened so that different values never look alike."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from itertools import count

from raft.core.messages import Entry, EntryKind
from raftviz.model.text.prefixes import common_prefix
from raftviz.picture.content.entries import (
    entry_text,
    whole_batch_text,
)
from raftviz.style.graphemes import grapheme_starts
from raftviz.style.widths import clip, width_of

_MAX_CODE_POINTS = 6
"""The most code points that are drawn as one character: a letter and its combining marks."""
_DIFFERENCE_WIDTH = 3
"""The width that shows where a text differs: a double-width character and an ellipsis after it."""


def text_width(text: str, limit: int) -> int:
    """Return the width of ``text``, but at most ``limit``, without measuring all of a long text."""
    return min(width_of(text[: (limit + 1) * _MAX_CODE_POINTS]), limit)


def text_fits(text: str, limit: int) -> bool:
    """Return whether ``text`` is at most ``limit`` wide, without measuring all of a long text."""
    return text_width(text, limit + 1) <= limit


def _clipped(text: str, width: int) -> str:
    """Return ``text``, cut to ``width`` with an ellipsis, without measuring all of a long text."""
    return clip(text[: (max(width, 0) + 1) * _MAX_CODE_POINTS], width)


def labels_of(entries: Collection[Entry], limit: int) -> dict[Entry, str]:
    """Return a label at most ``limit`` wide for each entry. Different values differ in it."""
    texts = {entry: entry_text(entry) for entry in entries}
    batches = [entry for entry in entries if entry.kind is EntryKind.BATCH]
    uses = Counter(texts[batch] for batch in batches)
    for batch in batches:
        if uses[texts[batch]] > 1:  # a batch's summary leaves out its later commands
            texts[batch] = whole_batch_text(batch.data)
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
