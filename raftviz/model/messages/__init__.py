"""The messages between servers: their kinds, and the journal of a run."""
