"""Labels the configurations in the logs: as §6 names them, or by their effect on one server."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from raft.core.membership import Configuration
from raft.core.messages import Entry, EntryKind, ServerId
from raftviz.model.server.log import LogView
from raftviz.model.snapshots import Members
from raftviz.model.tally import C_NEW
from raftviz.model.view import ClusterView
from raftviz.picture.content.entries import configuration_in, entry_text, ranges

_LEARNER = "learner"
"""The word for a new learner. ``add S4`` would read as a change of the majority."""


class EntryLabels:
    """The labels of the configurations in a view's logs. Each depends on the one before it.

    Logs may be long, so only the entries next to the wanted one are read.
    """

    def __init__(self, view: ClusterView, subject: Collection[int] = ()) -> None:
        """``subject`` has the indexes that a text is about."""
        self._view = view
        self._subject = subject
        self._logs = [server.log for server in view.servers.values()]
        self._labels: dict[tuple[int, Entry], str] = {}

    def of(self, index: int, entry: Entry) -> str:
        """Return the label of a configuration that some log holds, or any other entry's text.

        An entry that only added a learner has none if the picture is about a later entry, unless
        it is the subject itself. Figure 11 leaves out that phase too.
        """
        if entry.kind is not EntryKind.CONFIGURATION:
            return entry_text(entry)
        if (index, entry) not in self._labels:
            old = self._predecessor(index, entry)
            gives_way = _only_adds_learners(old, entry) and self._gives_way(index)
            self._labels[index, entry] = "" if gives_way else _label(old, entry)
        return self._labels[index, entry]

    def of_deleted(self, log: LogView, deleted: dict[int, Entry]) -> dict[Entry, str]:
        """Return the labels of the configurations among the entries that a log has lost."""
        lost = [entry for _, entry in sorted(deleted.items()) if configuration_in(entry)]
        if not lost:
            return {}
        predecessors = self._before(min(deleted), log), *map(configuration_in, lost[:-1])
        return {entry: _label(old, entry) for old, entry in zip(predecessors, lost, strict=True)}

    def _predecessor(self, index: int, entry: Entry) -> Members | None:
        """Return the configuration before an entry, by the log that remembers the most."""
        holders = (log for log in self._logs if log.known_entry(index) == entry)
        log = min(holders, key=lambda log: log.known_from, default=None)
        return None if log is None else self._before(index, log)

    def _before(self, index: int, log: LogView) -> Members | None:
        """Return the configuration that was in effect just before ``index``, if it is known."""
        for entry in reversed(log.known[: max(index - log.known_from, 0)]):
            if entry.kind is EntryKind.CONFIGURATION:
                return configuration_in(entry)
        return self._view.initial_configuration if log.known_from == 1 else None

    def _gives_way(self, index: int) -> bool:
        """Return whether the subject, a C_old,new or a C_new comes after another entry."""
        if index in self._subject:
            return False
        if index < max(self._subject, default=0):
            return True
        later = {each for log in self._logs for each in _configurations_after(index, log)}
        return any(_is_phase(self._predecessor(at, entry), entry) for at, entry in later)


def _configurations_after(index: int, log: LogView) -> Iterator[tuple[int, Entry]]:
    """Yield the index and the entry of each later configuration that is known."""
    first = max(index + 1, log.known_from)
    for later, entry in enumerate(log.known[first - log.known_from :], first):
        if entry.kind is EntryKind.CONFIGURATION:
            yield later, entry


def _label(old: Members | None, entry: Entry) -> str:
    """Return a name from §6, or else the entry's one effect, or else its plain text."""
    new = configuration_in(entry)
    if old is None or new is None or new.outgoing:
        return entry_text(entry)
    if _is_phase(old, entry):
        return C_NEW
    effects = _effects(old, new)
    if len(effects) != 1:
        return entry_text(entry)
    ((effect, servers),) = effects.items()
    return f"{effect} S{ranges(sorted(servers), shortest=2).replace(' ', ',')}"


def _is_phase(old: Members | None, entry: Entry) -> bool:
    """Return whether an entry is a C_old,new or a C_new."""
    new = configuration_in(entry)
    if new is None or old is None:
        return new is not None and new.is_joint
    changed_voters = set(old.voters) ^ set(new.voters)
    return new.is_joint or bool(old.outgoing) or len(changed_voters) > 1


def _only_adds_learners(old: Members | None, entry: Entry) -> bool:
    new = configuration_in(entry)
    if old is None or new is None or _is_phase(old, entry):
        return False
    return _effects(old, new).keys() == {_LEARNER}


def _effects(old: Members, new: Configuration) -> dict[str, set[ServerId]]:
    """Return what a configuration does, such as ``remove``, and to which servers."""
    before = {*old.voters, *old.learners}
    after = {*new.voters, *new.learners}
    changes = {
        "add": set(new.voters) - before,
        _LEARNER: set(new.learners) - before,
        "remove": before - after,
        "promote": set(old.learners).intersection(new.voters),
        "demote": set(old.voters).intersection(new.learners),
    }
    return {effect: servers for effect, servers in changes.items() if servers}
