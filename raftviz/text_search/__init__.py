"""Where is a question about Raft answered?

The glossary, and a full-text search of it, the lessons, the walkthroughs and the settings.
"""
