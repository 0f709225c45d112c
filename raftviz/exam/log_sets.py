"""Sets of logs as bit masks, and what replication does to the set of a follower's possible logs."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from raftviz.exam.logs import Log, last_term, prefixes_of, recency

LogSet = int
"""A set of logs, with one bit for each log of a ``LogUniverse``: ``|`` is the union, ``&`` the
intersection, ``& ~`` the difference, and 0 the empty set."""


class LogUniverse:
    """All logs that a search considers. They obey Log Matching, and include every prefix of each.

    A more up-to-date log has a higher bit, so the empty log has the lowest.
    """

    def __init__(self, logs: Collection[Log]) -> None:
        """Give each log a bit, higher if it is more up-to-date, so a set of logs is an int."""
        self.logs = sorted(logs, key=recency)
        """The logs in the order of their bits."""
        self.everything: LogSet = (1 << len(logs)) - 1
        self._bit = {log: 1 << position for position, log in enumerate(self.logs)}
        self._prefixes = {log: self._set_of(prefixes_of(log)) for log in logs}
        """For each log, the set of its prefixes, which includes the log itself."""
        self._extensions = dict.fromkeys(logs, 0)
        """For each log, the set of logs that start with it, which includes the log itself."""
        for log in logs:
            for prefix in prefixes_of(log):
                self._extensions[prefix] |= self._bit[log]

    def _set_of(self, logs: Iterable[Log]) -> LogSet:
        """Return the set of these logs, which must be distinct."""
        return sum(self._bit[log] for log in logs)

    def only(self, log: Log) -> LogSet:
        """Return the set that has just this log."""
        return self._bit[log]

    def at_most(self, log: Log) -> LogSet:
        """Return the set of logs that are no more up-to-date than this one.

        A more up-to-date log has a higher bit, so these are its own bit and all lower ones.
        """
        return (self._bit[log] << 1) - 1

    def older_than(self, term: int) -> LogSet:
        """Return the set of logs that can exist when a term begins."""
        return self._set_of(log for log in self.logs if last_term(log) < term)

    def least_recent(self, among: LogSet) -> Log:
        """Return the least up-to-date log of a set, which must not be empty."""
        lowest_bit = (among & -among).bit_length() - 1
        return self.logs[lowest_bit]

    def longest_prefix(self, log: Log, among: LogSet) -> Log:
        """Return the longest prefix of a log that is in a set. The set must have one.

        A more up-to-date log has a higher bit, so the longest prefix has the highest.
        """
        highest_bit = (among & self._prefixes[log]).bit_length() - 1
        return self.logs[highest_bit]

    def after_receiving(self, before: LogSet, leader_log: Log) -> LogSet:
        """Return the logs that a follower can have after a term, given those before it.

        The follower may receive any prefix of the leader's log, or nothing. A prefix replaces the
        follower's log, unless that log already starts with it (§5.3).
        """
        after = before
        prefix = leader_log
        # Once every log starts with a prefix, it also starts with the shorter ones.
        while before & ~self._extensions[prefix]:
            after |= self._bit[prefix]
            prefix = prefix[:-1]
        return after

    def before_receiving(self, after: LogSet, leader_log: Log) -> LogSet:
        """Return the logs with which a follower can start a term, to end it with one in ``after``.

        This is the inverse of ``after_receiving``. If ``after`` has several prefixes of the
        leader's log, the longest one replaces the most logs.
        """
        if not after & self._prefixes[leader_log]:
            return after
        received = self.longest_prefix(leader_log, among=after)
        replaced = self.everything & ~self._extensions[received]
        return after | replaced

    def concatenated(self, sets: Iterable[LogSet]) -> int:
        """Return the bits of several sets side by side, so that one operation compares them all."""
        bits = 0
        for log_set in sets:
            bits = (bits << len(self.logs)) | log_set
        return bits
