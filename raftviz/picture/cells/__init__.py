"""How are servers, links, messages and logs drawn in a terminal's cells?

These functions draw a viewer's state on a ``Canvas``. The panels of ``raftviz.tui`` call them.

The canvas replaces the servers' names by an example's labels. Code that measures a text relabels it
first and draws it verbatim, so that no text is relabelled twice.
"""
