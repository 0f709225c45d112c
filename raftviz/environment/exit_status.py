"""The exit statuses of ``raftviz``."""

PASSED = 0
FAILED = 1
"""The exit status when an expectation did not hold, a command was refused, or two runs differ."""
UNUSABLE = 2
"""The exit status when the arguments or a file cannot be used, so that nothing ran."""
INCOMPLETE = 3
"""The exit status when nothing failed, but a part of the work was skipped."""
ENDED_BY_SIGNAL = 128
"""The base of the exit status after a signal. As in a shell, the signal's number is added to it."""
