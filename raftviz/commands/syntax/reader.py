"""Parses and formats the arguments of commands: servers, durations, rates and quoted text."""

from __future__ import annotations

import enum
import math
import re
from collections.abc import Callable, Mapping
from decimal import Decimal
from fractions import Fraction
from functools import cached_property, partial
from itertools import islice
from typing import NoReturn, TypeVar

from raft.core.messages import ServerId
from raft.core.value import value
from raft.printable import printable, printable_forms
from raftviz.commands.syntax.quantities import (
    BYTES_PER_SECOND,
    FACTOR,
    GROUPED,
    NUMBER,
    PERCENT,
    SECONDS,
    read_quantity,
    unit_pattern,
)
from raftviz.model.link_rules import CLIENT, MESSAGE_KINDS
from raftviz.model.maelstrom import rpc_named
from raftviz.model.pace import AUTO, StatedRate
from raftviz.model.text.quoting import blanked
from raftviz.model.text.typography import CLOSING_QUOTES, INVISIBLE, STRING, normalize

T = TypeVar("T")

MAX_LENGTH = 2000
"""The maximum length of a command, in characters."""
MAX_SCRIPT = 100 * MAX_LENGTH
"""The maximum length of a script, in characters."""
MAX_DURATION = 3600.0
MAX_TIME = 1e6
"""The latest time, in seconds since the cluster started, that a script can wait for."""
MIN_RATE, MAX_RATE = 1 / 1000, 10.0
MAX_BANDWIDTH = 1e8


class Selector(enum.Enum):
    """A command argument, such as ``leader``, that selects servers by their current role."""

    ALL = "all"
    LEADER = "leader"
    FOLLOWERS = "followers"
    CANDIDATE = "candidate"


Servers = tuple[ServerId, ...] | Selector
"""A command argument that selects servers, either by id or by a role such as ``leader``.

A role is resolved when the command is executed. In commands on network links, the ids may include
``CLIENT``.
"""

ROLES = tuple(who.value for who in Selector)
SERVER = "a server (a number, leader, followers, candidate or all)"
END = f"{SERVER[:-1]}, or client)"
ONE_SERVER = "one server (a number, leader or candidate)"
DURATION = f"a duration with its unit (200ms, 1.5s; at most {MAX_DURATION:.0f}s)"
TIME = f"a time with its unit (200ms, 1.5s; at most {MAX_TIME:.0f}s)"
UNGROUPED = "without a thousands separator (write 1500 or 1.5, not 1,500)"
RATE = f"a rate (1/20, 0.5, 2: from 1/1000 to {MAX_RATE:g}; 0, max or auto)"
SHARE = "a percentage of messages (10%: from 0% to 100%)"
BANDWIDTH = "bytes per second (500B/s, 10kB/s, 1.5MB/s, unlimited)"
TIMEOUTS = "a range of durations (150ms..300ms)"
OWN_KIND = "a program's own type of message ('proxy')"
MESSAGE = "the number of a message (#12)"


MAX_ECHO = 200
"""The maximum number of characters of the user's input that an error message quotes."""


class CommandError(Exception):
    """A syntax error in a command.

    ``expected`` describes what should be at ``column`` (from 1) of ``text``. ``nearest`` is a valid
    command that is close to the text. It may be given as a function, which is called on first use.
    """

    def __init__(
        self, text: str, column: int, expected: str, nearest: str | Callable[[], str]
    ) -> None:
        super().__init__(text, column, expected, nearest)
        self.text = text
        self.column = column
        self.expected = expected
        self._nearest = nearest

    @cached_property
    def nearest(self) -> str:
        """The valid command that the user most likely meant."""
        return self._nearest if isinstance(self._nearest, str) else self._nearest()

    @property
    def reason(self) -> str:
        """What was expected and what was found, without the column."""
        words = self.text[self.column - 1 :].split()
        found = f'"{printable(words[0], 30)}"' if words else "the end"
        return f"expected {self.expected}, found {found}"

    def __str__(self) -> str:
        return f"column {self.column}: {self.reason}; try: {printable(self.nearest, MAX_ECHO)}"


class ReadingError(Exception):
    """Raised inside the parser if the text at ``column`` is not what ``expected`` describes.

    ``words`` are the keywords that are valid there, and ``fixed`` is a corrected command if one is
    known. ``parse`` uses them to suggest the nearest valid command in its CommandError.
    """

    def __init__(
        self, column: int, expected: str, words: tuple[str, ...] = (), fixed: str = ""
    ) -> None:
        super().__init__(column, expected)
        self.column = column
        self.expected = expected
        self.words = words
        self.fixed = fixed


@value
class Word:
    """A word of a command at ``column`` (from 1).

    ``text`` is normalized, for keywords. ``value`` is the exact content, without quotes.
    """

    text: str
    column: int
    value: bytes


_QUOTES = ("'", '"')
_SPACE = re.compile(r"\s*(?:#(?!\d).*)?", re.DOTALL)  # and a comment; ``#12`` is a word
_COMMENT = re.compile(r"(?<!\S)#(?!\d)|$")
_QUOTED_WORD = re.compile(rf"(?<!\S)(?:{STRING.pattern})(?!\S)", re.DOTALL)
_AFTER_CONDITION = re.compile(r"(?<!\S)(?:within\b|#(?!\d))|$", re.IGNORECASE)
_FINAL_DESTINATION = re.compile(r"(?<!\S)@(?:s?[0-9]{1,4}|leader|candidate)\s*$", re.IGNORECASE)
_PLAIN_TEXT = re.compile(rf"[^\s'\"@#{''.join(CLOSING_QUOTES)}]+(?: [^\s'\"@#]+)*")
_BARE = re.compile(r"\S+")
_ARROW = re.compile("--?>|[→►⟶➔➜\uf0e0\U0001f86a]")  # the last two: Word's replacements for -->
_TWO_WAY_ARROW = re.compile("<->|↔|◄►")
_ANY_ARROW = f"{_TWO_WAY_ARROW.pattern}|{_ARROW.pattern}"
_SYMBOL = re.compile(rf"{_ANY_ARROW}|[|,]|(?:(?!{_ANY_ARROW})[^\s,|])+")
_ESCAPE = re.compile(r"\\(?:x([0-9a-fA-F]{2})|(.))", re.DOTALL)
_WINDOWS_PATH = re.compile(r"""(["'])((?:[A-Za-z]:|\.\.?|~|\\\\[^\\]+)\\(?!\\).*?)\1(?!\S)""")
_NAMED = {"n": "\n", "r": "\r", "t": "\t"}
_ID = re.compile(r"[sS]?([0-9]{1,4})")
_RANGE = re.compile(r"[sS]?([0-9]{1,4})-[sS]?([0-9]{1,4})")
_JITTER = re.compile(r"(?:±|\+/?-)\s*")
_QUANTITY = re.compile(rf"{NUMBER}\s*{unit_pattern(SECONDS, PERCENT, BYTES_PER_SECOND, FACTOR)}")
_QUANTITY_WORD = re.compile(rf"(?:(?!{_JITTER.pattern})\S)+")
_MAX_QUANTITY_WORDS = 5  # 150 ms .. 300 ms
_BETWEEN = re.compile(r"\.{2,3}|…|-")
_MESSAGE = re.compile(r"#([0-9]{1,15})")
_COUNT = re.compile(r"[0-9]{1,18}|[1-9][0-9]{0,2}(?:[, '\u2019_][0-9]{3}){1,5}")
_FRACTION = re.compile(r"([0-9]{1,6}) ?/ ?([0-9]{1,6})")
_PLAIN = re.compile(rf"[^\s'\"\\@#{''.join(CLOSING_QUOTES)}][^\s'\"\\]*")
_CLIENT = "client"
MAX_RANGE = 100
"""The maximum number of servers in a range such as ``1-9``."""


class Reader:
    """Consumes a command from left to right. Methods raise ReadingError on unexpected input."""

    def __init__(self, text: str, position: int = 0) -> None:
        self._typed = text
        """The text before normalization, from which keys, values and file names are read."""
        self._text = normalize(text)
        self._move_to(position)

    def _move_to(self, position: int) -> None:
        """Continue at the first token from ``position``, after any spaces and comment."""
        match = _SPACE.match(self._text, position)
        assert match is not None
        self._position: int = match.end()

    @property
    def column(self) -> int:
        """The column (from 1) of the next token."""
        return self._position + 1

    @property
    def at_end(self) -> bool:
        """Whether nothing but a comment is left."""
        return self._position == len(self._text)

    @property
    def _comment(self) -> int:
        """The offset at which the trailing comment begins, or the text's length if it has none."""
        unquoted = _QUOTED_WORD.sub(lambda word: "_" * len(word[0]), self._text)
        match = _COMMENT.search(unquoted, self._position)
        assert match is not None  # it matches the end, too
        return match.start()

    def fail(self, expected: str, words: tuple[str, ...] = ()) -> NoReturn:
        """Raise ReadingError: something else was expected here."""
        raise ReadingError(self.column, expected, words)

    def end(self) -> None:
        """Raise ReadingError unless the command ends here."""
        if not self.at_end:
            self.fail("the end")

    def comes(self, pattern: re.Pattern[str]) -> bool:
        """Return whether the remaining text starts with this pattern."""
        return pattern.match(self._text, self._position) is not None

    def rest(self, expected: str = "") -> str:
        """Consume the rest verbatim, without the comment. With ``expected``, it must exist."""
        if expected and self.at_end:
            self.fail(expected)
        rest = self._typed[self._position : self._comment].rstrip().rstrip(INVISIBLE).rstrip()
        self._position = len(self._text)
        return rest

    def rest_from(self, word: Word) -> str:
        """Consume the rest, and return it verbatim from a word that was read before."""
        return self._typed[word.column - 1 : self._position] + self.rest()

    def condition(self) -> str:
        """Consume a CEL condition, up to an unquoted ``within`` or comment."""
        match = _AFTER_CONDITION.search(blanked(self._text), self._position)
        assert match is not None  # it matches the end, too
        condition = self._text[self._position : match.start()].rstrip()
        if not condition:
            self.fail("a condition (leader != 0)")
        self._move_to(match.start())
        return condition

    def condition_within(self, seconds: float) -> tuple[str, float]:
        """Consume a condition and its optional ``within`` limit, which defaults to ``seconds``."""
        condition = self.condition()
        return condition, self.duration() if self.take("within") else seconds

    # --- Free words: keys, values, topics ------------------------------------------------------

    def word(self, expected: str) -> Word:
        """Consume a bare word, or a quoted one with its escapes resolved."""
        if self.at_end:
            self.fail(expected)
        column = self.column
        quoted = STRING.match(self._typed, self._position)
        if quoted is None and self._typed[self._position] in _QUOTES:
            self.fail(f"a closing {self._typed[self._position]}")
        match = quoted or _BARE.match(self._typed, self._position)
        assert match is not None  # spaces have been skipped
        text = self._text[self._position : match.end()].rstrip()
        if quoted and self._text[match.end() : match.end() + 1].strip():
            raise ReadingError(match.end() + 1, "a space after the closing quote")
        value = _unescaped(match[0][1:-1]) if quoted else match[0].rstrip(INVISIBLE)
        self._move_to(match.end())
        try:
            return Word(text, column, value.encode("utf-8", "surrogateescape"))
        except UnicodeEncodeError:
            raise ReadingError(column, "valid Unicode") from None

    def text(self, expected: str) -> bytes:
        """Consume the rest verbatim, up to a final ``@SERVER`` or the comment.

        Only a text that is one quoted word loses its quotes, and has its escapes resolved.
        """
        column, end = self.column, self._comment
        if destination := _FINAL_DESTINATION.search(self._text, self._position, end):
            end = destination.start()
        typed = self._typed[self._position : end].rstrip().rstrip(INVISIBLE).rstrip()
        if not typed:
            self.fail(expected)
        if STRING.fullmatch(typed):
            return self.word(expected).value
        self._move_to(end)
        try:
            return typed.encode("utf-8", "surrogateescape")
        except UnicodeEncodeError:
            raise ReadingError(column, "valid Unicode") from None

    def assignment(self) -> tuple[bytes, bytes]:
        """Consume ``KEY=VALUE``, which must come next, and return the key and the value."""
        key, _, assigned = self.word("KEY=VALUE").value.partition(b"=")
        return key, b"" if assigned == b'""' else assigned

    def keyword(self, words: tuple[str, ...], expected: str) -> str:
        """Consume one of ``words``, which may be quoted, and return it in lower case."""
        word = self.word(expected)
        if word.text.lower() not in words:
            raise ReadingError(word.column, expected, words)
        return word.text.lower()

    def path(self, expected: str) -> bytes:
        """Consume a path: a word, except that the backslashes of a quoted Windows path stay."""
        match = _WINDOWS_PATH.match(self._typed, self._position)
        if match is None or not (match[2].isprintable() or printable(match[2]) == match[2]):
            return self.word(expected).value
        self._move_to(match.end())
        return match[2].encode()

    # --- Servers -------------------------------------------------------------------------------

    def _next_symbol(self) -> str:
        match = _SYMBOL.match(self._text, self._position)
        return match[0] if match else ""

    def take(self, symbol: str) -> bool:
        """Consume ``symbol`` if it is next, and return whether it was.

        Case is ignored, and ``->`` matches every spelling of an arrow.
        """
        found = self._next_symbol()
        if found.lower() != symbol.lower() and not (symbol == "->" and _ARROW.fullmatch(found)):
            return False
        self._move_to(self._position + len(found))
        return True

    def require(self, keyword: str) -> None:
        """Consume a keyword that must come next."""
        if not self.take(keyword):
            self.fail(keyword, (keyword,))

    def take_phrase(self, first: str, second: str) -> bool:
        """Consume an optional phrase such as ``by force``, and return whether it was next."""
        if found := self.take(first):
            self.require(second)
        return found

    @property
    def has_arrow(self) -> bool:
        """Whether the remaining text contains a one-way arrow."""
        remaining = self._text[self._position : self._comment]
        return _ARROW.search(_TWO_WAY_ARROW.sub("", remaining)) is not None

    def take_two_way_arrow(self) -> bool:
        """Consume ``↔`` in any spelling if it is next, and return whether it was."""
        return self.comes(_TWO_WAY_ARROW) and self.take(self._next_symbol())

    def one_server(self) -> Servers:
        """Consume one server: an id, ``leader`` or ``candidate``."""
        return self._group(ONE_SERVER, (Selector.LEADER.value, Selector.CANDIDATE.value))

    def servers(self, *, joined: bool = False, last: bool = True, client: bool = False) -> Servers:
        """Consume servers: a role such as ``leader``, or ids and ranges with spaces or commas.

        With ``joined``, only commas separate them. If ``last`` is False, other arguments may
        follow, and the list ends before the first word that is not a server.
        """
        first = self._group(END if client else SERVER, ROLES, client=client)
        if isinstance(first, Selector):
            return first
        numbers = list(first)
        while self.take(",") or (not joined and (self._in_list if last else self.has_server)):
            column = self.column
            more = self._group("the number of a server (a role stands alone)", (), client=client)
            assert not isinstance(more, Selector)
            if set(more) & set(numbers):
                raise ReadingError(column, "a server that is not already listed")
            numbers += more
        return tuple(numbers)

    @property
    def _in_list(self) -> bool:
        """Whether a list of servers continues: the next token is not an arrow, ``|`` or the end."""
        return self._next_symbol() not in ("", "|") and not self.comes(_ARROW)

    @property
    def has_quantity(self) -> bool:
        """Whether a number with its unit comes next."""
        return self.comes(_QUANTITY)

    @property
    def has_server(self) -> bool:
        """Whether a server or the client comes next; the 200 of ``200 ms`` is not one."""
        if self.has_quantity:
            return False
        word = self._next_symbol().lower()
        return _numbered(word, client=True) is not None or word in ROLES

    def _group(self, expected: str, roles: tuple[str, ...], *, client: bool = False) -> Servers:
        """Consume an id, a range of ids (``1-3``), or a role."""
        word = self._next_symbol()
        numbers = _numbered(word, client=client)
        if numbers is not None and (len(numbers) == 1 or expected != ONE_SERVER):
            found: Servers = numbers
        elif word.lower() in roles:
            found = Selector(word.lower())
        else:
            self.fail(expected, (*roles, _CLIENT) if client else roles)
        self._move_to(self._position + len(word))
        return found

    def servers_then(self) -> Servers:
        """Consume a role or a list of server ids, stopping before the command's next argument."""
        return self.servers(last=False)

    def destination(self) -> Servers | None:
        """Consume ``@`` and one server. Return None if ``@`` is not next."""
        if self.at_end or self._text[self._position] != "@":
            return None
        self._position += 1
        return self.one_server()

    # --- Messages ------------------------------------------------------------------------------

    def kind(self) -> str:
        """Consume a message type: the paper's name, or a program's own in quotes.

        Return "" if none is next.
        """
        if not self._typed.startswith(_QUOTES, self._position):
            return next(filter(self.take, MESSAGE_KINDS), "")
        word = self.word(OWN_KIND)
        if not word.value:
            raise ReadingError(word.column, OWN_KIND)
        name = printable(word.value)
        return str(rpc_named(name) or name)

    def choice(self, words: Mapping[str, T], expected: str) -> T:
        """Consume one of the keys of ``words`` and return its value."""
        word = self._next_symbol()
        if word.lower() not in words:
            self.fail(expected, tuple(words))
        self.take(word)
        return words[word.lower()]

    @property
    def has_message(self) -> bool:
        """Whether a message id comes next."""
        return self.comes(_MESSAGE)

    def messages(self) -> tuple[int, ...]:
        """Consume one or more message ids."""
        numbers: list[int] = []
        while not numbers or not self.at_end:
            match = _MESSAGE.fullmatch(self._next_symbol())
            if match is None:
                self.fail(MESSAGE)
            numbers.append(int(match[1]))
            self.take(match[0])
            self.take(",")
        return tuple(dict.fromkeys(numbers))

    # --- Numbers -------------------------------------------------------------------------------

    def duration(self) -> float:
        """Consume a duration and return it in seconds."""
        return self.quantity(DURATION, read_duration)

    def jitter(self) -> float:
        """Consume ``±`` and a duration. Return 0 if ``±`` is not next."""
        match = _JITTER.match(self._text, self._position)
        if match is None:
            return 0.0
        self._position = match.end()
        return self.duration()

    def share(self) -> float:
        """Consume a percentage and return it as a fraction from 0 to 1."""
        return self.quantity(SHARE, read_share)

    def bandwidth(self) -> float:
        """Consume a bandwidth and return it in bytes per second, or 0 for ``unlimited``."""
        return self.quantity(BANDWIDTH, read_bandwidth)

    def count(self, most: int, least: int = 1) -> int:
        """Consume an integer from ``least`` to ``most``."""
        read = partial(read_count, most=most, least=least)
        return self.quantity(f"a whole number from {least} to {most}", read)

    def quantity(
        self, expected: str, read: Callable[[str], T | None], words: tuple[str, ...] = ()
    ) -> T:
        """Consume the longest run of words that ``read`` accepts, so a space may precede a unit.

        ``words`` are the keywords that would also be valid here.
        """
        ahead = islice(_QUANTITY_WORD.finditer(self._text, self._position), _MAX_QUANTITY_WORDS)
        for end in reversed([word.end() for word in ahead]):
            if (found := read(self._text[self._position : end])) is not None:
                self._move_to(end)
                return found
        grouped = self.comes(GROUPED)
        raise ReadingError(self.column, f"{expected} {UNGROUPED}" if grouped else expected, words)


def read_duration(text: str, most: float = MAX_DURATION) -> float | None:
    """Parse a duration such as ``200ms`` or ``1.5s`` into seconds. Return None if invalid."""
    seconds = read_quantity(text, SECONDS)
    return float(seconds) if seconds is not None and seconds <= most else None


def read_timeouts(text: str) -> tuple[float, float] | None:
    """Parse ``150ms..300ms`` into its bounds in seconds, or return None.

    A single duration is both bounds. In ``150-300 ms`` the unit applies to both numbers.
    """
    ends = _BETWEEN.split(normalize(text), maxsplit=1)
    low, high = ends[0].strip(), ends[-1].strip()
    if low[-1:].isdigit():
        low += high.lstrip("0123456789.,")
    shortest, longest = read_duration(low), read_duration(high)
    return None if shortest is None or longest is None else (shortest, longest)


def read_count(text: str, most: int, least: int = 1) -> int | None:
    """Parse an integer such as ``5`` or ``1,000``. Return None if invalid or out of range."""
    if not _COUNT.fullmatch(text):
        return None
    count = int("".join(filter(str.isdigit, text)))
    return count if least <= count <= most else None


def read_share(text: str) -> float | None:
    """Return 0.1 for ``10%``, None if the text is not a percentage from 0 to 100."""
    share = read_quantity(text, PERCENT)
    return float(share) if share is not None and share <= 1 else None


def read_bandwidth(text: str) -> float | None:
    """Parse ``10kB/s`` into bytes per second, or ``unlimited`` into 0. Return None if invalid."""
    if text.lower() == "unlimited":
        return 0.0
    bandwidth = read_quantity(text, BYTES_PER_SECOND)
    return float(bandwidth) if bandwidth is not None and 0 < bandwidth <= MAX_BANDWIDTH else None


def read_rate(text: str) -> StatedRate | None:
    """Parse ``1/20``, ``0.5``, ``max`` (infinity) or ``auto``. Return None if invalid."""
    if text.lower() == AUTO:
        return AUTO
    if text.lower() == "max":
        return math.inf
    text = text.removeprefix("×")
    if match := _FRACTION.fullmatch(text):
        if int(match[2]) == 0:
            return None
        rate = int(match[1]) / int(match[2])
    elif (factor := read_quantity(text, FACTOR)) is not None:
        rate = float(factor)
    else:
        return None
    return rate if rate == 0 or MIN_RATE <= rate <= MAX_RATE else None


def _numbered(word: str, *, client: bool) -> tuple[ServerId, ...] | None:
    """Parse ``3``, ``1-3`` or, if allowed, ``client`` into server ids. Return None if invalid."""
    if client and word.lower() == _CLIENT:
        return (CLIENT,)
    if match := _ID.fullmatch(word):
        first = last = int(match[1])
    elif match := _RANGE.fullmatch(word):
        first, last = int(match[1]), int(match[2])
    else:
        return None
    named = tuple(map(ServerId, range(first, last + 1)))
    return named if first > 0 and 0 < len(named) <= MAX_RANGE else None


def _unescaped(text: str) -> str:
    """Resolve the escapes of a quoted word; a byte that is not UTF-8 becomes a surrogate escape."""

    def resolve(match: re.Match[str]) -> str:
        if match[1] is not None:
            return bytes.fromhex(match[1]).decode("utf-8", "surrogateescape")
        return _NAMED.get(match[2], match[2])

    return _ESCAPE.sub(resolve, text)


# --- Formatting ------------------------------------------------------------------------------


def format_servers(servers: Servers, between: str = " ") -> str:
    """Format servers in the syntax that ``Reader`` parses."""
    if isinstance(servers, Selector):
        return servers.value
    return between.join(_CLIENT if server == CLIENT else str(server) for server in servers)


def format_duration(seconds: float) -> str:
    """Format a duration so that parsing it gives exactly ``seconds``."""
    exact = Decimal(repr(seconds))
    return f"{exact.scaleb(3):f}ms" if 0 < exact < 1 else f"{format_number(exact)}s"


def format_share(share: float) -> str:
    """Format a fraction as a percentage that parses to exactly ``share``."""
    return f"{format_number(Decimal(repr(share)).scaleb(2).normalize())}%"


def format_bandwidth(bandwidth: float) -> str:
    """Format bytes per second so that parsing them gives exactly ``bandwidth``."""
    return f"{format_number(bandwidth)}B/s" if bandwidth else "unlimited"


def format_rate(rate: StatedRate) -> str:
    """Format a rate so that parsing it gives exactly ``rate``."""
    if isinstance(rate, str):
        return rate
    if rate == math.inf:
        return "max"
    if 0 < rate < 1:
        fraction = Fraction(rate).limit_denominator(1000)
        if fraction.numerator == 1 and float(fraction) == rate:
            return f"1/{fraction.denominator}"
    return format_number(rate)


def format_number(number: float | Decimal) -> str:
    """Format a number exactly, without an exponent or a trailing ``.0``."""
    return f"{Decimal(str(number)):f}".removesuffix(".0")


def quote(value: bytes) -> str:
    """Format a key or value so that it parses to the same bytes and is safe to print."""
    text = value.decode("utf-8", "surrogateescape")
    if _PLAIN.fullmatch(text) and printable(text) == text:
        return text
    return _in_quotes(text)


def format_kind(kind: str) -> str:
    """Format a message type. A program's own type needs quotes."""
    return kind if kind in MESSAGE_KINDS else _in_quotes(kind)


def format_text(value: bytes) -> str:
    """Like ``quote``, for a text that ``Reader.text`` reads: spaces need no quotes."""
    text = value.decode("utf-8", "surrogateescape")
    return text if _PLAIN_TEXT.fullmatch(text) and printable(text) == text else _in_quotes(text)


def format_quoted(value: bytes) -> str:
    """Like ``quote``, but always with quotes."""
    return _in_quotes(value.decode("utf-8", "surrogateescape"))


def _in_quotes(text: str) -> str:
    return "'" + "".join(map(_quoted_character, text, printable_forms(text))) + "'"


def _quoted_character(character: str, shown: str) -> str:
    if character in "'\\":
        return "\\" + character
    if character == shown:
        return character
    return "".join(f"\\x{byte:02x}" for byte in character.encode("utf-8", "surrogateescape"))
