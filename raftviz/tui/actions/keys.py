"""Routes a key to a gesture, the lesson, the story, a command or the screen."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from raftviz.menus.table import OfMove
from raftviz.tui.actions.commands import REVISITED
from raftviz.tui.actions.context import ActionContext
from raftviz.tui.actions.lessons import LessonOpener
from raftviz.tui.actions.screen_keys import ScreenKeys
from raftviz.tui.actions.story import STEP_KEYS, StoryActions
from raftviz.viewer.keys import (
    KEYS_BY_NAME,
    LESSON_KEYS,
    SLIDE_KEYS,
    STORY_KEYS,
    asks_for_target,
    kills_leader,
    slide_keys,
)

_ARROWS_OF_REMOTE = {"older": "back", "up": "back", "newer": "next", "down": "next"}
_THROUGH_THE_PAST = (*STEP_KEYS, "before", "mark_before", "fork", "without")
"""The keys that would take a lesson's revisited text away from its picture."""
_LESSON_KEY_NAMES = {key.name for key in LESSON_KEYS}


class KeyRouter:
    """Decides what a key means in the screen's current state."""

    def __init__(
        self,
        context: ActionContext,
        *,
        story: StoryActions,
        lessons: LessonOpener,
        screen_keys: ScreenKeys,
        run: Callable[[str], None],
    ) -> None:
        self._state = context.panels.state
        self._panels = context.panels
        self._answers = context.answers
        self._gestures = context.gestures
        self._story = story
        self._lessons = lessons
        self._screen_keys = screen_keys
        self._run = run

    def strike(self, name: str) -> None:
        """Execute a key of the keyboard. Unlike a button, it may stand for next or back."""
        self.press(SLIDE_KEYS[name] if self._turns_slide(name) else name)

    def _turns_slide(self, name: str) -> bool:
        """Return whether a key moves a presentation, and nothing on the screen claims it."""
        state, panels = self._state, self._panels
        if name == "older" and state.lesson.is_at_end and panels.logs.can_scroll(1):
            return False
        if name == "read" and (state.selection.pending_split or panels.status.is_cut):
            return False
        return name in slide_keys(state) and (name == "freeze" or not panels.diagram.display)

    def press(self, name: str) -> None:
        """Execute the key with this name: run its command, or act on the screen."""
        key = KEYS_BY_NAME.get(name)
        if key is None or self._gestures.settle(name):
            return
        if name in STORY_KEYS:
            self._state.update_lesson()  # a command may have begun an experiment within this frame
        if name in _ARROWS_OF_REMOTE and self._moves_class(name):
            self.press(_ARROWS_OF_REMOTE[name])
        elif name in (*_THROUGH_THE_PAST, "replay") and self._lessons.is_away_from_scene:
            self._lessons.after_return(partial(self.press, name))
        elif name in _THROUGH_THE_PAST and self._state.revisited is not None:
            self._press_in_revisit(name)
        elif name in STEP_KEYS:
            self._story.step(key)
        elif name == "freeze" and self._state.has_just_reached_goal:
            self._story.keep_fresh_goal()
        elif asks_for_target(name, self._state):
            self._gestures.open_menu(OfMove(name))
        elif name == "kill" and kills_leader(self._state):
            self._accept_invitation()
        elif name == "next" and self._lessons.postpones_command:
            self._lessons.after_return(partial(self.press, name))
        elif name in STORY_KEYS and (start := self._state.lesson.experiment_start) is not None:
            self._press_in_experiment(name, start)
        elif name in _LESSON_KEY_NAMES and (name not in STORY_KEYS or self._follows_lesson):
            self._lessons.press(name)
        elif key.command is None:
            self._screen_keys.handlers()[name]()
        elif (text := key.command(self._state)) is not None:
            self._run(text)

    @property
    def _follows_lesson(self) -> bool:
        """Whether next and back belong to a lesson. In the past, they lead through its stops."""
        return self._panels.lesson is not None and not self._state.is_rewound

    def _press_in_experiment(self, name: str, start: int) -> None:
        """Move by one stop, as in free play. Before the first lies the walkthrough's scene."""
        if name == "next":
            self._story.go_on()
        else:
            self._story.go_back_in_experiment(start, leave=partial(self._lessons.press, "again"))

    def _press_in_revisit(self, name: str) -> None:
        """Execute a key that moves the picture, if the revisited picture is still the present."""
        if self._state.past is None:
            self._lessons.end_revisit()
            self.press(name)
        else:
            self._state.prompt.notice = REVISITED

    def _moves_class(self, arrow: str) -> bool:
        """Return whether an arrow has nothing to scroll in class, and so comes from a remote."""
        panels = self._panels
        if not self._state.display.in_class or panels.lesson is None or panels.diagram.display:
            return False
        if arrow in ("up", "down"):
            return panels.scroll_target is panels.lesson_panel and panels.walkthrough is None
        return not panels.logs.can_scroll(1 if arrow == "older" else -1)

    def _accept_invitation(self) -> None:
        """Kill the leader, as the invitation for first-time users proposes."""
        if self._state.live.view.leader is None:
            reason = "there was no leader yet; press k again once one is elected"
            self._answers.refuse("kill leader", reason)
        else:
            self._run("kill leader")
