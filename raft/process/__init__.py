"""How does a program handle its signals and standard streams?

This package contains helpers that end a program on a termination signal, and that keep its standard
streams usable.
"""
