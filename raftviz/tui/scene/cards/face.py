"""What a server's card says, whatever its size."""

from __future__ import annotations

import enum
from collections.abc import Collection, Iterator
from dataclasses import replace

from raft.core.events import ConfigurationChanged, Role, TimerKind
from raft.core.messages import Granted, ServerId, Term
from raft.core.value import value
from raft.core.words import short_vote_refusal
from raftviz.model.server_view import ServerView
from raftviz.model.text.faults import disk_mark
from raftviz.model.view import ClusterView
from raftviz.tui.scene.sides import Count, cluster_configuration, count


class Body(enum.Enum):
    """The body of a card."""

    SOLID = enum.auto()
    TINTED = enum.auto()
    FRAMED = enum.auto()
    """A heavy frame with a tab."""
    OUTLINED = enum.auto()
    """A light frame: the server takes no part in elections."""
    DASHED = enum.auto()


class CardStatus(enum.Enum):
    """A server's role or, if it has none, the state of its process.

    ``mark`` goes with ``word``. ``sign`` is one character that stands for both.
    """

    LEADER = "LEADER", "★", "★", Body.SOLID
    FOLLOWER = "follower", "", "", Body.TINTED
    CANDIDATE = "CANDIDATE", "◇", "◇", Body.FRAMED
    PRE_CANDIDATE = "PRE-VOTE", "◇", "?", Body.FRAMED
    LEARNER = "learner", "", "○", Body.OUTLINED
    NON_MEMBER = "non-member", "", "–", Body.OUTLINED
    SERVER = "server", "", "", Body.TINTED
    """Any live server, while a lesson hides the roles."""
    STARTING = "starting", "", "…", Body.DASHED
    STOPPED = "stopped", "■", "■", Body.DASHED
    CRASHED = "crashed", "×", "×", Body.DASHED

    def __init__(self, word: str, mark: str, sign: str, body: Body) -> None:
        self.word, self.mark, self.sign, self.body = word, mark, sign, body
        self.label = f"{mark} {word}".strip()


Note = tuple[str, ...]
"""A remark on the edge of a card, in several forms, longest first."""
BROKEN = ("breaks a rule", "broken"), ("breaks rules", "broken")
"""The notes on a server that breaks one rule, and on one that breaks several."""


@value
class Face:
    """Everything on a card except the timer, which changes in every frame."""

    id: ServerId
    term: Term
    status: CardStatus
    is_paused: bool
    has_timer: bool
    tally: tuple[Count, ...]
    faults: tuple[Note, ...]
    activities: tuple[Note, ...]
    is_subject: bool
    doubt: str = ""
    """The mark after a role or term that is a guess; otherwise empty."""
    shows_term: bool = True

    @property
    def label(self) -> str:
        """The role with its mark. The state of a process is never a guess."""
        return self.status.label + ("" if self.status.body is Body.DASHED else self.doubt)

    @property
    def word(self) -> str:
        """The role without its mark."""
        return self.label.split()[-1]

    @property
    def terms(self) -> tuple[str, str]:
        """The long and the short form of the term."""
        term = f"{self.term}{self.doubt}"
        return (f"term {term}", f"t{term}") if self.shows_term else ("", "")


def faces_of(view: ClusterView, subjects: Collection[ServerId]) -> list[Face]:
    """Return what each server's card says."""
    latest = view.configuration
    return [_face(one, view, latest, one.id in subjects) for one in view.servers.values()]


def without(face: Face, hidden: Collection[str]) -> Face:
    """Return a face without the parts that a lesson hides."""
    if "roles" in hidden and face.status.body is not Body.DASHED:
        face = replace(face, status=CardStatus.SERVER, tally=(), activities=())
    if "broken" in hidden:
        face = replace(face, faults=tuple(note for note in face.faults if note not in BROKEN))
    has_timer = face.has_timer and "timers" not in hidden
    return replace(face, has_timer=has_timer, shows_term="terms" not in hidden) if hidden else face


def face_of(server: ServerView, view: ClusterView, *, is_subject: bool = False) -> Face:
    """Return what one server's card says."""
    return _face(server, view, view.configuration, is_subject)


def _face(
    server: ServerView, view: ClusterView, latest: ConfigurationChanged, is_subject: bool
) -> Face:
    status = status_of(server)
    has_timer = server.is_running and server.is_armed and server.timer_kind is TimerKind.ELECTION
    return Face(
        id=server.id,
        term=server.term,
        status=status,
        is_paused=server.paused,
        has_timer=has_timer and status is not CardStatus.LEADER and not server.is_guessed,
        tally=tally_of(server, view),
        faults=tuple(_faults(server)),
        activities=tuple(_activities(server, view, latest)) if server.alive else (),
        is_subject=is_subject,
        doubt=doubt_of(server),
    )


def doubt_of(*servers: ServerView) -> str:
    """Return the mark for a statement about the roles or terms of these servers."""
    return "?" if any(server.is_guessed for server in servers) else ""


def status_of(server: ServerView) -> CardStatus:
    """Return the server's status. Membership is judged by the server's own configuration."""
    if not server.alive:
        if server.exit is None:
            return CardStatus.STARTING
        return CardStatus.STOPPED if server.has_stopped else CardStatus.CRASHED
    if server.role is not Role.FOLLOWER:
        return CardStatus[server.role.name]
    known = server.configuration
    if not known.voters or server.id in known.voters or server.id in known.outgoing:
        return CardStatus.FOLLOWER
    return CardStatus.LEARNER if server.id in known.learners else CardStatus.NON_MEMBER


def tally_of(server: ServerView, view: ClusterView) -> tuple[Count, ...]:
    """Return the votes of a candidate or pre-candidate; the old and the new voters' if joint."""
    if server.role not in (Role.CANDIDATE, Role.PRE_CANDIDATE):
        return ()
    if not (server.votes or view.settings.supports.full_state):
        return ()
    known = server.configuration
    return count(set(server.granted), known if known.voters else cluster_configuration(view))


def time_left(server: ServerView, virtual: float) -> float:
    """Return how much of the server's timer is left, from 1 (just reset) to 0 (due)."""
    if not server.alive or not server.is_armed:
        return 0.0
    return min(max((server.timer_deadline - virtual) / server.timer_interval, 0.0), 1.0)


def _faults(server: ServerView) -> Iterator[Note]:
    if server.broken:
        yield BROKEN[len(server.broken) > 1]
    if server.forgotten:
        yield "lost its state", "state lost", "wiped"
    if server.disk is not None:
        yield disk_mark(server.disk), "disk fault", "disk"
    if server.clock != 1:
        yield f"clock ×{server.clock:g}", "clock"


def _activities(
    server: ServerView, view: ClusterView, latest: ConfigurationChanged
) -> Iterator[Note]:
    """Yield notes on what a live server is in the middle of, the most important first."""
    if (target := server.transferee) is not None:
        yield f"transfer to S{target}", f"► S{target}"
    if (share := view.snapshot_received(server.id)) is not None:
        yield f"snapshot {share:.0%}", f"snap {share:.0%}", "snap"
    if _is_removed(server, latest):
        yield ("removed",)
    if server.role is Role.CANDIDATE:
        for voter, outcome in reversed(server.votes.items()):
            if not isinstance(outcome, Granted):
                yield f"× S{voter}: {short_vote_refusal(outcome)}", f"× S{voter}"
    elif server.leader is None and (vote := server.voted_for) not in (None, server.id):
        yield f"voted for S{vote}", f"voted S{vote}", f"for S{vote}"


def _is_removed(server: ServerView, latest: ConfigurationChanged) -> bool:
    """Return whether a server still acts as a member, although a leader has removed it."""
    own = server.configuration
    if server.role is Role.LEADER:
        latest = own
    elif latest.index <= own.index or not _is_member(server.id, own):
        return False
    return bool(latest.voters) and not _is_member(server.id, latest)


def _is_member(server: ServerId, known: ConfigurationChanged) -> bool:
    return server in known.voters or server in known.outgoing or server in known.learners
