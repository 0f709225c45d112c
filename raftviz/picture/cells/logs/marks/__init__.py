"""What happens to a log, marked on its row: AppendEntries, votes, and deleted or skipped entries.

``raftviz.picture.content.marks`` words most marks. Those that depend on the table's columns are
worded here. ``mark`` gives a text its style, and ``drawing`` finds it a place.
"""
