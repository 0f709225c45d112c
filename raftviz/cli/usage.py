"""The layout of ``--help``, and the length of usage errors."""

from __future__ import annotations

import sys
from collections import UserDict
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from difflib import get_close_matches
from pkgutil import resolve_name
from typing import Any

import click

from raft.printable import printable
from raftviz.api.flags import LabFlag, ValueType
from raftviz.commands.settings import OptionGroup, whole_number
from raftviz.commands.syntax.reader import MAX_ECHO

POSITIVE = ValueType(replace(whole_number(1, sys.maxsize), expected="a positive whole number"))
"""The click type of a positive integer. Unlike ``click.IntRange(1)``, it adds no "x>=1" to the help
text."""

_MAX_TERM_WIDTH = 22
"""In ``--help``, an option wider than this many columns has its description on the next line."""

_MIN_SIMILARITY = 0.75
"""The least similarity, from 0 to 1, of a misspelled option and its correction."""
_OUR_WORD = {"nodes": "servers", "peers": "servers", "replicas": "servers"}

_NO_BREAK_HYPHEN = "\N{NON-BREAKING HYPHEN}"


def examples(*rows: tuple[str, str]) -> str:
    """Format command lines and their explanations as the ``epilog`` of a ``Subcommand``."""
    width = max((len(command) for command, _ in rows), default=0)
    return "\n".join(f"{command:{width}}  # {purpose}" for command, purpose in rows)


class _WholeWordsFormatter(click.HelpFormatter):
    """Wraps at spaces only, so that a flag or the name of a page can be copied in one piece."""

    def write_text(self, text: str) -> None:
        super().write_text(text.replace("-", _NO_BREAK_HYPHEN))

    def write_dl(
        self, rows: Iterable[tuple[str, str]], col_max: int = 30, col_spacing: int = 2
    ) -> None:
        unbreakable = [(term, text.replace("-", _NO_BREAK_HYPHEN)) for term, text in rows]
        super().write_dl(unbreakable, col_max, col_spacing)

    def write(self, string: str) -> None:
        super().write(string.replace(_NO_BREAK_HYPHEN, "-"))


class _WholeWordsContext(click.Context):
    formatter_class = _WholeWordsFormatter


class Subcommand(click.Command):
    """A command whose help has examples, and lists the lab's options apart from its own."""

    context_class = _WholeWordsContext

    def __init__(self, *arguments: Any, **settings: Any) -> None:
        super().__init__(*arguments, **settings)
        # click caches the help option of a command's first run, so its names must not be inherited.
        self.context_settings["help_option_names"] = ["-h", "--help"]

    def format_help_text(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        super().format_help_text(ctx, formatter)
        if self.epilog:
            with formatter.section("Examples"):
                for line in self.epilog.splitlines():
                    formatter.write(f"{'':{formatter.current_indent}}{line}\n")

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        params = [param for param in self.get_params(ctx) if isinstance(param, click.Option)]
        own = [param for param in params if not isinstance(param, LabFlag)]
        lab = [param for param in params if isinstance(param, LabFlag)]
        _write_section(formatter, "Options", (param.get_help_record(ctx) for param in own))
        for group in OptionGroup:
            rows = (flag.get_help_record(ctx) for flag in lab if flag.group is group)
            _write_section(formatter, group.value, rows)

    def format_epilog(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write nothing: the examples precede the long list of options."""


def subcommand(
    summary: str, *rows: tuple[str, str], **settings: Any
) -> Callable[[Callable[..., None]], Subcommand]:
    """Declare a subcommand, with its line in ``raftviz --help`` and the rows of its examples."""
    return click.command(cls=Subcommand, short_help=summary, epilog=examples(*rows), **settings)


class _LazyCommands(UserDict[str, Any]):
    """Commands by name. One that is stored as ``module:function`` is imported on look-up."""

    def __getitem__(self, name: str) -> Any:
        command = self.data[name]
        return resolve_name(command) if isinstance(command, str) else command


class SectionedGroup(Subcommand, click.Group):
    """A group that lists its commands by topic, imports them on use, and shortens usage errors."""

    def __init__(self, sections: Mapping[str, Mapping[str, str]], **settings: Any) -> None:
        commands = _LazyCommands()
        for section in sections.values():
            commands.update(section)
        super().__init__(commands=commands, **settings)
        self._sections = sections

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        width = max(map(len, self.commands))
        for title, names in self._sections.items():
            rows = ((f"{name:{width}}", self.commands[name].get_short_help_str()) for name in names)
            _write_section(formatter, title, rows)
        super().format_options(ctx, formatter)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        name = args[0]
        if name not in self.commands and not ctx.resilient_parsing and _is_lesson(name):
            ctx.fail(f"No such command '{name}'. Did you mean 'raftviz lesson {name}'?")
        return super().resolve_command(ctx, args)

    def make_context(self, *arguments: Any, **options: Any) -> click.Context:
        with _shortened_errors():
            return super().make_context(*arguments, **options)

    def invoke(self, ctx: click.Context) -> Any:
        with _shortened_errors():
            return super().invoke(ctx)


def _is_lesson(name: str) -> bool:
    from raftviz.lesson.library import names

    return name in names()


def _write_section(
    formatter: click.HelpFormatter, title: str, rows: Iterable[tuple[str, str] | None]
) -> None:
    if listed := [row for row in rows if row is not None]:
        with formatter.section(title):
            formatter.write_dl(listed, col_max=_MAX_TERM_WIDTH)


@contextmanager
def _shortened_errors() -> Iterator[None]:
    """Truncate and sanitize usage errors, which quote arbitrary user input."""
    try:
        yield
    except click.UsageError as error:
        if isinstance(error, click.NoSuchOption) and error.ctx is not None:
            message = _unknown_option(error, error.ctx)
        else:
            message = error.format_message()
        if isinstance(error, click.MissingParameter):  # click puts each choice on its own line
            message = " ".join(message.split())
        raise click.UsageError(printable(message, MAX_ECHO), error.ctx) from None


def _unknown_option(error: click.NoSuchOption, context: click.Context) -> str:
    """Word the error. click's own advice counts the hyphens, so unrelated options look alike."""
    params = context.command.get_params(context)
    flags = [flag for param in params for flag in (*param.opts, *param.secondary_opts)]
    names = [flag.removeprefix("--") for flag in flags if flag.startswith("--")]
    typed = error.option_name.lstrip("-")
    meant = get_close_matches(_OUR_WORD.get(typed, typed), names, n=1, cutoff=_MIN_SIMILARITY)
    return f"{error.message} Did you mean '--{meant[0]}'?" if meant else error.message
