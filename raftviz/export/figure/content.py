"""What a figure of logs shows, taken from typed logs or from a cluster."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass

from raft.core.events import Role
from raft.core.membership import Configuration, ConfigurationError
from raft.core.messages import Entry, EntryKind, ServerId, Term
from raft.printable import printable
from raftviz.exam.answers.problem import LogsProblem
from raftviz.exam.reading.labels import leadership
from raftviz.export.figure.marks import FigureReply, Replies
from raftviz.model.active_faults.bundles import partition_of
from raftviz.model.key_value import command_text, session_commands_of
from raftviz.model.server.log import LogView
from raftviz.model.server_view import ServerView
from raftviz.model.sessions import newest_session, servers_by_progress
from raftviz.model.snapshots import snapshot_of
from raftviz.model.text.snapshots import (
    metadata_texts,
    progress_text,
    serial_text,
    session_name,
    snapshot_names,
    state_wordings,
)
from raftviz.model.view import ClusterView
from raftviz.script.example import NO_EXAMPLE, Example
from raftviz.script.subject import NO_SUBJECT, Subject

MAX_COLUMNS = 20
"""The most indexes of a cluster's figure, which keeps it readable at a width of 640 pixels."""
MAX_COLUMNS_WITH_COMMANDS = 8
MAX_COMMAND = 12
"""The most characters of a command in a box."""

Sides = tuple[tuple[int, ...], ...]
"""The servers on each side of a partition."""
CommitTest = Callable[[ServerView, int, Term], bool]
"""Returns whether a server's entry of some index and term is known to be committed."""


@dataclass(frozen=True, slots=True)
class FigureEntry:
    """The box of one log entry."""

    term: int
    command: str = ""
    is_committed: bool = False
    """Whether the entry is known to be committed. Its box is then filled, else outlined."""
    is_highlighted: bool = False
    """Whether the entry is a subject, which shades its column."""
    is_skipped: bool = False
    """Whether the state machine did not execute the command, as with a duplicate."""


@dataclass(frozen=True, slots=True)
class FigureSnapshot:
    """The bar across the entries that a snapshot has replaced."""

    indexes: range
    """The shown indexes that the bar covers."""
    name: str
    states: tuple[str, ...] = ()
    """Ways to state what it stores, the longest first. There are none if it is unknown."""


@dataclass(frozen=True, slots=True)
class FigureRow:
    """One server's log."""

    label: str
    entries: Mapping[int, FigureEntry]
    """The entries that are shown, by index."""
    remark: str = ""
    """A few words below the label, such as ``leader, term 8``."""
    is_down: bool = False
    is_highlighted: bool = False
    snapshot: FigureSnapshot | None = None
    has_earlier: bool = False
    """Whether entries on the left were omitted for lack of room."""
    has_later: bool = False
    server: int = 1
    """The server's number, by which the row keeps its position from page to page."""
    reply: FigureReply | None = None


@dataclass(frozen=True, slots=True)
class FigureLayout:
    """The positions of a figure's parts, at its natural size."""

    servers: tuple[int, ...]
    """The server of each row, from the top down."""
    labels_right: int
    edges: tuple[int, ...]
    """The left edge of each column, and then the right edge of the last."""
    replies_left: int
    width: int
    height: int
    has_commit_legend: bool = False
    """Whether the first line below the notes explains filled and outlined entries."""
    note_lines: int = 0
    """The lines that are kept for notes, directly below the rows."""


@dataclass(frozen=True, slots=True)
class LogsFigure:
    """Logs below a row of indexes."""

    indexes: range
    rows: tuple[FigureRow, ...]
    layout: FigureLayout | None = None
    """The layout that the figure shares with the others of a deck; None if it stands alone."""
    sides: Sides = ()
    """Empty unless the network is partitioned."""
    has_fixed_order: bool = False
    """Whether the rows keep the order of their source, even if that scatters a side."""
    snapshot_note: str = ""
    """What the highlighted snapshot holds besides the state."""
    session_note: str = ""
    """The latest serial number that the state machines have executed."""

    @property
    def notes(self) -> list[str]:
        return [note for note in (self.snapshot_note, self.session_note) if note]

    @property
    def has_commits(self) -> bool:
        """Whether any entry is marked as committed, which calls for the legend."""
        return any(entry.is_committed for row in self.rows for entry in row.entries.values())

    @property
    def highlighted_indexes(self) -> set[int]:
        """The indexes at which some log has a highlighted entry."""
        entries = (item for row in self.rows for item in row.entries.items())
        return {index for index, entry in entries if entry.is_highlighted}


def figure_of_problem(problem: LogsProblem) -> LogsFigure:
    """Return the logs with what the problem states about them, and nothing that follows from it."""
    table = problem.table
    first = table.first_index
    rows = []
    for position, server in enumerate(problem.shown):
        label = table.labels[position]
        entries = {
            index: FigureEntry(term, printable(table.command(position, index), MAX_COMMAND))
            for index, term in enumerate(table.logs[position], first)
        }
        remark = _stated_remark(problem, server, label)
        rows.append(FigureRow(label, entries, remark, server=server))
    return LogsFigure(range(first, first + max(map(len, table.logs))), tuple(rows))


def _stated_remark(problem: LogsProblem, server: int, label: str) -> str:
    words = _leader_words(label, problem.term) if server == problem.leader else []
    if server in problem.down:
        words.append("down")
    return ", ".join(words)


def _leader_words(label: str, term: int | None) -> list[str]:
    """Return what a leader's label does not say itself."""
    said = leadership(label)
    words = ["leader"] if said is None else []
    if term is not None and (said is None or said.term != term):
        words.append(f"term {term}")
    return words


def _is_within_commit_index(server: ServerView, index: int, term: Term) -> bool:
    return index <= server.last_commit_index


def figure_of_cluster(
    view: ClusterView,
    subject: Subject = NO_SUBJECT,
    example: Example = NO_EXAMPLE,
    *,
    commands: bool = False,
    replies: Replies | None = None,
    is_committed: CommitTest = _is_within_commit_index,
) -> LogsFigure:
    """Return a cluster's logs, with the highlights, labels and first index of a scene.

    Without ``commands``, a box holds only its term and the example's command, unless that would
    hide a configuration or a difference between two entries. Long logs are cut to their marked or
    latest entries.
    """
    return _ClusterFigure(
        view, subject, example, replies or {}, is_committed, commands=commands
    ).figure()


class _ClusterFigure:
    """Chooses what a figure shows of a cluster."""

    def __init__(
        self,
        view: ClusterView,
        subject: Subject,
        example: Example,
        replies: Replies,
        is_committed: CommitTest,
        *,
        commands: bool,
    ) -> None:
        self._view = view
        self._subject = subject
        self._example = example
        self._replies = replies
        self._is_committed = is_committed
        self._servers = [view.servers[server] for server in sorted(view.servers)]
        self._checks = [reply.check for reply in replies.values() if reply.check is not None]
        self._shows_commits = not _invents_commits(self._servers, example)
        self._indexes = self._shown_indexes(MAX_COLUMNS_WITH_COMMANDS if commands else MAX_COLUMNS)
        self._indexes_with_commands = {
            index for index in self._indexes if commands or _is_ambiguous(self._servers, index)
        }

    def figure(self) -> LogsFigure:
        """Return the figure."""
        return LogsFigure(
            self._indexes,
            tuple(map(self._row, self._servers)),
            sides=_sides(self._view),
            has_fixed_order=bool(self._example or self._subject.labels),
            snapshot_note=self._snapshot_note(),
            session_note=self._session_note(),
        )

    def _snapshot_note(self) -> str:
        """Return the metadata of the newest snapshot whose last included index is the subject."""
        snapshots = {server.id: snapshot_of(server, self._view) for server in self._servers}
        highlighted = {
            server: snapshot
            for server, snapshot in snapshots.items()
            if snapshot is not None and self._subject.has_entry(server, snapshot.last_index)
        }
        if not highlighted:
            return ""
        newest = max(highlighted.values(), key=lambda snapshot: snapshot.last_index)
        holders = (server for server, snapshot in highlighted.items() if snapshot == newest)
        return f"snapshot on {self._names(holders)}: {' · '.join(metadata_texts(newest))}"

    def _session_note(self) -> str:
        """Return how far the state machines are in the session of the newest shown command."""
        indexes = sorted(self._indexes_with_commands)
        entries = (server.log.entry(index) for index in indexes for server in self._servers)
        session = newest_session(filter(None, entries))
        executed = [
            f"{progress_text(progress)} on {self._names(server.id for server in servers)}"
            for progress, servers in servers_by_progress(session, self._view).items()
        ]
        return f"{session_name(session)}: executed {' · '.join(executed)}" if executed else ""

    def _names(self, servers: Iterable[ServerId]) -> str:
        return ", ".join(map(self._label, servers))

    def _label(self, server: ServerId) -> str:
        return dict(self._subject.labels).get(server, self._example.name(server))

    def _snapshot(self, server: ServerView) -> FigureSnapshot | None:
        covered = range(self._indexes.start, min(server.log.first_index, self._indexes.stop))
        if not covered:
            return None
        name, _ = snapshot_names(server.log.last_included_index)
        snapshot = snapshot_of(server, self._view)
        states = state_wordings(snapshot.state) if snapshot else []
        return FigureSnapshot(covered, name, tuple(states))

    def _shown_indexes(self, columns: int) -> range:
        ends: list[int] = [server.log.last_index for server in self._servers]
        ends += (check.next_index for check in self._checks)
        whole = range(self._example.first_index, max(ends, default=0) + 1)
        marked = {index for _, index in self._subject.entries}
        marked |= {max(check.prev_log_index, whole.start) for check in self._checks}
        return _window(whole, marked, columns)

    def _row(self, server: ServerView) -> FigureRow:
        indexes = self._indexes
        first_index = self._example.first_index
        label = self._label(server.id)
        entries = {}
        for index in indexes:
            entry = server.log.entry(index)
            if entry is not None:
                entries[index] = self._entry(server, index, entry)
        return FigureRow(
            label,
            entries,
            remark=_live_remark(server, label, shows_role=self._shows_role(server)),
            is_down=not server.process.alive,
            is_highlighted=server.id in self._subject.servers,
            snapshot=self._snapshot(server),
            has_earlier=first_index < indexes.start and first_index <= server.log.last_index,
            has_later=bool(indexes) and server.log.last_index >= indexes.stop,
            server=server.id,
            reply=self._replies.get(server.id),
        )

    def _shows_role(self, server: ServerView) -> bool:
        """Return whether a server's role belongs to the example rather than to its set-up."""
        return server.term >= min(self._example.term, self._view.term)

    def _entry(self, server: ServerView, index: int, entry: Entry) -> FigureEntry:
        return FigureEntry(
            entry.term,
            self._command(server, index, entry),
            is_committed=self._shows_commits and self._is_committed(server, index, entry.term),
            is_highlighted=self._is_highlighted(server, index),
            is_skipped=index in server.machine.state.skipped,
        )

    def _is_highlighted(self, server: ServerView, index: int) -> bool:
        """Return whether an entry is the subject: by default, the leader's in the only check."""
        if self._subject.entries:
            return self._subject.has_entry(server.id, index)
        is_checked = {check.prev_log_index for check in self._checks} == {index}
        return is_checked and server.id == self._view.leader

    def _command(self, server: ServerView, index: int, entry: Entry) -> str:
        if entry.kind is EntryKind.CONFIGURATION:
            return _configuration_name(server.log, index, entry)
        if typed := self._example.command(server.id, index, entry.term):
            return printable(typed, MAX_COMMAND)
        if index in self._indexes_with_commands:
            serials = [serial_text(command.sequence) for command in session_commands_of(entry)]
            return printable(" ".join([*serials[:MAX_COMMAND], command_text(entry)]), MAX_COMMAND)
        return ""


def _sides(view: ClusterView) -> Sides:
    """Return the sides of a cluster's partition, or nothing if all its servers are connected."""
    cut = {ends for ends, link in view.links.items() if link.blocked}
    sides, _ = partition_of(cut, tuple(view.servers))
    return tuple(sides) if len(sides) > 1 else ()


def _invents_commits(servers: Sequence[ServerView], example: Example) -> bool:
    """Return whether every commitIndex is left over from an earlier leader of the set-up."""
    has_moved_on = any(server.term > example.term for server in servers)
    is_led = any(server.role is Role.LEADER and server.term == example.term for server in servers)
    return bool(example) and not has_moved_on and not is_led


def _window(whole: range, marked: Collection[int], columns: int) -> range:
    """Return the latest indexes that include the first marked one and its predecessor."""
    predecessors = (index - 1 for index in marked if index in whole)
    start = max(whole.start, min([whole.stop - columns, *predecessors]))
    return range(start, whole.stop)[:columns]


def _is_ambiguous(servers: Sequence[ServerView], index: int) -> bool:
    """Return whether different entries at an index have the same term, against Log Matching."""
    entries = {entry for server in servers if (entry := server.log.entry(index)) is not None}
    return len(entries) > len({entry.term for entry in entries})


def _configuration_name(log: LogView, index: int, entry: Entry) -> str:
    """Return the paper's name for either step of joint consensus (§6), or else ``config``."""
    if _is_joint(entry):
        return "C old,new"
    for earlier in map(log.known_entry, reversed(range(log.known_from, index))):
        if earlier is not None and earlier.kind is EntryKind.CONFIGURATION:
            return "C new" if _is_joint(earlier) else "config"
    return "config"


def _is_joint(entry: Entry) -> bool:
    try:
        return Configuration.decode(entry.data).is_joint
    except ConfigurationError:
        return False


def _live_remark(server: ServerView, label: str, *, shows_role: bool) -> str:
    if not server.process.alive:
        return "down"
    words = []
    if shows_role and server.role is Role.LEADER:
        words = _leader_words(label, server.term)
    elif shows_role and server.role is Role.CANDIDATE:
        words = ["candidate", f"term {server.term}"]
    if server.process.paused:
        words.append("paused")
    return ", ".join(words)
