"""Which primitives do panels draw with?

This package contains the character canvas, the geometry, the screen layout and the colours.
"""
