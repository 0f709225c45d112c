"""How a command is described (``CommandSpec``), and the parts that several commands share."""

from __future__ import annotations

import enum
import re
from collections.abc import Callable
from typing import Any, Generic, NamedTuple, TypeVar, dataclass_transform

from raft.core.value import value
from raftviz.commands.syntax.reader import (
    Reader,
    ReadingError,
    Selector,
    Servers,
    format_duration,
    format_kind,
    format_rate,
    format_servers,
    format_share,
)

T = TypeVar("T")
Command = TypeVar("Command", covariant=True)


class Scope(enum.Enum):
    """Where a command can be used: on the cluster, on the screen, or in scripts and lessons."""

    LAB = "on the cluster"
    VIEWER = "on the screen"
    SCRIPT = "in scripts and lessons"


class Takes(enum.Enum):
    """The kind of arguments that a command takes, which decides what completion suggests."""

    NOTHING = enum.auto()
    """Nothing is suggested besides the command's own ``words``."""
    SERVERS = enum.auto()
    LINKS = enum.auto()
    MESSAGES = enum.auto()
    KEY = enum.auto()
    STEP = enum.auto()
    RUN = enum.auto()
    TOPIC = enum.auto()
    LESSON = enum.auto()
    CONDITION = enum.auto()
    RULE = enum.auto()
    SETTINGS = enum.auto()


class Form(NamedTuple):
    """The help on one way to write a command."""

    syntax: str
    summary: str
    example: str


@value
class CommandSpec(Generic[Command]):
    """The syntax, help and parser of one command.

    ``read`` parses the text after the name and returns the command as a frozen dataclass. Parsing
    the ``str`` of that command gives an equal one.
    """

    syntax: str
    """The usage line, which begins with the name of the command."""
    summary: str
    example: str
    read: Callable[[Reader], Command]
    takes: Takes = Takes.NOTHING
    scope: Scope = Scope.LAB
    """``language.TABLE`` sets this for a whole family of commands."""
    aliases: tuple[str, ...] = ()
    more: tuple[str, ...] = ()
    """Further examples of how to write the command, besides the main one in ``example``."""
    words: tuple[str, ...] = ()
    """The words specific to this command that completion suggests as its arguments."""
    plain: Form | None = None
    """The form that the help shows instead if a lab refuses one of the examples."""

    @property
    def name(self) -> str:
        return self.syntax.partition(" ")[0]

    @property
    def examples(self) -> tuple[str, ...]:
        return self.example, *self.more


_FIELD = re.compile(r"\{(\w+):?(\w*)\}")
_FORMATS: dict[str, Callable[[Any], str]] = {
    "": str,
    "duration": format_duration,
    "percent": format_share,
    "rate": format_rate,
    "servers": format_servers,
}


@dataclass_transform(frozen_default=True)
def written(template: str) -> Callable[[type[T]], type[T]]:
    """Return ``@value`` for a class whose ``str`` follows a template, such as ``save {file}``.

    ``{seconds:duration}`` formats a field with one of ``_FORMATS``. ``{verb}`` is the name of the
    class or subclass in lower case.
    """

    def fill(self: object) -> str:
        text = template.replace("{verb}", type(self).__name__.lower())
        return _FIELD.sub(lambda field: _FORMATS[field[2]](getattr(self, field[1])), text).rstrip()

    def decorate(cls: type[T]) -> type[T]:
        cls.__str__ = fill  # type: ignore[method-assign]
        return value(cls)

    return decorate


@written("{verb} {servers:servers}")
class OnServers:
    """Base class of commands whose only argument selects servers."""

    servers: Servers


def on_servers(kind: Callable[[Servers], Command]) -> Callable[[Reader], Command]:
    """Return the parser for a command whose only argument is servers."""
    return lambda reader: kind(reader.servers())


def alone(kind: Callable[[], Command]) -> Callable[[Reader], Command]:
    """Return the parser for a command without arguments."""
    return lambda reader: kind()


@value
class Links:
    """A command argument that selects the network links from servers ``a`` to servers ``b``.

    ``both_ways`` includes the reverse direction. If ``kind`` is not empty, only messages of that
    type are selected.
    """

    a: Servers
    b: Servers
    both_ways: bool
    kind: str = ""

    def __str__(self) -> str:
        if self.everywhere:
            return format_kind(self.kind) if self.kind else "all"
        kind = f"{format_kind(self.kind)} " if self.kind else ""
        if self.both_ways:
            return f"{kind}{format_servers(self.a, ',')} {format_servers(self.b, ',')}"
        return f"{kind}{format_servers(self.a)} -> {format_servers(self.b)}"

    @property
    def everywhere(self) -> bool:
        """Whether these are the links between all servers."""
        return self.a is Selector.ALL and self.b is Selector.ALL and self.both_ways


@written("{verb} {links}")
class OnLinks:
    """Base class of commands whose only argument selects network links."""

    links: Links


@written("{verb} {links} {share:percent}")
class ShareOfLinks:
    """Base class of commands that affect a fraction of the messages on some network links."""

    links: Links
    share: float


def everywhere(kind: str = "") -> Links:
    """Return the links between all servers, for all messages or for one kind."""
    return Links(Selector.ALL, Selector.ALL, True, kind)


def read_links(reader: Reader, *, one_side: bool = False, last: bool = True) -> Links:
    """Parse ``1 -> 2`` (one way) or ``1 2`` (both ways), after an optional message type.

    Each side can list several servers (``1,2``), and an omitted side means all servers. Both sides
    may be omitted after a message type. The second may be omitted after ``all``, or always with
    ``one_side``. With ``last`` the command ends here; otherwise another argument follows.
    """
    kind = reader.kind()
    if kind and (reader.at_end or (one_side and not reader.has_server)):
        return everywhere(kind)
    one_way = reader.has_arrow
    a = reader.servers(joined=not one_way, client=True)
    if one_way and not reader.take("->"):
        reader.fail("->")
    has_arrow = one_way or reader.take_two_way_arrow()
    alone = not has_arrow and (reader.at_end if last else not reader.has_server)
    if alone and (one_side or a is Selector.ALL):
        return Links(a, Selector.ALL, True, kind)
    column = reader.column
    b = reader.servers(joined=not one_way, last=last, client=True)
    if a == b and not isinstance(a, Selector) and len(a) == 1:
        raise ReadingError(column, "another server at the other end")
    return Links(a, b, not one_way, kind)
