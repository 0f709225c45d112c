"""Labels the configurations in the logs: as §6 names them, or by their effect on one server."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from functools import cached_property

from raft.core.membership import Configuration
from raft.core.messages import Entry, EntryKind
from raftviz.model.server.log import LogView
from raftviz.model.snapshots import Members
from raftviz.model.tally import C_NEW, C_OLD_NEW
from raftviz.model.view import ClusterView
from raftviz.picture.content.entries import configuration_in, entry_text, ranges

_LEARNER = "learner"
"""The word for a new learner. ``add S4`` would read as a change of the majority."""

IndexedEntry = tuple[int, Entry]


class EntryLabels:
    """The labels of the configurations in a view's logs. Each depends on the one before it."""

    def __init__(self, view: ClusterView, subject: Collection[int] = ()) -> None:
        """``subject`` has the indexes that a text is about."""
        self._view = view
        self._subject = subject

    def of(self, index: int, entry: Entry) -> str:
        """Return the label of a configuration that some log holds, or any other entry's text.

        An entry that only added a learner has none if the picture is about a later entry, unless
        it is the subject itself. Figure 11 leaves out that phase too.
        """
        if entry.kind is not EntryKind.CONFIGURATION:
            return entry_text(entry)
        label = self._labels.get((index, entry)) or entry_text(entry)
        is_preparation = label.startswith(_LEARNER) and index < self._last_prominent
        return "" if is_preparation and index not in self._subject else label

    def of_deleted(self, log: LogView, deleted: dict[int, Entry]) -> dict[Entry, str]:
        """Return the labels of the configurations among the entries that a log has lost."""
        first_deleted = min(deleted, default=0)
        kept = zip(range(log.known_from, first_deleted), log.known, strict=False)
        labelled = self._labelled(log, [*kept, *sorted(deleted.items())])
        return {entry: label for (index, entry), label in labelled if index in deleted}

    @cached_property
    def _last_prominent(self) -> int:
        """The highest index of the subject, a C_old,new or a C_new; 0 if there is none."""
        named = (at for (at, _), label in self._labels.items() if label in (C_OLD_NEW, C_NEW))
        return max([*named, *self._subject], default=0)

    @cached_property
    def _labels(self) -> dict[IndexedEntry, str]:
        labels: dict[IndexedEntry, str] = {}
        for server in self._view.servers.values():
            log = server.log
            labels.update(self._labelled(log, enumerate(log.known, log.known_from)))
        return labels

    def _labelled(
        self, log: LogView, entries: Iterable[IndexedEntry]
    ) -> Iterator[tuple[IndexedEntry, str]]:
        """Yield each configuration whose predecessor is known, from a log's first known entry."""
        old = self._initial() if log.known_from == 1 else None
        for index, entry in entries:
            if entry.kind is not EntryKind.CONFIGURATION:
                continue
            new = configuration_in(entry)
            if old is not None and new is not None:
                yield (index, entry), _label(old, new) or entry_text(entry)
            old = new

    def _initial(self) -> Members | None:
        """Return the founders' configuration, which a server that joins later does not know."""
        initial = (server.initial_configuration for server in self._view.servers.values())
        return next((each for each in initial if each is not None and each.voters), None)


def _label(old: Members, new: Configuration) -> str:
    """Return a name from §6, or else the entry's one effect; nothing if it has neither."""
    if new.outgoing:
        return C_OLD_NEW
    changed_voters = set(old.voters) ^ set(new.voters)
    if old.outgoing or len(changed_voters) > 1:
        return C_NEW
    effects = _effects(old, new)
    return effects[0] if len(effects) == 1 else ""


def _effects(old: Members, new: Configuration) -> list[str]:
    """Return what a configuration changes, such as ``remove S4``."""
    before = {*old.voters, *old.learners}
    after = {*new.voters, *new.learners}
    changes = {
        "add": set(new.voters) - before,
        _LEARNER: set(new.learners) - before,
        "remove": before - after,
        "promote": set(old.learners).intersection(new.voters),
        "demote": set(old.voters).intersection(new.learners),
    }
    return [
        f"{verb} S{ranges(sorted(servers), shortest=2).replace(' ', ',')}"
        for verb, servers in changes.items()
        if servers
    ]
