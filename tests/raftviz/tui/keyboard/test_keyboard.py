import pytest
from textual.app import App
from textual.events import Key

from raftviz.tui.keyboard.key_filter import NEEDS_COLON, KeyFilter
from raftviz.tui.keyboard.shortcuts import (
    BareCommand,
    is_foreign,
    shortcut_of,
)
from raftviz.tui.output.paste import PasteParser
from raftviz.viewer.keys import key_name
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.harness import NARROW, explorer, lab_of
from tests.raftviz.tui.scenes import replication

KEYPAD = dict(zip("0123456789./*-+\r=,", range(57399, 57417), strict=True))
"""The codes of the keypad's keys in kitty's keyboard protocol."""
LEFT, HOME, DELETE = 57417, 57423, 57426
ESCAPE = 27
NO_LOCK, SHIFT, NUM_LOCK = 1, 2, 129


@pytest.mark.parametrize(
    ("key", "character", "meant"),
    [
        *((letter, letter, "k") for letter in "kKлЛκΚלنㅏｋ"),
        *((letter, letter, letter) for letter in "XFLPNM"),
        ("A", "A", "a"),
        ("ч", "ч", "x"),
        ("Ч", "Ч", "X"),
        ("ю", "ю", "full_stop"),
        ("Ж", "Ж", "colon"),
        ("fullwidth_colon", "：", "colon"),
        ("shift+x", None, "X"),
        ("ctrl+я", None, "ctrl+z"),
        ("ctrl+c", "\x03", "ctrl+c"),
        ("enter", "\r", "enter"),
        ("shift+tab", None, "shift+tab"),
        ("alt+k", "k", "alt+k"),
        ("é", "é", "é"),
    ],
)
def test_a_key_means_what_it_means_with_a_us_layout(key, character, meant):
    shortcut = shortcut_of(Key(key, character))
    assert shortcut.key == meant
    assert not is_foreign(shortcut)


def test_a_letter_of_an_unknown_layout_is_foreign():
    assert is_foreign(shortcut_of(Key("ა", "ა")))


def kitty(code, modifiers, text=""):
    associated = f";{ord(text)}" if text else ""
    return f"\x1b[{code};{modifiers}{associated}u"


async def send(pilot, *sequences):
    for sequence in sequences:
        for event in PasteParser().feed(sequence):
            pilot.app.post_message(event)
        await pilot.pause()


@pytest.mark.thorough
@pytest.mark.parametrize("modifiers", [NO_LOCK, NUM_LOCK])
async def test_the_keypad_works_like_the_main_keyboard(modifiers, monkeypatch):
    async with explorer(lab_of(replication()), NARROW) as pilot:
        app, pressed = pilot.app, []
        with monkeypatch.context() as patch:
            patch.setattr(app, "action_press", lambda name: pressed.append(name))
            await send(pilot, *"+-*/.,=")
            expected, pressed[:] = pressed[:], []
            await send(
                pilot, *(kitty(KEYPAD[character], modifiers, character) for character in "+-*/.,=")
            )
        assert pressed == expected
        assert pressed[:2] == ["faster", "slower"]
        await send(pilot, kitty(KEYPAD["3"], modifiers, "3"))
        assert app.state.selected == 3

        await send(pilot, ":", *(kitty(KEYPAD[character], modifiers) for character in "09./*-+=,"))
        await send(pilot, kitty(LEFT, modifiers), kitty(KEYPAD["5"], modifiers, "5"))
        await send(pilot, kitty(HOME, modifiers), kitty(DELETE, modifiers))
        await send(pilot, kitty(KEYPAD["."], modifiers, ","), kitty(KEYPAD["+"], SHIFT))
        assert app.panels.line.value == ",+9./*-+=5,"
        app.panels.line.value = "theme light"
        await send(pilot, kitty(KEYPAD["\r"], modifiers))
        assert app.theme == "raftviz-light"


@pytest.mark.thorough
async def test_text_in_any_language_arrives_and_esc_closes_the_line():
    texts = (
        "こんにちは\N{IDEOGRAPHIC SPACE}世界",
        "oui\N{NO-BREAK SPACE}!",
        "می\N{ZERO WIDTH NON-JOINER}روم",
        "র\N{ZERO WIDTH JOINER}্যাব",
    )
    async with explorer(lab_of(replication()), NARROW) as pilot:
        for text in texts:
            await send(pilot, ":", text)
            assert pilot.app.panels.line.value == text
            await send(pilot, kitty(ESCAPE, NUM_LOCK))
            assert not pilot.app.state.prompt.typing


def typed(text):
    """Return the keys of a text that is typed quickly."""
    keys = [
        Key("escape" if character == "\x1b" else key_name(character), character)
        for character in text
    ]
    for number, key in enumerate(keys):
        key.time = 0.15 * number
    return keys


@pytest.mark.parametrize(
    ("text", "acting"),
    [
        ("caa", "caa"),
        ("addn", "addn"),
        ("bacde", "bacde"),
        ("cas x 1 2", "ca"),
        ("add 4", "add"),
        ("cut 1 2", "c"),
    ],
)
def test_a_change_of_answer_is_no_command(text, acting):
    command = BareCommand()
    assert "".join(key.character for key in typed(text) if not command.takes(key)) == acting


async def test_a_lesson_asks_for_the_colon_that_a_command_lacks():
    app, state = App(), ScreenState()
    async with app.run_test():
        key_filter = KeyFilter(app, state)
        for key in typed("drop"):
            key_filter.meaning_of(key, lesson_keys=list)
    assert state.prompt.notice == NEEDS_COLON
