"""Makes traces from events, and reads the lines of golden traces."""

from raftviz.model.trace import TraceEntry, change_of


def trace_of(events):
    """Yield the trace of a cluster's events."""
    return filter(None, map(change_of, events))


def parse_change(line):
    """Read what ``str`` wrote for a ``TraceEntry``."""
    time, server, what = line.split(" ", 2)
    return TraceEntry(float(time), int(server.removeprefix("S")), what)
