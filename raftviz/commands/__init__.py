"""How is a command written?

This package contains the syntax and the traits of the commands, with one module for each family;
``raftviz.lab.commands`` executes them.

The viewer and the lab each parse a command once; only its text crosses the socket. ``logs`` is the
only command that spans lines, and its table ends at the next command.
"""
