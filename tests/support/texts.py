"""Texts that users write, most of which need a joiner, a selector or a mark."""

import pytest

SCOTLAND = "🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"
FAMILY = "👨\u200d👩\u200d👧\u200d👦"
TEXTS = {
    "heart": "I ❤\ufe0f Raft",
    "joined emoji": f"👩🏽\u200d💻 🏳\ufe0f\u200d🌈 {FAMILY}",
    "keycap and flags": f"1\ufe0f\u20e3 🇸🇪 {SCOTLAND}",
    "new emoji": "a \U0001fa77",
    "Persian": "من می\u200cروم",
    "Hindi": "हिन्दी क्\u200dष किताब",
    "Bengali": "র\u200d্যাব বাংলা",
    "Japanese": "葛\U000e0100飾\u3000です",
}
each_text = pytest.mark.parametrize("text", TEXTS.values(), ids=list(TEXTS))
