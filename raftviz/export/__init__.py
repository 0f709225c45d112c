"""How is a recording exported to other formats, or compared with another?

This package contains a module for each export format, and the comparison of two runs.
"""
