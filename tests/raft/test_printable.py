"""The sanitiser escapes every character that a terminal would interpret, hide or not know."""

from __future__ import annotations

import re
import unicodedata

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from raft.printable import MAX_MARKS, abridged, exact, printable
from tests.support.cases import only
from tests.support.texts import FAMILY, SCOTLAND, TEXTS, each_text

ANY_TEXT = st.text(st.characters(exclude_categories=()))
NASTY = st.text(
    st.sampled_from(
        "ab\\ \x00\x07\x1b\x7f\x85\x9b\u0301\u200e\u202e\u2066\u2028\ud800\ue000\ufe0f…◌"
    )
)
SPELLED = st.lists(
    st.sampled_from([*"a1 \\\x1b\u200c\u200d\ufe0f\u20e3\u094d\u0600\U000e0100❤💻कم葛", SCOTLAND])
).map("".join)
FORBIDDEN_CATEGORIES = {"Cc", "Cf", "Cs", "Co", "Cn", "Zl", "Zp"}
RESERVED_FOR_EMOJI = re.compile("[\U0001f6d8-\U0001f6df\U0001fa70-\U0001faff]")


def is_safe(text: str) -> bool:
    rest = RESERVED_FOR_EMOJI.sub("", text)
    return all(unicodedata.category(character) not in FORBIDDEN_CATEGORIES for character in rest)


@pytest.mark.thorough
@given(ANY_TEXT | NASTY | st.binary(), st.none() | st.integers(0, 30))
@example("\x1b]52;c;cGF5bG9hZA==\x1b\\", None)
@example(b"\x9b31m", 3)
def test_no_control_character_survives(value: str | bytes, limit: int | None) -> None:
    shown = printable(value, limit)
    assert is_safe(shown)
    shown.encode("utf-8")


@given(NASTY | SPELLED | ANY_TEXT | st.binary(), st.none() | st.integers(0, 30))
def test_printable_is_idempotent(value: str | bytes, limit: int | None) -> None:
    once = printable(value, limit)
    assert printable(once, limit) == once


@given(NASTY | SPELLED | ANY_TEXT, st.integers(0, 30))
def test_the_limit_holds_and_what_was_cut_is_marked(value: str, limit: int) -> None:
    whole, short = printable(value), printable(value, limit)
    assert len(short) <= limit
    if len(whole) <= limit:
        assert short == whole
    elif limit > 0:
        assert short.endswith("…")
        assert whole.startswith(short[:-1])


@pytest.mark.thorough_variants
@pytest.mark.parametrize("plane", only(range(17), 0, 1, 14, 16))
def test_every_character_there_is(plane: int) -> None:
    whole_plane = "".join(map(chr, range(plane * 0x10000, (plane + 1) * 0x10000)))
    assert is_safe(printable(whole_plane))


@pytest.mark.parametrize(
    ("value", "shown"),
    [
        ("x=1", "x=1"),
        ("", ""),
        ("ключ 鍵 מפתח é", "ключ 鍵 מפתח é"),
        ("\x1b[31mred", r"\x1b[31mred"),
        ("a\nb\tc\r", r"a\nb\tc\r"),
        ("\x7f\x85\x9b", r"\x7f\x85\x9b"),
        ("\u202egnp.exe", r"\u202egnp.exe"),
        ("a\u200bb\u061c\u2029", r"a\u200bb\u061c\u2029"),
        ("\ud800", r"\ud800"),
        ("\U000e0041", r"\U000e0041"),
        ("hangul\u3164filler", r"hangul\u3164filler"),
        (b"\xff\xfe", r"\xff\xfe"),
        ("é".encode(), "é"),
        ("[bold]not markup[/]", "[bold]not markup[/]"),
        ("\u0301x", "◌\u0301x"),
    ],
)
def test_by_example(value: str | bytes, shown: str) -> None:
    assert printable(value) == shown


@each_text
def test_emoji_and_words_keep_their_spelling(text: str) -> None:
    assert printable(text) == text
    assert exact(text.encode(), keeps_spelling=True) == text


@each_text
def test_a_cut_leaves_no_joiner_or_selector_by_itself(text: str) -> None:
    for limit in range(2, len(text)):
        for short in (printable(text, limit), abridged(text, limit)):
            assert printable(short) == short


def test_a_cut_takes_all_of_an_emoji_or_nothing() -> None:
    assert printable(f"a{FAMILY}b", len(FAMILY)) == "a…"


@pytest.mark.parametrize(
    ("value", "shown"),
    [
        ("a\u200db\u200cc\ufe0f1\ufe0f", r"a\u200db\u200cc\ufe0f1\ufe0f"),
        ("\u200d💻\u200d", r"\u200d💻\u200d"),
        ("💻\u200dx", r"💻\u200dx"),
        ("❤\ufe0f\ufe0f", "❤\ufe0f" + r"\ufe0f"),
        ("م\u200c\u200c", "م\u200c" + r"\u200c"),
        ("م\u202e\u200f", "م" + r"\u202e\u200f"),
        ("💻\U000e0100", r"💻\U000e0100"),
        ("🏴\U000e0068\U000e0069\U000e007f", r"🏴\U000e0068\U000e0069\U000e007f"),
        (f"{SCOTLAND}\U000e0061", SCOTLAND + r"\U000e0061"),
    ],
    ids=ascii,
)
def test_a_joiner_or_selector_that_spells_nothing_is_escaped(value: str, shown: str) -> None:
    assert printable(value) == shown


def test_joiners_make_no_room_for_more_marks() -> None:
    assert printable("क" + "\u200d\u094d" * 50).startswith("क\u200d\u094d\\u200d")


def test_marks_piled_high_are_capped() -> None:
    assert printable("z" + "\u0301" * 500 + "!") == "z" + "\u0301" * MAX_MARKS + "…!"


def test_a_cut_never_leaves_half_of_an_escaped_form() -> None:
    assert printable("ab\x1bcd", 5) == "ab…"
    assert printable("ab\x1bcd", 7) == r"ab\x1b…"
    assert printable("ab\x1bcd", 8) == r"ab\x1bcd"


@given(st.binary() | st.text("\\a\n\u0301\u200bé").map(str.encode))
def test_exact_text_is_safe_and_can_be_read_back(value):
    for encoding in ("utf-8", "ascii"):
        text = exact(value, encoding)
        assert printable(text) == text
        assert text.encode(encoding).decode("unicode_escape").encode("latin-1") == value


@given(SPELLED.map(str.encode))
def test_exact_text_for_people_is_safe_and_can_be_read_back(value):
    text = exact(value, keeps_spelling=True)
    assert printable(text) == text
    assert text.encode().decode("unicode_escape").encode("latin-1") == value


def test_exact_text_for_programs_has_nothing_invisible():
    assert exact(TEXTS["heart"].encode()) == r"I ❤\xef\xb8\x8f Raft"


def test_exact_text_keeps_what_is_readable():
    assert exact("é✓ 'e\u0301'".encode()) == "é✓ 'e\u0301'"


def test_a_chain_of_joiners_ends_with_the_longest_emoji():
    family = "\u200d".join("👨👩👧👦")
    assert printable(2 * family) == 2 * family
    assert printable(f"{family}\u200d👦") == f"{family}\\u200d👦"
