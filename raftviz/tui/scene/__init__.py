"""How are servers, links and messages drawn?

This package contains the functions that draw a cluster's state on a character canvas.
"""
