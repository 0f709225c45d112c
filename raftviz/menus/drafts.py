"""Lets the user compose a move by choosing one argument after another, without typing.

The choices depend on the cluster and on a challenge's rules, never on a solution.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import cache
from typing import NamedTuple

from raft.core.value import value
from raftviz.commands.availability import refused_verbs
from raftviz.commands.language import TABLE, parse
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.syntax.spec import Scope
from raftviz.commands.traits import Purpose
from raftviz.menus.acceptance import is_accepted
from raftviz.menus.table import unused_id
from raftviz.model.server_view import ServerView
from raftviz.viewer.screen import ScreenState

Answers = dict[str, str]
"""The words that each answer adds to the command, by the answer's label."""


class _Question(NamedTuple):
    """What is asked for one argument of a command."""

    text: str
    answers: Callable[[ScreenState], Answers]


def _named(state: ScreenState, applies: Callable[[ServerView], bool] = lambda _: True) -> Answers:
    servers = filter(applies, state.view.servers.values())
    return {state.lesson.example.name(server.id): str(server.id) for server in servers}


def _one_or_all(applies: Callable[[ServerView], bool]) -> _Question:
    def answers(state: ScreenState) -> Answers:
        named = _named(state, applies)
        return named | {"all of these": "all"} if len(named) > 1 else named

    return _Question("which server?", answers)


def _ends(state: ScreenState) -> Answers:
    return _named(state) | {"all servers": "all", "the client": "client"}


def _delayed_links(state: ScreenState) -> Answers:
    of_one = {f"the links of {name}": server for name, server in _named(state).items()}
    return {"every link": ""} | of_one


def _recipients(state: ScreenState) -> Answers:
    one = {f"only {name}": f"@{server}" for name, server in _named(state).items()}
    return {"the client finds the leader": ""} | one


def _new_server(state: ScreenState) -> Answers:
    return {f"S{unused_id(state)}": str(unused_id(state))}


def _fixed(text: str, answers: Answers) -> _Question:
    return _Question(text, lambda _: answers)


def _one_of(text: str, *answers: str) -> _Question:
    return _fixed(text, {answer: answer for answer in answers})


_SERVER = _Question("which server?", _named)
_ANY = _one_or_all(lambda _: True)
_ALIVE = _one_or_all(lambda server: server.process.alive)
_RUNNING = _one_or_all(lambda server: server.process.is_running)
_NEW = _Question("which new server?", _new_server)
_LINK = (
    _Question("from where?", _ends),
    _fixed("which way?", {"both ways": "", "one way": "->"}),
    _Question("to where?", _ends),
)
_KEY = _one_of("which key?", "x", "y", "z")
_RECIPIENT = _Question("to which server?", _recipients)
_CLOCK_RATES = {
    "10 times slower": "x0.1",
    "5 times slower": "x0.2",
    "twice as slow": "x0.5",
    "normal": "ok",
    "twice as fast": "x2",
    "5 times faster": "x5",
    "10 times faster": "x10",
}
_TIMEOUTS = (
    *("50ms..70ms", "50ms..100ms", "150ms..170ms", "150ms..300ms"),
    *("200ms..600ms", "600ms..620ms", "1s..2s"),
)

_QUESTIONS: dict[str, tuple[_Question, ...]] = {
    "kill": (_ALIVE,),
    "stop": (_ALIVE,),
    "power": (_ALIVE,),
    "restart": (_one_or_all(lambda server: not server.process.alive),),
    "pause": (_RUNNING,),
    "resume": (_one_or_all(lambda server: server.process.paused),),
    "timeout": (_RUNNING,),
    "snapshot": (_RUNNING,),
    "fire": (_RUNNING,),
    "disk": (_ANY, _one_of("which fault?", "slow 50ms", "full", "failsync", "tear", "ok")),
    "clock": (_ANY, _fixed("how fast?", _CLOCK_RATES)),
    "mend in": (_ANY,),
    "add": (_NEW, _fixed("in which role?", {"voter": "", "learner": "as learner"})),
    "promote": (_SERVER,),
    "demote": (_SERVER,),
    "remove": (_SERVER,),
    "replace": (_SERVER, _NEW),
    "transfer": (_SERVER,),
    "isolate": (_SERVER,),
    "cut": _LINK,
    "stall": _LINK,
    "reset": _LINK,
    "heal": _LINK,
    "delay": (
        _Question("which links?", _delayed_links),
        _one_of("how long?", "1ms", "10ms", "30ms", "100ms", "300ms", "1s"),
    ),
    "put": (_KEY, _one_of("which value?", "1", "2", "3"), _RECIPIENT),
    "get": (
        _KEY,
        _fixed("which kind of read?", {"ordinary": "", "lease": "lease", "stale": "stale"}),
        _RECIPIENT,
    ),
    "begin timeouts": (_one_of("which range?", *_TIMEOUTS),),
}
"""What is asked after each beginning of a command. Any other move has to be typed."""
_BEGINNINGS = {beginning.split()[0]: beginning for beginning in _QUESTIONS}
"""The beginnings by their verbs."""


@value
class Draft:
    """The beginning of a command, and the answers to its first questions."""

    beginning: str
    answers: tuple[str, ...] = ()

    def __str__(self) -> str:
        return " ".join(filter(None, (self.beginning, *self.answers)))

    @property
    def is_whole(self) -> bool:
        return len(self.answers) == len(_QUESTIONS[self.beginning])

    @property
    def question(self) -> _Question:
        """The next question. The draft must not be whole."""
        return _QUESTIONS[self.beginning][len(self.answers)]


def draft_of(beginning: str) -> Draft | None:
    """Return the draft of a verb, or of a text such as ``begin timeouts``, if it has questions."""
    words = beginning.strip()
    words = _BEGINNINGS.get(words, words)
    return Draft(words) if words in _QUESTIONS else None


def open_verbs(state: ScreenState) -> list[str]:
    """Return the names of the moves whose arguments the user may choose now."""
    if state.is_read_only:
        return []
    refused = refused_verbs(state.view.settings.supports)
    allowed = state.lesson.allowed_moves
    verbs = (verb for verb in _moves() if verb not in refused)
    return [verb for verb in verbs if allowed is None or allowed.leaves_open(verb)]


def continuations(draft: Draft, state: ScreenState) -> dict[str, Draft]:
    """Return the draft after each answer that can lead to an accepted move, by its label."""
    if state.is_read_only:
        return {}
    return dict(_continuations(draft, state))


def _continuations(draft: Draft, state: ScreenState) -> Iterator[tuple[str, Draft]]:
    for label, answer in draft.question.answers(state).items():
        longer = Draft(draft.beginning, (*draft.answers, answer))
        if _can_be_accepted(longer, state):
            yield label, longer


def _can_be_accepted(draft: Draft, state: ScreenState) -> bool:
    if not draft.is_whole:
        return any(_continuations(draft, state))
    try:
        return is_accepted(str(draft), state)
    except CommandError:  # such as a link from a server to itself
        return False


@cache
def _moves() -> list[str]:
    """Return the names of the commands that change the cluster, or send it a request."""
    examples = {spec.name: parse(spec.example) for spec in TABLE if spec.scope is Scope.LAB}
    purposes = Purpose.CHANGE, Purpose.READ
    return [name for name, example in examples.items() if example.traits.purpose in purposes]
