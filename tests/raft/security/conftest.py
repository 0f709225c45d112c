"""Connections that are closed at the end of a test."""

from tests.raft.transport.site import cleanup as cleanup
