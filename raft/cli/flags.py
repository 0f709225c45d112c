"""Decides which words of a command line are flags, before click parses it.

click takes every word that begins with a dash for a flag, except after a flag that needs a value,
where it takes any word for that value. Keys and values are arbitrary text, so ``raft`` differs:

- A negative number, or a word with a space, is a value.
- A flag is never a value, unless it follows ``--`` or ``=``.
- A long flag may be shortened to any prefix that no other flag has.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

import click

END_OF_FLAGS = "--"
HELP = "--help"

_NEGATIVE_NUMBER = re.compile(r"-\.?\d")
_ALIKE = 0.8
"""The least similarity of a mistyped flag to the one that is suggested."""


class Flags:
    """The flags of the command that ``context`` belongs to."""

    def __init__(self, context: click.Context) -> None:
        self._context = context
        self._options = {
            flag: parameter
            for parameter in context.command.get_params(context)
            if isinstance(parameter, click.Option)
            for flag in parameter.opts
        }

    def spell_out(self, words: Sequence[str]) -> list[str]:
        """Return ``words`` in an unambiguous form: ``--flag=value ... -- argument ...``.

        Return only HELP if the words ask for help. Raises UsageError.
        """
        flags: list[str] = []
        arguments: list[str] = []
        unknown: list[str] = []
        has_subcommands = isinstance(self._context.command, click.Group)
        remaining = iter(words)
        for word in remaining:
            if word == END_OF_FLAGS:
                if has_subcommands:
                    raise click.UsageError(f"{word} goes after the command", self._context)
                arguments += remaining
            elif not self._is_flag(word):
                arguments.append(word)
                if has_subcommands:
                    arguments += remaining  # they belong to the subcommand
            elif not self._matching(word):
                unknown.append(word)
            else:
                flag = self._complete(word, remaining)
                if flag in self._context.help_option_names:
                    return [HELP]
                flags.append(flag)
        if unknown:
            raise click.UsageError(self._describe_unknown(unknown[0]), self._context)
        return [*flags, END_OF_FLAGS, *arguments]

    def _describe_unknown(self, word: str) -> str:
        """Return the error for a word that is no flag of the command, with a remedy if any."""
        from difflib import get_close_matches  # slow to import

        error = f"no such option: {word}"
        command = self._context.command
        if isinstance(command, click.Group):
            return f"{error} (options go after the command)"
        if similar := get_close_matches(word.partition("=")[0], self._options, n=1, cutoff=_ALIKE):
            return f"{error} (did you mean {similar[0]}?)"
        if any(isinstance(parameter, click.Argument) for parameter in command.params):
            return f"{error} (an argument that begins with a dash goes after {END_OF_FLAGS})"
        return error

    def _is_flag(self, word: str) -> bool:
        if word == "-" or not word.startswith("-") or _NEGATIVE_NUMBER.match(word):
            return False
        return " " not in word or bool(self._matching(word))

    def _matching(self, word: str) -> list[str]:
        """Return the flags that ``word`` may stand for."""
        name = word.partition("=")[0]
        if name in self._options:
            return [name]
        is_long = name.startswith("--")
        return [flag for flag in self._options if is_long and flag.startswith(name)]

    def _complete(self, word: str, remaining: Iterator[str]) -> str:
        """Return the flag in full, with its value, which may be the next of ``remaining``."""
        name, equals, value = word.partition("=")
        flag = self._full_name(name)
        option = self._options[flag]
        if option.is_flag:
            if equals:
                raise click.UsageError(f"{flag} takes no value", self._context)
            return flag
        if not equals:
            value = next(remaining, END_OF_FLAGS)
            if self._is_flag(value):
                raise click.UsageError(f"{flag} needs a value", self._context)
        self._check(option, value)
        return f"{flag}={value}"

    def _full_name(self, name: str) -> str:
        matching = self._matching(name)
        if len(matching) > 1:
            raise click.UsageError(f"{name} is ambiguous: {', '.join(matching)}", self._context)
        return matching[0]

    def _check(self, option: click.Option, value: str) -> None:
        """Refuse an invalid value. Of a repeated option, click would check only the last."""
        try:
            option.type.convert(value, option, self._context)
        except click.BadParameter as error:
            raise click.BadParameter(error.message, self._context, option) from None
