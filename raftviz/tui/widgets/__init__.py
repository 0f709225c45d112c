"""Which panels are there? One per module."""
