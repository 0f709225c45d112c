"""Commands after which another cluster takes the place of the one that is there."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import fields
from typing import Any

from raft.core.value import value
from raftviz.commands.rules import read_rule
from raftviz.commands.syntax.reader import Reader, format_duration
from raftviz.commands.syntax.spec import CommandSpec, Takes

MAX_SEED = 2**31 - 1
MAX_ENTRIES = 2**31 - 1
MAX_EVENT = 999_999_999
NOW = math.inf
"""The moment of a fork that goes as far as the cluster is."""


@value
class Begin:
    """``begin`` · ``begin servers 3 seed 7 pre-vote``.

    The servers that are there end, and their data is gone; new ones start, at time 0. What is
    None is as the laboratory was started with: so ``begin`` alone tells the same story again.
    """

    servers: int | None = None
    seed: int | None = None
    delay: float | None = None
    election_timeout: tuple[float, float] | None = None
    heartbeat: float | None = None
    snapshot_entries: int | None = None
    pre_vote: bool | None = None
    check_quorum: bool | None = None
    one_entry: bool | None = None
    broken: tuple[str, ...] | None = None

    @property
    def settings(self) -> dict[str, Any]:
        """What was chosen, by the names that ``LabOptions`` has for it."""
        values = {field.name: getattr(self, field.name) for field in fields(self)}
        return {name: value for name, value in values.items() if value is not None}

    def __str__(self) -> str:
        return " ".join(["begin", *(_text(name, self.settings[name]) for name in self.settings)])


@value
class Fork:
    """``fork 12.3s`` · ``fork event 1234`` · ``fork now without kill leader``.

    New servers in exactly the state of that moment: all happens once more up to there, and then
    time stands still. One thing may be otherwise: then it shows what came of that.
    """

    time: float = NOW
    """Seconds of the cluster's time."""
    event: int = 0
    """The moment right after this event of the stream; 0: ``time`` says when."""
    changed: Begin = Begin()
    """Other settings."""
    without: str = ""
    """A command that is left out: its text, or its number."""
    added: tuple[float, str] | None = None
    """A command that was not given then, and when it is."""

    @property
    def change(self) -> str:
        """What is otherwise, in the words of the command; empty: nothing."""
        if self.without:
            return f"without {self.without}"
        if self.added is not None:
            return f"plus {format_duration(self.added[0])} {self.added[1]}"
        settings = str(self.changed).removeprefix("begin").lstrip()
        return f"with {settings}" if settings else ""

    def __str__(self) -> str:
        time = "now" if self.time == NOW else format_duration(self.time)
        return f"fork {f'event {self.event}' if self.event else time} {self.change}".rstrip()


@value
class ForkOff:
    """``fork off``: stop making the servers of a past moment; the present goes on."""

    def __str__(self) -> str:
        return "fork off"


BeginCommand = Begin | Fork | ForkOff


def _text(name: str, value: object) -> str:
    word = next(word for word, (field, _) in _SETTINGS.items() if field == name)
    match value:
        case bool():
            return word if value else f"{word} off"
        case (str(rule),):
            return f"{word} {rule}"
        case tuple():
            return f"{word} {'..'.join(map(format_duration, value))}"
        case float():
            return f"{word} {format_duration(value)}"
    return f"{word} {value}"


def _switch(reader: Reader) -> bool:
    return not reader.take("off")


_SETTINGS: dict[str, tuple[str, Callable[[Reader], object]]] = {
    "servers": ("servers", lambda reader: reader.count(101)),
    "seed": ("seed", lambda reader: reader.count(MAX_SEED, least=0)),
    "delay": ("delay", lambda reader: reader.duration()),
    "timeouts": ("election_timeout", lambda reader: reader.timeouts()),
    "heartbeat": ("heartbeat", lambda reader: reader.duration()),
    "snapshots": ("snapshot_entries", lambda reader: reader.count(MAX_ENTRIES, least=0)),
    "pre-vote": ("pre_vote", _switch),
    "check-quorum": ("check_quorum", _switch),
    "one-entry": ("one_entry", _switch),
    "broken": ("broken", lambda reader: (read_rule(reader),)),
}
"""For each word the setting that it stands for, and what follows it."""


def _begin(reader: Reader) -> Begin:
    chosen: dict[str, Any] = {}
    while not reader.at_end:
        name, read = reader.choice(_SETTINGS, f"a setting ({', '.join(_SETTINGS)})")
        chosen[name] = read(reader)
    return Begin(**chosen)


def _fork(reader: Reader) -> Fork | ForkOff:
    if reader.take("off"):
        return ForkOff()
    time, event = NOW, 0
    if reader.take("event"):
        event = reader.count(MAX_EVENT)
    elif not reader.take("now"):
        time = reader.duration()
    if reader.take("with"):
        return Fork(time, event, _begin(reader))
    if reader.take("without"):
        return Fork(time, event, without=_command(reader))
    if reader.take("plus"):
        return Fork(time, event, added=(reader.duration(), _command(reader)))
    return Fork(time, event)


def _command(reader: Reader) -> str:
    if reader.at_end:
        reader.fail("a command")
    return reader.rest()


SPECS: tuple[CommandSpec[BeginCommand], ...] = (
    CommandSpec(
        "begin",
        "begin [SETTING …]",
        "start a new cluster in place of this one: [servers 3] [seed 7] [delay 20ms] …",
        "begin",
        Takes.SETTINGS,
        _begin,
        more=(
            "begin servers 3 seed 7 pre-vote check-quorum",
            "begin delay 10ms timeouts 150ms..300ms heartbeat 50ms",
            "begin snapshots 5 one-entry",
            "begin broken vote-twice",
        ),
        words=tuple(_SETTINGS),
    ),
    CommandSpec(
        "fork",
        "fork TIME | now | event NUMBER [with SETTING … | without COMMAND | plus TIME COMMAND]",
        "start new servers in the state of a past moment, or of one at which one thing had been "
        "otherwise; time stands still there. While they are made, fork off stops that",
        "fork 1.5s",
        Takes.SETTINGS,
        _fork,
        more=(
            "fork event 1234",
            "fork 1.5s with pre-vote",
            "fork now without kill leader",
            "fork now plus 1.5s kill 2",
            "fork off",
        ),
        words=("event", "now", "off", "with", "without", "plus", *_SETTINGS),
    ),
)
