"""raftviz: see Raft and break it, on a cluster of real server processes."""

__version__ = "0.23.0"
