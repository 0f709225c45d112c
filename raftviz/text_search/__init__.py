"""Where is a question about Raft answered?

A full-text search of the glossary, the lessons, the walkthroughs and the settings.
"""
