"""The explorer: see Raft and break it, on real server processes."""

__version__ = "0.2.0"
