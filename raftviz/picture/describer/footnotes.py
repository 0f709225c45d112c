"""The notes below a figure, on what belongs to no single server."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from raftviz.model.groups import groups_of
from raftviz.model.screen_parts import FigureMark, PictureOption, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.sessions import newest_session, servers_by_progress
from raftviz.model.snapshots import snapshot_of
from raftviz.model.text.snapshots import metadata_texts, progress_text, session_name, snapshot_names
from raftviz.picture.content.entries import SKIPPED
from raftviz.picture.content.faces import follows_figure_2
from raftviz.picture.content.header import HeaderFacts, wording_of
from raftviz.picture.content.machines import owners_of, shows_machines
from raftviz.picture.content.membership import voter_change
from raftviz.picture.content.remarks import CommitStatus, remark_on
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.logs import UNSYNCED, shows_covered_entries
from raftviz.picture.figure.diagram import DiagramNote, NoteTone
from raftviz.viewer.concealment import PUBLIC

MAX_FACT = 60
"""The most characters of one of the header's facts."""
MAX_NAMED_VOTERS = 9
MAX_NAMED_RULES = 3


def notes_on_cluster(focus: Focus) -> Iterator[DiagramNote]:
    """Yield the load and, unless a lesson says it, a violation."""
    view = focus.view
    header = HeaderFacts(focus.state)
    facts = header.by_name()
    if view.load:
        is_measured = view.measured is not None and view.measured.seconds
        forms = facts["load"] if is_measured else facts["load"][:1]  # the other is its command
        yield DiagramNote(wording_of(forms, MAX_FACT), NoteTone.DIM)
    if PictureOption.VIOLATION_NOTES in focus.state.lesson.options:
        for name in header.violated_properties()[:1]:
            if name in PUBLIC or not view.broken:  # another only renames the broken rule
                yield DiagramNote(f"{name} violated", NoteTone.NO)


def notes_on_broken_rules(focus: Focus) -> Iterator[DiagramNote]:
    """Yield how servers depart from Raft on purpose. A lesson's text says that, or asks it."""
    if PictureOption.VIOLATION_NOTES not in focus.state.lesson.options:
        return
    breakers = [server for server in focus.view.servers.values() if not follows_figure_2(server)]
    rules = dict.fromkeys(rule for server in breakers for rule in server.host.broken)
    if len(rules) > MAX_NAMED_RULES:
        yield DiagramNote(f"{len(rules)} rules of Raft are broken on purpose", NoteTone.BAD)
        return
    for rule in rules:
        servers = [server for server in breakers if rule in server.host.broken]
        yield DiagramNote(f"{_each_of(servers, focus)} {_deed_of(rule)}", NoteTone.BAD)


def _each_of(servers: Sequence[ServerView], focus: Focus) -> str:
    """Name servers as the subject of a verb in the singular."""
    if len(servers) == 1:
        return focus.name(servers[0].id)
    if len(servers) == len(focus.view.servers):
        return "every server"
    return f"each of {owners_of(focus.state, servers)}"


def _deed_of(rule: str) -> str:
    from raft.testing.mutants.catalogue import catalogue  # slow to import

    mutant = catalogue().get(rule)  # a recording may name one of another release
    return f"{mutant.deed} ({mutant.section})" if mutant else f"breaks the rule {rule}"


def notes_on_voters(focus: Focus) -> Iterator[DiagramNote]:
    """Yield who is in each configuration of a change."""
    change = voter_change(focus.view)
    if change is None or not focus.has_mark(FigureMark.CONFIGURATIONS):
        return
    lists = []
    for name, voters in change.voters_by_name.items():
        is_short = len(voters) <= MAX_NAMED_VOTERS
        members = " ".join(map(focus.name, voters)) if is_short else f"{len(voters)} servers"
        lists.append(f"{name}: {members}")
    yield DiagramNote(" · ".join(lists))


def notes_on_copies(focus: Focus) -> Iterator[DiagramNote]:
    """Yield how many servers store the subject's entry, or else one that is not committed."""
    view = focus.view
    may_show = focus.may_show(ScreenPart.REMARKS, ScreenPart.COMMIT)
    if not (may_show and focus.has_mark(FigureMark.COPIES)) or view.load:
        return
    sides = ([view.servers[server] for server in group] for group in sorted(groups_of(view)))
    remarks = (remark_on(focus.state.shown, side, focus.subject) for side in sides)
    for remark in dict.fromkeys(filter(None, remarks)):
        is_committed = remark.status is CommitStatus.COMMITTED
        if focus.subject.entries or not is_committed:
            term = f" (t{remark.term})" if focus.may_show(ScreenPart.TERMS) else ""
            text = f"index {remark.log_index}{term} {remark.wordings[0]}"
            yield DiagramNote(text, NoteTone.GOOD if is_committed else NoteTone.BAD)


def notes_on_snapshot(focus: Focus) -> Iterator[DiagramNote]:
    """Yield the metadata of the newest snapshot whose last included index is the subject."""
    if not focus.may_show(ScreenPart.REMARKS, ScreenPart.STATE, ScreenPart.TERMS):
        return
    named = [
        server
        for server in focus.view.servers.values()
        if server.log.snapshot
        and focus.subject.has_entry(server.id, server.log.last_included_index)
    ]
    if not named:
        return
    newest = max(named, key=lambda server: server.log.last_included_index)
    snapshot = snapshot_of(newest, focus.view)
    assert snapshot is not None
    if not focus.has_mark(FigureMark.SESSIONS):
        snapshot = snapshot._replace(sessions=None)
    holders = [server for server in named if server.log.snapshot == newest.log.snapshot]
    metadata = " · ".join(metadata_texts(snapshot))
    yield DiagramNote(f"snapshot on {owners_of(focus.state, holders)}: {metadata}")


def notes_on_disks(focus: Focus, indexes: range) -> Iterator[DiagramNote]:
    """Yield what a disk holds beyond its row, and what the sign of an unsynced entry means."""
    servers = focus.view.servers.values()
    for server in servers:
        if shows_covered_entries(server, focus):
            snapshot, _ = snapshot_names(server.log.last_included_index)
            yield DiagramNote(f"{focus.name(server.id)} also has {snapshot} on its disk")
    if any(index in server.unsynced for server in servers for index in indexes):
        yield DiagramNote(f"{UNSYNCED} not yet on disk", NoteTone.DIM)


def notes_on_skips(focus: Focus, indexes: range) -> Iterator[DiagramNote]:
    """Yield the entries that the state machines did not execute, which are struck out."""
    servers = focus.view.servers.values()
    skipped = [
        str(index)
        for index in indexes
        if any(index in each.machine.state.skipped and each.log.has(index) for each in servers)
    ]
    if skipped and shows_machines(focus.state):
        yield DiagramNote(f"{SKIPPED}: index {', '.join(skipped)}", NoteTone.BAD)


def notes_on_session(focus: Focus, indexes: range) -> Iterator[DiagramNote]:
    """Yield how far the state machines are in the session of the newest shown command (§8)."""
    if not (focus.has_mark(FigureMark.SESSIONS) and shows_machines(focus.state)):
        return
    logs = [server.log for server in focus.view.servers.values()]
    session = newest_session(filter(None, (log.entry(index) for index in indexes for log in logs)))
    executed = [
        f"{progress_text(progress)} on {owners_of(focus.state, holders)}"
        for progress, holders in servers_by_progress(session, focus.view).items()
    ]
    if executed:
        yield DiagramNote(f"{session_name(session)}: executed {' · '.join(executed)}")
