"""Which subcommands and options does the ``raftviz`` command accept?

This package contains the click commands. ``main`` imports every module here at start-up, so each
one imports slow modules (Textual, the lab, the lessons) only inside the function that needs them.
"""
