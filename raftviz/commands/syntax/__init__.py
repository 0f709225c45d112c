"""How are the arguments of a command parsed?

This package contains the argument parser, the syntax of numbers with units, and the type that
describes a command.
"""
