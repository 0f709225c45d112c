"""The exit statuses of ``raftviz``."""

PASSED = 0
FAILED = 1
"""An expectation did not hold, a command was refused, or two runs differ."""
UNUSABLE = 2
"""The arguments or a file cannot be used, so nothing ran."""
ENDED_BY_SIGNAL = 128
"""Plus the number of the signal that ended the program, as in a shell."""
