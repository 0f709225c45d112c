"""The graphs of throughput, latency and follower lag under load."""
