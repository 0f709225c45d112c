"""How do students watch the teacher's screen?

This package contains the web server that sends the screen to their browsers and counts their votes.
"""
