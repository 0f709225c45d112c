"""What a server's card says, whatever its size."""

from __future__ import annotations

import enum
from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import NamedTuple, assert_never

from raft.core.events import ConfigurationChanged, Role, TimerKind
from raft.core.messages import ServerId, Term
from raft.core.value import value
from raftviz.model.quorum import cluster_configuration, votes_of
from raftviz.model.removal import is_member, removed_servers
from raftviz.model.screen_parts import PARTS_WITH_LEASES, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.storage.text import unsynced_text
from raftviz.model.tally import C_NEW, Half, Tally
from raftviz.model.text.faults import disk_mark
from raftviz.model.view import ClusterView
from raftviz.model.voter_change import VoterChange
from raftviz.picture.content.membership import has_stepped_down, is_deposed, voter_change
from raftviz.picture.content.notes import Note, NoteKind
from raftviz.script.example import Example


class Body(enum.Enum):
    """The body of a card."""

    SOLID = enum.auto()
    """Filled with the term's full colour: a leader."""
    TINTED = enum.auto()
    """Filled with a tint of the term's colour: a follower."""
    FRAMED = enum.auto()
    """A heavy frame with a tab: a candidate."""
    OUTLINED = enum.auto()
    """A light frame: the server takes no part in elections."""
    DASHED = enum.auto()
    """A dashed frame: the server has no process."""


class CardStatus(enum.Enum):
    """A server's role or, if it has none, the state of its process.

    Each value lists a ``word``, the ``mark`` that precedes it, a ``sign`` of at most one character
    that stands for both on a small card, the card's ``body``, and any longer ``label``.
    """

    LEADER = "LEADER", "★", "★", Body.SOLID
    FOLLOWER = "follower", "", "", Body.TINTED
    CANDIDATE = "CANDIDATE", "◇", "◇", Body.FRAMED
    PRE_CANDIDATE = "PRE-VOTE", "◇", "?", Body.FRAMED
    LEARNER = "learner", "", "○", Body.OUTLINED
    NON_MEMBER = "non-member", "", "–", Body.OUTLINED
    STEPPED_DOWN = "ex-leader", "", "–", Body.OUTLINED, "stepped down"
    """A non-member that led until it had committed its own removal."""
    SERVER = "server", "", "", Body.TINTED
    """Any live server, while a lesson hides the roles."""
    STARTING = "starting", "", "…", Body.DASHED
    STOPPED = "stopped", "■", "■", Body.DASHED
    CRASHED = "crashed", "×", "×", Body.DASHED

    def __init__(self, word: str, mark: str, sign: str, body: Body, label: str = "") -> None:
        self.word = word
        self.mark = mark
        self.sign = sign
        self.body = body
        self.label = label or f"{mark} {word}".strip()


_NOTES_ON_RULES = NoteKind.BREAKS_RULES, NoteKind.FOLLOWS_FIGURE_2
_OMITTED_EXTENSIONS = frozenset({"forgetting-ignored", "hint-not-used"})
"""The mutants that only omit an addition to Figure 2, and so break none of its rules."""


class TermText(NamedTuple):
    """The forms of a server's term, longest first: ``term 3`` and ``t3``."""

    long: str
    short: str


@value
class Face:
    """Everything on a card except the timer, which changes in every frame."""

    id: ServerId
    term: Term
    status: CardStatus
    is_paused: bool
    has_timer: bool
    """Whether the card shows a running election timer."""
    tally: tuple[Half, ...]
    """A candidate's votes; those of the old and of the new voters if the configuration is joint."""
    faults: tuple[Note, ...]
    """What is wrong with the server, the most important first."""
    activities: tuple[Note, ...]
    """What the server is in the middle of, the most important first."""
    is_subject: bool
    """Whether a lesson highlights the server."""
    configuration: str = ""
    """During a change of voters, the name of the configuration that the server uses."""
    is_excluded: bool = False
    """Whether that configuration is the new one, and the server is not in it."""
    standing: str = ""
    """The word that replaces a follower's role during a change of members, such as ``removed``."""
    doubt: str = ""
    """The mark after a role or term that is a guess; otherwise empty."""
    shows_term: bool = True
    value: str = ""
    """The latest write that the server holds, such as ``x=1``. Only a tour's cards show one."""
    won_with: Note | None = None
    """The votes that have just elected a leader."""
    acks: tuple[Half, ...] = ()
    """The acknowledgements that a leader has of a write, its own included; as for ``tally``."""
    pid: int = 0
    """The id of the server's process; 0 if the card shows none."""
    alias: str = ""
    """What replaces the usual name, such as an example's label."""

    @property
    def name(self) -> str:
        return self.alias or f"S{self.id}"

    @property
    def label(self) -> str:
        """The role with its mark, such as ``★ LEADER``."""
        return (self.standing or self.status.label) + self._doubt_of_status

    @property
    def word(self) -> str:
        """The role without its mark, such as ``LEADER``."""
        return (self.standing or self.status.word) + self._doubt_of_status

    @property
    def _doubt_of_status(self) -> str:
        """The state of a process is never a guess."""
        return "" if self.status.body is Body.DASHED else self.doubt

    @property
    def count(self) -> tuple[Half, ...]:
        """What the server has collected towards a majority: votes or acknowledgements."""
        return self.tally or self.acks

    @property
    def count_noun(self) -> str:
        """What the ``count`` counts."""
        if self.acks:
            return "ack"
        return "pre-vote" if self.status is CardStatus.PRE_CANDIDATE else "vote"

    @property
    def terms(self) -> TermText:
        """The term as text. Both forms are empty while a lesson hides the terms."""
        if not self.shows_term:
            return TermText(long="", short="")
        term = f"{self.term}{self.doubt}"
        return TermText(f"term {term}", f"t{term}")


def faces_of(view: ClusterView, subjects: Collection[ServerId]) -> list[Face]:
    """Return what each server's card says. The servers in ``subjects`` are highlighted."""
    change = voter_change(view)
    return [_face(server, view, change, server.id in subjects) for server in view.servers.values()]


def face_of(server: ServerView, view: ClusterView, *, is_subject: bool = False) -> Face:
    """Return what one server's card says."""
    return _face(server, view, voter_change(view), is_subject)


def without(face: Face, hidden: Collection[ScreenPart]) -> Face:
    """Return a face without the parts that a lesson hides: roles, broken rules, timers, terms."""
    if not hidden:
        return face
    has_process = face.status.body is not Body.DASHED
    if ScreenPart.ROLES in hidden and has_process:
        face = replace(face, status=CardStatus.SERVER, tally=(), activities=(), standing="")
        face = replace(face, won_with=None)
    if ScreenPart.BROKEN in hidden:
        faults = (note for note in face.faults if note.kind not in _NOTES_ON_RULES)
        face = replace(face, faults=tuple(faults))
    has_timer = face.has_timer and ScreenPart.TIMERS not in hidden
    return replace(face, has_timer=has_timer, shows_term=ScreenPart.TERMS not in hidden)


def in_example(face: Face, example: Example) -> Face:
    """Return a face with an example's labels, and without a vote that its set-up invented."""
    if not example:
        return face
    notes = face.activities
    if example.invents_votes(face.term):
        notes = tuple(note for note in notes if note.kind is not NoteKind.VOTED)
    notes = tuple(note._replace(subject=example.relabel(note.subject)) for note in notes)
    return replace(face, activities=notes, alias=example.name(face.id) if example.labels else "")


def _face(
    server: ServerView, view: ClusterView, change: VoterChange | None, is_subject: bool
) -> Face:
    """Return what a server's card says. ``change`` is the change of voters under way, if any."""
    configuration = "" if change is None else change.name_of(server.configuration)
    return Face(
        id=server.id,
        term=server.term,
        status=_status_in(view, server),
        is_paused=server.process.paused,
        has_timer=_shows_timer(server),
        tally=tally_of(server, view),
        faults=tuple(_faults(server, view)),
        activities=tuple(_activities(server, view)) if server.process.alive else (),
        is_subject=is_subject,
        configuration=configuration,
        is_excluded=configuration == C_NEW and _excludes(server.configuration, server.id),
        standing=_standing(server, view, change),
        doubt=doubt_of(server),
        pid=server.process.pid if _shows_pid(server, view) else 0,
    )


def _shows_pid(server: ServerView, view: ClusterView) -> bool:
    """Return whether a server has a real process, and no lesson or tour needs the attention."""
    return server.process.alive and not view.settings.in_process and view.lesson_step is None


def _shows_timer(server: ServerView) -> bool:
    """Return whether a server other than a leader has a timer that can start an election."""
    if server.role is Role.LEADER or server.is_guessed or _has_no_vote_for_good(server):
        return False
    return (
        server.process.is_running
        and server.timer.is_armed
        and server.timer.kind is TimerKind.ELECTION
    )


def _has_no_vote_for_good(server: ServerView) -> bool:
    """Return whether a server is no voter in a configuration that it knows to be committed.

    Until then, a former voter may still start an election (thesis §4.2.2).
    """
    is_committed = server.configuration.index <= server.commit_index
    return is_committed and _follower_status(server) is not CardStatus.FOLLOWER


def doubt_of(*servers: ServerView) -> str:
    """Return ``?`` if the role and term of any of these servers are a guess, else nothing.

    The lab guesses them from a server's messages if the server's program does not report them.
    """
    return "?" if any(server.is_guessed for server in servers) else ""


def status_of(server: ServerView) -> CardStatus:
    """Return the server's status. Membership is judged by the server's own configuration."""
    if not server.process.alive:
        if server.process.exit is None:
            return CardStatus.STARTING
        return CardStatus.STOPPED if server.process.has_stopped else CardStatus.CRASHED
    match server.role:
        case Role.LEADER:
            return CardStatus.LEADER
        case Role.CANDIDATE:
            return CardStatus.CANDIDATE
        case Role.PRE_CANDIDATE:
            return CardStatus.PRE_CANDIDATE
        case Role.FOLLOWER:
            return _follower_status(server)
        case _:
            assert_never(server.role)


def _status_in(view: ClusterView, server: ServerView) -> CardStatus:
    """Return a server's status. One that has yet to get a configuration may be a new learner."""
    status = status_of(server)
    if status is not CardStatus.FOLLOWER or server.configuration.voters:
        return status
    return CardStatus.LEARNER if server.id in cluster_configuration(view).learners else status


def _follower_status(server: ServerView) -> CardStatus:
    """Tell voters from learners and non-members. Without a configuration, a server is a voter."""
    own = server.configuration
    if not own.voters or server.id in own.voters or server.id in own.outgoing:
        return CardStatus.FOLLOWER
    if server.id in own.learners:
        return CardStatus.LEARNER
    return CardStatus.STEPPED_DOWN if has_stepped_down(server) else CardStatus.NON_MEMBER


def _standing(server: ServerView, view: ClusterView, change: VoterChange | None) -> str:
    """Return ``removed`` or ``deposed`` if that says more about a follower than its role does."""
    if not server.process.alive or server.role is not Role.FOLLOWER:
        return ""
    if _has_missed_removal(server, view):
        return "removed"
    return "deposed" if change is not None and is_deposed(server) else ""


def tally_of(server: ServerView, view: ClusterView) -> tuple[Half, ...]:
    """Return the votes of a candidate or pre-candidate; the old and the new voters' if joint."""
    if server.role not in (Role.CANDIDATE, Role.PRE_CANDIDATE):
        return ()
    if not server.election.votes and not view.settings.supports.full_state:
        return ()  # the server's program may simply not report its votes
    return votes_of(server, view).halves


def winning_votes(server: ServerView, view: ClusterView) -> Tally | None:
    """Return the votes that have elected a leader, until a follower acknowledges its log."""
    if status_of(server) is not CardStatus.LEADER or not server.election.granted:
        return None
    is_acknowledged = any(follower.match_index for follower in server.progress.values())
    return None if is_acknowledged else votes_of(server, view)


def lease_left(server: ServerView, virtual: float, hidden: Collection[ScreenPart]) -> float:
    """Return the seconds that a server's lease lasts by its own clock; 0 if none is shown."""
    if not PARTS_WITH_LEASES.isdisjoint(hidden):
        return 0.0
    return server.lease_left_by_own_clock(virtual)


def time_left(server: ServerView, virtual: float) -> float:
    """Return the share of a timer left at the simulated time ``virtual``: 1 if reset, 0 if due."""
    if not server.process.alive or not server.timer.is_armed:
        return 0.0
    share = (server.timer.deadline - virtual) / server.timer.interval
    return min(max(share, 0.0), 1.0)


def _faults(server: ServerView, view: ClusterView) -> Iterator[Note]:
    """Yield notes on the faults that were injected into a server, the most important first."""
    if broken := _broken_note(server, view):
        yield broken
    if server.forgotten:
        yield Note(NoteKind.STATE_LOST)
    if unsynced := _unsynced_note(server):
        yield unsynced
    elif server.host.disk_faults is not None:
        yield Note(NoteKind.DISK_FAULT, disk_mark(server.host.disk_faults))
    if server.host.clock != 1:
        yield Note(NoteKind.CLOCK, amount=server.host.clock)


def _broken_note(server: ServerView, view: ClusterView) -> Note | None:
    """Return a note on the rules that a server breaks. The header states those that all break."""
    broken = server.host.broken
    if not broken or all(other.host.broken == broken for other in view.servers.values()):
        return None
    if follows_figure_2(server):
        return Note(NoteKind.FOLLOWS_FIGURE_2)
    return Note(NoteKind.BREAKS_RULES, amount=len(broken))


def follows_figure_2(server: ServerView) -> bool:
    """Return whether a server breaks no rule, although it may omit an extension."""
    return _OMITTED_EXTENSIONS.issuperset(server.host.broken)


def _unsynced_note(server: ServerView) -> Note | None:
    """Return a note on what waits for a slow disk, or what a power cut took, if anything."""
    if server.disk.synced is None:
        return None
    if server.disk.lost_power and (lost := unsynced_text(server)):
        return Note(NoteKind.DATA_LOST, lost)
    if not server.disk.busy_until:
        return None
    if not server.is_vote_synced:
        return Note(NoteKind.SYNCING_VOTE)
    if server.disk.synced.replies_to:
        return Note(NoteKind.REPLY_AWAITS_DISK)
    return Note(NoteKind.AWAITS_DISK, "log" if server.is_term_synced else "term")


def _activities(server: ServerView, view: ClusterView) -> Iterator[Note]:
    """Yield notes on what a live server is in the middle of, the most important first."""
    if server.transferee is not None:
        yield Note(NoteKind.TRANSFER, f"S{server.transferee}")
    share = view.snapshot_received(server.id)
    if share is not None:
        yield Note(NoteKind.SNAPSHOT, amount=share)
    vote = None if _all_vote_twice(view) else server.voted_for
    if server.role is Role.CANDIDATE:
        if denials := len(server.election.votes) - len(server.election.granted):
            yield Note(NoteKind.DENIALS, amount=denials)
    elif server.role is Role.FOLLOWER and server.leader is None and vote and vote != server.id:
        yield vote_note(vote)


def _all_vote_twice(view: ClusterView) -> bool:
    """Return whether votedFor may be one of several votes, while no badge warns of that."""
    return all("vote-twice" in server.host.broken for server in view.servers.values())


def vote_note(vote: ServerId) -> Note:
    """Return the note of a follower that has voted, and knows no leader yet."""
    return Note(NoteKind.VOTED, f"S{vote}")


def _has_missed_removal(server: ServerView, view: ClusterView) -> bool:
    """Return whether a server has yet to receive a committed configuration that excludes it."""
    return is_member(server.id, server.configuration) and server.id in removed_servers(view)


def _excludes(configuration: ConfigurationChanged, server: ServerId) -> bool:
    """Return whether a configuration is known (it has voters) and does not include a server."""
    return bool(configuration.voters) and not is_member(server, configuration)
