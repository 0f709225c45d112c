"""How is a file of commands played?

This package contains the parser for such scripts, and the code that runs them with or without a
screen.
"""
