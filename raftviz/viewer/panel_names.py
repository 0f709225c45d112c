"""The names of the layouts and of the panels, by which users and lessons choose them."""

from __future__ import annotations

AUTO = "auto"
LAYOUTS = {
    AUTO: "chosen by the terminal's size and the activity",
    "cluster": "the servers and their messages",
    "logs": "the logs as the main picture",
    "lesson": "the picture and the lesson's text",
    "projector": "the biggest cards, with the logs if they fit",
    "everything": "all panels that fit",
}
"""The name and the description of each layout."""

# The names of the panels, which are also the ids of their widgets.
CLUSTER = "cluster"
LOGS = "logs"
FEED = "feed"
SERVER = "server"
LESSON = "lesson"
GRAPHS = "graphs"
TIMELINE = "timeline"
VOTES = "votes"
INVITATION = "invitation"
WHY = "why"
"""The panel that explains a server's decisions. It replaces the text panels while it is open."""
DIAGRAM = "diagram"
"""The panel with the space-time diagram. It replaces the picture while it is open."""
