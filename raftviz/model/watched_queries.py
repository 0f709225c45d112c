"""The queries whose answers are compared. The lab and each server keep the same list."""

WATCHED_QUERIES = 5
"""How many of the user's latest queries every server answers in each of its reports."""


def latest_queries(earlier: list[bytes], query: bytes) -> list[bytes]:
    """Return the queries to watch after ``query``, oldest first and each once."""
    others = [other for other in earlier if other != query]
    return [*others, query][-WATCHED_QUERIES:]
