"""How do students watch the teacher's screen?

This package contains the web server that sends the screen to their browsers and counts their votes.

A guest gets a *mirror* of the terminal's cells, with the panels for phones below them. The guest's
page sends a receipt for each frame. A page that lags gets no frames until it has caught up, and
then the whole latest frame.
"""
