"""What a lesson or walkthrough shows at one moment, as a plain value without sizes or colours.

The terminal typesets a sheet into cells, the page turns it into HTML, and screen readers read it.
"""

from __future__ import annotations

import enum
import re

from raft.core.value import value
from raftviz.viewer.keys import Button

SETTING_THE_SCENE = "Setting the scene …"
"""The title while the picture does not yet show what the text says."""


class Kind(enum.StrEnum):
    """The role of a block, which decides how the block looks."""

    TEXT = "text"
    QUESTION = "question"
    CHOICE = "choice"
    TASK = "task"
    HINT = "hint"
    GOOD = "good"
    BAD = "bad"
    REMARK = "remark"


class ChoiceMark(enum.StrEnum):
    """The state of one choice of a question."""

    OPEN = "open"
    GUESSED = "guessed"
    """The class or the reader chose it, and the verdict is not yet revealed."""
    RIGHT = "right"
    WRONG = "wrong"


@value
class Block:
    """A piece of text. All text is untrusted, but free of control characters."""

    kind: Kind
    text: str
    """Markdown for ``Kind.TEXT``. For all other kinds, plain text with `code` in backticks."""
    letter: str = ""
    """The letter of a choice, from A."""
    mark: ChoiceMark = ChoiceMark.OPEN
    votes: int | None = None
    """The number of guests who voted for a choice, or None if the votes are not shown."""


Blocks = tuple[Block, ...]


def split_at_code(text: str) -> list[tuple[str, bool]]:
    """Split a text at its backticks. Return each part, and whether it is code between two."""
    return [(part, index % 2 == 1) for index, part in enumerate(text.split("`"))]


def next_button(label: str | None, *, is_expected: bool = True) -> Button:
    """Return the button that continues. Without a label, it skips something that is unfinished."""
    return Button("next", "n", label or "skip", is_primary=is_expected and label is not None)


@value
class LessonSheet:
    """One stage of a step. The reader takes in ``premise`` first, then acts on ``prompt``."""

    title: str
    step: int = 0
    """The number of the step or scene, from 1; 0 before the first."""
    steps: int = 0
    done: frozenset[int] = frozenset()
    """The numbers of the completed steps."""
    premise: Blocks = ()
    prompt: Blocks = ()
    buttons: tuple[Button, ...] = ()
    folded: Blocks = ()
    """The blocks that the reader has finished. They precede ``premise``, if there is room."""
    lesson: str = ""
    """The title of the lesson or walkthrough."""
    language: str = ""
    """The BCP 47 tag of the author's texts; empty if the lesson states none."""
    needs: tuple[str, ...] = ()
    """What the open task needs now, in order: its next move, and a key that advances time."""
    variables: frozenset[str] = frozenset()
    """The step's keys of the store. In backticks, they do not stand for keys of the keyboard."""
    is_playing: bool | None = None
    """Whether a tour's scene is still playing; None outside a tour."""
    outcome: Blocks = ()
    """The few words that say that the goal is reached. A terminal puts them beside the title."""
    pinned: Blocks = ()
    """The narrative and the question, which a column keeps in place above the other blocks."""
    is_narrative_past: bool = False
    """Whether the experiment has begun, so that the narrative no longer describes the picture."""
    is_ending: bool = False
    """Whether the sheet follows the last step, as a summary or a score does."""
    is_closed: bool = False
    """Whether the sheet is shown again, and its choices can no longer be chosen."""

    @property
    def position(self) -> str:
        """The step's number and the number of steps, as in ``2/8``; empty before the first."""
        return f"{self.step}/{self.steps}" if self.step else ""

    @property
    def text(self) -> str:
        """The text of all blocks, with the folded ones last."""
        blocks = *self.outcome, *self.premise, *self.prompt, *self.folded
        return "\n\n".join(block.text for block in blocks)

    @property
    def spoken_lines(self) -> list[str]:
        """The paragraphs as plain text, for screen readers."""
        texts = [f"step {self.step} of {self.steps}: {self.title}" if self.step else self.title]
        for block in (*self.outcome, *self.premise, *self.prompt):
            texts += _spoken(block).split("\n\n")
        plain = (re.sub(r"[*`\\]", "", " ".join(text.split())) for text in texts)
        return [text for text in plain if text]


def _spoken(block: Block) -> str:
    """Return a block's text. A choice's text begins with its letter, and its mark if it has one."""
    if not block.letter:
        return block.text
    if block.mark in (ChoiceMark.RIGHT, ChoiceMark.WRONG):
        return f"{block.letter} is {block.mark}: {block.text}"
    if block.mark is ChoiceMark.GUESSED:
        return f"{block.letter} is the guess: {block.text}"
    return f"{block.letter}: {block.text}"
