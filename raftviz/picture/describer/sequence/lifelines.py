"""Follows the servers through a page's events: how their cards change, and what they do."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from raft.core import events as core
from raft.core.messages import ServerId
from raftviz.explain.receipts import SnapshotFate, receipt_of
from raftviz.model import events as ev
from raftviz.model.quorum import cluster_configuration
from raftviz.model.removal import is_member
from raftviz.model.screen_parts import LogMark, ScreenPart
from raftviz.model.text.snapshots import snapshot_names
from raftviz.model.view import ClusterView
from raftviz.picture.content.faces import CardStatus, faces_of, in_example, without
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.sequence.happenings import LaneAct, Point
from raftviz.picture.describer.servers import bare_card_of
from raftviz.picture.figure.diagram import DiagramNote, DiagramServer, NoteTone, ServerLook
from raftviz.picture.figure.sequence import Lane
from raftviz.viewer.copies import copy_of

_AFTER_A_TURN = ev.MessageSent, ev.MessageDelivered, ev.AttemptChanged, ev.CommandBegun
"""A card is read before these events, so that a new term and a new role are one change."""
_IGNORED = SnapshotFate.ALREADY_COMMITTED, SnapshotFate.STALE_TERM


class Lifelines:
    """Folds ``events`` into a copy of the cluster just ``before`` them."""

    def __init__(self, focus: Focus, before: ClusterView, events: Sequence[ev.Event]) -> None:
        self._focus = focus
        self._view = view = copy_of(before)
        self.acts: list[LaneAct] = []
        self.changes: list[tuple[Point, DiagramServer]] = []
        """Each new card, even one that differs only in its term, which is no act."""
        self._read_cards()
        has_changed = False
        for event in events:
            ends_turn = isinstance(event.what, _AFTER_A_TURN)
            if has_changed and (ends_turn or event.virtual_time > view.time):
                self._read_cards()
                has_changed = False
            if isinstance(event.what, ev.LabStarted):
                self.changes.clear()
            if note := self._note_on(event):
                lane, label = note
                self.acts.append(LaneAct(Point(lane, event.sequence, event.virtual_time), label))
            view.apply(event)
            has_changed = has_changed or not ends_turn
        self._read_cards()

    def card_at(self, lane: Lane, event: int) -> DiagramServer:
        """Return a server's card just after an event. Until it has joined, it has only a name."""
        earlier = [card for at, card in self.changes if at.lane == lane and at.event <= event]
        return earlier[-1] if earlier else DiagramServer(self._focus.name(ServerId(lane)))

    def _read_cards(self) -> None:
        """Record the cards that have changed. The first ones hold from the beginning."""
        view, lesson = self._view, self._focus.state.lesson
        event = view.sequence if self.changes else 0
        for face in faces_of(view, self._focus.subject.servers):
            if face.status is CardStatus.STARTING or self._has_yet_to_join(face.id):
                continue
            shown = in_example(without(face, lesson.hidden), lesson.example)
            card = bare_card_of(shown, self._focus)
            old = self.card_at(face.id, view.sequence)
            if card == old:
                continue
            point = Point(face.id, event, view.time)
            self.changes.append((point, card))
            is_campaign = card.look is ServerLook.CANDIDATE
            are_both_named = old.configuration and card.configuration
            is_reconfigured = are_both_named and card.configuration != old.configuration
            if old.look is ServerLook.DOWN and card.look is not ServerLook.DOWN:
                self.acts.append(LaneAct(point, replace(card, role="restarted")))
            elif is_campaign or is_reconfigured or card.role != old.role:
                self.acts.append(LaneAct(point, card))

    def _has_yet_to_join(self, server: ServerId) -> bool:
        """Return whether a new server runs, but is in no configuration yet."""
        has_card = any(point.lane == server for point, _ in self.changes)
        if has_card or self._view.servers[server].configuration.voters:
            return False
        return not is_member(server, cluster_configuration(self._view))

    def _note_on(self, event: ev.Event) -> tuple[Lane, DiagramNote] | None:
        """Return a server and what it does in an event, if the diagram notes that."""
        focus, server = self._focus, self._view.servers.get(event.source)
        if not focus.may_show(ScreenPart.LOGS, ScreenPart.COMMIT):
            return None
        receipt = receipt_of(event, self._view)
        if receipt and receipt.fate in _IGNORED:
            return receipt.server, DiagramNote("ignores the snapshot", NoteTone.WARNING)
        leads = server is not None and server.role is core.Role.LEADER
        match event.what:
            case core.CommitAdvanced(index) if leads or focus.has_mark(LogMark.COMMIT_INDEX):
                text = f"commits {index}"
            case core.EntriesTruncated(index):
                text = f"deletes its entries from {index}"
            case core.SnapshotInstalled(index):
                text = f"installs {snapshot_names(index)[0]}"
            case _:
                return None
        return event.source, DiagramNote(text)
