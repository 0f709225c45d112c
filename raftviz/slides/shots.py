"""Records what each page or frame shows: a title, a picture and a caption."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from raftviz.export.figure.content import LogsFigure
from raftviz.model.events import LabStarted
from raftviz.picture.cells.svg import Rows
from raftviz.slides.clips import Clip
from raftviz.slides.playback import FRAME
from raftviz.tui.explorer import Explorer
from raftviz.tui.recorder.frames import FrameRecorder, frame_recorder
from raftviz.viewer.panel_names import CLUSTER, LOGS
from raftviz.viewer.preferences.document import Preferences
from raftviz.viewer.screen import ScreenState

BOTH = CLUSTER, LOGS
LARGE_CELLS = 78, 16
"""The columns and rows for one picture of at most ``FEW_SERVERS``."""
SMALL_CELLS = 104, 22
FEW_SERVERS = 5


@dataclass(frozen=True, slots=True)
class Shot:
    """The content of a page, or of a frame that is shown for ``seconds``."""

    title: str
    picture: Rows | LogsFigure
    caption: str
    seconds: float = FRAME
    description: str = ""
    """A page's picture in words."""


def narration(state: ScreenState) -> str:
    """Return the explorer's caption."""
    return "" if state.statement is None else state.statement.text


@contextmanager
def slide_recorder(
    clips: Sequence[Clip], theme: str, pictures: tuple[str, ...]
) -> Iterator[FrameRecorder]:
    """Open an explorer that has no lab, and shows only these pictures."""
    payloads = (event.what for clip in clips for event in (*clip.before, *clip.events))
    servers = max(len(what.servers) for what in payloads if isinstance(what, LabStarted))
    is_roomy = pictures != BOTH and servers <= FEW_SERVERS
    with frame_recorder(FRAME) as recorder:
        explorer = Explorer(recorder.loop.create_future(), overrides=Preferences(theme=theme))
        explorer.panels.slide = pictures
        explorer.state.animation.enabled = True
        recorder.open(explorer, LARGE_CELLS if is_roomy else SMALL_CELLS)
        recorder.advance()
        yield recorder
