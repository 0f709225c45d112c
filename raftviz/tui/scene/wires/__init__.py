"""How do messages and link faults appear between the cards?

``routes`` finds the wires, ``traffic`` decides what is shown on them, ``chips`` keeps the labels
apart, ``faults`` names broken links, ``counts`` reports what has no wire, and ``paint`` draws.
"""

from raftviz.tui.scene.wires.paint import (
    draw_chips,
    draw_client_wire,
    draw_wires,
    link_at,
    message_at,
)

__all__ = ["draw_chips", "draw_client_wire", "draw_wires", "link_at", "message_at"]
