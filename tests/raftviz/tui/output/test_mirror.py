"""The mirror's frames: applying every difference gives the same screen as a whole frame."""

from rich.console import Console
from rich.control import Control
from rich.segment import Segment, Segments
from rich.style import Style

from raftviz.tui.output.mirror import Mirror, Part
from tests.raftviz.share.guest import Guest

GROUND = Style.parse("#ffffff on #000000")
RED, GREEN = Style.parse("#ff0000 on #333333"), Style.parse("#00ff00 on #333333")
PARTS = (Part("all", 0, 0, 6, 1),)


def test_a_colour_first_sent_to_a_new_guest_reaches_the_others_too() -> None:
    console = Console()
    mirror = Mirror(6, 1, GROUND)
    early, late = Guest(), Guest()

    def draw(x: int, text: str, style: Style) -> None:
        mirror.apply(Segments([Control.move_to(x, 0).segment, Segment(text, style)]), console)

    draw(0, "   ", RED)
    assert mirror.next(PARTS) is None
    early.take(mirror.whole())
    draw(0, "   ", GREEN)  # nobody sees the ink of a blank
    assert mirror.next(PARTS) == ""
    late.take(mirror.whole())
    draw(0, "漢c", GREEN)
    change = mirror.next(PARTS)
    assert change
    for viewer in (early, late):
        viewer.take(change)
        assert viewer.text == "漢c   "
