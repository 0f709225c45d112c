"""The one deadline of all tests."""

DEADLINE = 300.0
"""The seconds after which a test stops waiting for something that must happen.

It only ends a test that has failed, so it is generous enough for a very busy host. It is half of a
test's time limit, so that the wait fails with its own message first.
"""
