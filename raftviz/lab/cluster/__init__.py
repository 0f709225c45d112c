"""What does a running cluster consist of?

This package contains the servers' hosts, the process supervisor, the client operations and the
event stream.
"""
