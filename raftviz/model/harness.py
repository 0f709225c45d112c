"""The constants that a harness shares with the lab. It imports them without the events."""

FINDING_STATUS = 113
"""The exit status of a harness that has found a mistake in its program. The reason is then a
sentence without its subject, such as "has a deadlock: ..."."""
TEXT_PREFIX = b"text\n"
"""The start of a command for the user's own state machine, which gets only the rest. It tells such
a command from those of sessions, of the key-value store and of Maelstrom programs."""
