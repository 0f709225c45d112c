"""How a session and the probe communicate: keys that raftviz does not use, and a file of notes."""

import json

PINGS = {"ctrl+f11": "\x1b[23;5~", "ctrl+f12": "\x1b[24;5~"}
"""The keys that the probe answers. They alternate, so that a late answer is not mistaken.

Without Ctrl, a lesson could take them for the rest of a command that lacks its colon.
"""
FINISH = "ctrl+f10"
"""The key that the probe answers once the lab has answered a command. It also allows quitting."""
SEQUENCES = PINGS | {FINISH: "\x1b[21;5~"}
NOTES = "notes.jsonl"
STACKS = "stacks.txt"
LAB_ERRORS = "lab-stderr.txt"


def write_note(directory, **fields):
    with (directory / NOTES).open("a", encoding="utf-8") as stream:
        stream.write(json.dumps(fields) + "\n")


class Notes:
    """What the probe has reported so far."""

    def __init__(self, stream):
        self._stream = stream
        self._partial_line = ""
        self.answered = None
        """The key that was answered last."""
        self.places = {}
        self.failures = []

    def update(self):
        *lines, self._partial_line = (self._partial_line + self._stream.read()).split("\n")
        for note in map(json.loads, lines):
            if "failure" in note:
                self.failures.append(note["failure"])
            else:
                self.answered = note["answered"]
                self.places = note["places"]
