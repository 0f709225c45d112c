"""The ``teach`` command, which announces the current lesson step to the other viewers."""

from __future__ import annotations

from raft.core.value import value
from raftviz.commands.syntax.reader import Reader, quote
from raftviz.commands.syntax.spec import CommandSpec
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits


@value
class Teach:
    """The ``teach`` command, which announces the current lesson step to the other viewers.

    Examples: ``teach Elections "2 of 8: The leader dies" "Ask first."``, and ``teach off`` when the
    lesson ends.
    """

    lesson: str = ""
    """The title of the lesson being taught, or empty to announce that the lesson has ended."""
    step: str = ""
    notes: str = ""
    """The teacher's notes for the current step of the lesson."""
    is_waiting: bool = False
    """Whether the student waits for the step's goal, so that the automatic rate hurries."""

    traits = Traits(
        purpose=Purpose.MANAGE,
        access=Access.USER,
        is_public=False,
        needs=(),
        adds=NOTHING,
        concerns_faults=False,
        may_be_pending=False,
    )

    def __str__(self) -> str:
        texts = (self.lesson, self.step, self.notes)
        words = [quote(text.encode(errors="replace")) for text in texts]
        words += ["waiting"] * self.is_waiting
        return f"teach {' '.join(words)}" if self.lesson else "teach off"


def _teach(reader: Reader) -> Teach:
    if reader.take("off"):
        return Teach()
    texts = [reader.word(what).value for what in ("off, or the title of a lesson", "its step")]
    notes = b"" if reader.at_end else reader.word("notes").value
    lesson, step, text = (encoded.decode(errors="replace") for encoded in (*texts, notes))
    return Teach(lesson, step, text, is_waiting=reader.take("waiting"))


SPECS: tuple[CommandSpec[Teach], ...] = (
    CommandSpec(
        "teach LESSON STEP [NOTES [waiting]] | off",
        "announce the current lesson step to all viewers; lessons do this automatically",
        'teach Elections "step 2 of 8" "Let them guess first."',
        _teach,
        more=("teach off",),
        words=("off",),
    ),
)
