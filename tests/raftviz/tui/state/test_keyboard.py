import pytest
from textual.events import Key

from raftviz.tui.state.keyboard import is_foreign, shortcut_of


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
