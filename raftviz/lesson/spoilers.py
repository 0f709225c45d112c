"""Finds the texts that tell how a challenge is solved, which graded homework withholds.

They are its explanation, the verdict on its prediction, and each hint or text of ``lost`` that
spells out a move. A hint is judged without the solution, which a students' copy lacks. That
also catches one that gives another solution, or the same one in other commands.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from raftviz.commands import language
from raftviz.commands.clients import KeyCommand
from raftviz.lesson.challenge.rules import counts_towards_par
from raftviz.lesson.lesson import Advice, Step
from raftviz.lesson.traits import keys_of_store

KEYS_OF_MOVES = frozenset("krptixX%hwg")
"""The explorer's keys for the commands that change the cluster."""
MAX_WORDS = 5
"""The most words that are tried as a command outside backticks."""
NEUTRAL_LOSS = "This attempt can no longer reach the goal."
"""Stands in for a text of ``lost`` that spells out a move."""
_CODE = re.compile(r"`([^`]+)`")
_PUNCTUATION = "`*_.,;!?()'\"“”‘’"


def without_early_spoilers(challenge: Step) -> Step:
    """Return a challenge without the spoilers that homework could show before its goal.

    A prediction is one of them, because homework gives every verdict at once.
    """
    hints = tuple(hint for hint in challenge.hints if not spells_out_move(hint, challenge))
    lost = tuple(
        replace(advice, text=NEUTRAL_LOSS) if spells_out_move(advice, challenge) else advice
        for advice in challenge.lost
    )
    question = None if challenge.has_prediction else challenge.question
    return replace(challenge, hints=hints, lost=lost, question=question)


def spells_out_move(hint: Advice, challenge: Step) -> bool:
    """Return whether a hint has a whole command that counts towards par, or the key for one."""
    quoted = [code.strip() for code in _CODE.findall(hint.text)]
    if KEYS_OF_MOVES.intersection(quoted) - keys_of_store(challenge):
        return True
    commands = [language.try_parse(code.removeprefix(":")) for code in quoted]
    return any(map(counts_towards_par, (*commands, *_commands_in_prose(hint.text))))


def _commands_in_prose(text: str) -> Iterator[object]:
    """Yield the commands that have a colon or a number, and so are no ordinary English."""
    for phrase in _phrases_from_verbs(text):
        has_colon = phrase[0].startswith(":")
        if not (has_colon or any(word.isdecimal() for word in phrase)):
            continue
        command = language.try_parse(" ".join(phrase).removeprefix(":"))
        is_english = isinstance(command, KeyCommand) and command.key.isdigit()  # "get 3 votes"
        if not is_english:
            yield command


def _phrases_from_verbs(text: str) -> Iterator[list[str]]:
    """Yield each run of up to ``MAX_WORDS`` words that begins with the name of a command."""
    words = [word.rstrip(":").strip(_PUNCTUATION) for word in text.split()]
    for start, word in enumerate(words):
        verb = word.removeprefix(":").lower()
        if verb and language.is_topic(verb):
            yield from (words[start : start + length] for length in range(1, MAX_WORDS + 1))
