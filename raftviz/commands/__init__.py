"""How is a command written?

This package contains the syntax of the command language, with one module for each family of
commands; ``raftviz.lab.commands`` executes them.
"""
