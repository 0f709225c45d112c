"""Puts the parts of a cluster's figure together."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property

from raft.core.messages import EntryKind, RequestVoteReply
from raftviz.model.screen_parts import FigureMark, LogMark, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.picture.content.faces import Face, faces_of, in_example, without
from raftviz.picture.content.majorities import shown_majorities
from raftviz.picture.describer import footnotes
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.links import faulty_links, partition_in
from raftviz.picture.describer.logs import DescribedLogs
from raftviz.picture.describer.majorities import tally_of_majorities
from raftviz.picture.describer.messages import arrow_of, has_telling_flights, telling_flights
from raftviz.picture.describer.notes import server_notes
from raftviz.picture.describer.repairs import repairs_in
from raftviz.picture.describer.requests import requests_in
from raftviz.picture.describer.servers import activity_notes, card_of, overwrite_notes
from raftviz.picture.describer.votes import count_of_votes, votes_in
from raftviz.picture.describer.window import is_settled
from raftviz.picture.figure.diagram import Diagram, DiagramNote, DiagramServer, NoteTone
from raftviz.viewer.panel_names import LOGS

_MARKS_OF_LOGS: tuple[LogMark | FigureMark, ...] = (
    FigureMark.LOGS,
    FigureMark.COPIES,
    FigureMark.COVERED,
    FigureMark.SESSIONS,
    *set(LogMark) - {LogMark.VOTED_FOR},
)
"""The marks that need a row for each server."""


def diagram_of(focus: Focus) -> Diagram:
    """Return what the figure of a page shows."""
    return _Describer(focus).diagram()


class _Describer:
    """Finds the facts that several parts of a figure depend on, so that each is shown once."""

    def __init__(self, focus: Focus) -> None:
        self._focus = focus
        self._majorities = shown_majorities(focus.state)
        self._votes = votes_in(focus)
        self._repairs = {} if self._votes else repairs_in(focus)
        flights = telling_flights(focus, shows_votes=bool(self._votes))
        self._flights = [
            each for each in flights if self._repairs.keys().isdisjoint((each.src, each.dst))
        ]
        self._logs = DescribedLogs(focus, self._flights, self._repairs)

    def diagram(self) -> Diagram:
        focus = self._focus
        lesson = focus.state.lesson
        faces = faces_of(focus.view, focus.subject.servers)
        faces = [in_example(without(face, lesson.hidden), lesson.example) for face in faces]
        messages = [
            arrow_of(flight, focus, has_logs=self._is_about_logs) for flight in self._flights
        ]
        links = faulty_links(focus, has_messages=bool(messages))
        has_tally = self._majorities is not None
        return Diagram(
            servers={face.id: self._server(face) for face in sorted(faces, key=lambda f: f.id)},
            indexes=self._logs.indexes if focus.may_show(ScreenPart.LOGS) else range(0),
            is_about_logs=self._is_about_logs,
            sides=partition_in(focus, has_tally=has_tally, has_votes=bool(self._votes)),
            arrows=(*messages, *links.arrows),
            omitted_messages=self._omitted_messages(),
            requests=requests_in(focus),
            tally=self._majorities and tally_of_majorities(self._majorities, focus),
            footnotes=(
                *links.footnotes,
                *self._footnotes(),
                *footnotes.notes_on_broken_rules(focus),
                *footnotes.notes_on_cluster(focus),
            ),
            has_legend=focus.reproduces_figure,
            has_fixed_order=lesson.is_figure,
            has_bare_terms=focus.reproduces_figure,
        )

    def _omitted_messages(self) -> int:
        """Return how many messages have no arrow. A figure that is not about any omits none."""
        focus = self._focus
        if self._flights or has_telling_flights(focus, shows_votes=bool(self._votes)):
            return len(focus.view.flights) - len(self._flights)
        return 0

    @cached_property
    def _is_about_logs(self) -> bool:
        """Whether the page names the logs, or they are compacted or differ in commands."""
        focus = self._focus
        if not focus.may_show(ScreenPart.LOGS):
            return False
        is_named = focus.state.lesson.main_picture == LOGS or focus.has_mark(*_MARKS_OF_LOGS)
        has_snapshot = any(server.log.snapshot for server in focus.view.servers.values())
        if is_named or has_snapshot or focus.subject.entries or self._majorities:
            return True
        return any(
            entry.kind is not EntryKind.NOOP and not is_settled(index, focus)
            for index in self._logs.indexes
            for server in focus.view.servers.values()
            if (entry := server.log.entry(index)) is not None
        )

    def _server(self, face: Face) -> DiagramServer:
        focus = self._focus
        server = focus.view.servers[face.id]
        has_log = focus.may_show(ScreenPart.LOGS) and not server.is_guessed
        faults = server_notes(face.faults, NoteTone.BAD)
        return replace(
            card_of(face, focus),
            log=self._logs.log_of(server) if has_log else None,
            notes=(*faults, *self._notes(face), *overwrite_notes(server, focus)),
        )

    def _notes(self, face: Face) -> Iterator[DiagramNote]:
        """Yield a server's part in an election or a repair, unless an arrow or a tally shows it."""
        focus = self._focus
        has_tally = self._majorities is not None and self._majorities.server.id == face.id
        if not has_tally and (count := count_of_votes(face, focus, self._votes)):
            yield count
        replies = (each for each in self._flights if isinstance(each.message, RequestVoteReply))
        is_replying = any(reply.src == face.id for reply in replies)
        vote = None if is_replying else self._votes.get(face.id)
        if vote is not None:
            yield vote
        is_said = vote is not None or bool(face.tally and self._votes)
        yield from activity_notes(face, focus, with_votes=not is_said)
        if focus.may_show(ScreenPart.LOGS):
            yield from self._notes_on_log(focus.view.servers[face.id])
        if repair := self._repairs.get(face.id):
            yield repair.note

    def _notes_on_log(self, server: ServerView) -> Iterator[DiagramNote]:
        """Yield what the boxes of a log cannot show."""
        focus = self._focus
        if server.is_guessed and self._is_about_logs:
            yield DiagramNote("log not reported", NoteTone.DIM)
        elif server.log.is_guessed and self._is_about_logs:
            yield DiagramNote("log is a guess", NoteTone.DIM)
        is_behind = 0 < server.log.last_index < self._logs.indexes.start
        if is_behind and not focus.reproduces_figure:
            yield DiagramNote(f"log ends at {server.log.last_index}")

    def _footnotes(self) -> Iterator[DiagramNote]:
        focus = self._focus
        if self._majorities is not None:
            yield from map(DiagramNote, self._majorities.exclusions[:1])
        else:
            yield from footnotes.notes_on_voters(focus)
        if not self._is_about_logs:
            return
        if self._majorities is None:
            yield from footnotes.notes_on_copies(focus)
        indexes = self._logs.indexes
        yield from footnotes.notes_on_disks(focus, indexes)
        yield from footnotes.notes_on_skips(focus, indexes)
        on_snapshot = list(footnotes.notes_on_snapshot(focus))  # it lists its sessions
        yield from on_snapshot or footnotes.notes_on_session(focus, indexes)
