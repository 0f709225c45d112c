"""How are lessons and walkthroughs shown?

This package contains the panels and dialogs for lessons and for scripts played line by line.
"""
