"""The answers to a problem as text, each with its reason."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from raft.core.quorum import majority
from raftviz.exam.answers.answer import LogsAnswer
from raftviz.exam.answers.layout import list_item, paragraph
from raftviz.exam.answers.leader_report import commit_text, repair_text
from raftviz.exam.answers.problem import LogsProblem
from raftviz.exam.answers.unseen import Extremes, live_voters
from raftviz.exam.logs import (
    Log,
    Logs,
    common_length,
    empty_logs,
    holders_of,
    last_term,
    recency,
    starts_with,
)
from raftviz.exam.names import Names, drawn
from raftviz.exam.reachability import Deadlock
from raftviz.exam.terms import term_texts

UNDECIDED = "Undecided: the search reached its limit. Try fewer servers or entries."
NOT_COMMITTED = (
    "Safe is not the same as committed. An entry is committed once the leader that created it has "
    "replicated it on a majority, which also commits all earlier entries (§5.3). A committed entry "
    "is safe, but the logs need not show who replicated an entry, or in which term."
)


def report(answer: LogsAnswer) -> Iterator[str]:
    """Yield the logs, what is assumed about them, and each question with its answer.

    Each item is a line or a wrapped paragraph.
    """
    problem = answer.problem
    yield from drawn(problem.logs, problem.names)
    yield ""
    for note in problem.table.notes:
        yield paragraph(note, indent="")
    yield paragraph(" ".join(_assumptions(answer)), indent="")
    for number, (question, text) in enumerate(_sections(answer), 1):
        yield from ("", f"{number}. {question}", *text)


def _sections(answer: LogsAnswer) -> Iterator[tuple[str, Iterable[str]]]:
    """Yield each question that applies, with its answer."""
    problem = answer.problem
    yield "Can Raft produce these logs?", _possibility(answer)
    if answer.analysis.possible is not False:
        yield "Who can win the next election?", _election(answer)
        yield "Which entries are safe in every future?", _safety(answer)
    leader = problem.acting_leader
    if leader is None:
        return
    label = problem.names.server(leader)
    if answer.commit is not None:
        yield f"What may {label} commit?", commit_text(answer, leader)
    if answer.repairs:
        yield f"How does {label} repair the other logs?", repair_text(answer, leader)
    elif answer.larger is not None and answer.larger.repairs:
        cluster = f"With {answer.larger.problem.servers} servers"
        question = f"{cluster}, how does {label} repair the other logs?"
        yield question, repair_text(answer.larger, leader)


def _assumptions(answer: LogsAnswer) -> Iterator[str]:
    """Yield sentences on the cluster that the answers are about."""
    problem = answer.problem
    names = problem.names
    if problem.unseen:
        unseen = range(len(problem.logs) + 1, problem.servers + 1)
        verb = "is assumed to have" if problem.stated_servers is None else "has"
        yield f"The cluster {verb} {problem.servers} servers. Not shown: {names.servers(unseen)}."
    else:
        yield f"These {problem.servers} servers are the whole cluster."
    is_contradictory = answer.analysis.possible is False and answer.analysis.deadlock is None
    if problem.stated_servers is None and not is_contradictory:
        yield "Further servers can change the answers: state the size with --servers."
    if problem.leader is None:
        if problem.term is not None:
            yield f"The current term is {problem.term}."
    elif not answer.is_term_assumed:
        yield f"Leader of the current term, {problem.term}: {names.server(problem.leader)}."
    else:
        fit = ", the earliest that fits" if answer.analysis.possible else ""
        yield f"Leader: {names.server(problem.leader)}."
        yield f"Its term is assumed to be {problem.term}{fit}: state another with --term."
    if problem.down:
        yield f"Down: {names.servers(problem.down)}."
    if names.hides(0):
        yield (
            f"The entries before index {names.first_index} are not shown. The answers assume that "
            "every server had the same ones first, and speak only of the later entries."
        )


# --- Can the logs occur? -------------------------------------------------------------------------


def _possibility(answer: LogsAnswer) -> Iterator[str]:
    """Yield the answer to whether Raft can produce the logs: why not, or terms that do so."""
    analysis = answer.analysis
    if analysis.possible is None:
        yield paragraph(UNDECIDED)
    elif analysis.deadlock is not None:
        yield from _missing_votes(answer, analysis.deadlock)
    elif not analysis.possible:
        yield paragraph(f"No, in a cluster of any size: {analysis.obstacle}.")
    elif not analysis.past:
        yield paragraph("Yes: every cluster starts with empty logs.")
    else:
        yield paragraph("Yes, for example like this. All other elections fail.")
        yield from _past(answer)
    if not analysis.possible and len(answer.verdicts) > 1:
        yield from _follower_verdicts(answer)


def _follower_verdicts(answer: LogsAnswer) -> Iterator[str]:
    """Yield, for each follower, whether its log can occur beside the leader's."""
    yield paragraph("Each follower alone beside the leader, if the other logs may be any:")
    for verdict in answer.verdicts:
        label = answer.problem.names.server(verdict.follower)
        if verdict.possible is None:
            yield list_item(f"{label} is undecided: the search reached its limit.")
        elif verdict.possible:
            yield list_item(f"{label} is possible.")
        else:
            yield list_item(f"{label} is impossible: {verdict.obstacle}.")


def _past(answer: LogsAnswer) -> Iterator[str]:
    """Describe each term that leads to the logs."""
    start = empty_logs(answer.problem.servers)
    return map(list_item, term_texts(answer.analysis.past, start, answer.problem.names))


def _missing_votes(answer: LogsAnswer, deadlock: Deadlock) -> Iterator[str]:
    """Yield who refuses a vote that the logs need, and how further servers would supply it."""
    problem = answer.problem
    names = problem.names
    yield paragraph(f"Not with {problem.servers} servers: {answer.analysis.obstacle}.")
    if deadlock.votes < majority(problem.servers):
        yield paragraph("Even in the best case, these servers refuse:")
        for server, log in deadlock.refusals:
            reason = _refusal_reason(log, deadlock.elected_with, names)
            yield list_item(f"{names.server(server)} already had {reason}.")
    if answer.larger is None:
        yield paragraph("Further servers could supply the missing votes, if there were enough.")
    else:
        servers = answer.larger.problem.servers
        yield paragraph(f"Yes with further servers (--servers {servers}), for example like this:")
        yield from _past(answer.larger)


def _refusal_reason(log: Log, candidate: Log, names: Names) -> str:
    """Name a voter's last entry, and say how it beats the candidate's (§5.4.1)."""
    entry = f"term {last_term(log)} at index {names.index(len(log))}"
    if not candidate:
        return f"{entry}, and the candidate had no entry"
    if last_term(log) > last_term(candidate):
        return f"{entry}, and the candidate's log ended in term {last_term(candidate)}"
    last_index = names.index(len(candidate))
    return f"{entry}, and the candidate's log ended in that term at index {last_index}"


# --- Who can win? --------------------------------------------------------------------------------


def _election(answer: LogsAnswer) -> Iterator[str]:
    """Yield the answer to who can win the next election, and each server's possible votes."""
    problem = answer.problem
    wins = {server: prospect.wins for server, prospect in enumerate(answer.prospects, 1)}
    yield paragraph(
        f"{_winners_text(wins, problem)} A server votes only for a log that is at least as "
        f"up-to-date as its own (§5.4.1), and a candidate needs {majority(problem.servers)} of "
        f"{problem.servers} votes."
    )
    for server in problem.shown:
        chances = _chances(server, wins[server], problem)
        yield list_item(f"{problem.names.server(server)} {chances}.")


def _winners_text(wins: dict[int, Extremes], problem: LogsProblem) -> str:
    """Name the shown servers that can win for all logs of the unseen ones, and for some."""
    names = problem.names
    always = [server for server in wins if wins[server].for_all]
    if not problem.unseen:
        return f"{names.servers(always)}." if always else "No server, until another restarts."
    sometimes = [server for server in wins if wins[server].for_some and server not in always]
    sentences = []
    if always:
        sentences.append(f"Whatever the unseen logs are: {names.servers(always)}.")
    if sometimes:
        sentences.append(f"For some unseen logs: {names.servers(sometimes)}.")
    if any(None in extremes for extremes in wins.values()):
        sentences.append("The search reached its limit, so this is partly undecided.")
    return " ".join(sentences) or "None of the servers shown."


def _chances(server: int, wins: Extremes, problem: LogsProblem) -> str:
    """Say whether a server can win, and with which votes."""
    if server in problem.down:
        return "is down: it neither votes nor wins"
    voters = live_voters(server, problem.logs, problem.down)
    votes = _votes_text([voter for voter in voters if voter != server], problem.names)
    missing = majority(problem.servers) - len(voters)
    if missing <= 0:
        return f"can win, with {votes}"
    if not problem.unseen:
        return f"cannot win: it gets at most {votes}"
    needs = f"it has {votes}, and needs {missing} more from unseen servers"
    if wins.for_all:
        return f"can win: {needs}, which it gets in every run that leads here"
    if wins.for_some is None:
        return f"is undecided: {needs}"
    if not wins.for_some:
        return f"cannot win: {needs}, which it gets in no run that leads here"
    rest = " (for all is undecided)" if wins.for_all is None else ""
    return f"can win for some unseen logs{rest}: {needs}"


def _votes_text(others: list[int], names: Names) -> str:
    """Name a candidate's votes, as in ``its own vote and that of S2``."""
    if not others:
        return "its own vote"
    pronoun = "that" if len(others) == 1 else "those"
    return f"its own vote and {pronoun} of {names.servers(others)}"


# --- Which entries are safe? ---------------------------------------------------------------------


def _safety(answer: LogsAnswer) -> Iterator[str]:
    """Yield the answer to which entries are safe."""
    if answer.analysis.safe_index is None:
        yield paragraph(UNDECIDED)
        return
    if answer.problem.unseen:
        yield from _safety_with_unseen(answer)
    else:
        yield from _safety_of_whole_cluster(answer, answer.analysis.safe_index)
    if answer.problem.down:
        yield paragraph("A server that is down can restart, so its log counts here.")
    yield paragraph(NOT_COMMITTED)


def _safety_with_unseen(answer: LogsAnswer) -> Iterator[str]:
    """Yield how much of each log is safe for all logs of the unseen servers, and for some."""
    problem = answer.problem
    names = problem.names
    yield paragraph(
        "An entry can be lost while a server that lacks it can still win an election, and that "
        "server may be an unseen one (§5.4.2)."
    )
    for server, prospects in enumerate(answer.prospects, 1):
        yield list_item(f"{names.server(server)}'s log: {_safe_extent(prospects.safe, names)}.")
    if problem.term is None:
        yield paragraph("Unseen servers may have led later terms, unless --term rules that out.")


def _safe_extent(safe: Extremes, names: Names) -> str:
    """Say how much of a log is safe for all logs of the unseen servers, and for some."""
    if safe.for_some == 0:
        return "no entry is safe, whatever the unseen logs are"
    if safe.for_all is None:
        always = "what is safe for all unseen logs is undecided"
    elif safe.for_all == 0:
        always = "no entry is certain to be safe"
    else:
        always = f"safe up to index {names.index(safe.for_all)}, whatever the unseen logs are"
    if safe.for_some is None:
        return f"{always}; what is safe for some unseen logs is undecided"
    if safe.for_some == safe.for_all:
        return always
    return f"{always}; for some unseen logs, it is safe up to index {names.index(safe.for_some)}"


def _safety_of_whole_cluster(answer: LogsAnswer, safe_index: int) -> Iterator[str]:
    """Yield which entries are safe, and how the others can be lost."""
    analysis = answer.analysis
    names = answer.problem.names
    yield paragraph(_safe_entries_text(answer.newest, safe_index, answer.problem))
    if analysis.future:
        yield paragraph(_loss_text(analysis.newest, safe_index + 1, names))
        yield from map(list_item, term_texts(analysis.future, analysis.logs, names))
    if conflicts := list(_conflicts(analysis.newest, answer.problem)):
        when = "with all servers up," if answer.problem.down else "at once"
        action = f"can win {when} and overwrite the entries that it lacks"
        yield paragraph(f"{names.server(answer.newest)} {action}: {', '.join(conflicts)}.")


def _conflicts(newest: Log, problem: LogsProblem) -> Iterator[str]:
    """Name the entries that ``newest`` lacks, as in ``S2's from index 3``, for each server."""
    names = problem.names
    for server, log in enumerate(problem.logs, 1):
        if not starts_with(newest, log):
            first = names.index(common_length(log, newest) + 1)
            yield f"{names.server(server)}'s from index {first}"


def _safe_entries_text(owner: int, safe_index: int, problem: LogsProblem) -> str:
    """Say that the log of the server ``owner`` is safe up to ``safe_index``, and why."""
    if safe_index == 0:
        return "None."
    which = "The entry at" if safe_index == 1 else "The entries up to"
    names = problem.names
    reason = why_safe(problem.logs[owner - 1][:safe_index], problem.logs, names)
    return f"{which} index {names.index(safe_index)} of {names.server(owner)}'s log. {reason}"


def why_safe(safe: Log, logs: Logs, names: Names) -> str:
    """Say why every future leader's log starts with ``safe``, which the search has shown."""
    lacking = [log for log in logs if not starts_with(log, safe)]
    if not lacking:
        return f"Every server stores index {names.index(len(safe))}, so every future leader does."
    holders = holders_of(safe, logs)
    subject = "It is" if len(safe) == 1 else "They are"
    if all(recency(log) < recency(safe) for log in lacking):
        reason = "The other logs are less up-to-date, and not a majority (§5.4.1)."
    else:
        reason = "Another log ends in a later term, but no sequence of elections lets it win."
    return f"{subject} on {names.servers(holders)}. {reason}"


def _loss_text(log: Log, position: int, names: Names) -> str:
    """Introduce a future in which a log's entries from ``position`` on are lost."""
    entry = f"The entry of term {log[position - 1]} at index {names.index(position)}"
    later = ", and so can the later ones" if position < len(log) else ""
    return f"{entry} can be lost{later}. If all servers restart as followers:"
