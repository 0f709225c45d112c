"""Figures in the style of the Raft paper, for slides and exam sheets.

A ``Diagram`` says what a figure shows, and ``drawer`` draws it as SVG.
"""
