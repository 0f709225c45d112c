"""What can be typed in a shell?

``main`` imports every module here at start-up, so each one imports slow modules (Textual, the lab,
the lessons) only inside the function that needs them.
"""
