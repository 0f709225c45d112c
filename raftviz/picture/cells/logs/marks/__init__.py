"""What happens to a log, marked on its row: AppendEntries, votes, and deleted or skipped entries.

Each module words its marks as values, and ``drawing`` finds them a place.
"""
