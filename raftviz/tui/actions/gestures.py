"""Turns the user's pointing into commands: selections, cuts, partitions and the menus' items."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from raft.core.messages import ServerId
from raftviz.api.lab import Answer
from raftviz.menus.table import Item, OfCluster, OfLink, OfServer, Topic
from raftviz.model.groups import groups_of
from raftviz.model.screen_parts import ScreenPart
from raftviz.tui.actions.answers import Answers
from raftviz.tui.actions.command_queue import Then
from raftviz.viewer.keys import next_in_cycle
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.split import PendingSplit
from raftviz.viewer.user import PendingCut

_LEADING_TO_WHY = ("why", "palette", "menu", "read", "freeze")
"""The keys after which a server still counts as just selected."""


class Gestures:
    """``run`` starts a command, and calls its second argument on success. ``press`` is by name."""

    def __init__(
        self,
        state: ScreenState,
        answers: Answers,
        *,
        run: Callable[[str, Then], None],
        press: Callable[[str], None],
        open_menu: Callable[[Topic], None],
    ) -> None:
        self._state = state
        self._answers = answers
        self._run = run
        self._press = press
        self.open_menu = open_menu

    def run_all(self, commands: Sequence[str], then: Then = None) -> None:
        """Run commands one after another, until one fails. Call ``then`` if none does."""
        first, *rest = commands
        self._state.selection.chosen_at = None
        self._run(first, partial(self.run_all, rest, then) if rest else then)

    # --- Servers and links -------------------------------------------------------------------

    def point_at(self, server: ServerId) -> None:
        """Move a server across a preview's line, or complete a cut with it, or else select it."""
        state = self._state
        cut, state.selection.pending_cut = state.selection.pending_cut, None
        if state.selection.pending_split is not None:
            state.selection.pending_split = state.selection.pending_split.moved(server)
        elif cut is None:
            self.select(server if server in state.view.servers else None, f"select {server}")
        elif server == cut.server or server not in state.view.servers:
            self._answers.refuse(cut.command(server), "there is no such link")
        else:
            self.run_all([cut.command(server)])

    def click_server(self, server: ServerId) -> None:
        """Point at a server. A click that only selects it also opens its menu."""
        opens_menu = self._click_opens_menu
        self.point_at(server)
        if opens_menu:
            self.open_menu(OfServer(server))

    def click_link(self, server: ServerId, other: ServerId) -> None:
        if self._click_opens_menu and not self._state.is_read_only:
            self.open_menu(OfLink(server, other))

    @property
    def _click_opens_menu(self) -> bool:
        state = self._state
        is_busy = (
            state.selection.pending_cut or state.selection.pending_split or state.prompt.typing
        )
        return not is_busy and ScreenPart.KEYS not in state.lesson.hidden

    def select(self, server: ServerId | None, text: str) -> None:
        """Select a server or, given None, report that the command ``text`` names none."""
        if server is None:
            self._answers.refuse(text, "there is no such server now")
        else:
            self._state.select(server)

    def select_next(self) -> None:
        """Select the next server. Only a click on the footer's ``1-9`` leads here."""
        if servers := list(self._state.view.servers):
            self.point_at(next_in_cycle(self._state.selected, servers))

    def follow_leader(self) -> None:
        """Make the selection follow the leader again. In homework, select the present leader."""
        state = self._state
        state.selection.chosen = state.view.leader if state.lesson.leaves_targets_open else None

    # --- Cuts and partitions -----------------------------------------------------------------

    def begin_cut(self, *, both_ways: bool) -> None:
        """Begin to cut a link of the selected server. The next server picked is its other end."""
        if self._state.selected is not None:
            self._state.selection.pending_cut = PendingCut(self._state.selected, both_ways)

    def begin_split(self) -> None:
        """Preview the present partition, or else one with the leader in the minority.

        In homework, all servers begin on one side.
        """
        state = self._state
        groups = groups_of(state.view)
        if state.is_read_only:
            state.prompt.notice = (
                state.refusal or "only a running cluster can be partitioned, not its past"
            )
        elif len(state.view.servers) < 2:
            state.prompt.notice = "a partition needs at least two servers"
        elif len(groups) > 1:
            state.selection.pending_split = PendingSplit(groups)
        elif state.lesson.leaves_targets_open:
            state.selection.pending_split = PendingSplit((tuple(state.view.servers), ()))
        else:
            state.selection.pending_split = PendingSplit.around_leader(state.view)

    def settle(self, key: str) -> bool:
        """Let a key end a pending cut or split. Return whether that was all of its meaning."""
        state = self._state
        if key not in _LEADING_TO_WHY:
            state.selection.chosen_at = None
        cut, split = state.selection.pending_cut, state.selection.pending_split
        if split is not None and key == "partition":
            return True
        state.selection.pending_cut = state.selection.pending_split = None
        if split is not None and key == "read":
            state.selection.applied_split = split
            self.run_all([split.command])
            return True
        return key == "leave" and (cut is not None or split is not None)

    # --- Menus -------------------------------------------------------------------------------

    def open_selected_menu(self) -> None:
        selected = self._state.selected
        self.open_menu(OfCluster.ALL if selected is None else OfServer(selected))

    def choose(self, item: Item) -> None:
        """Do what an item of a menu stands for."""
        if item.opens is not None:
            self.open_menu(item.opens)
        elif len(item.commands) > 1:  # a fault's remedies; the last one's answer would mislead
            answer = Answer(True, f"{item.outcome}: {item.label}")
            confirm = partial(self._answers.report, ", ".join(item.commands), answer)
            self.run_all(item.commands, confirm)
        elif item.commands:
            self.run_all(item.commands)
        elif item.key is not None:
            self._press(item.key)
