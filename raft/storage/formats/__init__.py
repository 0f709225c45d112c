"""What is in each file of a data directory?

This package contains one module for each file format: log segments, snapshots, the vote file, the
disk IDs and the list of initial members.
"""
