"""How is an exchange between cores written as a text file, replayed and compared?

This package contains the parser and the runner of transcripts: data-driven tests that list commands
for a cluster, each followed by its expected output.
"""
