"""Which panels show a lesson and a walkthrough, and how does a search open one?

``raftviz.presenter`` decides what a lesson's panel shows.
"""
