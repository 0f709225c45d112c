"""What state does the screen keep, and how do events and keys change it?

This package contains the data that the panels draw, the table of keys, and navigation through the
past.
"""
