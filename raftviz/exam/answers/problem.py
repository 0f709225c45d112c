"""A problem about logs as an exam poses it, and its form as one line of text.

Clauses after the logs state what else is known::

    1 1 2 | 1 1 3; servers 5; leader S2; term 4; down S1; nextIndex 4; fast backup
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace

from raft.printable import printable
from raftviz.exam.logs import MAX_SERVERS, MAX_TERM, MAX_TEXT, MIN_SERVERS, Logs, LogsError
from raftviz.exam.names import PLAIN, Names
from raftviz.exam.reachability import Premises
from raftviz.exam.reading import TermTable, format_table, read_logs

SERVERS_FOR_ONE_LOG = 3
"""The size assumed for a single log: the smallest cluster that tolerates a failure."""
_MAX_QUOTED = 40
"""The most characters of a wrong value that an error message repeats."""

_CLAUSE = re.compile(
    r"(?P<key>servers|term)\s+(?P<number>\S+)"
    r"|next[ _-]?index[\s:=]++(?P<next_index>\S+)"
    r"|(?P<fast_backup>fast[ _-]?backup)"
    # A label starts with a letter, which tells the clause from a log such as "leader 1 1 2".
    r"|(?P<role>leader|down)\s+(?P<labels>(?!empty$)\(?[^\W\d][^:=|\n]*)",
    re.IGNORECASE,
)
_STRAY_CLAUSE = re.compile(
    r"(?:^|[;|]) *+(?P<key>(?:servers|next[ _-]?index)(?=[ :=]++[0-9])"
    r"|(?:leader|down)(?![ :=]++t?[0-9]))[ :=]++"
    r"(?P<value>[0-9]++|[a-z][0-9]*+(?:, ?[a-z][0-9]*+)*+) *+(?=[;|]|\r?$)",
    re.IGNORECASE | re.MULTILINE,
)
"""A clause in another form or place, such as ``servers=5``, which could pass for a command."""
_QUOTABLE_LABEL = re.compile(r"\(?[^\W\d][\w )]*")


@dataclass(frozen=True, slots=True)
class LogsProblem:
    """Some servers' logs, and what is known about their cluster. Servers are numbered from 1."""

    table: TermTable
    stated_servers: int | None = None
    leader: int | None = None
    """The server that won the current term. It may be down."""
    term: int | None = None
    """The current term: no server has a later one."""
    down: tuple[int, ...] = ()
    next_index: int | None = None
    """The stated nextIndex at which each repair starts, counting the shown entries from 1."""
    fast_backup: bool = False
    """Whether a rejection lets the leader skip a whole term (end of §5.3)."""

    @property
    def logs(self) -> Logs:
        """The logs that are shown."""
        return self.table.logs

    @property
    def shown(self) -> range:
        """The numbers of the servers whose logs are shown."""
        return range(1, len(self.logs) + 1)

    @property
    def servers(self) -> int:
        """The size of the cluster, as stated or assumed."""
        if self.stated_servers is not None:
            return self.stated_servers
        return len(self.logs) if len(self.logs) >= MIN_SERVERS else SERVERS_FOR_ONE_LOG

    @property
    def unseen(self) -> int:
        """How many servers' logs are not shown."""
        return self.servers - len(self.logs)

    @property
    def acting_leader(self) -> int | None:
        """The leader, unless it is down."""
        return None if self.leader in self.down else self.leader

    @property
    def premises(self) -> Premises:
        """What limits the runs that can have led to the logs."""
        return Premises(unseen=self.unseen, term=self.term, leader=self.leader)

    @property
    def names(self) -> Names:
        """The typed labels and indexes, with a label for each unseen server."""
        labels = self.table.labels
        if labels == tuple(map(PLAIN.server, self.shown)):
            return Names(first_index=self.table.first_index)
        unseen = (f"unseen {number}" for number in range(1, self.unseen + 1))
        return Names((*labels, *unseen), self.table.first_index)


def read_problem(text: str, **clauses: str | None) -> LogsProblem:
    """Read logs and the clauses after them. Raises LogsError.

    ``clauses`` may give ``servers``, ``leader``, ``term``, ``down``, ``next_index`` and (with any
    text) ``fast_backup`` too, and take precedence.
    """
    logs_text, stated = _split_clauses(text)
    stated |= {key: value for key, value in clauses.items() if value is not None}
    _check_no_clause(logs_text)
    table = read_logs(logs_text)
    servers = None
    if "servers" in stated:
        fewest = max(len(table.logs), MIN_SERVERS)
        servers = _number("servers", stated["servers"], fewest, MAX_SERVERS)
    leader = _server("leader", stated["leader"], table) if "leader" in stated else table.leader
    term = table.term if table.leader in (None, leader) else None
    if "term" in stated:
        term = _number("term", stated["term"], 1, MAX_TERM)
    named_down = _servers("down", stated["down"], table) if "down" in stated else ()
    down = tuple(sorted({*table.down, *named_down}))
    problem = LogsProblem(table, stated_servers=servers, leader=leader, term=term, down=down)
    return _with_repair(problem, stated.get("next_index"), fast_backup="fast_backup" in stated)


def _with_repair(problem: LogsProblem, next_index: str | None, *, fast_backup: bool) -> LogsProblem:
    """Return the problem with what is stated about its repairs. Raises LogsError."""
    if next_index is None and not fast_backup:
        return problem
    if problem.acting_leader is None:
        key = "fast backup" if next_index is None else "nextIndex"
        raise LogsError(f"{key}: expected a leader that is up; name it with '; leader LABEL'")
    position = None
    if next_index is not None:
        first = problem.table.first_index
        after_log = first + len(problem.logs[problem.acting_leader - 1])
        position = _number("nextIndex", next_index, first, after_log) - first + 1
    return replace(problem, next_index=position, fast_backup=fast_backup)


def format_problem(problem: LogsProblem) -> str:
    """Return one line that ``read_problem`` turns into this problem."""
    table = problem.table
    parts = [format_table(table)]
    if problem.stated_servers is not None:
        parts.append(f"servers {problem.stated_servers}")
    if problem.leader is not None and problem.leader != table.leader:
        parts.append(f"leader {_reference(problem.leader, table)}")
    if problem.term is not None and (problem.leader, problem.term) != (table.leader, table.term):
        parts.append(f"term {problem.term}")
    if problem.down != table.down:
        parts.append("down " + ", ".join(_reference(server, table) for server in problem.down))
    if problem.next_index is not None:
        parts.append(f"nextIndex {problem.names.index(problem.next_index)}")
    if problem.fast_backup:
        parts.append("fast backup")
    return "; ".join(parts)


def _split_clauses(text: str) -> tuple[str, dict[str, str]]:
    """Return the text of the logs, and the value of each clause at its end."""
    stated: dict[str, str] = {}
    while len(text) <= MAX_TEXT:  # the reader refuses a longer one
        before, separator, last = text.rstrip().removesuffix(";").rpartition(";")
        clause = _CLAUSE.fullmatch(last.strip())
        is_in_comment = "#" in before.rpartition("\n")[2]
        if not separator or clause is None or is_in_comment:
            break
        key, value = _key_and_value(clause)
        if key in stated:
            raise LogsError(f"{key} is stated twice; expected it once")
        stated[key] = value
        text = before
    return text, stated


def _key_and_value(clause: re.Match[str]) -> tuple[str, str]:
    """Return a clause as a keyword argument of ``read_problem``."""
    for key in ("next_index", "fast_backup"):
        if clause[key]:
            return key, clause[key]
    return (clause["key"] or clause["role"]).lower(), clause["number"] or clause["labels"]


def _check_no_clause(logs_text: str) -> None:
    """Raise LogsError if the logs contain a clause, outside their comments."""
    if stray := _STRAY_CLAUSE.search(re.sub("#.*", "", logs_text)):
        clause = printable(f"{stray['key']} {stray['value']}", _MAX_QUOTED)
        raise LogsError(f"{stray['key']}: expected a clause after all logs; write '; {clause}'")


def _number(key: str, text: str, least: int, most: int) -> int:
    """Parse the value of a clause that takes a number."""
    if re.fullmatch("[0-9]{1,9}", text) and least <= int(text) <= most:
        return int(text)
    found = printable(text, _MAX_QUOTED)
    raise LogsError(f"{key}: expected a number from {least} to {most}; found {found}")


def _servers(key: str, text: str, table: TermTable) -> tuple[int, ...]:
    """Parse labels that commas or spaces separate. A label may itself contain spaces."""
    labels = []
    for part in text.split(","):
        labels += [part] if _matches(part, table) else part.split()
    return tuple(sorted({_server(key, label, table) for label in labels or [text]}))


def _server(key: str, label: str, table: TermTable) -> int:
    """Return the number of the one server that a label names. Raises LogsError."""
    matches = _matches(label, table)
    if len(matches) == 1:
        return matches[0]
    raise LogsError(
        f"{key}: expected the label of one log ({', '.join(table.labels)}), or its position, as "
        f"in 'log 1'; found {printable(label.strip(), _MAX_QUOTED) or 'nothing'}"
    )


def _matches(text: str, table: TermTable) -> list[int]:
    """Return the servers with this label, or else the one at a position such as ``log 2``."""
    wanted = _essence(text)
    numbered = list(enumerate(table.labels, 1))
    labelled = [server for server, label in numbered if _essence(label) == wanted]
    return labelled or [server for server, _ in numbered if wanted == f"log{server}"]


def _essence(label: str) -> str:
    """Return a label without case, spaces and parentheses, so that ``a`` names ``(a)``."""
    return re.sub(r"[\s()]", "", label).casefold()


def _reference(server: int, table: TermTable) -> str:
    """Name a server in a clause: by its label if a clause can hold that, else by its position."""
    label = table.labels[server - 1]
    if _QUOTABLE_LABEL.fullmatch(label) and _matches(label, table) == [server]:
        return label
    return f"log {server}"
