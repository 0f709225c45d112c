"""Writes the walkthrough of an answer: how the logs arise, what follows, and what they imply.

Titles and captions use the typed labels. Commands and subjects number the servers from 1.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import NamedTuple

from raft.core.quorum import majority
from raftviz.exam.answers import conclusions, staging
from raftviz.exam.answers.answer import LogsAnswer, find_run
from raftviz.exam.answers.conclusions import Conclusion, EntryLoss
from raftviz.exam.answers.leader import Repair, Request
from raftviz.exam.answers.leader_report import hint_text
from raftviz.exam.answers.parts import DeckPart
from raftviz.exam.answers.problem import format_problem
from raftviz.exam.answers.unseen import live_voters
from raftviz.exam.logs import Log, Logs, last_term, recency, starts_with, with_log
from raftviz.exam.names import Names
from raftviz.exam.reading.labels import leadership
from raftviz.exam.script import Director, ids, reboot
from raftviz.exam.terms import LeaderTerm, election_text, replication_texts, term_text

REWIND_NOTICE = "Back to the original logs and term. "
"""How a caption starts if its scene is an alternative to the previous ones."""
_PAIR = 2


class WalkthroughScript(NamedTuple):
    """The script of an answer, and the part to which each of its scenes belongs."""

    text: str
    parts: tuple[DeckPart, ...]


def walkthrough_script(answer: LogsAnswer) -> WalkthroughScript:
    """Return a script with a scene for each term, and one for the logs, which must be possible.

    Further scenes show an acting leader's repairs. Without one, they show who cannot win, and then
    how an unsafe entry is lost, or else a winner. Each starts from the given logs and term.
    The last scenes show where the logs match, what is committed or safe, and how an entry is lost.
    """
    writer = _Writer(answer)
    text = "".join(f"{line}\n" for line in writer.lines())
    return WalkthroughScript(text, tuple(writer.parts))


class _Writer:
    """Writes the scenes in order, while its director tracks the state of the servers."""

    def __init__(self, answer: LogsAnswer) -> None:
        self.parts: list[DeckPart] = []
        """The part of each scene that has been written."""
        self._answer = answer
        self._problem = answer.problem
        self._names = staging.live_names(answer.problem)
        self._director = Director(answer.problem.servers, terms_only=True)
        self._given_terms: dict[int, int] = {}
        """Each server's currentTerm at the given logs."""
        self._has_moved_on = False
        """Whether a scene has acted on the servers since they had the given logs."""

    def lines(self) -> Iterator[str]:
        """Yield the whole script."""
        answer = self._answer
        director = self._director
        yield f"# Logs: {format_problem(self._problem)}"
        yield from self._start_scene()
        for term in answer.analysis.past:
            yield from self._term_heading(DeckPart.HISTORY, term)
            yield from self._checked(staging.past_commands(term, answer, director))
        yield from self._heading(DeckPart.FIGURE, "The logs", " ".join(self._outlook()))
        yield from self._checked(staging.arrival_commands(answer, director))
        self._given_terms = dict(director.terms)
        if self._problem.acting_leader is None:
            yield from self._election_scenes()
        else:
            for repair in answer.repairs or ():
                yield from self._repair_scenes(self._problem.acting_leader, repair)
        if any(self._problem.logs):
            yield from self._closing_scenes()

    def _heading(self, part: DeckPart, title: str, caption: str, subject: str = "") -> list[str]:
        """Start a scene of a part, and return its comment."""
        self.parts.append(part)
        highlight = [f"# @subject {subject}"] if subject else []
        return ["", f"# @scene {title}", *highlight, f"# {caption}"]

    def _still_scene(self, part: DeckPart, conclusion: Conclusion) -> Iterator[str]:
        """Yield a scene that only shows the given logs."""
        caption = f"{self._rewind_notice()}{conclusion.caption}"
        yield from self._heading(part, conclusion.title, caption, conclusion.subject)
        yield from self._rewind()
        yield f"expect leader == {self._problem.acting_leader or 0}"

    def _checked(self, commands: list[str]) -> list[str]:
        """Return the director's latest commands, and a check of the logs after them."""
        return [*commands, f"expect {self._director.condition}"]

    def _start_scene(self) -> Iterator[str]:
        names = self._names
        logs = "All logs are empty"
        if names.hides(0):
            logs = f"All logs are equal before index {names.first_index}"
        self.parts.append(DeckPart.HISTORY)
        yield from ("", "# @layout logs", "# @scene Start")
        yield f"# @example {staging.example_text(self._answer)}"
        yield f"# {logs}: servers that follow Figure 2 can reach the given logs from here."
        yield f"begin {staging.live_settings(self._answer)}"
        yield from staging.start_commands(self._answer, self._director)

    def _term_heading(self, part: DeckPart, term: LeaderTerm, premise: str = "") -> list[str]:
        """Return the heading of a term that is about to be played."""
        caption = f"{premise.rstrip()} {term_text(term, self._director.logs, self._names)}".lstrip()
        subject = self._entries([(term.leader, len(term.log)), *term.sent])
        return self._heading(part, f"Term {term.term}", caption, subject)

    def _entries(self, entries: Iterable[tuple[int, int]]) -> str:
        """Return the subject for pairs of a server and a position in its log, or 0 for none."""
        return ", ".join(
            f"S{server} index {self._names.index(position)}" if position else f"S{server}"
            for server, position in entries
        )

    def _outlook(self) -> Iterator[str]:
        """Yield the caption of the given logs: who leads or can win, and what follows."""
        problem = self._problem
        analysis = self._answer.analysis
        names = self._names
        if problem.table.conflict:
            yield problem.table.conflict
        if problem.acting_leader is not None:
            leader = names.server(problem.acting_leader)
            if leadership(leader) is None:
                yield f"{leader} is the leader of term {problem.term}."
            else:
                yield f"The leader is in term {problem.term}."
        else:
            winners = self._winners()
            who = names.servers(winners) if winners else "no server"
            yield f"With these logs, {who} can win the next election."
        if names.first_index != problem.table.first_index:
            yield f"Index 1 stands for index {problem.table.first_index}."
        if problem.unseen:
            yield self._invention()
        elif problem.acting_leader is None and len(problem.logs) == _PAIR:
            yield from self._assumed_size()  # a pair is usually an excerpt of a larger cluster
        if self._answer.repairs:
            yield "How are the other logs repaired, and which entries are committed?"
        elif problem.acting_leader is None and analysis.future:
            assert analysis.safe_index is not None
            term = analysis.newest[analysis.safe_index]
            index = names.index(analysis.safe_index + 1)
            yield f"The entry of term {term} at index {index} can still be overwritten."

    def _invention(self) -> str:
        """Return the sentence that says which logs are invented, or nothing if none is."""
        unseen = self._director.others(*self._problem.shown)
        if not unseen:
            return ""
        logs = "an invented log" if len(unseen) == 1 else "invented logs"
        return f"This assumes {logs} for {self._names.servers(unseen)}."

    def _assumed_size(self) -> Iterator[str]:
        """Yield the sentence that takes the logs for the whole cluster, unless that is stated."""
        problem = self._problem
        if problem.stated_servers is None and not problem.unseen:
            yield f"This assumes that these {problem.servers} servers are the whole cluster."

    # --- Elections -------------------------------------------------------------------------------

    def _election_scenes(self) -> Iterator[str]:
        """Yield what can follow logs without an acting leader."""
        if len(self._problem.logs) == _PAIR:
            yield from self._comparison_scene()
        yield from self._later_term_scene()
        yield from self._winners_scene(DeckPart.REASON)
        for loser in self._losers():
            yield from self._defeat_scene(loser)
        yield from self._future_scenes() if self._answer.analysis.future else self._victory_scene()

    @property
    def _next_term(self) -> int:
        return max(self._given_terms.values()) + 1

    def _rewind_notice(self) -> str:
        """Return how a caption starts if its scene is an alternative to the previous ones."""
        return REWIND_NOTICE if self._has_moved_on else ""

    def _rewind(self) -> Iterator[str]:
        """Yield the command that returns to the given logs and term, if a scene has left them."""
        if self._has_moved_on:
            self._has_moved_on = False
            self._director.logs = self._answer.analysis.logs
            self._director.terms = dict(self._given_terms)
            yield f"logs {format_problem(self._problem)}"

    def _up(self, *excluded: int) -> tuple[int, ...]:
        """Return the servers that are up, apart from these."""
        return self._director.others(*excluded, *self._problem.down)

    def _voters(self, candidate: int) -> tuple[int, ...]:
        """Return the servers that vote for a candidate at the given logs, including itself."""
        return live_voters(candidate, self._answer.analysis.logs, self._problem.down)

    def _winners(self) -> list[int]:
        needed = majority(self._problem.servers)
        return [server for server in self._up() if len(self._voters(server)) >= needed]

    def _losers(self) -> Iterator[int]:
        """Yield the shown servers that are denied a majority, whatever the unseen logs are."""
        problem = self._problem
        for server in problem.shown:
            votes = len(live_voters(server, problem.logs, problem.down)) + problem.unseen
            is_denied = server not in problem.down and self._voters(server) != self._up()
            if is_denied and votes < majority(problem.servers):
                yield server

    def _comparison_scene(self) -> Iterator[str]:
        """Yield a scene that compares the last entries of a pair of logs."""
        logs = self._problem.logs
        subject = self._entries((server, len(log)) for server, log in enumerate(logs, 1))
        caption = _comparison_text(logs, self._names)
        yield from self._heading(DeckPart.REASON, "More up-to-date", caption, subject)
        yield "expect leader == 0"

    def _later_term_scene(self) -> Iterator[str]:
        """Yield a scene that says why the logs need a term that no entry shows, if they do."""
        problem = self._problem
        latest = max(map(last_term, problem.logs))
        if problem.term is not None or self._answer.analysis.term <= latest:
            return
        if obstacle := find_run(replace(problem, term=latest)).analysis.obstacle:
            caption = (
                f"Raft cannot produce these logs by term {latest}: {obstacle}. "
                "They arise only if a later leader replicates old entries."
            )
            yield from self._heading(DeckPart.REASON, f"Impossible in term {latest}", caption)
            yield "expect leader == 0"

    def _winners_scene(self, part: DeckPart) -> Iterator[str]:
        """Yield a scene that names each possible winner's voters, if some server denies one."""
        names = self._names
        winners = self._winners()
        if self._problem.unseen or all(self._voters(winner) == self._up() for winner in winners):
            return
        servers = self._problem.servers
        sentences = [
            "A server votes only for a log that is at least as up-to-date as its own.",
            f"A candidate needs only {majority(servers)} of {servers} votes.",
        ]
        by_voters: dict[tuple[int, ...], list[int]] = {}
        for winner in winners:
            by_voters.setdefault(self._voters(winner), []).append(winner)
        for voters, equals in by_voters.items():
            verb = "gets" if len(equals) == 1 else "each get"
            who = "all running servers" if voters == self._up() else names.servers(voters)
            sentences.append(f"{names.servers(equals)} {verb} the votes of {who}.")
        subject = ", ".join(f"S{winner}" for winner in winners)
        yield from self._still_scene(part, Conclusion("Who can win", " ".join(sentences), subject))

    def _defeat(self, candidate: int) -> Conclusion:
        """Say which more up-to-date servers deny a candidate its majority."""
        logs = self._answer.analysis.logs
        label = self._names.server(candidate)
        voters = self._voters(candidate)
        denials = {server: logs[server - 1] for server in self._up(*voters)}
        caption = (
            f"{label} gets only {len(voters)} of {len(logs)} votes, from "
            f"{self._names.servers(voters)} (§5.4.1). "
            f"{_denial_text(logs[candidate - 1], denials, self._names)}"
        )
        subject = self._entries((server, len(logs[server - 1])) for server in (candidate, *denials))
        return Conclusion(f"{label} cannot win", caption, subject)

    def _defeat_scene(self, candidate: int) -> Iterator[str]:
        """Yield the scene in which a server campaigns, and loses."""
        defeat = self._defeat(candidate)
        caption = self._rewind_notice() + defeat.caption
        yield from self._heading(DeckPart.ELECTIONS, defeat.title, caption, defeat.subject)
        yield from self._rewind()
        self._has_moved_on = True
        yield from self._director.hold_election(candidate, self._next_term, self._up(candidate))
        yield "expect leader == 0"

    def _victory_scene(self) -> Iterator[str]:
        """Yield the scene in which the most up-to-date shown server wins, if it changes a log."""
        logs = self._director.logs
        winners = [server for server in self._winners() if server in self._problem.shown]
        if not winners:
            return
        leader = max(winners, key=lambda server: recency(logs[server - 1]))
        log = logs[leader - 1]
        behind = [server for server in self._up() if not starts_with(logs[server - 1], log)]
        if not behind:
            return
        term = LeaderTerm(
            term=self._next_term,
            leader=leader,
            voters=tuple(voter for voter in self._voters(leader) if voter != leader),
            elected_with=log,
            log=log,
            sent=tuple((server, len(log)) for server in behind),
        )
        premise = self._rewind_notice() + self._invention()
        yield from self._term_heading(DeckPart.ELECTIONS, term, premise)
        yield from self._rewind()
        self._has_moved_on = True
        yield from self._checked(self._director.take_office(term))

    def _future_scenes(self) -> Iterator[str]:
        """Yield the restart of the servers that are down, and the terms that lose an entry."""
        notice = self._rewind_notice()
        preparation = list(self._rewind())
        self._has_moved_on = True
        if down := self._problem.down:
            caption = f"No server is down after the restart of {self._names.servers(down)}."
            yield from self._heading(DeckPart.REASON, "Restart", notice + caption)
            yield from preparation
            yield from (f"restart {server}" for server in down)
            preparation = []
            notice = ""
        for term in self._answer.analysis.future:
            yield from self._term_heading(DeckPart.REASON, term, notice + self._invention())
            notice = ""
            yield from self._checked([*preparation, *self._director.lead(term), "drop all"])
            preparation = reboot(term.leader)  # it leads until its scene has been seen

    # --- Conclusions -----------------------------------------------------------------------------

    def _closing_scenes(self) -> Iterator[str]:
        """Yield where the logs match, what is committed and safe, and how an entry is lost."""
        answer = self._answer
        leader = self._problem.acting_leader
        yield from self._match_scene()
        if leader is not None:
            yield from self._cluster_scene(conclusions.commitment(answer, leader, self._names))
            yield from self._winners_scene(DeckPart.ELECTIONS)
            for loser in self._losers():
                defeat = self._defeat(loser)
                caption = f"In a new election, {defeat.caption}"
                yield from self._still_scene(DeckPart.ELECTIONS, defeat._replace(caption=caption))
        elif len(self._problem.logs) <= _PAIR:
            return
        if answer.analysis.safe_index is not None:
            yield from self._cluster_scene(conclusions.safety(answer, self._names))
        loss = conclusions.entry_loss(answer)
        already_played = answer.analysis.future if leader is None else ()
        if loss is not None and loss.future != already_played:
            yield from self._loss_scenes(loss)

    def _match_scene(self) -> Iterator[str]:
        """Yield a scene on where the logs match, unless their commands violate Log Matching."""
        problem = self._problem
        if problem.table.conflict or len(problem.logs) < _PAIR:
            return
        if len(problem.logs) == _PAIR:
            match = conclusions.match_of_pair(problem.logs, self._names)
        else:
            owner = problem.leader or self._answer.newest
            match = conclusions.match_with(owner, problem.logs, self._names)
        yield from self._still_scene(DeckPart.MATCHING, match)

    def _cluster_scene(self, conclusion: Conclusion) -> Iterator[str]:
        """Yield the scene of a conclusion that depends on the cluster's size and invented logs."""
        caption = " ".join([self._invention(), *self._assumed_size(), conclusion.caption]).lstrip()
        yield from self._still_scene(DeckPart.REASON, conclusion._replace(caption=caption))

    def _loss_scenes(self, loss: EntryLoss) -> Iterator[str]:
        """Yield the election and the replication of each term that leads to an entry's loss."""
        director = self._director
        names = self._names
        deposed = self._problem.acting_leader
        down = self._problem.down
        for term in loss.future:
            yield from self._rival_scene(term, deposed, down)
            deposed = term.leader
            down = ()
            if not term.sent:
                continue
            sentences = [f"{names.server(term.leader)} replicates its log."]
            sentences += replication_texts(term, director.logs, names)
            subject = self._entries(term.sent)
            if term == loss.future[-1]:
                given = self._answer.analysis.logs
                sentences.append(conclusions.loss_text(loss.prefix, given, names))
                subject = f"index {names.index(len(loss.prefix))}"
            title = f"Term {term.term}: replication"
            yield from self._heading(DeckPart.REASON, title, " ".join(sentences), subject)
            yield from self._checked([*director.replicate(term), "drop all"])

    def _rival_scene(
        self, term: LeaderTerm, deposed: int | None, down: tuple[int, ...]
    ) -> Iterator[str]:
        """Yield the scene in which the last leader and those ``down`` restart, and a rival wins."""
        names = self._names
        logs = self._director.logs
        sentences = [f"{names.server(server)} restarts." for server in down]
        commands = [f"restart {server}" for server in down]
        if deposed is not None:
            sentences.append(f"Suppose that {names.server(deposed)} crashes and restarts.")
            commands += reboot(deposed)
        sentences.append(election_text(term, names))
        if term.elected_with:
            last = conclusions.entry_text(term.elected_with, names)
            sentences.append(f"Its log ended with the {last}: no voter's was more up-to-date.")
        electorate = (term.leader, *term.voters)
        subject = self._entries((server, len(logs[server - 1])) for server in electorate)
        title = f"Term {term.term}: election"
        yield from self._heading(DeckPart.REASON, title, " ".join(sentences), subject)
        commands += self._director.elect(term)
        if not term.sent:
            commands.append("drop all")
        yield from self._checked(commands)

    # --- Repairs ---------------------------------------------------------------------------------

    def _repair_scenes(self, leader: int, repair: Repair) -> Iterator[str]:
        """Yield a scene for each request of a repair. Each reply makes the leader send more."""
        director = self._director
        follower = repair.follower
        others = self._up(leader, follower)
        log = director.logs[follower - 1]
        self._has_moved_on = True
        for number, request in enumerate(repair.requests, 1):
            title = f"Repair {self._names.server(follower)} ({number})"
            caption = _request_caption(follower, log, request, self._names)
            if number == len(repair.requests) and repair.log != director.logs[leader - 1]:
                caption += " Its extra entries stay until a new entry conflicts with them."
            yield from self._heading(DeckPart.REPAIRS, title, caption, f"S{leader}, S{follower}")
            if number == 1:
                yield f"fire {leader}"
                if others:
                    yield f"drop AppendEntries {leader} -> {ids(others)}"
            yield f"deliver AppendEntries {leader} -> {follower}"
            yield f"deliver AppendEntriesReply {follower} -> {leader}"
        director.logs = with_log(director.logs, follower, repair.log)
        yield f"expect {director.condition}"


def _comparison_text(pair: Logs, names: Names) -> str:
    """Say which of two logs is more up-to-date, and why (§5.4.1)."""
    older, newer = sorted(pair, key=recency)
    if older == newer:
        return "Neither log is more up-to-date (§5.4.1): their last terms and lengths are equal."
    ahead = names.server(pair.index(newer) + 1)
    behind = names.server(pair.index(older) + 1)
    if not older:
        reason = f"{behind} lacks its entries"
    elif last_term(newer) == last_term(older):
        reason = f"both end in term {last_term(newer)}, and it is longer"
    else:
        reason = (
            f"its last term, {last_term(newer)}, is later than {last_term(older)}. "
            "Length counts only if the last terms are equal"
        )
    return (
        f"{ahead}'s log is more up-to-date (§5.4.1): {reason}. "
        f"So {behind} may vote for {ahead}, but {ahead} denies {behind} its vote."
    )


def _denial_text(candidate: Log, denials: dict[int, Log], names: Names) -> str:
    """Say how the logs of the servers that deny their votes beat the candidate's (§5.4.1)."""
    if not candidate:
        return f"It lacks the entries of {names.servers(denials)}."
    term = last_term(candidate)
    later = [server for server, log in denials.items() if last_term(log) > term]
    longer = [server for server in denials if server not in later]
    reasons = []
    if later:
        reasons.append(f"older than that of {names.servers(later)}")
    if longer:
        reasons.append(f"the same as that of {names.servers(longer)}, but its log is shorter")
    text = f"Its last term, {term}, is {', and '.join(reasons)}."
    if all(len(log) < len(candidate) for log in denials.values()):
        return f"{text} A longer log does not help."
    return text


def _request_caption(follower: int, log: Log, request: Request, names: Names) -> str:
    """Say how a follower that started with ``log`` answers, and what the leader concludes."""
    verb = "accepts" if request.success else "rejects"
    previous = names.index(request.prev_log_index)
    text = f"{names.server(follower)} {verb} prevLogIndex {previous}"
    if not names.hides(request.prev_log_index):
        text += f", prevLogTerm {request.prev_log_term}"
    if request.hint is not None:
        text += f": {hint_text(request.hint, request.next_index, names)}"
    elif not request.success and request.prev_log_index > len(log):
        text += ": it has no entry there"
    elif not request.success:
        text += f": its entry there has term {log[request.prev_log_index - 1]}"
    elif request.deleted:
        text += f": it replaces its entries from index {previous + 1} on"
    elif request.entries:
        text += f": it stores index {previous + 1}"
    next_index = names.index(request.next_index)
    return f"{text}. The leader's nextIndex for it is now {next_index}."
