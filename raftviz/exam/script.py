"""Writes the ordinary script in which real servers reach given logs.

The servers follow Figure 2 and send one entry at a time, and time is frozen. The script delivers
exactly the messages that each term needs, and ends the term by restarting its leader.
"""

from __future__ import annotations

import json
from collections.abc import Iterable

from raftviz.exam.analysis import Analysis
from raftviz.exam.logs import Logs, common_length, empty_logs, with_log
from raftviz.exam.terms import LeaderTerm
from raftviz.model.key_value import PLACEHOLDER_KEY


def settings_of(logs: Logs) -> str:
    """Return the settings of the cluster, in the syntax of ``begin``."""
    return f"servers {len(logs)} textbook one-entry"


class Director:
    """Turns terms into commands for a new, frozen cluster.

    Each method returns commands, and updates ``logs`` and ``terms`` to what the servers have after
    those commands. The commands must therefore run in the order of the calls.
    """

    def __init__(self, servers: int, *, terms_only: bool = False) -> None:
        """With ``terms_only``, entries hold placeholders, which no screen shows, not writes."""
        self._terms_only = terms_only
        self.logs: Logs = empty_logs(servers)
        self.terms = dict.fromkeys(range(1, servers + 1), 0)
        """Each server's currentTerm, by its number."""
        self._writes = 0
        self._hidden = 0
        """How many entries precede ``logs`` on every server."""

    def share_prefix(self, entries: int, leader: int) -> list[str]:
        """Give all servers of a new cluster the same entries of term 1, which ``logs`` leaves out.

        The leader still leads afterwards, and no message is in flight.
        """
        followers = self.others(leader)
        sent = tuple((follower, entries) for follower in followers)
        term = LeaderTerm(1, leader, followers, elected_with=(), log=(1,) * entries, sent=sent)
        commands = self.take_office(term)
        self.logs = empty_logs(len(self.logs))
        self._hidden = entries
        return commands

    def others(self, *excluded: int) -> tuple[int, ...]:
        """Return the numbers of all servers but these."""
        return tuple(server for server in self.terms if server not in excluded)

    def campaign(self, server: int, term: int) -> list[str]:
        """Make a follower a candidate of a later term, with only that term's requests in flight."""
        timeout = f"timeout {server}"
        skipped_terms = term - self.terms[server] - 1
        self.terms[server] = term
        if skipped_terms == 0:
            return [timeout]
        return [*[timeout] * skipped_terms, f"drop RequestVote {server} -> all", timeout]

    def catch_up_terms(self) -> list[str]:
        """Bring each follower that has missed terms into the latest one, as a failed candidate."""
        latest = max(self.terms.values())
        commands = []
        for server, term in self.terms.items():
            if term < latest:
                commands += [*self.campaign(server, latest), f"drop RequestVote {server} -> all"]
        return commands

    def request_votes(self, server: int, term: int, voters: tuple[int, ...]) -> list[str]:
        """Make a server campaign, and the voters receive its request. Replies stay in flight."""
        commands = self.campaign(server, term)
        for voter in voters:
            self.terms[voter] = term
        return [*commands, f"deliver RequestVote {server} -> {ids(voters)}"]

    def hold_election(self, server: int, term: int, voters: tuple[int, ...]) -> list[str]:
        """Make a server campaign, and receive the replies of these voters."""
        commands = self.request_votes(server, term, voters)
        return [*commands, f"deliver RequestVoteReply {ids(voters)} -> {server}"]

    def elect(self, term: LeaderTerm) -> list[str]:
        """Elect a term's leader, and make it append its entries. No follower receives them yet."""
        leader = term.leader
        if self.terms[leader] == term.term:  # it leads since ``share_prefix``
            commands = [f"fire {leader}"]
        else:
            commands = self.hold_election(leader, term.term, term.voters)
        for _ in term.appended:
            commands.append(f"{self._next_write()} @{leader}")
        self.logs = with_log(self.logs, leader, term.log)
        return commands

    def _next_write(self) -> str:
        """Return the client command that makes a leader append one more entry."""
        if self._terms_only:
            return f"delete {PLACEHOLDER_KEY.decode()}"
        self._writes += 1
        return f"put x {self._writes}"

    def replicate(self, term: LeaderTerm) -> list[str]:
        """Make an elected leader bring its followers to the indexes in ``term.sent``.

        Each follower's last reply stays in flight.
        """
        if not term.sent:
            return []
        leader = term.leader
        needed = self._requests_needed(term)
        commands = new_heartbeats(leader)
        for delivered in range(max(needed.values())):
            followers = ids(follower for follower in needed if needed[follower] > delivered)
            if delivered > 0:  # the reply to one request makes the leader send the next
                commands.append(f"deliver AppendEntriesReply {followers} -> {leader}")
            commands.append(f"deliver AppendEntries {leader} -> {followers}")
        for follower in needed:
            self.terms[follower] = term.term
        self.logs = term.after(self.logs)
        return commands

    def _requests_needed(self, term: LeaderTerm) -> dict[int, int]:
        """Return how many AppendEntries each follower in ``term.sent`` must receive.

        prevLogIndex starts at the end of the log that the leader was elected with, and falls by one
        with each rejection until the logs match. Each accepted request then carries one entry.
        """
        needed = {}
        for follower, last_index in term.sent:
            matching = common_length(self.logs[follower - 1], term.log)
            rejected = len(term.elected_with) - matching
            accepted = last_index - matching
            needed[follower] = rejected + accepted
        return needed

    def lead(self, term: LeaderTerm) -> list[str]:
        """Return the commands of a term's election and replication.

        Its leader still leads afterwards, and messages are in flight.
        """
        return [*self.elect(term), *self.replicate(term)]

    def take_office(self, term: LeaderTerm) -> list[str]:
        """Return the commands of ``lead``, and those that deliver the followers' last replies.

        The leader still leads afterwards, and no message is in flight.
        """
        commands = self.lead(term)
        if term.sent:
            followers = ids(follower for follower, _ in term.sent)
            commands.append(f"deliver AppendEntriesReply {followers} -> {term.leader}")
            commands.append(f"fire {term.leader}")  # `drop` fails if nothing is in flight
        return [*commands, "drop all"]

    def play(self, terms: Iterable[LeaderTerm]) -> list[str]:
        """Return the commands of each term's election and replication, and its leader's restart.

        After each term, all servers are followers and no message is in flight.
        """
        commands = []
        for term in terms:
            commands += self.lead(term)
            commands += ["drop all", *reboot(term.leader)]
        return commands

    @property
    def condition(self) -> str:
        """The condition that the servers have the logs that the commands so far lead to."""
        # With spaces, nine full logs would exceed the length limit of a condition.
        terms = json.dumps(self.logs, separators=(",", ":"))
        log = f"s.log.filter(e, e.index > {self._hidden})" if self._hidden else "s.log"
        return f"servers.map(s, {log}.map(e, e.term)) == {terms}"


def reboot(server: int) -> list[str]:
    """Return the commands that make a server a follower by restarting it."""
    return [f"kill {server}", f"restart {server}"]


def new_heartbeats(leader: int) -> list[str]:
    """Return the commands after which only one AppendEntries to each follower is in flight."""
    return ["drop all", f"fire {leader}"]


def ids(servers: Iterable[int]) -> str:
    """Name servers as a command does: ``1,3``."""
    return ",".join(map(str, servers))


def scene_commands(analysis: Analysis) -> list[str]:
    """Return the commands that bring a new cluster to the analysed logs, which must be possible.

    The cluster must have the settings of ``settings_of``.
    """
    return ["freeze", *Director(len(analysis.logs)).play(analysis.past)]
