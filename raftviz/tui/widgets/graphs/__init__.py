"""The graphs of throughput, latency and follower lag under load."""

from raftviz.tui.widgets.graphs.panel import GraphsPanel

__all__ = ["GraphsPanel"]
