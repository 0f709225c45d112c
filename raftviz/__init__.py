"""The explorer: see Raft and break it, on real server processes."""

__version__ = "0.1.0"
