"""Figures in the style of the Raft paper, for slides and exam sheets.

A ``Diagram`` says what a figure shows. ``drawer`` chooses a ``ring`` or ``rows`` for it, at the
first ``density`` that fits a slide. Both put together the graphics that the ``pen`` makes.
"""
